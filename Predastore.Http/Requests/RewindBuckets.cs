using System.Runtime.CompilerServices;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Http.Requests;

/// <summary>Lists the buckets that have a rewind setting or a history, including deleted ones.</summary>
internal static class RewindBuckets
{
    /// <summary>It works at every feature level.</summary>
    public static async IAsyncEnumerable<RewindBucket> ListAsync(
        IObjectStore store, [EnumeratorCancellation] CancellationToken cancel)
    {
        // The node's own view of the feature level can be outdated, and a guard must not miss a lock.
        if (await store.QueryAsync(new Query { GetCluster = new GetCluster() }, cancel) is not { Counters.Rewind: not null })
            yield break;
        ByteString after = ByteString.Empty;
        do
        {
            var query = new Query { Rewind = new QueryRewind { Buckets = new ListRewind { After = after } } };
            RewindPage page = (await store.QueryAsync(query, cancel)).Rewind;
            foreach (RewindBucket bucket in page.Buckets)
                yield return bucket;
            after = page.Next;
        }
        while (!after.IsEmpty);
    }
}
