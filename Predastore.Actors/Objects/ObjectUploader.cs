using Akka.Streams;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Stores;
using Predastore.Shards;
using Predastore.Shards.Compression;
using Predastore.Shards.Crypto;
using Predastore.Shards.Placement;
using Predastore.Shards.Protocol;
using Predastore.Shards.Striping;

namespace Predastore.Actors.Objects;

/// <summary>
/// Brings a body to its shards: chooses where they go, opens them, runs the graph (or, for an object of one batch, its functions
/// without a stream) and makes a write quorum durable. Thread-safe.
/// </summary>
internal sealed class ObjectUploader(
    IShardAccess shards, SessionHolder sessions, ClusterViewHolder cluster, KeyCache keys, Func<uint, bool> usable,
    Func<IMaterializer> materializer, UploadLimits limits)
{
    private readonly UploadAdmission _admission = new(shards, limits);

    /// <summary>Uploads a body of more than inline size; see <see cref="IObjectStore.StageAsync"/>.</summary>
    public async Task<StagedShards> UploadAsync(BucketRow bucket, Stream body, long sizeHint, CancellationToken cancel)
    {
        await cluster.CatchUpAsync(limits.Time, cancel).ConfigureAwait(false);
        return await UploadAsync(bucket, body, new UploadSource(sizeHint), cluster.Current?.Compresses(bucket) == true, cancel)
            .ConfigureAwait(false);
    }

    /// <summary>Writes shards again that the metadata group has refused, because it has other disks. The old ones stay.</summary>
    public async Task<StagedShards> RestageAsync(StagedShards refused, CancellationToken cancel)
    {
        await cluster.RefreshAsync(limits.Time, cancel).ConfigureAwait(false);
        using Permits.Lease slot = await _admission.TakeSlotAsync(cancel).ConfigureAwait(false);
        using Permits.Lease memory = await _admission.TakeMemoryAsync((long)refused.Row.StoredBytes, cancel)
            .ConfigureAwait(false);
        StagedShards staged = await ReadBackAsync(refused, refused.Size, [], memory, cancel).ConfigureAwait(false);
        staged.Row.SetCodec(refused.Row.Codec, refused.Row.Size);
        return staged;
    }

    /// <summary>
    /// The only place that stores the output of the compressor, which may differ between runs. Every attempt has a new key, so no
    /// nonce encrypts two outputs. SSE-C and SSE-KMS data is already encrypted here, and never shrinks.
    /// </summary>
    public async Task<StagedShards> UploadAsync(
        BucketRow bucket, Stream body, UploadSource source, bool compress, CancellationToken cancel)
    {
        using Permits.Lease slot = await _admission.TakeSlotAsync(cancel).ConfigureAwait(false);
        using Permits.Lease memory = await _admission.TakeMemoryAsync(source.SizeHint, cancel).ConfigureAwait(false);
        var tries = new UploadTries(limits) { MayReadBack = true };
        if (!compress || source.SizeHint > CompressingStream.BodyBytesMax)
            return await StoreAsync(bucket, body, source, memory, tries, cancel).ConfigureAwait(false);

        // This is outside the attempts, because they repeat bytes that are already compressed.
        using CompressingStream blocks = body as CompressingStream ?? await CompressAsync(body, cancel).ConfigureAwait(false);
        source.Blocks = blocks;
        using var block = new Permits.Lease(_admission.Memory, 0);
        if (blocks is { IsCompressed: true, HasBodyEnded: false })
            block.Resize(BlockLayout.BlockBytes);
        StagedShards staged = await StoreAsync(bucket, blocks, source, memory, tries, cancel).ConfigureAwait(false);
        staged.Row.SetCodec(blocks.IsCompressed ? DataCodec.CodecZstd : DataCodec.CodecIncompressible, (ulong)blocks.Size);
        return staged;
    }

    /// <summary>Compresses the first block, for a caller who decides by it whether to upload the result.</summary>
    public Task<CompressingStream> CompressAsync(Stream body, CancellationToken cancel)
        => CompressingStream.OpenAsync(body, limits.Compressor, cancel);

    private async Task<StagedShards> StoreAsync(
        BucketRow bucket, Stream body, UploadSource source, Permits.Lease memory, UploadTries tries, CancellationToken cancel)
    {
        StagedShards staged = await TryUntilStagedAsync(bucket, body, source, memory, tries, cancel).ConfigureAwait(false);

        // The ring may have changed while the body arrived.
        await cluster.CatchUpAsync(limits.Time, cancel).ConfigureAwait(false);
        if (staged.IsDurable(cluster.Require()))
            return staged;

        // At least K shards are left: too few to acknowledge, but enough to write them again without the client.
        await using StagedShards incomplete = staged;
        return await ReadBackAsync(staged, source.LogicalSize, tries.Avoided, memory, cancel).ConfigureAwait(false);
    }

    private async Task<StagedShards> ReadBackAsync(
        StagedShards staged, long logicalSize, IEnumerable<uint> failed, Permits.Lease memory, CancellationToken cancel)
    {
        DataRow row = staged.Row.AsStored();
        using var reader = new DataReader(shards, row, keys.Unwrap(staged.Bucket, row.Keys), new(limits.Time), static _ => { });
        using var stored = new StoredRange(reader, 0, (long)row.Size);
        var tries = new UploadTries(limits);
        tries.Avoid(failed);
        var source = new UploadSource((long)row.Size) { LogicalSize = logicalSize };
        return await TryUntilStagedAsync(staged.Bucket, stored, source, memory, tries, cancel).ConfigureAwait(false);
    }

    private async Task<StagedShards> TryUntilStagedAsync(
        BucketRow bucket, Stream body, UploadSource source, Permits.Lease memory, UploadTries tries, CancellationToken cancel)
    {
        bool small = source.LogicalSize > 0 && source.LogicalSize <= limits.CopiesBytesMax;
        while (true)
        {
            tries.Begin();
            using UploadAttempt? write = Begin(bucket, tries, small);
            if (write is null)
            {
                await tries.PauseAsync(cancel).ConfigureAwait(false);
                continue;
            }

            try
            {
                return await UploadAsync(write, body, source, memory, tries, cancel).ConfigureAwait(false);
            }
            catch (RetryException retry)
            {
                write.Undecide();
                body = retry.Body;
            }
            catch
            {
                write.Undecide();
                throw;
            }

            await tries.PauseAsync(cancel).ConfigureAwait(false);
        }
    }

    // Returns null if too few disks are usable now, and another attempt may follow.
    private UploadAttempt? Begin(BucketRow bucket, UploadTries tries, bool small)
    {
        try
        {
            return new UploadAttempt(bucket, sessions.Require(), cluster.Require(), keys, usable, tries, small);
        }
        catch (StoreException error) when (error.Failure == StoreFailure.Unavailable && !tries.IsLast)
        {
            return null;
        }
    }

    private async Task<StagedShards> UploadAsync(
        UploadAttempt write, Stream body, UploadSource source, Permits.Lease memory, UploadTries tries, CancellationToken cancel)
    {
        var shape = new BatchShape(write.Plan.Geometry, source.SizeHint);
        memory.Resize(_admission.BytesOf(write.Plan, shape));
        using var scope = new BatchScope(_admission.Memory, shape);
        using var sealer = new FragmentSealer(write.Key, write.ObjectHash, write.WriteId);
        using var encoder = new BatchEncoder(body, scope, sealer, limits.Time);

        // Read the first batch before opening any shard, so that a slow client holds nothing on other nodes.
        ShardBatch first = await encoder.NextAsync(cancel).ConfigureAwait(false);
        using IDisposable? permits = await _admission.TakeShardsAsync(write.Cluster, write.Plan, cancel).ConfigureAwait(false);
        var timeouts = new ShardTimeouts(write.Plan, write.Cluster, usable, limits, cancel) { CheckLink = shards.CheckLink };
        long storedHint = first.IsLast ? first.PlainBytes : source.StoredSizeHint;
        byte[][]? digests = first.IsLast ? encoder.Digests.Finish() : null;

        // An object of one batch can be sent again, so its shards need not wait until enough disks have accepted theirs.
        bool isAtOnce = first.IsLast && tries.IsFirstOfSeveral && first.Sealed(0).Length <= first.WriteBytesMax
            && write.Cluster.FeatureLevel >= Feature.WholeShards;
        var opener = new ShardOpener(shards, write, timeouts, usable, limits, cancel);
        List<ShardTarget> targets = await (isAtOnce ? opener.StoreAsync(first, digests!) : opener.OpenAsync(storedHint, !first.IsLast))
            .ConfigureAwait(false);
        try
        {
            if (!write.IsDurableOn(targets))
            {
                if (isAtOnce)
                    await write.Stage(shards, encoder.PlainBytes, digests!, targets, limits.Time).AbortAsync().ConfigureAwait(false);

                // Make a new plan, because the disks that failed or are full are known now, and fewer shards may be possible.
                tries.IsFull = write.MetFullDisk && !write.HasFailures;
                throw (write.HasFailures || write.MetFullDisk) && !tries.IsLast
                    ? new RetryException(encoder.Reopen(write.Unseal(first)), null)
                    : write.Refusal(targets.Count);
            }

            bool mayReadBack = !first.IsLast && tries.MayReadBack;
            int needed = write.Plan.Geometry.K + (mayReadBack ? 0 : Math.Min(write.Plan.Geometry.M, 1));
            if (!first.IsLast || tries.IsLast)
                timeouts.Needed = needed;
            if (digests is null)
            {
                await UploadGraph.RunAsync(materializer(), first, encoder, targets, needed, cancel).ConfigureAwait(false);
                digests = encoder.Digests.Finish();
                await Task.WhenAll(targets.Select(target => target.CommitAsync(digests[target.Shard]))).ConfigureAwait(false);
            }
            else if (!isAtOnce)
            {
                await Task.WhenAll(targets.Select(target => target.StoreAsync(first, digests[target.Shard]))).ConfigureAwait(false);
            }

            cancel.ThrowIfCancellationRequested();
            List<ShardTarget> committed = targets.FindAll(target => target.Committed);
            bool isDurable = write.IsDurableOn(committed);
            if (!isDurable)
                tries.Avoid(targets.Except(committed).Select(target => target.Request.StorageId));
            if (!isDurable && !(mayReadBack && committed.Count >= needed))
                throw Lost(targets, first.IsLast && !tries.IsLast ? write.Unseal(first) : null, tries);
            return write.Stage(shards, encoder.PlainBytes, digests, targets, limits.Time);
        }
        finally
        {
            foreach (ShardTarget target in targets)
                await target.DisposeAsync().ConfigureAwait(false);
        }
    }

    private static Exception Lost(List<ShardTarget> targets, byte[]? buffered, UploadTries tries)
    {
        Exception? cause = targets.Select(target => target.Failure).FirstOrDefault(failure => failure is not null);
        tries.IsFull = UploadAttempt.FailureOf(cause) == StoreFailure.Full;
        if (buffered is not null)
            return new RetryException(new MemoryStream(buffered, writable: false), cause);
        return new StoreException(
            UploadAttempt.FailureOf(cause), $"Too many disks failed during the upload: {cause?.Message}", cause);
    }

    /// <summary>The write failed, but everything read from its body is still in memory. It is repeated with another write id.</summary>
    private sealed class RetryException(Stream body, Exception? inner) : Exception("retry", inner)
    {
        public Stream Body => body;
    }
}
