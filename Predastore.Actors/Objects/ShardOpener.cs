using Predastore.Actors.Stores;
using Predastore.Actors.Tracing;
using Predastore.Shards.Crypto;
using Predastore.Shards.Protocol;
using Predastore.Shards.Striping;

namespace Predastore.Actors.Objects;

/// <summary>
/// Opens the shards of one upload attempt. A shard that is refused goes to a spare disk, and is left out where there is none. The
/// caller disposes the targets.
/// </summary>
internal sealed class ShardOpener(
    IShardAccess shards, UploadAttempt write, ShardTimeouts timeouts, Func<uint, bool> usable, UploadLimits limits,
    CancellationToken cancel)
{
    /// <param name="sizeHint">Size of the object; negative if it is unknown.</param>
    /// <param name="isStreamed">False if all its bytes have arrived.</param>
    public Task<List<ShardTarget>> OpenAsync(long sizeHint, bool isStreamed)
        => ForEachShardAsync(shard => OpenOneAsync(shard, sizeHint, null, isStreamed));

    /// <summary>Opens, sends and commits each shard of an object of one batch, without waiting for the other shards.</summary>
    public Task<List<ShardTarget>> StoreAsync(ShardBatch batch, byte[][] digests) => ForEachShardAsync(async shard =>
    {
        var whole = new WholeShard(batch.Sealed(shard), Digests.ToNumber(digests[shard]));
        ShardTarget? target = await OpenOneAsync(shard, batch.PlainBytes, whole).ConfigureAwait(false);
        if (target is not null)
            await target.StoreAsync(batch, digests[shard]).ConfigureAwait(false);
        return target;
    });

    private async Task<List<ShardTarget>> ForEachShardAsync(Func<int, Task<ShardTarget?>> open)
    {
        Task<ShardTarget?>[] opening = [.. Enumerable.Range(0, write.Plan.Geometry.Total).Select(open)];
        Task all = Task.WhenAll(opening);
        await all.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        List<ShardTarget> targets = [.. opening.Where(task => task.IsCompletedSuccessfully)
            .Select(task => task.Result).OfType<ShardTarget>()];
        if (!all.IsCompletedSuccessfully)
        {
            foreach (ShardTarget target in targets)
                await target.DisposeAsync().ConfigureAwait(false);
        }

        await all.ConfigureAwait(false);
        return targets;
    }

    private async Task<ShardTarget?> OpenOneAsync(int shard, long sizeHint, WholeShard? whole, bool isStreamed = false)
    {
        long shardHint = sizeHint < 0 ? -1
            : FragmentLayout.SealedBytes(new StripeLayout(sizeHint, write.Plan.Geometry).ShardBytes);
        uint storageId = write.Plan.Placement[shard];
        while (true)
        {
            PutShardRequest request =
                isStreamed ? write.StreamedRequest(shard, storageId, shardHint) : write.Request(shard, storageId, shardHint);
            using Phase? phase = RequestTrace.Current?.TimeShard("shard open", storageId, request.Key);
            using ShardTimeouts.Call limit = timeouts.Start(shard, storageId, limits.OpenMax);
            try
            {
                IShardSink sink = await shards.BeginPutAsync(request, whole, limit.Token).ConfigureAwait(false);
                write.Place(shard, storageId);
                return new ShardTarget(request, sink, shards, limits, timeouts, cancel);
            }
            catch (Exception error) when (!cancel.IsCancellationRequested)
            {
                if (error is OperationCanceledException)
                    shards.Suspect(storageId);
                timeouts.NoteFailure(shard);
                write.Refused(storageId, error);
                if (write.NextSpare(shard, usable) is not { } spare)
                    return null;
                storageId = spare;
            }
        }
    }
}
