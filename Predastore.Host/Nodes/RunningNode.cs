using System.Net;
using Akka.Configuration;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Actors.Nodes;
using Predastore.Host.Config;
using Predastore.Host.Features;
using Predastore.Host.Plans;
using Predastore.Host.Status;
using Predastore.Http.Admin;
using Predastore.Http.Requests;
using Predastore.Http.Server;
using Predastore.Shards.Metrics;
using Predastore.Shards.Transport;

namespace Predastore.Host.Nodes;

/// <summary>
/// A node: its actor side, its S3 gateway, and the <see cref="NodeFeatures"/> between them. A stop loses no request: load balancers
/// and the other nodes are told first and have time to go elsewhere, requests under way end, and only then the node leaves.
/// </summary>
internal sealed partial class RunningNode : IRunningNode, INodeHealth
{
    /// <summary>Time that requests and shards under way get to end when the node stops.</summary>
    public static readonly TimeSpan ServeOnMax = TimeSpan.FromSeconds(15);

    private readonly NodeContext _context;
    private readonly ClusterNode _node;
    private readonly NodeFeature[] _features;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Readiness _readiness = new(TimeProvider.System);
    private volatile bool _hasBeenReady;
    private S3Endpoint? _gateway;
    private Task _jobs = Task.CompletedTask;

    private RunningNode(NodeContext context)
    {
        (_context, _node, _features) = (context, context.Node, NodeFeatures.Of(context));
        _node.Reports.AddProblems(() => [.. _features.SelectMany(feature => feature.Problems())]);
        Completion = Task.WhenAny(_features.Select(feature => feature.Failure).OfType<Task>().Append(_node.Completion)).Unwrap();
    }

    public NodePlan Plan => _context.Plan;

    // The features only delay the start. Once they have all been ready, no request asks them again.
    public bool IsReady
        => _context.HasJoined && (_hasBeenReady || (NodeFeature.AreReady(_features) && (_hasBeenReady = true)));

    public bool IsStarting => !_hasBeenReady && !_readiness.IsStopping && _context.HasJustStarted;

    public bool KnowsFeatureLevel => _node.KnowsFeatureLevel;

    public bool IsRebuilding => _node.IsRebuilding && !_readiness.IsStopping;

    public int ServingNodes => _context.ServingNodes;

    public string WaitsFor => !_node.IsReady ? _node.WaitsFor()
        : !_context.HasJoined ? "a new cluster waits until all its hosts have started"
        : _features.Select(feature => feature.WaitsFor).FirstOrDefault(reason => reason is not null) ?? "";

    public Task Completion { get; }

    /// <inheritdoc cref="NodeStarter"/>
    public static async Task<IRunningNode> StartAsync(
        NodePlan plan, IMembership membership, NodeProcess process, CancellationToken cancel)
    {
        RuntimeTuning.FitThreads(plan.Disks.Count);
        MemoryWatch.Start();
        ClusterNode? node = null;
        RunningNode? running = null;
        ILoggerFactory loggers = NodeLogging.Create(plan, () => running?._context.Names ?? new(plan.Cluster, plan.Self.Facts, []));
        (ClusterTrust? trust, var meters) = (TrustOf(plan, membership), new NodeMeters());
        try
        {
            // 1. The actor side opens the disks, the replica and the ports for other nodes.
            IPAddress data = await ListenAddress.ResolveAsync(plan.DataBind.Host, cancel);
            node = await ClusterNode.StartAsync(
                ActorSettings.Of(plan, membership, process, trust, data) with { Meters = meters }, loggers, cancel);

            // 2. The gateway opens the ports for clients. A repair may ask for a restart by now, and a web server that is
            // cancelled while it starts logs a failure.
            using var limit = new CancellationTokenSource();
            using CancellationTokenRegistration late = cancel.Register(() => limit.CancelAfter(NodeGroup.StopTimeout));
            running = new(new NodeContext(plan, membership, node, trust, meters, loggers, loggers.CreateLogger<RunningNode>())
            {
                Announce = process.Announce,
            });
            await running.OpenAsync(process.Ports, limit.Token);
            return running;
        }
        catch (Exception error)
        {
            await (running?.CloseAsync() ?? ValueTask.CompletedTask);
            await (node?.DisposeAsync() ?? ValueTask.CompletedTask);
            trust?.Dispose();
            if (error is NodeRefusedException)
                throw new StartupException(error.Message);

            // The parser accepts nearly everything. A wrong value fails only when it is used, so report it here.
            if (plan.Of(NodeSetting.HoconFile) is { } hocon && error is ConfigurationException or ArgumentException or FormatException)
                throw ActorSettings.NotHocon(hocon, error);
            throw;
        }
    }

