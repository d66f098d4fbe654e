using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Apply.Rewind;

/// <summary>Decides with which ACL and retention an old version comes back, and whether it may come back.</summary>
internal sealed class RestoreAdmission(MetadataReader rows, RestorePlan plan, bool isDryRun)
{
    private const int LaterRowsMax = 1000;

    // The advice for clients is to delete old versions, which are the wanted data here.
    private const string QuotaAdvice = "It does not fit the quota of the bucket or of its account. "
        + "Raise that with 's3d admin quota set', and repeat the restore.";

    private readonly RestoreRow _job = plan.Job;
    private readonly Admission _rules = new(plan.Target, rows.AccessOf(plan.Target), WriteRoute.Restore);
    private readonly ulong _recoveredIndex = rows.Counters().Rewind.RecoveredIndex;
    private readonly ulong _privateBelow =
        plan.IsClone || plan.Job.UndeletesBucket ? ulong.MaxValue : rows.Rewind(plan.Target.Id)!.UndeletedIndex;
    private readonly bool _guardsLostData = rows.GuardsLostData;

    // The versions of one key are prepared one after the other.
    private (string? Key, List<Position>? Positions) _privateObjects;

    /// <summary>True if a client would see no difference, apart from the version id, the time and the locks.</summary>
    public static bool IsSameObject(VersionRow? current, VersionRow row)
        => current is { DeleteMarker: false } && current.DataId == row.DataId && current.UploadId == row.UploadId
            && current.Inline?.Sealed == row.Inline?.Sealed && current.Etag == row.Etag && current.Tags.Equals(row.Tags)
            && Equals(current.InnerSeal, row.InnerSeal)
            && (current.Attributes ?? new Attributes()).Equals(row.Attributes ?? new Attributes());

    /// <summary>True if nobody could read this version after its restore.</summary>
    public bool IsLost(VersionRow row) => _guardsLostData && rows.IsLost(row);

    /// <summary>False if the user who started the restore could not copy this version.</summary>
    public bool MayCopy(VersionRow row) => _job.Request.Limits is not { } limits || row.DeleteMarker
        || ((limits.MaySetTags || row.Tags.Count == 0)
            && (limits.MayReadForeign || row.Owner.Length == 0 || row.Owner == plan.Target.Owner));

    /// <summary>The same for a version that comes back with its id, and so with its locks.</summary>
    public bool MayReinsert(PastRow past) => MayCopy(past.Version) && (_job.Request.Limits is not { MaySetLocks: false }
        || !(past.Version.LegalHold || past.Version.Retention?.UntilMs > past.Time.WallMs));

    /// <summary>A copy of the old version, with the ACL that it may have today.</summary>
    public VersionRow Prepare(PastRow past, VersionRow? current)
    {
        VersionRow row = past.Version.Clone();
        if (row.Since < _privateBelow || _job.Request.Limits is { MaySetAcls: false })
        {
            ObjectAcl.Clear(row);
            row.Owner = plan.Target.Owner;
        }

        if (ObjectAcl.IsPublic(row) && MayHaveBeenMadePrivate(past, current))
            ObjectAcl.Close(row);
        _rules.AdmitAcl(row);
        return row;
    }

    /// <summary>Gives old states of one key the retention that their version got later, which a replica may still have.</summary>
    public void ExtendRetentions(List<PastRow> states)
    {
        if (!plan.Target.ObjectLock || states.Find(state => state.Cause == PastCause.Updated) is not { } first)
            return;
        ILookup<Position, VersionRow> versions = states.ToLookup(state => state.Version.Position, state => state.Version);
        byte[] prefix = KeySchema.PastOf(first.Version.BucketId, first.Version.Key);
        using IKvCursor cursor = rows.View.CursorBefore(KeySchema.After(prefix));
        for (cursor.Seek(KeySchema.Past(first)); cursor.Valid && cursor.Key.StartsWith(prefix); cursor.Next())
        {
            if (PastRow.Parser.ParseFrom(cursor.Value) is not { Cause: not PastCause.Updated, Version: var last })
                continue;
            foreach (VersionRow row in versions[last.Position])
            {
                if (last.Retention?.UntilMs > (row.Retention?.UntilMs ?? 0))
                    row.Retention = last.Retention;
            }
        }
    }

