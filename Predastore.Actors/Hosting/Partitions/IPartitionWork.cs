namespace Predastore.Actors.Hosting.Partitions;

/// <summary>What a partition's keeper does again and again: heal, garbage collection, rebalance of one part of the hash space.</summary>
public interface IPartitionWork
{
    /// <summary>
    /// One round. Two nodes may run the same partition at once (while it moves, or in a split cluster), so a round changes things
    /// only by compare-and-set. A failure is retried with a growing pause.
    /// </summary>
    /// <param name="partition">0 to <see cref="PartitionProtocol.Partitions"/> - 1: the top 6 bits of an objectHash.</param>
    /// <param name="cancellation">Ends when the partition moves away or the round has reached its deadline; obey it soon, because
    /// no further round starts before this one has returned.</param>
    Task RunAsync(int partition, CancellationToken cancellation);

    /// <summary>True if the last round ran out of time, so that the next one follows at once.</summary>
    bool HasMore(int partition) => false;

    /// <summary>True if the next round will probably send requests to disks, so that the partitions should take turns.</summary>
    bool ExpectsWork(int partition) => false;

    /// <summary>True if the last round left nothing to do, and nothing has changed since. Thread-safe; must not block.</summary>
    bool IsSettled(int partition) => false;

    /// <summary>Says that the partition has left this node. Another node may work on it from now on.</summary>
    void HandOver(int partition)
    {
    }
}
