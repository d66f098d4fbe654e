using Google.Protobuf;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Reconciliation;

namespace Predastore.Actors.Nodes;

/// <summary>What the other nodes say of the metadata group.</summary>
/// <param name="Reports">The replicas that responded, by node.</param>
/// <param name="Leader">The node of the newest leader among them; 0 for none.</param>
/// <param name="Rows">A linearizable read at that leader, which proves its quorum; null if it failed.</param>
internal sealed record ReplicaSurvey(IReadOnlyDictionary<uint, ReplicaReport> Reports, uint Leader, QueryResult? Rows)
{
    /// <summary>The group as the leader has it.</summary>
    public Membership Members => Leader == 0 ? Membership.Empty : Membership.From(Reports[Leader].Members);

    /// <summary>Asks over the data plane, which also works before the actor system has joined the cluster.</summary>
    public static async Task<ReplicaSurvey> AskAsync(BulkRequest send, IEnumerable<uint> nodes, CancellationToken cancel)
    {
        NodeReport?[] answers = await Task.WhenAll(
            nodes.Select(node => TryAsync(node, QuestionKinds.Report, [], NodeReport.Parser))).ConfigureAwait(false);
        var reports = answers.Where(one => one?.Replica is not null).ToDictionary(one => one!.Node, one => one!.Replica);
        uint leader = reports.Where(one => one.Value.Role == ReplicaRoles.Leader).OrderBy(one => one.Value.Commit)
            .LastOrDefault().Key;
        var read = new MetadataRequest
        {
            Query = new Query { GetCluster = new GetCluster() },
            TimeoutMs = (long)NodePeers.Timeout.TotalMilliseconds,
        };
        MetadataReply? reply = leader == 0
            ? null
            : await TryAsync(leader, MetadataEndpoint.MessageKind, read.ToByteArray(), MetadataReply.Parser)
                .ConfigureAwait(false);
        return new ReplicaSurvey(reports, leader, reply?.Answer is { Cluster: not null } rows ? rows : null);

        Task<T?> TryAsync<T>(uint node, uint kind, byte[] question, MessageParser<T> parser)
            where T : class, IMessage<T> => PeerCall.TryAsync(
                async limit => parser.ParseFrom(await send(node, kind, question, limit).ConfigureAwait(false)),
                NodePeers.Timeout, cancel);
    }

    /// <summary>A restore begins a group with new replicas, so one that shares none with the leader is from before it.</summary>
    public ReplicaView ViewOf(uint node, ReplicaReport report)
    {
        ReplicaView view = ReplicaViews.Of(node, report);
        return view with { RestoredMs = view.Members.All.Any(Members.Contains) ? Rows?.Cluster.RestoredMs ?? 0 : 0 };
    }

    /// <summary>True if the read came from this cluster. Any cluster fits an unknown ID.</summary>
    public bool IsOf(Guid? cluster) => Rows is not null && (cluster is null || cluster == ClusterId);

    /// <summary>The cluster of the read.</summary>
    public Guid? ClusterId => Rows is null ? null : new Guid(Rows.Cluster.ClusterId.Span, bigEndian: true);
}
