using Microsoft.Extensions.Logging;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Shards.Compression;
using Predastore.Shards.Protocol;
using Predastore.Shards.Striping;

namespace Predastore.Actors.Maintenance;

/// <summary>
/// Rewrites objects that have another code than the ring, or whose shards contradict each other. The new data has the same
/// stored bytes, another write id and key, and all its shards. The row changes by compare-and-set, and the old shards become
/// garbage. Only a conversion changes the stored bytes: it reads the logical ones, and uploads them like a client.
/// </summary>
internal sealed class RewriteWork(
    MaintenanceParts parts, ObjectUploader uploader, ReadContext reads, ILogger log)
{
    private readonly ConversionRoom _room = new(parts);

    /// <summary>Rewrites the data of one row, if enough storage ids are usable for full width now. True if it did.</summary>
    /// <param name="row">The row as just read.</param>
    /// <param name="bucket">A bucket that refers to it.</param>
    /// <param name="contradicts">True if its shards are known not to fit together: only its data shards are read then, all of them.</param>
    /// <param name="cancel">Ends the work.</param>
    public async Task<bool> RunAsync(DataRow row, BucketRow bucket, bool contradicts, CancellationToken cancel)
    {
        var cluster = parts.Cluster.Require();
        if (!UploadPlan.IsFullWidth(cluster, parts.TakesWrites))
            return false;
        try
        {
            // Use only the data shards. If parity does not match them, computed bytes would be wrong and would be sealed as if
            // they were the object.
            DataRow source = row.AsStored();
            IEnumerable<int> parity = Enumerable.Range((int)row.DataShards, (int)row.ParityShards);
            if (contradicts)
                source.Missing.AddRange(parity.Select(shard => (uint)shard).Except(row.Missing));
            ResultCode code = await CopyAsync(row, source, bucket, follows: !contradicts, null, cancel).ConfigureAwait(false);
            if (code == ResultCode.ResultOk)
                parts.Progress.Rewrote();
            Log.Rewritten(log, NameOf(row), cluster.Geometry.ToString(), code.ToString());
            return code == ResultCode.ResultOk;
        }
        catch (Exception error) when (error is StoreException or ShardException or IOException)
        {
            Log.NotRewritten(log, NameOf(row), error.Message);
            return false;
        }
    }

    /// <summary>Compresses or decompresses one row. True if it did, or if the row would not shrink.</summary>
    public async Task<bool> ConvertAsync(DataRow row, BucketRow bucket, Conversion conversion, CancellationToken cancel)
    {
        try
        {
            return conversion.Decompresses
                ? await WriteIfItFitsAsync(1, () => CopyAsync(row, row, bucket, follows: true, conversion, cancel))
                    .ConfigureAwait(false)
                : !MayShrink(row) || await CompressAsync().ConfigureAwait(false);
        }
        catch (Exception error) when (error is StoreException or ShardException or IOException)
        {
            Log.NotRewritten(log, NameOf(row), error.Message);
            return false;
        }

        // The first block decides whether the row is written, and is then the start of the upload.
        async Task<bool> CompressAsync()
        {
            bool isWritten = false;
            await using RowStream bytes = Open(row, bucket, follows: true, BlockLayout.BlockBytes, cancel);
            await using var body = new PacedStream(
                bytes, read => parts.Pace.TakeAsync(read + (isWritten ? ShardBytesOf(read) : 0), cancel));
            using CompressingStream blocks = await uploader.CompressAsync(body, cancel).ConfigureAwait(false);
            if (!blocks.IsCompressed)
            {
                await MarkIncompressibleAsync(row, cancel).ConfigureAwait(false);
                return true;
            }

            return await WriteIfItFitsAsync(blocks.Ratio, async () =>
            {
                isWritten = true;
                await parts.Pace.TakeAsync(ShardBytesOf(blocks.Size), cancel).ConfigureAwait(false);
                return await ReplaceAsync(row, bucket, blocks, (long)row.Size, conversion, cancel).ConfigureAwait(false);
            }).ConfigureAwait(false);
        }

        Task<bool> WriteIfItFitsAsync(double ratio, Func<Task<ResultCode>> write) => _room.TryWriteAsync(
            conversion, (long)(ratio * row.Size / row.DataShards),
            async () => await write().ConfigureAwait(false) is ResultCode.ResultOk or ResultCode.ResultNotFound, cancel);
    }

    /// <summary>The ratio of stored to logical bytes that the first block would get; 1 if the row stays uncompressed.</summary>
    public async Task<double> ProbeAsync(DataRow row, BucketRow bucket, CancellationToken cancel)
    {
        if (!MayShrink(row))
            return 1;
        await parts.Pace.TakeAsync(Math.Min((long)row.Size, BlockLayout.BlockBytes), cancel).ConfigureAwait(false);
        await using RowStream bytes = Open(row, bucket, follows: true, BlockLayout.BlockBytes, cancel);
        using CompressingStream blocks = await uploader.CompressAsync(bytes, cancel).ConfigureAwait(false);
        return blocks.Ratio;
    }

    private static bool MayShrink(DataRow row) => row.Size is > 0 and <= CompressingStream.BodyBytesMax;

    private static string NameOf(DataRow row) => Convert.ToHexStringLower(row.ObjectHash.Span);

    private long ShardBytesOf(long bytes)
    {
        Geometry geometry = parts.Cluster.Require().Geometry;
        return bytes * geometry.Total / geometry.K;
    }

    private RowStream Open(DataRow row, BucketRow bucket, bool follows, long startBytes, CancellationToken cancel)
    {
        ReadContext context = reads with { Follows = follows, PrefersNear = false };
        return new RowStream(
            () => ObjectReader.OfData(context, bucket, row, parts.Proposer.Sessions.Require()),
            (long)row.Size, startBytes, cancel);
    }

    // Otherwise every later conversion and estimate would read the row again.
    private async Task MarkIncompressibleAsync(DataRow row, CancellationToken cancel)
    {
        var mark = new Command { ChangeCompression = new() { MarkIncompressible = row.DataId } };
        if (parts.Cluster.Require().FeatureLevel >= Feature.IncompressibleMarks)
            await parts.ProposeAsync(mark, cancel).ConfigureAwait(false);
    }

    // Writes the bytes that the source reads as: the stored ones of the row, or the logical ones.
    private async Task<ResultCode> CopyAsync(
        DataRow row, DataRow source, BucketRow bucket, bool follows, Conversion? conversion, CancellationToken cancel)
    {
        await using RowStream bytes = Open(source, bucket, follows, (long)source.Size, cancel);
        await bytes.RequestAsync().ConfigureAwait(false);
        await using var body = new PacedStream(bytes, read => parts.Pace.TakeAsync(read + ShardBytesOf(read), cancel));
        return await ReplaceAsync(row, bucket, body, (long)source.Size, conversion, cancel).ConfigureAwait(false);
    }

    private async Task<ResultCode> ReplaceAsync(
        DataRow row, BucketRow bucket, Stream body, long size, Conversion? conversion, CancellationToken cancel)
    {
        var upload = new UploadSource(size) { LogicalSize = (long)row.Size };
        bool compress = conversion is { Decompresses: false };
        await using StagedShards staged = await uploader.UploadAsync(bucket, body, upload, compress, cancel)
            .ConfigureAwait(false);
        if (conversion is null)
            staged.Row.SetCodec(row.Codec, row.Size);

        // Do not commit it, because that would remove the mark that asks for a rewrite.
        if (staged.Narrow)
            throw new StoreException(StoreFailure.Unavailable,
                "disks failed during re-encoding, so the object would lack shards again");
        var replacement = new DataReplacement(parts.Proposer, parts.Keys, parts.QueryAsync, parts.Cluster.Require().FeatureLevel)
        {
            Conversion = conversion?.Id ?? 0,
            KeysPerCommand = parts.Settings.KeysPerCommand,
        };
        CommandResult result = await replacement.CommitAsync(row, staged, bucket, cancel).ConfigureAwait(false);

        // A row that was changed or deleted meanwhile is no failure.
        if (result.Code is not (ResultCode.ResultOk or ResultCode.ResultConflict or ResultCode.ResultNotFound))
            Log.NotRewritten(log, NameOf(row), $"the metadata refused the new shards ({result.Code}). {result.Message}");
        return result.Code;
    }
}
