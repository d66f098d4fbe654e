using Predastore.Actors.Metadata.Apply;
using static Predastore.Actors.Metadata.VersionMerge;

namespace Predastore.Actors.Metadata;

/// <summary>How the ACL and the locks of a replica compare with those of its source.</summary>
internal enum ReplicaFit
{
    /// <summary>They are equal, or the target protects the replica more.</summary>
    Satisfied,

    /// <summary>The target has missed a change. Sending the version again brings it.</summary>
    Behind,

    /// <summary>The replica is less locked or more public, and not because a change is missing.</summary>
    Changed,
}

/// <summary>The origins in the stamps of both ends of a replication; 0 if one is not known.</summary>
internal readonly record struct Origins(uint Target, uint Source);

/// <summary>
/// The ACL and the locks of a replica. What the target set and what the source sent are kept apart in
/// <see cref="VersionRow.Local"/>, and the row shows the stronger of both. Otherwise a compromised source could
/// unlock or publish a replica that the target protects. Invariant: a source lifts only what it set itself.
/// </summary>
internal static class ReplicaMerge
{
    // For decisions without a clock: no retention is in force any more.
    private const long NoClockMs = long.MaxValue / 2;

    /// <summary>Records that the ACL and the locks of a new replica are those of its source.</summary>
    public static void Begin(VersionRow row)
        => row.Local = new LocalProtection { SourceRetention = row.Retention, SourceStamps = ProtectionStamps(row.Stamps) };

    /// <summary>Most replicas have no lock and no changed ACL, and need no record.</summary>
    public static void Trim(VersionRow row)
    {
        if (row.Local?.CalculateSize() == 0 && ProtectionStamps(row.Stamps) is null)
            row.Local = null;
    }

    /// <summary>
    /// What the target set. Without a record the stamps tell, and in doubt it was the target. An extension of a retention takes
    /// no stamp, so a retention is always in doubt.
    /// </summary>
    public static LocalProtection LocalOf(VersionRow row, Origins origins)
    {
        if (row.Local is { } recorded)
            return recorded;
        FieldStamps stamps = row.Stamps ?? new FieldStamps();
        return new LocalProtection
        {
            Acl = IsLocal(stamps.Acl),
            LegalHold = row.LegalHold && IsLocal(stamps.LegalHold),
            Retention = row.Retention,
            SourceStamps = ProtectionStamps(
                new FieldStamps { Acl = OfSource(stamps.Acl), LegalHold = OfSource(stamps.LegalHold) }),
        };

        bool IsLocal(Position? stamp) => !row.Replica || (stamp is { Place: var origin }
            && (origin == origins.Target || (origin != origins.Source && origin != row.Position.Place)));
        Position? OfSource(Position? stamp) => IsLocal(stamp) ? null : stamp;
    }

    /// <summary>Gives a replica what its source has changed.</summary>
    /// <param name="replica">It is changed, and has its record.</param>
    /// <param name="offered">The version of the source, with the ACL that the bucket admits.</param>
    /// <param name="nowMs">The clock of the target.</param>
    /// <param name="nextStamp">For a change that the stamp of the source would not carry on to further replicas.</param>
    /// <returns>True if a compliance retention of the source has to end at the target first.</returns>
    public static bool Take(VersionRow replica, VersionRow offered, long nowMs, Func<Position?> nextStamp)
    {
        (VersionRow before, LocalProtection local) = (replica.Clone(), replica.Local);
        FieldStamps incoming = offered.Stamps ?? new(), known = local.SourceStamps ?? new(), effective = replica.Stamps ?? new();
        TakeTags(replica, effective, offered, incoming);

        // At the same stamp an ACL can only close: that is how a source says that its bucket has made the ACL void.
        int order = Order(incoming.Acl, known.Acl);
        if (order > 0 && !local.Acl)
            ObjectAcl.Copy(offered, replica);
        else if ((order > 0 || (order == 0 && !local.Acl)) && !ObjectAcl.IsPublic(offered))
            ObjectAcl.Close(replica);
        known.Acl = Newer(known.Acl, incoming.Acl);

        order = Order(incoming.LegalHold, known.LegalHold);
        if (order >= 0)
        {
            replica.LegalHold = offered.LegalHold || (order > 0 ? local.LegalHold : replica.LegalHold);
            (replica.LegalHoldKnown, known.LegalHold) = (replica.LegalHoldKnown || offered.LegalHoldKnown, incoming.LegalHold);
        }

        bool waitsForRetention = !TakeSourceRetention(local, known, offered.Retention, incoming.Retention, nowMs)
            && EndsSoon(local.SourceRetention, nowMs);
        Retention? wanted = ObjectLocking.Stronger(local.Retention, local.SourceRetention, nowMs);
        replica.Retention = Outlasts(before.Retention, wanted, nowMs)
            ? ObjectLocking.Stronger(before.Retention, wanted, nowMs)
            : wanted;

        effective.Acl = Advance(effective.Acl, known.Acl, !ObjectAcl.Of(replica).Equals(ObjectAcl.Of(before)));
        effective.LegalHold = Advance(effective.LegalHold, known.LegalHold, replica.LegalHold != before.LegalHold);
        bool isShortened = ObjectLocking.IsShorter(replica.Retention, before.Retention);
        effective.Retention = Advance(effective.Retention, known.Retention, isShortened);
        (replica.Stamps, local.SourceStamps) = (effective.CalculateSize() > 0 ? effective : null, ProtectionStamps(known));
        return waitsForRetention;

        Position? Advance(Position? own, Position? source, bool hasChanged)
        {
            if (Order(source, own) > 0)
                return source;
            return hasChanged ? nextStamp() : own;
        }
    }

