using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Apply;

/// <summary>
/// Applies <see cref="Admission"/> and <see cref="ReplicaMerge"/> to the versions of one command, as far as the feature level
/// in force has them.
/// </summary>
/// <param name="rows">Only its stamp clock is changed.</param>
/// <param name="command">Says by which route the versions come.</param>
/// <param name="creationMs">The time of new versions.</param>
/// <param name="expiryMs">The time at which retentions are judged.</param>
internal sealed class VersionIntake(MetadataWriter rows, Command command, long creationMs, long expiryMs)
{
    private readonly uint _level = rows.Cluster()!.FeatureLevel;
    private readonly ReplicationHeader? _head = command.IncomingLink;
    private Position? _closed;

    public WriteRoute Route => field ??= _head switch
    {
        { Site: false } => WriteRoute.Replication,
        not null when rows.Site() is not { Role: SiteRole.SitePrimary } => WriteRoute.Standby,
        not null => _head.Source == _head.Target ? WriteRoute.Rejoin : WriteRoute.LostAndFound,
        _ when command.PutVersion?.Fill is not null => WriteRoute.Migration,
        _ when command is { PutVersion.Merge: true } or { CompleteUpload.Merge: not null } => WriteRoute.Restore,
        _ => WriteRoute.Client,
    };

    private bool IsInForce => _level >= Feature.Admission;

    private bool IsReplication => _head is { Site: false };

    private Origins Origins => new(rows.Counters().Origin, _head?.Origin ?? 0);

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
        if (AdmissionOf(bucket, row).Admit(row, writtenMs, expiryMs) && _head is { Site: true })
            StampAcl(row);
        ReplicaMerge.Trim(row);
    }

    /// <summary>Gives a version what the other end has changed. True if a compliance retention has to end here first.</summary>
    public bool Merge(BucketRow bucket, VersionRow holder, VersionRow offered)
    {
        if (IsReplication)
        {
            (IsInForce ? AdmissionOf(bucket, offered) : new Admission(bucket, default, Route)).AdmitAcl(offered);
            return Take(holder, offered, NextStamp);
        }

        if (!IsInForce)
            return Take(holder, offered, NextStamp);
        Position? aclStamp = holder.Stamps?.Acl;
        ReplicaMerge.Mirror(holder, offered);
        bool waits = Take(holder, offered, NextStamp);
        if (!Equals(aclStamp, holder.Stamps?.Acl) && AdmissionOf(bucket, holder).AdmitAcl(holder))
            StampAcl(holder);
        return waits;
    }

    /// <summary>True if the other site has just brought this version, and its ACL was refused.</summary>
    public bool HasClosed(VersionRow row) => _closed is not null && _closed.Equals(row.Stamps?.Acl);

    /// <summary>As <see cref="Merge"/> for the locks of a tombstone, on a copy of the version that is not stored.</summary>
    public bool MergeTombstone(VersionRow copy, VersionRow tombstone) => Take(copy, tombstone, static () => null);

    /// <summary>Call it before a client changes a version. True if the change is to be recorded as the target's own.</summary>
    public bool BeginUpdate(VersionRow row)
    {
        if (!IsInForce || row is { Replica: false, Local: null })
            return false;
        row.Local = ReplicaMerge.LocalOf(row, Origins);
        return true;
    }

    private bool Take(VersionRow holder, VersionRow offered, Func<Position?> nextStamp)
    {
        if (!IsInForce || !IsReplication)
            return VersionMerge.TakeFields(holder, offered, expiryMs, !IsReplication);
        holder.Local = ReplicaMerge.LocalOf(holder, Origins);
        bool waits = ReplicaMerge.Take(holder, offered, expiryMs, nextStamp);
        ReplicaMerge.Trim(holder);
        return waits;
    }

    // Only a public ACL needs the settings of the account, so other writes do not read them.
    private Admission AdmissionOf(BucketRow bucket, VersionRow row)
        => new(bucket, ObjectAcl.IsPublic(row) ? rows.AccessOf(bucket) : BucketAccess.Of(bucket, static _ => default), Route);

    // The other site has the refused ACL, and gives it up only for a newer stamp.
    private void StampAcl(VersionRow row)
    {
        foreach (Position seen in VersionMerge.StampsOf(row))
            StampClock.Meet(rows.Counters(), seen);
        (row.Stamps ??= new FieldStamps()).Acl = _closed = NextStamp();
    }

    private Position? NextStamp() => StampClock.Next(rows.Counters(), command.TimeMs);
}
