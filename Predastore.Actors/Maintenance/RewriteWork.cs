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
        string name = Convert.ToHexStringLower(row.ObjectHash.Span);
        try
        {
            CommandResult result = await RewriteAsync(row, bucket, contradicts, null, cancel).ConfigureAwait(false);
            if (result.Code == ResultCode.ResultOk)
                parts.Progress.Rewrote();
            Log.Rewritten(log, name, cluster.Geometry.ToString(), result.Code.ToString());
            return result.Code == ResultCode.ResultOk;
        }
        catch (Exception error) when (error is StoreException or ShardException or IOException)
        {
            Log.NotRewritten(log, name, error.Message);
            return false;
        }
    }

    /// <summary>Compresses or decompresses one row. True if it did, or if the row would not shrink.</summary>
    public async Task<bool> ConvertAsync(DataRow row, BucketRow bucket, Conversion conversion, CancellationToken cancel)
    {
        try
        {
            double ratio = conversion.Decompresses ? 1 : await ProbeAsync(row, bucket, cancel).ConfigureAwait(false);
            long shardBytes = (long)(ratio * row.Size / row.DataShards);
            return (!conversion.Decompresses && ratio >= 1)
                || await _room.TryWriteAsync(conversion, shardBytes, WriteAsync, cancel).ConfigureAwait(false);
        }
        catch (Exception error) when (error is StoreException or ShardException or IOException)
        {
            Log.NotRewritten(log, Convert.ToHexStringLower(row.ObjectHash.Span), error.Message);
            return false;
        }

        async Task<bool> WriteAsync() => await RewriteAsync(row, bucket, contradicts: false, conversion, cancel)
            .ConfigureAwait(false) is { Code: ResultCode.ResultOk or ResultCode.ResultNotFound };
    }

    /// <summary>The ratio of stored to logical bytes that the first block would get; 1 if the row stays uncompressed.</summary>
    public async Task<double> ProbeAsync(DataRow row, BucketRow bucket, CancellationToken cancel)
    {
        if (row.Size is 0 or > CompressingStream.BodyBytesMax)
            return 1;
        long length = Math.Min((long)row.Size, BlockLayout.BlockBytes);
        await parts.Pace.TakeAsync(length, cancel).ConfigureAwait(false);
        await using ObjectReader reader = Open(row, bucket, follows: true);
        await reader.StartAsync(0, length, cancel).ConfigureAwait(false);
        await using var block = new CopyStream(reader, cancel);
        using CompressingStream stored = await CompressingStream.OpenAsync(block, Zstd.Compress, cancel).ConfigureAwait(false);
        return stored.Ratio;
    }

    private ObjectReader Open(DataRow row, BucketRow bucket, bool follows) => ObjectReader.OfData(
        reads with { Follows = follows, PrefersNear = false }, bucket, row, parts.Proposer.Sessions.Require());

    private async Task<CommandResult> RewriteAsync(
        DataRow row, BucketRow bucket, bool contradicts, Conversion? conversion, CancellationToken cancel)
    {
        // Use only the data shards. If parity does not match them, computed bytes would be wrong and would be sealed as if they were the object.
        DataRow source = conversion is null ? row.AsStored() : row;
        if (contradicts)
            source.Missing.AddRange(Enumerable.Range((int)row.DataShards, (int)row.ParityShards).Select(shard => (uint)shard).Except(row.Missing));
        await using ObjectReader reader = Open(source, bucket, follows: !contradicts);
        await reader.StartAsync(0, (long)source.Size, cancel).ConfigureAwait(false);
        await using var copy = new CopyStream(reader, cancel);
        Geometry geometry = parts.Cluster.Require().Geometry;
        await using var body = new PacedStream(copy, read => parts.Pace.TakeAsync(read + (read * geometry.Total / geometry.K), cancel));

        var upload = new UploadSource((long)source.Size) { LogicalSize = (long)row.Size };
        bool compress = conversion is { Decompresses: false };
        await using StagedShards staged = await uploader.UploadAsync(bucket, body, upload, compress, cancel)
            .ConfigureAwait(false);
        if (conversion is null)
            staged.Row.SetCodec(row.Codec, row.Size);

        // Do not commit it, because that would remove the mark that asks for a rewrite.
        if (staged.Narrow)
            throw new StoreException(StoreFailure.Unavailable,
                "disks failed during re-encoding, so the object would lack shards again");
        return await new DataReplacement(parts.Proposer, parts.Keys, parts.QueryAsync) { Conversion = conversion?.Id ?? 0 }
            .CommitAsync(row, staged, bucket, cancel).ConfigureAwait(false);
    }
}
