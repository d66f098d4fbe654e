using Predastore.Actors.Maintenance;

namespace Predastore.Http.Admin;

/// <summary>
/// What the objects with shards survive. Each part of an object counts as one. Smaller objects stand in the metadata.
/// </summary>
/// <param name="Levels">
/// How many objects can lose how many more hosts, the worst first; -1 for those that cannot be read now.
/// </param>
/// <param name="Exact">
/// False while disks lack shards. The levels are then an estimate, which leaves out none that may have an object.
/// </param>
/// <param name="Hosts">Hosts that have a disk in the ring.</param>
/// <param name="HostsSpared">Hosts that a new object can lose.</param>
/// <param name="Irregular">Objects that have another code than a new one, or more shards on one host.</param>
/// <param name="SparesAnswerer">
/// True if every object can be read without the node that answers, and without those that stop.
/// </param>
public sealed record RedundancyStatus(
    IReadOnlyList<RedundancyLevel> Levels, bool Exact, int Hosts, int HostsSpared, long Irregular, bool SparesAnswerer)
{
    /// <summary>How many more disks every object can lose; null if there is no object.</summary>
    public int? DisksSpared { get; init; }
}

/// <summary>Background work that is left.</summary>
/// <param name="Kind"><c>healing</c>, <c>moving</c> or <c>rewriting</c>.</param>
/// <param name="Left">Shards to heal or to move, or objects to rewrite. Moves to new disks are an estimate.</param>
/// <param name="PerSecond">How many the cluster has done in a second, in the last minute.</param>
/// <param name="Ends">When it ends at that rate; null while nothing gets done.</param>
public sealed record WorkStatus(string Kind, long Left, double PerSecond, DateTimeOffset? Ends);
