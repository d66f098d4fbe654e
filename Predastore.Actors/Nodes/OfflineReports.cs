using Predastore.Actors.Client;
using Predastore.Shards.Protocol;
using Predastore.Shards.Transport;

namespace Predastore.Actors.Nodes;

/// <summary>Lets a command ask running nodes in the name of a stopped one. This needs neither a quorum nor an S3 key.</summary>
public static class OfflineReports
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <summary>The reports of the peers that respond.</summary>
    public static async Task<NodeReport[]> AskAsync(ClusterTrust trust, IEnumerable<Peer> peers, CancellationToken cancel)
    {
        var transport = new ClusterTransport(trust, TransportPreference.Auto);
        await using (transport.ConfigureAwait(false))
        {
            var client = new ShardClient(transport);
            NodeReport?[] all = await Task.WhenAll(peers.Select(peer => AskAsync(client, peer, cancel))).ConfigureAwait(false);
            return [.. all.OfType<NodeReport>()];
        }
    }

    private static Task<NodeReport?> AskAsync(ShardClient client, Peer peer, CancellationToken cancel) => PeerCall.TryAsync(
        async limit => NodeReport.Parser.ParseFrom(
            (await client.SendMessageAsync(peer, QuestionKinds.Report, default, limit).ConfigureAwait(false)).Span),
        Timeout, cancel);
}
