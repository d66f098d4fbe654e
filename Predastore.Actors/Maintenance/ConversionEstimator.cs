using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Maintenance;

/// <summary>What a conversion would change, extrapolated from a sample. Sizes are before erasure coding.</summary>
/// <param name="Decompresses">True for a bucket that has compression off.</param>
/// <param name="Objects">The objects and parts to examine.</param>
/// <param name="BytesBefore">Their stored size.</param>
/// <param name="BytesAfter">Their expected size; null if no sample could be read.</param>
/// <param name="ExcludedObjects">Objects and parts left out because one of their buckets has compression off.</param>
public sealed record ConversionEstimate(
    bool Decompresses, long Objects, long BytesBefore, long? BytesAfter, long ExcludedObjects);

/// <summary>
/// Estimates a conversion with bounded work. IDs are hashes, so the first rows of each partition are a random sample. Some of
/// them, chosen in proportion to their size, have their first block compressed.
/// </summary>
internal sealed class ConversionEstimator(MaintenanceParts parts, RewriteWork rewrite)
{
    private const int RowsPerPartition = 128, Probes = 128;
    private static readonly TimeSpan TimeMax = TimeSpan.FromSeconds(15);

    public async Task<ConversionEstimate> RunAsync(BucketRow? bucket, CancellationToken cancel)
    {
        long started = parts.Time.GetTimestamp();
        Counters store = (await parts.QueryAsync(new Query { GetCluster = new() }, cancel).ConfigureAwait(false)).Counters;
        var conversion = Conversion.Of(bucket, store);
        var scope = new ConversionScope(parts, conversion, store);
        List<(DataRow Row, BucketRow Bucket)> sample = [];
        long seen = 0, excluded = 0;
        for (uint partition = 0; partition < KeySchema.Partitions; partition++)
        {
            var page = new Query { WalkData = new() { Partition = partition, Limit = RowsPerPartition } };
            foreach (DataRow row in (await parts.QueryAsync(page, cancel).ConfigureAwait(false)).DataRows)
            {
                seen++;
                if (await scope.SelectAsync(row, cancel).ConfigureAwait(false) is { } owner)
                    sample.Add((row, owner));
                else if (conversion.Covers(row))
                    excluded++;
            }
        }

        double scale = (double)store.DataRows / Math.Max(1, seen), logical = sample.Sum(one => (double)one.Row.Size);
        double? ratio = conversion.Decompresses || sample.Count == 0
            ? 1
            : await ProbeAsync(sample, logical / Probes, started, cancel).ConfigureAwait(false);
        return new ConversionEstimate(
            conversion.Decompresses, (long)(sample.Count * scale), (long)(sample.Sum(one => (double)one.Row.StoredBytes) * scale),
            (long?)(logical * ratio * scale), (long)(excluded * scale));
    }

    // Probes a row for each step of bytes, and returns the mean ratio of stored to logical bytes.
    private async Task<double?> ProbeAsync(
        List<(DataRow Row, BucketRow Bucket)> sample, double stepBytes, long started, CancellationToken cancel)
    {
        double ratios = 0, weights = 0, passedBytes = stepBytes / 2;
        foreach ((DataRow row, BucketRow bucket) in sample.TakeWhile(_ => parts.Time.GetElapsedTime(started) < TimeMax))
        {
            double weight = Math.Floor((passedBytes += row.Size) / stepBytes);
            passedBytes -= weight * stepBytes;
            try
            {
                ratios += weight == 0 ? 0 : weight * await rewrite.ProbeAsync(row, bucket, cancel).ConfigureAwait(false);
                weights += weight;
            }
            catch (Exception error) when (error is StoreException or ShardException or IOException)
            {
                // The row was deleted meanwhile, or is unreadable. The other probes stand for it.
            }
        }

        return weights > 0 ? ratios / weights : null;
    }
}
