namespace Predastore.Actors.Objects;

/// <summary>
/// All batches of one upload. Admission has paid for one. The upload gets more only while memory is free and no other upload
/// waits for it; otherwise its stages take turns with that one. Disposed after every sink's I/O has ended, it returns whatever
/// cancelled stages left behind: a stage that is torn down has no other chance to release its element.
/// </summary>
internal sealed class BatchScope(Permits memory, BatchShape shape) : IDisposable
{
    // A client may stall while it fills a large batch, so most of the memory is kept for admitting uploads.
    private const double LargeShare = 0.25;

    private readonly HashSet<ShardBatch> _live = [];
    private readonly Permits.Lease _extra = new(memory, 0);
    private long _liveBytes;
    private TaskCompletionSource? _returned;

    /// <summary>The shape of the batch that admission has paid for.</summary>
    public BatchShape Shape => shape;

    /// <summary>Rents a batch with one reference. One caller at a time; the timeouts of the sinks bound its wait.</summary>
    public async ValueTask<ShardBatch> RentAsync(bool preferLarge, CancellationToken cancel)
    {
        while (true)
        {
            lock (_live)
            {
                if (preferLarge && TryRent(shape.Enlarged(), LargeShare) is { } large)
                    return large;
                if (TryRent(shape, share: 1) is { } batch)
                    return batch;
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
        _extra.Dispose();
    }

    internal void Forget(ShardBatch batch)
    {
        lock (_live)
        {
            _live.Remove(batch);
            _liveBytes -= batch.Shape.RentedBytes;
            _extra.Resize(Math.Max(0, _liveBytes - shape.RentedBytes));
            _returned?.TrySetResult();
        }
    }

    private ShardBatch? TryRent(BatchShape wanted, double share)
    {
        if (!_extra.TryResize(_liveBytes + wanted.RentedBytes - shape.RentedBytes, share))
            return null;
        var batch = new ShardBatch(this, wanted);
        _liveBytes += wanted.RentedBytes;
        _live.Add(batch);
        return batch;
    }
}
