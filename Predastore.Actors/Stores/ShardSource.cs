using Akka.Actor;
using Predastore.Shards.Disk;
using Predastore.Shards.Protocol;
using Predastore.Shards.Segments;

namespace Predastore.Actors.Stores;

/// <summary>A range of a shard on a local disk. The caller's thread reads only what is in memory. One caller at a time.</summary>
internal sealed class ShardSource(StoreHandle store, ShardRange range) : IShardSource
{
    private static readonly TimeSpan VerdictMax = TimeSpan.FromSeconds(5);

    public Guid AttemptId => range.Reader.Row.Shard.AttemptId;

    public long Length => range.Reader.Length;

    /// <summary>Null if the disk does not have the shard.</summary>
    public static async ValueTask<IShardSource?> OpenAsync(StoreHandle store, GetShardRequest request, CancellationToken cancel)
    {
        Func<ShardReader?> open = () => store.Store.TryOpenRead(request.Key);
        ShardRange? range = null;
        try
        {
            ShardReader? reader = (store.Threads is null ? null : CachedLookup.Try(open))
                ?? await store.LookUpAsync(open, cancel).ConfigureAwait(false);
            if (reader is null)
                return null;

            // Bytes behind a damaged header are still served: their tags prove them, and a heal may need them.
            range = new ShardRange(reader, request.Offset, request.Length);
            if (!await range.BeginAsync().ConfigureAwait(false))
                store.Actor?.Tell(new StoreMessages.Check(reader.Row.Shard), ActorRefs.NoSender);
            return new ShardSource(store, range);
        }
        catch (Exception error) when (ShardErrors.Of(error, store) is { } refusal)
        {
            if (range is not null)
                Close(store, range);
            throw refusal;
        }
    }

    // A plain read bypasses the threads and the health of the disk.
    public IReadOnlyList<FilePlace>? PlacesOf(long offset, long length)
        => store.Store.Health.IsSound ? range.Reader.PlacesOf(offset, length) : null;

    public async ValueTask<int> ReadAsync(long offset, Memory<byte> buffer, CancellationToken cancel)
    {
        try
        {
            return await range.ReadAsync(offset, buffer, cancel).ConfigureAwait(false);
        }
        catch (ExtentDamagedException error) when (error.InnerException is not null && store.Threads is not null)
        {
            // A bad sector has destroyed the shard, and a failing drive has not. Meanwhile the reader uses other shards.
            await store.Store.Health.VerdictAsync().WaitAsync(VerdictMax, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw ShardErrors.Of(error, store)!;
        }
        catch (Exception error) when (ShardErrors.Of(error, store) is { } refusal)
        {
            throw refusal;
        }
    }

    public ValueTask DisposeAsync()
    {
        Close(store, range);
        return ValueTask.CompletedTask;
    }

    private static void Close(StoreHandle store, ShardRange range)
    {
        if (range.Reader.HoldsDeadSpace)
            store.Release(range);
        else
            range.Dispose();
    }
}