    // A node that is cut off from the disks still serves what it can to clients that come anyway.
    public bool TellReady() => _readiness.Tell(IsReady && !_node.Topology.Links.IsOutdone);

    public Task<string> DescribeRewindAsync(CancellationToken cancel) => RewindBanner.ReadAsync(_node, _context.Status, cancel);

    public Task<ClusterStatus> StatusAsync(CancellationToken cancel) => _context.Status.GetAsync(cancel);

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _jobs;
        await ServeOnAsync(_gateway!);
        await CloseAsync();
        await _node.DisposeAsync();
        _context.Trust?.Dispose();
        _context.Loggers.Dispose();
    }

    private static ClusterTrust? TrustOf(NodePlan plan, IMembership membership)
    {
        ClusterTrust? trust = plan.Self.Tls is { } tls
            ? ClusterTrust.LoadFiles(tls.CaFile, tls.CertFile, tls.KeyFile)
            : membership.IssueCertificate();
        trust?.Engine = plan.TlsEngine;
        trust?.AlsoTrust(membership.OtherCas);
        trust?.Members = plan.Cluster.Nodes.ToHashSet();
        return trust;
    }

    private async Task OpenAsync(ReservedPorts reserved, CancellationToken cancel)
    {
        S3EndpointOptions options = await GatewaySettings.OfAsync(_context, this, reserved, cancel) with { Admin = ActionsOf };
        options = _features.Aggregate(options, (all, feature) => feature.Configure(all));
        try
        {
            _gateway = await S3Endpoint.StartAsync(options, cancel);
        }
        catch (IOException error)
        {
            Listener s3 = Plan.Self.Ports.All.First();
            throw new StartupException($"cannot listen for S3 on {s3.Address}: {error.Message}; choose another with {s3.PortOption}");
        }

        foreach (NodeFeature feature in _features)
            await feature.OpenAsync(cancel);
        _jobs = _node.Jobs.RunAsync([.. _features.SelectMany(feature => feature.Jobs(_gateway))], _stopping.Token);
    }

    private AdminActions ActionsOf(Gate gate) => new(_features.Aggregate(
        AdminAudit.Complete([.. _features.SelectMany(feature => feature.Actions(gate))], _node.Store),
        (actions, feature) => feature.Protect(actions)));

    private async ValueTask CloseAsync()
    {
        await (_gateway?.DisposeAsync() ?? ValueTask.CompletedTask);
        foreach (NodeFeature feature in _features)
            await feature.DisposeAsync();
        _stopping.Dispose();
    }

    // Until nobody needs this node any more, or the time is over.
    private async Task ServeOnAsync(S3Endpoint gateway)
    {
        _readiness.Stop();
        _node.BeginLeave();
        if (_readiness.IsWatched && Plan.StopGrace > TimeSpan.Zero)
        {
            LogGrace(_context.Log, Plan.StopGrace.TotalSeconds);
            await Task.Delay(Plan.StopGrace);
        }

        using var limit = new CancellationTokenSource(ServeOnMax);
        Task<int> closing = gateway.CloseAsync(limit.Token);
        int shards = await _node.RetireAsync(closing, limit.Token), connections = await closing;
        if (shards + connections > 0)
            LogCut(_context.Log, ServeOnMax.TotalSeconds, connections, shards);
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "This node is stopping; it still serves requests for {Seconds} s, so that load balancers can choose other nodes")]
    private static partial void LogGrace(ILogger log, double seconds);

    [LoggerMessage(Level = LogLevel.Warning, Message = "This node is stopping after {Seconds} s with requests still in progress; "
        + "it closes {Connections} client connections and aborts {Shards} shard transfers of other nodes")]
    private static partial void LogCut(ILogger log, double seconds, int connections, int shards);
}
