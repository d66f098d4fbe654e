using Predastore.Actors.Metadata;

namespace Predastore.Actors.Maintenance;

/// <summary>Selects the rows of a conversion, reading each bucket once. Short-lived; one call at a time.</summary>
internal sealed class ConversionScope(MaintenanceParts parts, Conversion conversion, Counters store)
{
    private readonly Dictionary<ulong, BucketRow?> _buckets = [];

    /// <summary>A bucket whose key opens the row; null if the row is to stay as it is.</summary>
    public async Task<BucketRow?> SelectAsync(DataRow row, CancellationToken cancel)
    {
        if (!conversion.Covers(row))
            return null;
        foreach (ulong id in row.Keys.Select(key => key.BucketId).Where(id => !_buckets.ContainsKey(id)))
            _buckets[id] = (await parts.QueryAsync(new() { GetBucket = new() { Id = id } }, cancel).ConfigureAwait(false)).Bucket;
        BucketRow[] sharing = [.. row.Keys.Select(key => _buckets[key.BucketId]).OfType<BucketRow>()];
        return conversion.IsAllowedBy(sharing, store) ? sharing.FirstOrDefault() : null;
    }
}