    /// <summary>Records a change by a client of the target. The row has it already.</summary>
    public static void NoteLocal(VersionRow row, UpdateVersion update)
    {
        LocalProtection local = row.Local;
        local.Acl |= update.HasAcl || update.Grants is not null;
        local.LegalHold = update.HasLegalHold ? row.LegalHold : local.LegalHold;
        local.Retention = update.SetRetention is null ? local.Retention : row.Retention;
    }

    /// <summary>Gives a version the record of the other site. Call it first: each part goes with its field's stamp.</summary>
    public static void Mirror(VersionRow existing, VersionRow offered)
    {
        if (offered.Local is not { } incoming)
            return;
        int acl = Order(offered.Stamps?.Acl, existing.Stamps?.Acl);
        int hold = Order(offered.Stamps?.LegalHold, existing.Stamps?.LegalHold);
        int retention = Order(offered.Stamps?.Retention, existing.Stamps?.Retention);
        if (existing.Local is not { } local)
        {
            existing.Local = acl >= 0 && hold >= 0 && retention >= 0 ? incoming : null;
            return;
        }

        (local.Acl, local.LegalHold) = ((acl > 0 ? incoming : local).Acl, (hold > 0 ? incoming : local).LegalHold);
        local.Retention = (retention > 0 ? incoming : local).Retention;
        FieldStamps known = local.SourceStamps ?? new();
        known.Acl = Newer(known.Acl, incoming.SourceStamps?.Acl);
        known.LegalHold = Newer(known.LegalHold, incoming.SourceStamps?.LegalHold);
        TakeSourceRetention(local, known, incoming.SourceRetention, incoming.SourceStamps?.Retention, NoClockMs);
        local.SourceStamps = ProtectionStamps(known);
    }

    /// <summary>Whether the ACL and the locks of a replica satisfy the version of its source.</summary>
    /// <param name="replica">At the target.</param>
    /// <param name="source">As the source offers it.</param>
    /// <param name="origins">Of both ends.</param>
    /// <param name="level">The feature level of the target.</param>
    public static ReplicaFit Compare(VersionRow replica, VersionRow source, Origins origins, uint level)
    {
        LocalProtection local = LocalOf(replica, origins).Clone();
        FieldStamps incoming = source.Stamps ?? new(), effective = replica.Stamps ?? new();
        FieldStamps known = replica.Local is null ? effective : local.SourceStamps ?? new();
        if ((Order(incoming.Acl, known.Acl) > 0 && !(local.Acl && ObjectAcl.IsPublic(source)))
            || (Order(incoming.LegalHold, known.LegalHold) > 0 && !(local.LegalHold && !source.LegalHold)))
            return ReplicaFit.Behind;
        if (replica.Local is { } recorded)
        {
            TakeSourceRetention(local, known, source.Retention, incoming.Retention, NoClockMs);
            if (!Equals(local.SourceRetention, recorded.SourceRetention))
                return ReplicaFit.Behind;
        }

        if (ObjectAcl.IsPublic(replica) && !ObjectAcl.IsPublic(source))
            return local.Acl || level < Feature.Admission ? ReplicaFit.Changed : ReplicaFit.Behind;
        if (source.LegalHold && !replica.LegalHold)
            return ReplicaFit.Changed;
        if (Order(source.Retention, replica.Retention) <= 0)
            return ReplicaFit.Satisfied;
        return Order(effective.Retention, incoming.Retention) > 0 ? ReplicaFit.Changed : ReplicaFit.Behind;
    }

    /// <summary>Below the feature level the newer stamp wins. Removes the stamps that would undo what the target set.</summary>
    public static void Disarm(VersionRow offered, VersionRow replica, Origins origins, long nowMs)
    {
        (LocalProtection local, FieldStamps incoming) = (LocalOf(replica, origins), offered.Stamps);
        if (local.Acl && ObjectAcl.IsPublic(offered))
            incoming.Acl = null;
        if (local.LegalHold && !offered.LegalHold)
            incoming.LegalHold = null;
        if (!Equals(ObjectLocking.Stronger(local.Retention, offered.Retention, nowMs), offered.Retention))
            incoming.Retention = null;
    }

    private static bool TakeSourceRetention(
        LocalProtection local, FieldStamps known, Retention? offered, Position? stamp, long nowMs)
    {
        var source = new VersionRow { Retention = local.SourceRetention };
        bool isTaken = TakeRetention(source, known, offered, stamp, nowMs);
        local.SourceRetention = source.Retention;
        return isTaken;
    }

    private static Position? Newer(Position? one, Position? other) => Order(other, one) > 0 ? other : one;

    private static FieldStamps? ProtectionStamps(FieldStamps? all)
        => all is null or { Acl: null, LegalHold: null, Retention: null }
            ? null
            : new FieldStamps { Acl = all.Acl, LegalHold = all.LegalHold, Retention = all.Retention };
}
