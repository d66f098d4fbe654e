using Predastore.Shards;

namespace Predastore.Actors.Objects;

/// <summary>
/// All batches of one upload. Admission has paid for one. The upload gets more only while memory is free and no other upload
/// waits for it; otherwise its stages take turns with that one. Disposed after every sink's I/O has ended, it returns whatever
/// cancelled stages left behind: a stage that is torn down has no other chance to release its element.
/// </summary>
internal sealed class BatchScope(Permits memory) : IDisposable
{
    private readonly HashSet<ShardBatch> _live = [];
    private readonly Stack<IDisposable> _extras = [];
    private TaskCompletionSource? _returned;

    /// <summary>Rents a batch with one reference. One caller at a time; the timeouts of the sinks bound its wait.</summary>
    public async ValueTask<ShardBatch> RentAsync(BatchShape shape, long firstStripe, CancellationToken cancel)
    {
        while (true)
        {
            lock (_live)
            {
                if (_live.Count > 0 && memory.TryTake(TransferArrays.LengthFor(shape.ArrayBytes)) is { } extra)
                    _extras.Push(extra);
                if (_live.Count <= _extras.Count)
                {
                    var batch = new ShardBatch(this, shape, firstStripe);
                    _live.Add(batch);
                    return batch;
                }

                _returned = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            }

            await _returned.Task.WaitAsync(cancel).ConfigureAwait(false);
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        ShardBatch[] left;
        lock (_live)
            left = [.. _live];
        foreach (ShardBatch batch in left)
            batch.Return();
    }

    internal void Forget(ShardBatch batch)
    {
        lock (_live)
        {
            _live.Remove(batch);
            if (_extras.TryPop(out IDisposable? extra))
                extra.Dispose();
            _returned?.TrySetResult();
        }
    }
}
