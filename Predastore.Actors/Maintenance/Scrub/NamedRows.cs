using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Maintenance.Scrub;

/// <summary>The data rows of some shards, and the buckets whose keys open them.</summary>
internal sealed class NamedRows
{
    private readonly Dictionary<ObjectHash, DataRow> _rows = [];
    private readonly Dictionary<ulong, BucketRow> _buckets = [];

    /// <summary>Reads them with one query, or one by one in a cluster that does not know that query.</summary>
    public static async Task<NamedRows> ReadAsync(
        MaintenanceParts parts, IEnumerable<ObjectHash> hashes, CancellationToken cancel)
    {
        var named = new NamedRows();
        ByteString[] wanted = [.. hashes.Distinct().Select(hash => ByteString.CopyFrom(hash.ToArray()))];
        if (parts.Cluster.Require().FeatureLevel >= Feature.RowBatches)
        {
            var query = new Query { GetDataRows = new GetDataRows { ObjectHashes = { wanted } } };
            QueryResult all = await parts.QueryAsync(query, cancel).ConfigureAwait(false);
            named.Add(all.DataRows, all.Buckets);
            return named;
        }

        foreach (ByteString hash in wanted)
        {
            QueryResult one = await parts.QueryAsync(new Query { GetData = new GetData { ObjectHash = hash } }, cancel)
                .ConfigureAwait(false);
            if (one.Data is { } row)
                named.Add([row], named.BucketOf(row) is null
                    && await parts.BucketAsync(row, cancel).ConfigureAwait(false) is { } found ? [found] : []);
        }

        return named;
    }

    /// <summary>The row whose shards bear a hash, or null.</summary>
    public DataRow? Of(ObjectHash hash) => _rows.GetValueOrDefault(hash);

    /// <summary>A bucket whose key opens a row; null if none exists any more.</summary>
    public BucketRow? BucketOf(DataRow row)
        => row.Keys.Select(key => _buckets.GetValueOrDefault(key.BucketId)).FirstOrDefault(found => found is not null);

    private void Add(IEnumerable<DataRow> rows, IEnumerable<BucketRow> buckets)
    {
        foreach (DataRow row in rows)
            _rows[new ObjectHash(row.ObjectHash.Span)] = row;
        foreach (BucketRow bucket in buckets)
            _buckets[bucket.Id] = bucket;
    }
}
