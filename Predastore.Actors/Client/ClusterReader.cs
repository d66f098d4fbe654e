using Google.Protobuf;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Client;

/// <summary>
/// Reads the view of the cluster again and again. A node without a replica gets the rows of all disks only when their state has
/// changed, and once a minute for their free space. One call at a time.
/// </summary>
internal sealed class ClusterReader(IMetadata metadata, TimeProvider time)
{
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan WholeInterval = TimeSpan.FromMinutes(1);

    private ByteString _digest = ByteString.Empty;
    private long _wholeAt;

    /// <summary>The newest view; null if the cluster has no ring yet.</summary>
    /// <exception cref="StoreException">The metadata group does not answer.</exception>
    public async Task<ClusterView?> ReadAsync(ClusterView? before, CancellationToken cancel)
    {
        var question = new GetCluster { RingHistory = 1, WantsDigest = metadata.News is null };
        if (before is not null && time.GetElapsedTime(_wholeAt) < WholeInterval)
            question.KnownDigest = _digest;
        QueryResult answer = await metadata.QueryAsync(new Query { GetCluster = question }, ReadTimeout, cancel)
            .ConfigureAwait(false);
        if (!answer.ClusterDigest.IsEmpty && answer.ClusterDigest == question.KnownDigest)
            return before!.WithCounts(answer);

        (_digest, _wholeAt) = (answer.ClusterDigest, time.GetTimestamp());
        return ClusterView.From(answer, before);
    }
}
