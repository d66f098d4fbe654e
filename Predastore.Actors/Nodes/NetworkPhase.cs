using System.Net;
using Akka.Hosting;
using Akka.Streams;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Metadata;
using Predastore.Actors.Stores;
using Predastore.Actors.Systems;
using Predastore.Actors.Topology;
using Predastore.Shards.Protocol;
using Predastore.Shards.Transport;

namespace Predastore.Actors.Nodes;

/// <summary>The second phase of a node's start: the control plane and the data plane. No port is open yet.</summary>
internal sealed class NetworkPhase : IAsyncDisposable
{
    private readonly LocalPhase _local;
    private readonly PlainReads? _plain;
    private ClusterListener? _listener;

    public NetworkPhase(LocalPhase local, ILoggerFactory loggers)
    {
        ClusterNodeSettings settings = local.Settings;
        if (settings.Transport == TransportPreference.Quic && !QuicSupport.IsSupported)
            throw new NodeRefusedException(QuicSupport.MissingLibrary);
        _local = local;
        Transport = new ClusterTransport(
            settings.System.Trust, settings.Transport, settings.Hub, null,
            (peer, why) => Log.FellBack(local.Logger, peer.ToString(), why));
        Client = new ShardClient(Transport);
        Keeper = new ActorSystemKeeper(
            settings.System with { Protocols = ClusterNode.Protocols, ProbeAside = ProbeAsync },
            builder => Composing?.Invoke(builder), loggers);
        Peers = new NodePeers(local.Node, settings.Peers, Topology, Client, Service) { FeatureLevel = () => local.FeatureLevel };
        Peers.Serve(QuestionKinds.Topology, () => Keeper.DescribeTopology());
        Traces = new NodeTraces(Peers);
        Guard = new ShardGuard(Service, Traces.Tracer);
        _plain = settings is { PlainReadsPort: int port, Hub: null }
            ? new PlainReads(new IPEndPoint(settings.DataEndpoint.Address, port), Client, Service, local.Logger)
            : null;
        Shards = new ShardAccess(local.Node, settings.StorageFolders.Count > 0 ? Guard : null, Client, Topology, settings.Peers)
        {
            Plain = () => local.FeatureLevel >= Feature.PlainReads ? _plain?.Client : null,
        };
    }

    /// <summary>Raised for the first actor system, and for each that follows after the cluster has removed this node.</summary>
    public event Action<AkkaConfigurationBuilder>? Composing;

    public ClusterTransport Transport { get; }

    public ShardClient Client { get; }

    public ShardService Service { get; } = new();

    public ActorSystemKeeper Keeper { get; }

    public ITopology Topology => Keeper.Topology;

    public NodePeers Peers { get; }

    public NodeTraces Traces { get; }

    public ShardGuard Guard { get; }

    public ShardAccess Shards { get; }

    /// <summary>Opens the ports and starts the actors, once all phases have registered their handlers.</summary>
    /// <exception cref="NodeRefusedException">A port cannot be opened.</exception>
    public async Task OpenAsync(CancellationToken cancel)
    {
        try
        {
            await ListenAsync().ConfigureAwait(false);
            await Keeper.StartAsync(cancel).ConfigureAwait(false);
        }
        catch (Exception error) when (error is IOException or System.Net.Sockets.SocketException or PlatformNotSupportedException)
        {
            throw new NodeRefusedException(error.Message, error);
        }
    }

    public IMaterializer Materializer() => Keeper.Current?.Materializer()
        ?? throw new StoreException(StoreFailure.Unavailable, "This node is reconnecting to the cluster; try again.");

    /// <inheritdoc cref="ITransport.DropConnections"/>
    public void DropConnections(uint node)
    {
        if (_local.Settings.Peers.TryGetValue(node, out Peer? peer))
            Transport.DropConnections(peer);
    }

    /// <summary>Leaves the cluster. The data plane stays open.</summary>
    public async Task StopActorsAsync()
    {
        using (var limit = new CancellationTokenSource(TimeSpan.FromSeconds(25)))
            await Keeper.StopAsync(limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Keeper.DisposeAsync().ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        if (_listener is not null)
            await _listener.DisposeAsync().ConfigureAwait(false);
        if (_plain is not null)
            await _plain.DisposeAsync().ConfigureAwait(false);
        await Transport.DisposeAsync().ConfigureAwait(false);
    }

    // Opens the ports on which the node serves shards and messages to other nodes. A single server has none.
    private async Task ListenAsync()
    {
        (ClusterNodeSettings settings, ILogger log) = (_local.Settings, _local.Logger);
        _plain?.Listen(Guard);
        if (settings.System.Trust is not { } trust)
            return;
        var options = new ShardServerOptions { Failed = (peer, error) => Log.PeerFailed(log, peer.Node, error.Message) };
        _listener = await ClusterListener.StartAsync(
            settings.DataEndpoint, trust, settings.Transport, new ShardServer(Guard, options).HandleAsync, settings.Hub,
            settings.DataHost, null, (from, why) => Log.RefusedPeer(log, from?.ToString() ?? "?", why)).ConfigureAwait(false);
    }

    private Task<byte[]> ProbeAsync(uint node, CancellationToken cancel)
        => Peers.SendAsync(node, QuestionKinds.Topology, default, cancel);
}
