using Predastore.Shards.Protocol;
using Predastore.Shards.Segments;

namespace Predastore.Actors.Stores;

/// <summary>One shard on its way to a local disk. All its I/O runs on that disk's threads. One caller at a time.</summary>
internal sealed class ShardSink(ShardService service, StoreHandle store, ExtentWriter writer) : IShardSink
{
    // Null for a disk in memory.
    private readonly ShardCollector? _collector = store.Threads is { } threads ? new(writer, threads, WriteBuffers.Shared) : null;
    private long _receivedBytes;
    private bool _committed;

    public Memory<byte> GetBuffer() => _collector?.GetBuffer() ?? default;

    public async ValueTask WriteAsync(ReadOnlyMemory<byte> sealedBytes, CancellationToken cancel)
    {
        try
        {
            if (writer.NeedsAdmission(_receivedBytes += sealedBytes.Length))
                await AdmitAsync(cancel).ConfigureAwait(false);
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

    // The size hint of a compressed upload is an estimate, and a chunked upload has none. The gateway cannot repeat what it has
    // streamed, and the client's retry would fail at the same byte, so the shard waits for room where it is.
    private async Task AdmitAsync(CancellationToken cancel)
    {
        for (long began = service.Time.GetTimestamp(); ;)
        {
            try
            {
                await store.LookUpAsync(Admit, cancel).ConfigureAwait(false);
                return;
            }
            catch (ShardException refusal) when (refusal.Error == ShardError.Full && service.WaitForRoom is { } wait)
            {
                if (!await wait(began, cancel).ConfigureAwait(false))
                    throw;
            }
        }

        bool Admit()
        {
            store.Store.Admit(writer, _receivedBytes);
            return true;
        }
    }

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
