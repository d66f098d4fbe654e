using Predastore.Shards;

namespace Predastore.Actors.Raft;

/// <summary>
/// A committed entry that one process of a replica has held durably. A log never loses such an entry, so a later process that
/// starts with a shorter log runs from an older copy of the directory. Unlike a boot count, a log does not grow by restarting.
/// </summary>
/// <param name="Index">The entry; 0 if none is known.</param>
/// <param name="Process">As in <see cref="ReplicaStart"/>.</param>
public readonly record struct LogMark(ulong Index, ulong Process)
{
    /// <summary>True if a process has started without this entry.</summary>
    /// <param name="process">As in <see cref="ReplicaStart"/>.</param>
    /// <param name="opened">Where its log ended when it started; 0 if it does not say.</param>
    public bool Exposes(ulong process, ulong opened)
        => process != Process && opened != 0 && opened < Index && !Planted.Has(PlantedBug.LogMarkIgnored);

    /// <summary>The one with the later entry.</summary>
    public LogMark Furthest(LogMark other) => other.Index > Index ? other : this;
}