    /// <summary>Counts a version that is about to be written. False if the restore has failed instead.</summary>
    public bool TryAdmit(PastRow past, VersionRow row, VersionRow? replaced)
    {
        bool isUnverified = past.Until != 0 && past.Until <= _recoveredIndex && !(row.DataId.IsEmpty && row.UploadId.IsEmpty);
        if (isUnverified && !_job.Request.AllowUnverified)
        {
            return Fail(row, "Its history is from before the metadata was restored or rolled back, so its data may have been "
                + "deleted since. Download it from the bucket alias to check, and repeat the restore with --allow-unverified.");
        }

        Usage growth = Growth(row, replaced);
        Usage? planned = isDryRun ? new Usage { Bytes = _job.Counts.AddedBytes, Objects = _job.Counts.AddedObjects } : null;
        if (Quotas.Refusal(rows, plan.Target, growth.Bytes, growth.Objects > 0, planned) is { } full)
            return Fail(row, rows.Cluster()!.FeatureLevel >= Feature.UndoableRestores ? QuotaAdvice : full);
        CountUsage(row, replaced);
        _job.Counts.Unverified += isUnverified ? 1 : 0;
        _job.Counts.MadePrivate += ObjectAcl.IsPublic(past.Version) && !ObjectAcl.IsPublic(row) ? 1 : 0;
        return true;
    }

    public void CountUsage(VersionRow? added, VersionRow? erased)
    {
        Usage growth = Growth(added, erased);
        _job.Counts.AddedBytes += growth.Bytes;
        _job.Counts.AddedObjects += growth.Objects;
    }

    private static Usage Growth(VersionRow? added, VersionRow? erased) => new()
    {
        Bytes = (long)(added?.Size ?? 0) - (long)(erased?.Size ?? 0),
        Objects = (added is { DeleteMarker: false } ? 1 : 0) - (erased is { DeleteMarker: false } ? 1 : 0),
    };

    // By another ACL, a private copy or a rename, and also if the object was replaced or deleted afterwards.
    private bool MayHaveBeenMadePrivate(PastRow past, VersionRow? current) => current is null
        ? past.Cause is PastCause.Updated or PastCause.Overwritten or PastCause.Renamed || HasPrivateSuccessor(past.Version)
        : !ObjectAcl.IsPublic(current) || (past.Cause == PastCause.Updated && current.Etag != past.Version.Etag);

    private bool HasPrivateSuccessor(VersionRow version)
    {
        if (_privateObjects.Key != version.Key)
            _privateObjects = (version.Key, FindPrivateObjects(version.BucketId, version.Key));
        return _privateObjects.Positions?.Exists(position => Stamp.IsBelow(version.Position, position)) ?? true;
    }

    // Null if the key has too many rows for one command. Versions that the restore itself has put back do not count.
    private List<Position>? FindPrivateObjects(ulong bucketId, string key)
    {
        List<PastRow> ended = rows
            .Page(KeySchema.PastOf(bucketId, key), KeySchema.PastAfter(bucketId, key, _job.Index), LaterRowsMax)
            .ConvertAll(row => PastRow.Parser.ParseFrom(row.Value));
        List<VersionRow> live = rows.Page(KeySchema.VersionsOf(bucketId, key), [], LaterRowsMax)
            .ConvertAll(row => VersionRow.Parser.ParseFrom(row.Value));
        if (ended.Count == LaterRowsMax || live.Count == LaterRowsMax)
            return null;
        return [.. ended.Where(row => !row.IsLogOnly).Select(row => row.Version)
            .Concat(live.Where(row => isDryRun || row.Since < _job.Id))
            .Where(row => !row.DeleteMarker && !ObjectAcl.IsPublic(row)).Select(row => row.Position)];
    }

    private bool Fail(VersionRow row, string why)
    {
        (_job.State, _job.Error) = (RestoreState.Failed, $"The key {row.Key} cannot be restored. {why}");
        return false;
    }
}
