using Predastore.Shards;

namespace Predastore.Actors.Metadata;

/// <summary>How two states of one version become one. Tags, ACL, legal hold and retention each win by their own stamp.</summary>
internal static class VersionMerge
{
    /// <summary>A stamp that is further ahead would win every race until its time comes.</summary>
    public const long AheadMaxMs = 15 * 60_000;

    // A lock that lasts longer is the target's own, and not one that only its clock keeps alive.
    private const long ClocksApartMaxMs = 86_400_000;
    private const long TimeMaxMs = 253_402_300_799_999;

    public static bool IsWellFormed(VersionRow row)
        => row is { Position.Index: > 0, ModifiedMs: >= 0 and <= TimeMaxMs, Remote: null }
            && row.Retention?.UntilMs is null or (>= 0 and <= TimeMaxMs)
            && row.Retention?.Mode is null or LockMode.LockGovernance or LockMode.LockCompliance
            && (!row.DeleteMarker || row is { Size: 0, Inline: null })
            && row is { Size: <= 5UL << 40, Parts: <= 10_000 };

    /// <summary>The time of the row's newest stamp, if that is beyond a limit and beyond the stamp clock here.</summary>
    public static long? AheadMs(VersionRow row, long limitMs, Counters own)
    {
        ulong newest = StampsOf(row).Max(stamp => stamp.Index);
        return newest > Stamp.Written(Math.Max(Stamp.TicksOf(limitMs), own.Stamp), 0).Index ? Stamp.MsOf(newest) : null;
    }

    public static IEnumerable<Position> StampsOf(VersionRow row) => new[]
    {
        row.Position, row.Stamps?.Tags, row.Stamps?.Acl, row.Stamps?.LegalHold, row.Stamps?.Retention, row.Stamps?.StorageClass,
    }.OfType<Position>();

    /// <summary>False for two versions that only share a position, as those from before stamps may.</summary>
    public static bool IsSame(VersionRow one, VersionRow other)
        => (one.IsNull, one.DeleteMarker, one.Size, one.Etag, one.ModifiedMs)
            == (other.IsNull, other.DeleteMarker, other.Size, other.Etag, other.ModifiedMs);

    /// <summary>Gives the holder what is newer in the offered row.</summary>
    /// <param name="holder">It is changed.</param>
    /// <param name="offered">The same version, as another cluster has it.</param>
    /// <param name="nowMs">The clock here.</param>
    /// <param name="isSite">True if both are to be equal in everything.</param>
    /// <returns>True if a compliance retention has to end here first.</returns>
    public static bool TakeFields(VersionRow holder, VersionRow offered, long nowMs, bool isSite)
    {
        FieldStamps had = holder.Stamps ?? new FieldStamps(), came = offered.Stamps ?? new FieldStamps();
        TakeTags(holder, had, offered, came);
        if (Order(came.Acl, had.Acl) > 0)
        {
            ObjectAcl.Copy(offered, holder);
            had.Acl = came.Acl;
        }

        if (isSite && Order(came.StorageClass, had.StorageClass) > 0)
        {
            holder.Attributes ??= new Attributes();
            (holder.Attributes.StorageClass, had.StorageClass) = (offered.Attributes?.StorageClass ?? "", came.StorageClass);
        }

        if (Order(came.LegalHold, had.LegalHold) > 0)
            (holder.LegalHold, holder.LegalHoldKnown, had.LegalHold) = (
                offered.LegalHold, offered.LegalHoldKnown, came.LegalHold);
        bool waits = !TakeRetention(holder, had, offered.Retention, came.Retention, nowMs)
            && (isSite || EndsSoon(holder.Retention, nowMs));
        holder.Stamps = had.CalculateSize() > 0 ? had : null;
        return waits;
    }

    public static void TakeTags(VersionRow holder, FieldStamps had, VersionRow offered, FieldStamps came)
    {
        if (Order(came.Tags, had.Tags) <= 0)
            return;
        holder.Tags.Clear();
        holder.Tags.AddRange(offered.Tags);
        had.Tags = came.Tags;
    }

    public static bool EndsSoon(Retention retention, long nowMs) => retention.UntilMs <= nowMs + ClocksApartMaxMs;

    // Only shortening takes a stamp, so of two extensions the longer one wins. False if compliance keeps the winner out.
    public static bool TakeRetention(VersionRow holder, FieldStamps had, Retention? offered, Position? stamp, long nowMs)
    {
        int order = Order(stamp, had.Retention);
        if (order == 0 && Planted.Has(PlantedBug.RetentionByLastWrite))
            order = 1;
        if (order == 0)
            order = Order(offered, holder.Retention);
        if (order <= 0)
        {
            holder.Retention = Outlasts(offered, holder.Retention, nowMs) ? offered : holder.Retention;
            return true;
        }

        if (Outlasts(holder.Retention, offered, nowMs))
            return false;
        (holder.Retention, had.Retention) = (offered, stamp);
        return true;
    }

    // A date of compliance only grows.
    public static bool Outlasts(Retention? one, Retention? other, long nowMs)
        => one is { Mode: LockMode.LockCompliance } && one.UntilMs > nowMs
            && !(other is { Mode: LockMode.LockCompliance } && other.UntilMs >= one.UntilMs);

    // An absent stamp is that of the version, which lies below all others.
    public static int Order(Position? one, Position? other) => (one?.Index, one?.Place).CompareTo((other?.Index, other?.Place));

    public static int Order(Retention? one, Retention? other)
        => (one?.UntilMs, one?.Mode).CompareTo((other?.UntilMs, other?.Mode));
}
