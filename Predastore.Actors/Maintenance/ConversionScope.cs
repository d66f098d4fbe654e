using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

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
        IEnumerable<ulong> unknown = row.Keys.Select(key => key.BucketId).Where(id => !_buckets.ContainsKey(id));
        var found = SharingBuckets.ReadAsync(unknown, query => parts.QueryAsync(query, cancel));
        await foreach ((ulong id, BucketRow? bucket) in found.ConfigureAwait(false))
            _buckets[id] = bucket;
        BucketRow[] sharing = [.. row.Keys.Select(key => _buckets[key.BucketId]).OfType<BucketRow>()];
        return conversion.IsAllowedBy(sharing, store) ? sharing.FirstOrDefault() : null;
    }
}
