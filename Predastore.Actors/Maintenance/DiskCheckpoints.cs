using Google.Protobuf;
using Predastore.Actors.Maintenance.Wire;
using Predastore.Actors.Metadata;
using Predastore.Shards;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Maintenance;

/// <summary>How the metadata relates to what a disk has seen of it.</summary>
internal enum MetadataAge
{
    /// <summary>It knows all that the disk has seen, or was restored and knows that it does not.</summary>
    Current,

    /// <summary>The disk may hold shards that it does not know.</summary>
    Doubtful,

    /// <summary>It has forgotten changes that it had committed, or it is a clone that never had them.</summary>
    Older,
}

/// <summary>
/// Older metadata takes the shards of newer objects for orphans, and reuses their names. So each disk keeps a checkpoint:
/// committed counters that never fall within one history of the metadata. It is compared before the disk is registered, because
/// the registration would bring those counters up to date.
/// </summary>
internal static class DiskCheckpoints
{
    /// <summary>Name of the file in the directory of a disk.</summary>
    public const string FileName = "checkpoint";

    // Without a checkpoint only the boot count is left. This start has added one. A node that ended before its last count was
    // recorded has added another, which is usual for the last node of a cluster to stop.
    private const ulong BootsAheadMax = 1, UnrecordedBootsMax = 1, DoubtfulBootsMax = 2;

    /// <summary>What a disk should remember of the metadata.</summary>
    public static DiskCheckpoint Of(long restoredMs, Counters counters, StorageRow disk, params IEnumerable<SessionRow> sessions)
    {
        SessionRow last = sessions.MaxBy(session => session.Reported) ?? new();
        return new DiskCheckpoint
        {
            RestoredMs = restoredMs,
            Origin = counters.Origin,
            Stamp = counters.Stamp,
            Boots = disk.Boots,
            Session = last.Id,
            SessionNonce = last.Nonce,
            SessionReported = last.Reported,
        };
    }

    /// <summary>Compares the metadata with a disk.</summary>
    /// <param name="seen">The checkpoint of the disk; an empty one if it has none.</param>
    /// <param name="identity">Of the disk, with this start counted.</param>
    /// <param name="metadata">A response to <see cref="GetCluster"/> that was requested after the checkpoint was read.</param>
    public static MetadataAge Compare(DiskCheckpoint seen, DiskIdentity identity, QueryResult metadata)
    {
        StorageRow? row = metadata.Storages.FirstOrDefault(storage => storage.Id == identity.Number);
        bool isRegistered = row?.DiskUuid == ByteString.CopyFrom(identity.DiskUuid.ToByteArray(bigEndian: true));
        bool isFirstSinceRestore = row is { Boots: 0 } && (seen.Origin == 0 || seen.Origin != metadata.Counters.Origin);
        if (isFirstSinceRestore || Planted.Has(PlantedBug.OlderMetadataBelieved))
            return MetadataAge.Current;
        if (seen.Origin == 0)
            return isRegistered ? ByBootCount(identity.Boots, row!.Boots, metadata) : MetadataAge.Current;

        // Metadata from before a restore was put back. That may be right, but the disk has served another history since.
        if (seen.Origin != metadata.Counters.Origin)
            return seen.RestoredMs < metadata.Cluster.RestoredMs ? MetadataAge.Current : MetadataAge.Doubtful;
        return seen.Stamp > metadata.Counters.Stamp || (isRegistered && seen.Boots > row!.Boots) || LacksSession(seen, metadata)
            ? MetadataAge.Older
            : MetadataAge.Current;
    }

    /// <summary>
    /// True if the unknown shards of a restore were released without this disk: it was offline, or the restore ran on a clone.
    /// </summary>
    public static bool MissedRelease(DiskCheckpoint seen, QueryResult metadata)
        => seen.Origin != 0 && seen.Origin != metadata.Counters.Origin && metadata.Holds is { KeepsUnknownShards: false };

    /// <summary>
    /// True if a checkpoint from a cached view is later than the stored one, and so may replace it. Session reports alone do not
    /// count, because an idle store makes them too.
    /// </summary>
    public static bool Advances(DiskCheckpoint stored, DiskCheckpoint next) => next.Origin == stored.Origin
        ? next.Stamp >= stored.Stamp && next.Boots >= stored.Boots && (next.Stamp, next.Boots) != (stored.Stamp, stored.Boots)
        : stored.Origin == 0 || next.RestoredMs > stored.RestoredMs;

    // A clone that ran longer has higher counters. But it has closed the sessions of the original, and given later ids to others.
    private static bool LacksSession(DiskCheckpoint seen, QueryResult metadata)
        => metadata.Sessions.FirstOrDefault(session => session.Id == seen.Session) is { } known
            ? known.Nonce != seen.SessionNonce || known.Reported < seen.SessionReported
            : seen.Session > metadata.Counters.LastSession;

    private static MetadataAge ByBootCount(ulong boots, ulong recorded, QueryResult metadata)
    {
        bool hasPeers = metadata.Sessions.DistinctBy(session => session.Node).Count() > 1;
        ulong usual = recorded + BootsAheadMax + (hasPeers ? UnrecordedBootsMax : 0);
        if (boots <= usual)
            return MetadataAge.Current;
        return boots <= usual + DoubtfulBootsMax ? MetadataAge.Doubtful : MetadataAge.Older;
    }
}
