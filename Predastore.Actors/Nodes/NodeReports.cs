using System.Collections.Concurrent;
using Google.Protobuf;
using Predastore.Actors.Client;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Problems;

namespace Predastore.Actors.Nodes;

/// <summary>How the cluster looks from here: what its rows and its nodes say. Thread-safe.</summary>
public sealed class NodeReports
{
    private const int MemberBytesMax = 1 << 20;

    private readonly NodePeers _peers;
    private readonly ObjectLayer _objects;
    private readonly NodeAddresses _addresses;
    private readonly Func<NodeReport> _own;
    private readonly ConcurrentQueue<Func<IEnumerable<Problem>>> _problems = [];
    private readonly ConcurrentDictionary<uint, NodeReport> _last = [];

    internal NodeReports(NodePeers peers, ObjectLayer objects, NodeAddresses addresses, Func<NodeReport> own)
    {
        objects.Maintenance.NodeReports = () => Task.Run(() => AllAsync(CancellationToken.None));
        (_peers, _objects, _addresses, _own) = (peers, objects, addresses, own);
        peers.Serve(QuestionKinds.Report, () => Own().ToByteArray());
        peers.Serve(QuestionKinds.File, () => new FileReport { Keys = { new Dictionary<string, string>(addresses.File.Keys) } }.ToByteArray());
    }

    /// <summary>The cluster as this node last read it, also while the metadata group does not answer; null before it was read once.</summary>
    public ClusterView? LastSeen => _objects.Cluster.Current;

    /// <summary>The newest report that this node has seen of each, also of those that are down now. Takes no lock.</summary>
    public IEnumerable<NodeReport> Last => _last.Select(report => report.Value);

    /// <summary>Drops <see cref="Last"/>, because disks have other directories now.</summary>
    public void ForgetLast() => _last.Clear();

    /// <summary>When the first certificate for clients expires; null unless the node has such files.</summary>
    public Func<DateTimeOffset?> S3CertificateEnds { get; set; } = static () => null;

    /// <summary>The cluster's rows.</summary>
    public Task<QueryResult> ClusterRowsAsync(CancellationToken cancel)
        => _objects.Metadata.QueryAsync(new Query { GetCluster = new GetCluster { RingHistory = 1 } }, NodePeers.Timeout, cancel);

    /// <summary>What this node says of itself.</summary>
    public NodeReport Own()
    {
        NodeReport report = _own();
        report.S3CertificateEndsMs = S3CertificateEnds()?.ToUnixTimeMilliseconds() ?? 0;
        report.Problems.AddRange(_problems.SelectMany(source => source()).Select(Of));
        report.Warnings.AddRange(report.Problems.Where(one => one.Severity != Severity.Notice).Select(one => one.Message));
        return _last[_peers.Self] = report;
    }

    /// <summary>Answers <see cref="AskMemberAsync"/>. The handler learns which node asks.</summary>
    public void ServeMembers(Func<uint, ReadOnlyMemory<byte>, CancellationToken, Task<byte[]>> answer)
        => _peers.Serve(QuestionKinds.Member, MemberBytesMax, answer);

    /// <summary>Sends a request about the cluster definition, even to a node that counts as dead; null for no response.</summary>
    public async Task<byte[]?> AskMemberAsync(uint node, byte[] request, CancellationToken cancel)
    {
        byte[]? response = await PeerCall.TryAsync(
            async limit => await _peers.SendAsync(node, QuestionKinds.Member, request, limit).ConfigureAwait(false),
            NodePeers.Timeout, cancel).ConfigureAwait(false);
        if (response is null)
            cancel.ThrowIfCancellationRequested();
        return response;
    }

    /// <summary>Lets a part of this node put problems into the status of the cluster.</summary>
    public void AddProblems(Func<IEnumerable<Problem>> source) => _problems.Enqueue(source);

    /// <summary>What another node says of itself; null if it does not answer within two seconds.</summary>
    public async Task<NodeReport?> OfAsync(uint node, CancellationToken cancel)
    {
        if (node == _peers.Self)
            return Own();
        return await _peers.ReportOfAsync(node, cancel).ConfigureAwait(false) is { } report ? _last[node] = report : null;
    }

    /// <summary>What all nodes say of themselves; those that do not answer within two seconds are missing.</summary>
    public async Task<IReadOnlyDictionary<uint, NodeReport>> AllAsync(CancellationToken cancel)
        => (await Task.WhenAll(_peers.All.Select(node => OfAsync(node, cancel))).ConfigureAwait(false))
            .OfType<NodeReport>().ToDictionary(report => report.Node);

    /// <summary>What a node's cluster file says, by <see cref="FileKeys"/>; null if it does not answer within two seconds.</summary>
    public async Task<IReadOnlyDictionary<string, string>?> FileOfAsync(uint node, CancellationToken cancel)
        => node == _peers.Self ? _addresses.File.Keys
            : (await _peers.AskAsync(node, QuestionKinds.File, [], FileReport.Parser, cancel).ConfigureAwait(false))?.Keys;

    /// <summary>Lets other nodes ask what this node's gate serves.</summary>
    public void ServeTraffic(Func<TrafficReport> report) => _peers.Serve(QuestionKinds.Traffic, () => report().ToByteArray());

    /// <summary>What another node's gate serves; null if it does not answer within two seconds, or may be too old for the question.</summary>
    public Task<TrafficReport?> TrafficOfAsync(uint node, CancellationToken cancel) => _objects.Store.FeatureLevel >= Feature.Traffic
        ? _peers.AskAsync(node, QuestionKinds.Traffic, [], TrafficReport.Parser, cancel)
        : Task.FromResult<TrafficReport?>(null);

    internal static JobReport Of(JobState job) => new()
    {
        Name = job.Name,
        Place = job.Place switch { JobPlace.Leader => "leader", JobPlace.OneNode => "one node", _ => "each node" },
        State = job.State,
        Progress = job.Progress?.Text ?? "",
        Rounds = job.Rounds,
        Faults = job.Faults,
        LastFault = job.LastFault,
        LastFaultMs = job.LastFaultMs,
    };

    private static ProblemReport Of(Problem problem) => new()
    {
        Code = problem.Code,
        Severity = problem.Severity,
        Subject = problem.Subject,
        Message = problem.Message,
        Command = problem.Command,
        IsOfNode = problem.Node is not null,
    };
}
