using Akka.Actor;
using Predastore.Shards.Disk;
using Predastore.Shards.Segments;

namespace Predastore.Actors.Stores;

/// <summary>A storage id of this process: its store, read directly, and the actor that changes it; null once that has ended.</summary>
public sealed record StoreHandle(uint StorageId, SegmentStore Store, IActorRef? Actor)
{
    /// <summary>Run the calls that may block. Null for a disk in memory, whose calls run on the caller's thread.</summary>
    public DiskThreads? Threads { get; init; }

    /// <summary>Runs a lookup that may have to read the disk.</summary>
    internal async ValueTask<T> LookUpAsync<T>(Func<T> lookup, CancellationToken cancel)
    {
        try
        {
            return Threads is null ? lookup() : await Threads.Reads.RunAsync(lookup, cancel).ConfigureAwait(false);
        }
        catch (Exception error) when (ShardErrors.Of(error, this) is { } refusal)
        {
            throw refusal;
        }
    }

    /// <summary>Gives space back, without waiting for the disk.</summary>
    internal void Release(IDisposable holder)
    {
        if (Threads is null)
            holder.Dispose();
        else
            Threads.Writes.Post(holder.Dispose);
    }
}
