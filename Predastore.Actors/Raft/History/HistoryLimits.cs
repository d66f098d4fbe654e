using Akka.Configuration;
using Predastore.Actors.Hosting;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Raft.History;

/// <summary>How much of its log a replica keeps on disk for replicas that are behind.</summary>
/// <param name="BytesMax">Of all files, unless a snapshot needs more; 0 keeps none.</param>
/// <param name="AgeMax">Older files are deleted, unless a replica that gets a snapshot needs them.</param>
public sealed record HistoryLimits(long BytesMax, TimeSpan AgeMax)
{
    private const string Section = "predastore.raft-history";

    private const int DiskPercentMax = 10;

    /// <summary>Reads the section <c>predastore.raft-history</c>.</summary>
    /// <exception cref="ConfigurationException">A value cannot be used.</exception>
    public static HistoryLimits From(Config config)
    {
        TimeSpan age = config.GetTimeSpan($"{Section}.age-max");
        return age > TimeSpan.Zero
            ? new HistoryLimits(config.SizeOf($"{Section}.bytes-max"), age)
            : throw new ConfigurationException($"{Section}.age-max must be greater than 0: specify a duration such as 6h");
    }

    /// <summary>The bytes that a history may have, if it has <paramref name="heldBytes"/> on this disk now.</summary>
    public long Room(DiskSpace space, long heldBytes) => Math.Min(
        Without(space, heldBytes).Room(SpaceUse.RaftHistory), Math.Min(space.TotalBytes / 100 * DiskPercentMax, BytesMax));

    /// <summary>
    /// The same for the entries that follow a snapshot under way. Without them it would have to begin again, perhaps for ever. So
    /// they may take all the space that nothing else has to give way for.
    /// </summary>
    public long RoomIfNeeded(DiskSpace space, long heldBytes)
        => BytesMax == 0 ? 0 : Without(space, heldBytes).Room(SpaceUse.Rewind);

    private static SpaceBudget Without(DiskSpace space, long heldBytes)
        => new(space with { FreeBytes = space.FreeBytes + heldBytes });
}
