using Predastore.Shards.Protocol;
using Predastore.Shards.Segments;

namespace Predastore.Actors.Stores;

/// <summary>One shard on its way to a local disk. All its I/O runs on that disk's threads. One caller at a time.</summary>
internal sealed class ShardSink(ShardService service, StoreHandle store, ExtentWriter writer) : IShardSink
{
    // Null for a disk in memory.
    private readonly ShardCollector? _collector = store.Threads is { } threads ? new(writer, threads, WriteBuffers.Shared) : null;
    private bool _committed;

    public Memory<byte> GetBuffer() => _collector?.GetBuffer() ?? default;

    public async ValueTask WriteAsync(ReadOnlyMemory<byte> sealedBytes, CancellationToken cancel)
    {
        try
        {
            if (_collector is null)
                await writer.WriteAsync(sealedBytes, cancel).ConfigureAwait(false);
            else
                await _collector.WriteAsync(sealedBytes, cancel).ConfigureAwait(false);
        }
        catch (Exception error) when (ShardErrors.Of(error, store) is { } refusal)
        {
            throw refusal;
        }
    }

    public async ValueTask CommitAsync(long length, UInt128 digest, CancellationToken cancel)
    {
        await FlushAsync(cancel).ConfigureAwait(false);
        var commit = new StoreMessages.Commit(new CommitRequest(writer.Id, length, digest))
        {
            Prepare = _collector is null ? null : _collector.Complete,
        };
        CommitResult result = await service.AskAsync(store, commit, commit.Answer.Task, cancel).ConfigureAwait(false);
        if (result.Outcome != CommitOutcome.Committed)
            throw new ShardException(ErrorOf(result.Outcome), $"the shard was not committed: {result.Outcome}");
        _committed = true;
    }

    // A commit under way cannot be undone. If it succeeds, orphan collection finds the shard.
    public ValueTask DisposeAsync()
    {
        _collector?.Dispose();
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

    private async ValueTask FlushAsync(CancellationToken cancel)
    {
        try
        {
            if (_collector is null)
                writer.Complete();
            else
                await _collector.FlushAsync(cancel).ConfigureAwait(false);
        }
        catch (Exception error) when (ShardErrors.Of(error, store) is { } refusal)
        {
            throw refusal;
        }
    }
}
