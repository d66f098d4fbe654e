using System.Buffers;
using Predastore.Shards.Protocol;
using Predastore.Shards.Segments;

namespace Predastore.Actors.Stores;

/// <summary>
/// One shard on its way to a local disk. All its I/O runs on that disk's threads. A small shard is kept in memory and written by
/// the thread that commits it, because another change of threads would cost more than the write. One caller at a time.
/// </summary>
internal sealed class ShardSink(ShardService service, StoreHandle store, ExtentWriter writer) : IShardSink
{
    private const int HeldBytesMax = 128 << 10;
    private const int HeldShardsMax = 64;

    private static readonly ArrayPool<byte> Buffers = ArrayPool<byte>.Create(HeldBytesMax, HeldShardsMax / 2);
    private static int s_heldShards;

    // Whoever takes it out of this field gives it back to the pool.
    private byte[]? _held;
    private bool _begun;
    private bool _committed;

    public async ValueTask WriteAsync(ReadOnlyMemory<byte> sealedBytes, CancellationToken cancel)
    {
        if (_held is not null)
            await OnDiskAsync(store.Threads!.Writes.RunAsync(WriteHeld, cancel)).ConfigureAwait(false);
        if (store.Threads is not { } threads)
            await OnDiskAsync(writer.WriteAsync(sealedBytes, cancel).AsTask()).ConfigureAwait(false);
        else if (_begun || !TryHold(sealedBytes))
            await OnDiskAsync(threads.WriteAsync(sealedBytes, Append, cancel)).ConfigureAwait(false);
        _begun = true;
    }

    public async ValueTask CommitAsync(long length, UInt128 digest, CancellationToken cancel)
    {
        if (store.Threads is null)
            Complete();
        var commit = new StoreMessages.Commit(new CommitRequest(writer.Id, length, digest))
        {
            Prepare = store.Threads is null ? null : Complete,
        };
        CommitResult result = await service.AskAsync(store, commit, commit.Answer.Task, cancel).ConfigureAwait(false);
        if (result.Outcome != CommitOutcome.Committed)
            throw new ShardException(ErrorOf(result.Outcome), $"the shard was not committed: {result.Outcome}");
        _committed = true;
    }

    // A commit under way cannot be undone. If it succeeds, orphan collection finds the shard.
    public ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _held, null) is { } held)
            Return(held);
        if (!_committed)
            store.Release(writer);
        return ValueTask.CompletedTask;
    }

    private static ShardError ErrorOf(CommitOutcome outcome) => outcome switch
    {
        CommitOutcome.Failed => ShardError.Failed,
        CommitOutcome.LengthMismatch => ShardError.Mismatch,
        _ => ShardError.Refused,
    };

    private static void Return(byte[] held)
    {
        Buffers.Return(held);
        Interlocked.Decrement(ref s_heldShards);
    }

    private bool TryHold(ReadOnlyMemory<byte> whole)
    {
        if (whole.Length != writer.Request.SizeHint || whole.Length > HeldBytesMax || s_heldShards >= HeldShardsMax)
            return false;
        Interlocked.Increment(ref s_heldShards);
        _held = Buffers.Rent(whole.Length);
        whole.CopyTo(_held);
        return true;
    }

    private bool WriteHeld()
    {
        if (Interlocked.Exchange(ref _held, null) is not { } held)
            return false;
        try
        {
            Append(held.AsMemory(0, (int)writer.Request.SizeHint));
            return true;
        }
        finally
        {
            Return(held);
        }
    }

    private void Complete()
    {
        WriteHeld();
        writer.Complete();
    }

    private void Append(ReadOnlyMemory<byte> bytes) => writer.WriteAsync(bytes).AsTask().GetAwaiter().GetResult();

    private async ValueTask OnDiskAsync(Task write)
    {
        try
        {
            await write.ConfigureAwait(false);
        }
        catch (Exception error) when (ShardErrors.Of(error, store) is { } refusal)
        {
            throw refusal;
        }
    }
}
