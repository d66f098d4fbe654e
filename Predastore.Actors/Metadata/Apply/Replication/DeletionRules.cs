using Predastore.Actors.Metadata.Storage;
using Predastore.Shards;

namespace Predastore.Actors.Metadata.Apply.Replication;

/// <summary>
/// How permanent deletions and replication interact. A replica may be the last copy, so a bucket's stream sends a deletion only
/// if its rule and the administrator of the remote both ask for that, and never one by a lifecycle rule. The standby gets all.
/// </summary>
internal static class DeletionRules
{
    /// <summary>True if the stream sends the deletion of this version.</summary>
    public static bool IsReplicated(ApplyContext context, BucketLink link, VersionRow row)
        => link.Site || (link.Fits(row) && link.RuleOf(row)!.Deletes && IsPermitted(context, link));

    /// <summary>True if a bucket's stream may send the deletions of this command, provided that a rule asks for them.</summary>
    public static bool IsPermitted(ApplyContext context, BucketLink link)
        => !context.IsLifecycleExpiry && context.Rows.Remote(link.Remote)!.Deletes;

    /// <summary>
    /// What the target learns of a deleted version. It carries the lock fields: otherwise "release the legal hold, then delete"
    /// would arrive as the deletion of a held version.
    /// </summary>
    public static VersionRow TombstoneOf(ApplyContext context, VersionRow row)
    {
        var tombstone = new VersionRow(row.Name()) { DeleteMarker = row.DeleteMarker, Parts = row.Parts };
        if (Planted.Has(PlantedBug.TombstoneWithoutLocks))
            return tombstone;
        tombstone.LegalHoldKnown = row.LegalHoldKnown;
        if (ObjectLocking.Holds(row, context.ExpiryTimeMs, bypassGovernance: false))
        {
            // The client has bypassed a governance retention. The target sees that as a removal of the retention.
            tombstone.Stamps = new FieldStamps { LegalHold = row.Stamps?.LegalHold, Retention = context.NextStamp() };
            return tombstone;
        }

        tombstone.Retention = row.Retention;
        if (row.Stamps is { } stamps)
            tombstone.Stamps = new FieldStamps { LegalHold = stamps.LegalHold, Retention = stamps.Retention };
        return tombstone;
    }

    /// <summary>True if a lifecycle rule must not remove the version yet.</summary>
    public static bool BlocksExpiry(MetadataReader rows, BucketRow bucket, VersionRow row)
        => IsUnsent(rows, bucket, row) || MayHideInboundVersions(rows, bucket, row);

    private static bool IsUnsent(MetadataReader rows, BucketRow bucket, VersionRow row)
    {
        if (Planted.Has(PlantedBug.PendingVersionExpired))
            return false;
        return bucket.Links.Any(link => !link.Site && rows.IsPending(link, row));
    }

    // Without the delete marker, an older version that arrives later would become the current one.
    private static bool MayHideInboundVersions(MetadataReader rows, BucketRow bucket, VersionRow row)
    {
        if (Planted.Has(PlantedBug.LinkedMarkerExpiredEarly))
            return false;
        return row is { DeleteMarker: true, Replica: true }
            && rows.InboundStreams(bucket.Id).Exists(inbound => inbound.UntilMs <= row.ModifiedMs);
    }
}
