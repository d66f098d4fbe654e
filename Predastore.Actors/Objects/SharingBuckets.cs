using Predastore.Actors.Metadata;

namespace Predastore.Actors.Objects;

/// <summary>Reads the buckets that share a data row, which may be thousands.</summary>
internal static class SharingBuckets
{
    // Concurrent queries share one round trip to the leader.
    private const int QueriesAtOnce = 32;

    /// <summary>Each ID with its row, or with null if the bucket is gone.</summary>
    public static async IAsyncEnumerable<(ulong Id, BucketRow? Row)> ReadAsync(
        IEnumerable<ulong> ids, Func<Query, Task<QueryResult>> query)
    {
        foreach (ulong[] batch in ids.Distinct().Chunk(QueriesAtOnce))
        {
            QueryResult[] found = await Task.WhenAll(batch.Select(id => query(new Query { GetBucket = new() { Id = id } })))
                .ConfigureAwait(false);
            foreach ((ulong id, QueryResult result) in batch.Zip(found))
                yield return (id, result.Code == ResultCode.ResultOk ? result.Bucket : null);
        }
    }
}
