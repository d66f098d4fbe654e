using System.Collections.Concurrent;
using Predastore.Actors.Stores;
using Predastore.Actors.Transfers;
using Predastore.Shards.Protocol;
using Predastore.Shards.Transport;
using Predastore.Testing;

namespace Predastore.Http.Tests.Transfers;

/// <summary>The leader 1 and the workers 2 and 3, with the real protocol of the data plane. Node 2 has the first turn.</summary>
internal sealed class ThreeNodes : IAsyncDisposable
{
    public static readonly TimeSpan Limit = WaitLimit.Seconds(60);

    private const uint Kind = 70;

    private readonly InProcessHub _hub = new();
    private readonly Dictionary<uint, Node> _nodes = [];

    public ThreeNodes(TimeProvider? workerTime = null)
    {
        foreach (uint node in (uint[])[1, 2, 3])
            _nodes[node] = new Node(this, node, workerTime ?? TimeProvider.System);
    }

    /// <summary>The nodes that the leader has suspended, and for how long.</summary>
    public ConcurrentQueue<(uint Node, TimeSpan Time)> Suspended { get; } = [];

    public Node this[uint node] => _nodes[node];

    public async ValueTask DisposeAsync()
    {
        foreach (Node node in _nodes.Values)
            await node.DisposeAsync();
        _hub.Dispose();
    }

    private static Peer PeerOf(uint node) => new(node, "127.0.0.1", (int)node);

    internal sealed class Node : ITransferNodes, IAsyncDisposable
    {
        private readonly ThreeNodes _all;
        private readonly TransferWorker _worker;
        private readonly ITransportListener _listener;
        private volatile ITransportStream? _lastStream;
        private int _running;

        public Node(ThreeNodes all, uint node, TimeProvider time)
        {
            (_all, Self, _worker) = (all, node, new TransferWorker(time));
            var service = new ShardService();
            var server = new ShardServer(service);
            service.Handle(Kind, HandleAsync);
            _listener = all._hub.Listen(
                PeerOf(node).Host, PeerOf(node).Port, node,
                (stream, peer, cancel) => server.HandleAsync(_lastStream = stream, peer, cancel));
        }

        public uint Self { get; }

        /// <summary>Takes the place of the worker, for a node that is broken.</summary>
        public MessageHandler? Broken { get; set; }

        public bool IsWorking => Volatile.Read(ref _running) > 0;

        public IReadOnlyList<uint> Workers() => [2, 3, 1];

        public ValueTask<MessageExchange> OpenAsync(uint node, CancellationToken cancel)
            => new ShardClient(_all._hub.Transport(Self)).OpenMessageAsync(PeerOf(node), Kind, cancel);

        public void Serve(TransferKind kind, TransferHandler handler) => _worker.Serve(kind, handler);

        public void OnSuspended(uint node, string remote, TimeSpan time, string reason) => _all.Suspended.Enqueue((node, time));

        /// <summary>Breaks the connection of its latest transfer.</summary>
        public void Cut() => _lastStream!.Abort();

        public ValueTask DisposeAsync() => _listener.DisposeAsync();

        private async ValueTask HandleAsync(Stream input, Stream output, PeerIdentity peer, CancellationToken cancel)
        {
            Interlocked.Increment(ref _running);
            try
            {
                await (Broken?.Invoke(input, output, peer, cancel) ?? _worker.HandleAsync(input, output, cancel));
            }
            finally
            {
                Interlocked.Decrement(ref _running);
            }
        }
    }
}
