using Predastore.Actors.Maintenance;

namespace Predastore.Http.Admin;

/// <summary>
/// The failures that erasure-coded objects survive. Each part counts as one object. Small objects are stored in the metadata and
/// are not counted.
/// </summary>
/// <param name="Levels">
/// Objects by the number of further host failures that they survive, worst first; -1 means unreadable now.
/// </param>
/// <param name="Exact">
/// False while disks lack shards. The levels are then an estimate that includes every level that may have an object.
/// </param>
/// <param name="Hosts">Hosts that have a disk in the ring.</param>
/// <param name="HostsSpared">Host failures that a new object survives.</param>
/// <param name="Irregular">
/// Objects that use a different erasure coding scheme than new ones, or have more shards on one host.
/// </param>
/// <param name="SparesAnswerer">
/// True if every object stays readable without the responding node and the nodes that are stopping.
/// </param>
public sealed record RedundancyStatus(
    IReadOnlyList<RedundancyLevel> Levels, bool Exact, int Hosts, int HostsSpared, long Irregular, bool SparesAnswerer)
{
    /// <summary>Further disk failures that every object survives; null if there are no objects.</summary>
    public int? DisksSpared { get; init; }

    /// <summary>
    /// True if objects are unreadable, wherever the shards that wait for healing are. A level of -1 hosts only says that some may
    /// be. Null from older versions.
    /// </summary>
    public bool? HasUnreadable { get; init; }

    /// <summary>Where and why the metadata tolerates fewer failures than the objects; null from older versions.</summary>
    public IReadOnlyList<string>? MetadataLimits { get; init; }

    /// <summary>Leaves the lost objects out of those that are unreadable now, because healing cannot help.</summary>
    public RedundancyStatus Without(DamageStatus? damage) => damage is not { LostRecords: > 0 } ? this : this with
    {
        Levels =
        [
            .. Levels.Select(level => level.Hosts < 0 ? level with { Objects = level.Objects - damage.LostRecords } : level)
                .Where(level => level.Objects > 0),
        ],
    };
}

/// <summary>Remaining background work.</summary>
/// <param name="Kind"><c>healing</c>, <c>moving</c> (rebalancing) or <c>rewriting</c> (re-encoding).</param>
/// <param name="Left">Shards to heal or rebalance, or objects to re-encode. Rebalancing onto new disks is an estimate.</param>
/// <param name="PerSecond">The rate over the last minute.</param>
/// <param name="Ends">The estimated completion time at that rate; null while there is no progress.</param>
public sealed record WorkStatus(string Kind, long Left, double PerSecond, DateTimeOffset? Ends);
