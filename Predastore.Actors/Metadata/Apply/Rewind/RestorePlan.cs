using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Metadata.Storage.Rewind;
using static Predastore.Actors.Metadata.Apply.CommandResults;

namespace Predastore.Actors.Metadata.Apply.Rewind;

/// <summary>What a restore reads and where it writes. A dry run and a real one pass the same checks.</summary>
/// <param name="Job">Its request and progress.</param>
/// <param name="Source">The state to restore.</param>
/// <param name="Target">Not stored yet if the restore has to create or undelete it.</param>
internal sealed record RestorePlan(RestoreRow Job, BucketSnapshot Source, BucketRow Target)
{
    private const int KeysMax = 100, NameCharsMax = 255;

    public bool IsClone => Target.Id != Source.Bucket.Id;

    public static CommandResult Busy(string bucket) => InvalidState(
        $"A restore of the bucket {bucket} is running. Wait for it, or stop it with 's3d admin rewind cancel'.");

    /// <summary>Null if the request is refused.</summary>
    public static RestorePlan? Create(MetadataReader rows, ulong index, StartRestore request, out CommandResult refusal)
    {
        if (FindSource(rows, index, request, out refusal) is not { } source)
            return null;
        BucketRow bucket = source.Bucket;
        // A standby may still be erasing the versions of a deleted bucket. Until then it can only be cloned.
        bool undeletes = bucket.Dropped && rows.Dropped(bucket.Id) is null;
        string name = request.To.Length > 0 ? request.To : bucket.Name;
        BucketRow target = bucket;
        if (bucket.Dropped || request.To.Length > 0)
        {
            BucketRow? existing = rows.Bucket(name);
            if (existing is not null && !IsUnfinishedClone(rows, existing, source))
            {
                refusal = Refuse(ResultCode.ResultBucketExists, $"The bucket name {name} is taken. Choose another with --to.");
                return null;
            }

            undeletes &= existing is null;
            target = existing ?? NewTarget(bucket, name, request, undeletes);
        }

        if (CheckTarget(rows, bucket, target) is { } unfit)
        {
            refusal = unfit;
            return null;
        }

        var job = new RestoreRow { Id = index, Request = request.Clone(), Counts = new(), Cursor = new() };
        (job.BucketId, job.Bucket, job.TargetId, job.Target) = (bucket.Id, bucket.Name, target.Id, name);
        (job.Index, job.Stamp, job.UndeletesBucket) = (source.Index, source.StampMax, undeletes);
        job.Request.Documents.Clear();
        return new RestorePlan(job, source, target);
    }

    /// <summary>Null if the site and the target take the writes of a restore now.</summary>
    public static CommandResult? CheckWritable(MetadataReader rows, BucketRow target)
    {
        if (rows.Site() is { TakesWrites: false } site)
            return Refuse(ResultCode.ResultReadOnly, SiteGuard.WhyReadOnly(rows, site));
        return target.Move is null ? null : InvalidState(
            $"The bucket {target.Name} is being migrated. Finish the migration first, or restore into a new bucket with --to.");
    }

    private static CommandResult? CheckTarget(MetadataReader rows, BucketRow source, BucketRow target)
        => (rows.RunningRestore(source.Id) ?? rows.RunningRestore(target.Id)) is { } running
            ? Busy(running.Bucket)
            : CheckWritable(rows, target);

    private static BucketSnapshot? FindSource(MetadataReader rows, ulong index, StartRestore request, out CommandResult refusal)
    {
        if (WhyInvalid(request) is { } why)
        {
            refusal = Refuse(ResultCode.ResultInvalidArgument, why);
            return null;
        }

        var window = new RewindWindow(rows, index);
        if (window.FindBucket(request.Point) is not { } bucket)
        {
            refusal = Refuse(ResultCode.ResultNoSuchBucket);
            return null;
        }

        bool wantsAll = request.Mode == RestoreMode.Undelete && window.IsBeforeCreation(bucket, request.Point);
        return window.Resolve(bucket, wantsAll ? new RewindPoint() : request.Point, out refusal);
    }

    private static string? WhyInvalid(StartRestore request) => request switch
    {
        { Point: null } or { Mode: < RestoreMode.KeepNew or > RestoreMode.Undelete } => "A restore needs a bucket and a mode.",
        { Point.WhenCase: RewindPoint.WhenOneofCase.None, Mode: not RestoreMode.Undelete } => "A restore needs a point in time.",
        { Keys.Count: > 0, Prefix.Length: > 0 } => "A restore takes keys or a prefix, not both.",
        _ when request.Keys.Count > KeysMax || !request.Keys.All(RowRules.ValidKey)
            => $"A restore takes at most {KeysMax} keys, of 1 to 1024 bytes each.",
        _ when request.To.Length > NameCharsMax || request.To.Contains('/', StringComparison.Ordinal)
            => "The new bucket name is not valid.",
        _ => null,
    };

    private static bool IsUnfinishedClone(MetadataReader rows, BucketRow existing, BucketSnapshot source)
        => existing.Id != source.Bucket.Id
            && rows.Restores().FindLast(job => job.TargetId == existing.Id) is { State: RestoreState.Failed } failed
            && failed.BucketId == source.Bucket.Id && failed.Index == source.Index;

    // A clone gets the encryption key of its source, so the wrapped data keys fit both, and no secret is needed to share data.
    private static BucketRow NewTarget(BucketRow source, string name, StartRestore request, bool undeletes)
    {
        BucketRow target = undeletes ? source.Clone() : new BucketRow
        {
            Owner = source.Owner,
            Region = source.Region,
            Keys = { source.Keys },
            Tags = { source.Tags },
            Versioning = source.Versioning == Versioning.Enabled ? Versioning.Enabled : Versioning.Off,
        };
        (target.Name, target.Dropped, target.Acl, target.Grants) = (name, false, "", null);
        target.Documents.Clear();
        foreach (string document in request.Documents.Keys.Order(StringComparer.Ordinal))
            target.Documents.Add(document, request.Documents[document]);
        return target;
    }
}
