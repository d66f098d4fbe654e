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

    public bool Covers(string key) => Job.Request.Keys.Count > 0
        ? Job.Request.Keys.Contains(key)
        : key.StartsWith(Job.Request.Prefix, StringComparison.Ordinal);

    public static CommandResult Busy(string bucket) => InvalidState(
        $"A restore of the bucket {bucket} is running. Wait for it, or stop it with 's3d admin rewind cancel'.");

    /// <summary>Null if the request is refused.</summary>
    public static RestorePlan? Create(MetadataReader rows, ulong index, StartRestore request, out CommandResult refusal)
    {
        if (FindSource(rows, index, request, out refusal) is not { } source)
            return null;
        BucketRow bucket = source.Bucket;
        if (request.Limits is { } limits && (bucket.Dropped || bucket.Generation != limits.BucketGeneration))
        {
            refusal = Refuse(ResultCode.ResultConflict, "The bucket has just been changed or deleted. Repeat the request.");
            return null;
        }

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
            target = existing ?? NewTarget(rows, bucket, name, request, undeletes);
        }

        if ((request.KeepSettings && !undeletes) || (request.Incident is not null && target.Id != bucket.Id))
        {
            refusal = Refuse(ResultCode.ResultInvalidArgument, request.KeepSettings
                ? "--keep-settings applies only to the restore of a deleted bucket."
                : "An incident is undone in its own bucket. To clone the state before it, use --before-change with --to.");
            return null;
        }

        RestoreRow? running = rows.RunningRestore(bucket.Id) ?? rows.RunningRestore(target.Id);
        if ((running is null ? CheckReady(rows, bucket, target, request.Mode) : Busy(running.Bucket)) is { } unfit)
        {
            refusal = unfit;
            return null;
        }

        var job = new RestoreRow { Id = index, Request = request.Clone(), Counts = new(), Cursor = new() };
        (job.BucketId, job.Bucket, job.TargetId, job.Target) = (bucket.Id, bucket.Name, target.Id, name);
        (job.Index, job.Stamp, job.UndeletesBucket) = (source.Index, source.StampMax, undeletes);
        job.Request.Documents.Clear();
        job.Request.KeptDocuments.Clear();
        return new RestorePlan(job, source, target);
    }

    /// <summary>Null if the site and both buckets allow a step of a restore now.</summary>
    public static CommandResult? CheckReady(MetadataReader rows, BucketRow source, BucketRow target, RestoreMode mode)
    {
        if (rows.Site() is { TakesWrites: false } site)
            return Refuse(ResultCode.ResultReadOnly, SiteGuard.WhyReadOnly(rows, site));
        if (rows.Cluster()!.FeatureLevel >= Feature.SafeMigrations)
            return CheckMigration(rows, source, target);

        // An undelete reads the current versions, whose data a migration may not have fetched yet.
        BucketRow migrating = mode == RestoreMode.Undelete && source.Move is not null ? source : target;
        return migrating.Move is null ? null : InvalidState(
            $"The bucket {migrating.Name} is being migrated. Finish the migration first, "
            + "or clone a time before it with --at and --to.");
    }

    private static CommandResult? CheckMigration(MetadataReader rows, BucketRow source, BucketRow target)
    {
        if (target.Move is { Phase: not MigrationPhase.CutOver })
            return InvalidState($"The bucket {target.Name} is being migrated, and takes no writes now. Clone it with --to.");

        // The restore could not be undone.
        if (rows.Rewind(target.Id) is { IsMigrating: true })
            return InvalidState($"The bucket {target.Name} records its history again in a moment, after the upgrade. Try again.");
        return new[] { source, target }.FirstOrDefault(IsUnreconciled) is { } open
            ? InvalidState($"The migration of {open.Name} is still comparing its keys with the source. Repeat the restore when "
                + "'s3d admin migrate status' shows that it has listed them.")
            : null;

        bool IsUnreconciled(BucketRow bucket)
            => bucket.Move?.Phase == MigrationPhase.CutOver && !rows.Migration(bucket.Id)!.Reconciled;
    }

    private static BucketSnapshot? FindSource(MetadataReader rows, ulong index, StartRestore request, out CommandResult refusal)
    {
        if (WhyInvalid(request) is { } why)
        {
            refusal = Refuse(ResultCode.ResultInvalidArgument, why);
            return null;
        }

        // The range would come to include the restore's own changes.
        if (request.Incident?.LastChange > index)
        {
            refusal = Refuse(ResultCode.ResultInvalidArgument, "The last change of the incident does not exist.");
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
        { Incident: { } scope } when request.Mode != RestoreMode.Exact || scope.FirstChange == 0
            || scope.FirstChange != request.Point.BeforeChange || scope.LastChange < scope.FirstChange
            => "An incident is restored exactly, to the point before its first change.",
        { Limits: not null, To.Length: > 0 } => "A limited restore cannot create a bucket.",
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
    private static BucketRow NewTarget(MetadataReader rows, BucketRow source, string name, StartRestore request, bool undeletes)
    {
        BucketRow target = undeletes ? source.Clone() : new BucketRow
        {
            Owner = source.Owner,
            Region = source.Region,
            Keys = { source.Keys },
            Tags = { source.Tags },
            Compression = rows.Cluster()?.FeatureLevel >= Feature.Compression ? source.Compression : default,
            Versioning = source.Versioning == Versioning.Enabled ? Versioning.Enabled : Versioning.Off,
        };
        (target.Name, target.Dropped) = (name, false);
        // Nobody can change these while the bucket is deleted, so they could block its restore, or lock its objects for years.
        if (!request.KeepSettings)
            (target.Acl, target.Grants, target.Quota, target.DefaultRetention) = ("", null, null, null);
        target.Documents.Clear();
        IEnumerable<string> kept = request.KeptDocuments.Where(source.Documents.ContainsKey);
        foreach (string document in request.Documents.Keys.Union(kept).Order(StringComparer.Ordinal))
            target.Documents.Add(document, request.Documents.GetValueOrDefault(document) ?? source.Documents[document]);
        return target;
    }
}
