using Predastore.Shards;

namespace Predastore.Actors.Metadata;

/// <summary>
/// Merges two states of one version. Offers may arrive in any order, and the result must be the same. So tags, ACL, legal hold
/// and retention each have their own timestamp, and the newer one wins. Invariant: no merge shortens a compliance retention in
/// force.
/// </summary>
internal static class VersionMerge
{
    // A lock that lasts longer is the target's own, and not one that only its clock keeps alive.
    private const long ClocksApartMaxMs = 86_400_000;

    public static IEnumerable<Position> StampsOf(VersionRow row) => new[]
    {
        row.Position, row.Stamps?.Tags, row.Stamps?.Acl, row.Stamps?.LegalHold, row.Stamps?.Retention, row.Stamps?.StorageClass,
    }.OfType<Position>();

    /// <summary>False for two versions that only share a position, as those from before stamps may.</summary>
    public static bool IsSame(VersionRow one, VersionRow other)
        => (one.IsNull, one.DeleteMarker, one.Size, one.Etag, one.ModifiedMs)
            == (other.IsNull, other.DeleteMarker, other.Size, other.Etag, other.ModifiedMs);

    /// <summary>Gives the existing row what is newer in the offered row.</summary>
    /// <param name="existing">It is changed.</param>
    /// <param name="offered">The same version, as another cluster has it.</param>
    /// <param name="nowMs">The clock of this cluster.</param>
    /// <param name="isSite">True if both are to be equal in everything.</param>
    /// <returns>True if a compliance retention has to end in this cluster first.</returns>
    public static bool TakeFields(VersionRow existing, VersionRow offered, long nowMs, bool isSite)
    {
        FieldStamps stamps = existing.Stamps ?? new FieldStamps(), offeredStamps = offered.Stamps ?? new FieldStamps();
        TakeTags(existing, stamps, offered, offeredStamps);
        if (Order(offeredStamps.Acl, stamps.Acl) > 0)
        {
            ObjectAcl.Copy(offered, existing);
            stamps.Acl = offeredStamps.Acl;
        }

        if (isSite && Order(offeredStamps.StorageClass, stamps.StorageClass) > 0)
        {
            existing.Attributes ??= new Attributes();
            existing.Attributes.StorageClass = offered.Attributes?.StorageClass ?? "";
            stamps.StorageClass = offeredStamps.StorageClass;
        }

        if (Order(offeredStamps.LegalHold, stamps.LegalHold) > 0)
            (existing.LegalHold, existing.LegalHoldKnown, stamps.LegalHold) = (
                offered.LegalHold, offered.LegalHoldKnown, offeredStamps.LegalHold);
        bool waitsForRetention = !TakeRetention(existing, stamps, offered.Retention, offeredStamps.Retention, nowMs)
            && (isSite || EndsSoon(existing.Retention, nowMs));
        existing.Stamps = stamps.CalculateSize() > 0 ? stamps : null;
        return waitsForRetention;
    }

    public static void TakeTags(VersionRow existing, FieldStamps stamps, VersionRow offered, FieldStamps offeredStamps)
    {
        if (Order(offeredStamps.Tags, stamps.Tags) <= 0)
            return;
        existing.Tags.Clear();
        existing.Tags.AddRange(offered.Tags);
        stamps.Tags = offeredStamps.Tags;
    }

    public static bool EndsSoon(Retention retention, long nowMs) => retention.UntilMs <= nowMs + ClocksApartMaxMs;

    // Only shortening takes a stamp, so of two extensions the longer one wins. False if compliance keeps the winner out.
    public static bool TakeRetention(VersionRow existing, FieldStamps stamps, Retention? offered, Position? stamp, long nowMs)
    {
        int order = Order(stamp, stamps.Retention);
        if (Planted.Has(PlantedBug.RetentionByLastWrite) && order == 0)
            order = 1;
        if (order == 0)
            order = Order(offered, existing.Retention);
        if (order <= 0)
        {
            existing.Retention = Outlasts(offered, existing.Retention, nowMs) ? offered : existing.Retention;
            return true;
        }

        if (Outlasts(existing.Retention, offered, nowMs))
            return false;
        (existing.Retention, stamps.Retention) = (offered, stamp);
        return true;
    }

    // True if `one` is a compliance retention in force that `other` would shorten.
    public static bool Outlasts(Retention? one, Retention? other, long nowMs)
        => one is { Mode: LockMode.LockCompliance } && one.UntilMs > nowMs
            && !(other is { Mode: LockMode.LockCompliance } && other.UntilMs >= one.UntilMs);

    // An absent stamp is that of the version, which lies below all others.
    public static int Order(Position? one, Position? other) => (one?.Index, one?.Place).CompareTo((other?.Index, other?.Place));

    public static int Order(Retention? one, Retention? other)
        => (one?.UntilMs, one?.Mode).CompareTo((other?.UntilMs, other?.Mode));
}
