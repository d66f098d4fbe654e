using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Apply;

/// <summary>
/// Applies <see cref="Admission"/> and <see cref="ReplicaMerge"/> to the versions of one command, as far as the feature level
/// in force has them.
/// </summary>
/// <param name="rows">Only its stamp clock is changed.</param>
/// <param name="command">Determines the route by which the versions arrive.</param>
/// <param name="creationMs">The time of new versions.</param>
/// <param name="expiryMs">The time at which retentions are judged.</param>
internal sealed class VersionIntake(MetadataWriter rows, Command command, long creationMs, long expiryMs)
{
    private readonly uint _level = rows.FeatureLevel;
    private readonly ReplicationHeader? _header = command.IncomingLink;
    private Position? _refusedAclStamp;

    public WriteRoute Route => field ??= _header switch
    {
        { Site: false } => WriteRoute.Replication,
        not null when rows.Site() is not { Role: SiteRole.SitePrimary } => WriteRoute.Standby,
        not null => _header.Source == _header.Target ? WriteRoute.Rejoin : WriteRoute.LostAndFound,
        _ when command.PutVersion?.Fill is not null => WriteRoute.Migration,
        _ when command is { PutVersion.Merge: true } or { CompleteUpload.Merge: not null } => WriteRoute.Restore,
        _ when command.ChangeRewind is not null => WriteRoute.Restore,
        _ when command.ChangeSite?.Settle is not null => WriteRoute.LostAndFound,
        _ => WriteRoute.Client,
    };

    private bool IsInForce => _level >= Feature.Admission;

    private bool IsReplication => _header is { Site: false };

    private Origins Origins => new(rows.Counters().Origin, _header?.Origin ?? 0);

    /// <summary>Gives a new version its ACL, owner and retention.</summary>
    public void Admit(BucketRow bucket, VersionRow row)
    {
        // A version is never dated before the previous one of its key, which a wrong clock may have dated in the future.
        long writtenMs = _level >= Feature.ClockChecks ? Math.Min(row.ModifiedMs, creationMs) : row.ModifiedMs;
        if (!IsInForce)
        {
            if (IsReplication || Route == WriteRoute.Client)
                new Admission(bucket, default, Route with { DefaultLock = DefaultLock.IfAbsent }).Admit(row, writtenMs, expiryMs);
            return;
        }

        if (IsReplication)
            ReplicaMerge.Begin(row);
        if (AdmissionOf(bucket, row).Admit(row, writtenMs, expiryMs) && _header is { Site: true })
            StampAcl(row);
        ReplicaMerge.Trim(row);
    }

    /// <summary>Merges the changes of the other cluster. True if a compliance retention has to end first.</summary>
    public bool Merge(BucketRow bucket, VersionRow existing, VersionRow offered)
    {
        if (IsReplication)
        {
            (IsInForce ? AdmissionOf(bucket, offered) : new Admission(bucket, default, Route)).AdmitAcl(offered);
            return MergeFields(existing, offered, NextStamp);
        }

        if (!IsInForce)
            return MergeFields(existing, offered, NextStamp);
        Position? aclStamp = existing.Stamps?.Acl;
        ReplicaMerge.Mirror(existing, offered);
        bool waitsForRetention = MergeFields(existing, offered, NextStamp);
        if (!Equals(aclStamp, existing.Stamps?.Acl) && AdmissionOf(bucket, existing).AdmitAcl(existing))
            StampAcl(existing);
        return waitsForRetention;
    }

    /// <summary>True if the other site has just brought this version, and its ACL was refused.</summary>
    public bool HasRefusedAcl(VersionRow row) => _refusedAclStamp is not null && _refusedAclStamp.Equals(row.Stamps?.Acl);

    /// <summary>As <see cref="Merge"/> for the locks of a tombstone, on a copy of the version that is not stored.</summary>
    public bool MergeTombstone(VersionRow copy, VersionRow tombstone) => MergeFields(copy, tombstone, static () => null);

    /// <summary>Call it before a client changes a version. True if the change is to be recorded as the target's own.</summary>
    public bool BeginUpdate(VersionRow row)
    {
        if (!IsInForce || row is { Replica: false, Local: null })
            return false;
        row.Local = ReplicaMerge.LocalOf(row, Origins);
        return true;
    }

    private bool MergeFields(VersionRow existing, VersionRow offered, Func<Position?> nextStamp)
    {
        if (!IsInForce || !IsReplication)
            return VersionMerge.TakeFields(existing, offered, expiryMs, !IsReplication);
        existing.Local = ReplicaMerge.LocalOf(existing, Origins);
        bool waitsForRetention = ReplicaMerge.Take(existing, offered, expiryMs, nextStamp);
        ReplicaMerge.Trim(existing);
        return waitsForRetention;
    }

    // Only a public ACL needs the settings of the account, so other writes do not read them.
    private Admission AdmissionOf(BucketRow bucket, VersionRow row)
        => new(bucket, ObjectAcl.IsPublic(row) ? rows.AccessOf(bucket) : BucketAccess.Of(bucket, static _ => default), Route);

    // The other site has the refused ACL, and replaces it only for a newer timestamp.
    private void StampAcl(VersionRow row)
    {
        foreach (Position seen in VersionMerge.StampsOf(row))
            StampClock.Meet(rows.Counters(), seen);
        (row.Stamps ??= new FieldStamps()).Acl = _refusedAclStamp = NextStamp();
    }

    private Position? NextStamp() => StampClock.Next(rows.Counters(), command.TimeMs);
}
