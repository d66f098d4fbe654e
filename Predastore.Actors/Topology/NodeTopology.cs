using System.Collections.Concurrent;
using Akka.Actor;
using Predastore.Actors.Hosting;

namespace Predastore.Actors.Topology;

/// <summary>
/// The topology of one node. Written by the <see cref="TopologyActor"/> of the current actor system, read by anyone; it outlives
/// each actor system, and between two of them nobody is alive.
/// </summary>
internal sealed partial class NodeTopology : ITopology
{
    /// <summary>How long a node or storage id that failed this node is avoided.</summary>
    public static readonly TimeSpan SuspectFor = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan AnswerMax = TimeSpan.FromSeconds(2);

    private readonly NodeSettings _settings;
    private readonly TimeProvider _time;

    // Use timestamps and not the time of day. If the clock were set back, all nodes would stay suspect for that long.
    private readonly ConcurrentDictionary<uint, long> _suspectNodes = new();
    private readonly ConcurrentDictionary<uint, long> _lostNodes = new();
    private readonly ConcurrentDictionary<uint, long> _startingNodes = new();
    private readonly ConcurrentDictionary<uint, long> _suspectStorage = new();
    private readonly ConcurrentDictionary<uint, long> _fullStorage = new();
    private readonly Lock _writing = new();
    private volatile TopologyView _view;
    private volatile RefCache? _refs;

    public NodeTopology(NodeSettings settings, TimeProvider time)
    {
        _settings = settings;
        _time = time;
        Links = new DataLinks(time);
        _view = new TopologyView(0, settings.Node, settings.Nodes.Select(pair => Absent(pair.Key)), settings.DbNodes, settings.StorageNodes);
    }

    public TopologyView View => _view;

    public SlowSet Slow { get; set; } = SlowSet.Empty;

    public DataLinks Links { get; }

    public NodeSettings Settings => _settings;

    public bool Responds(uint node) => _view.IsAlive(node) && !IsSuspect(_lostNodes, node) && !IsLeaving(node);

    public bool IsUsable(uint node) => Responds(node) && !IsSuspect(_suspectNodes, node);

    public bool IsStarting(uint node) => IsSuspect(_startingNodes, node);

    public bool IsStorageUsable(uint storageId) =>
        TryNodeOf(storageId, out uint node) && IsUsable(node) && !Links.IsAvoided(node) && !IsSuspect(_suspectStorage, storageId);

    public bool MayStorageAnswer(uint storageId) =>
        TryNodeOf(storageId, out uint node) && _view.IsAlive(node) && !Links.IsBroken(node)
        && !IsSuspect(_suspectStorage, storageId);

    public bool IsStorageFull(uint storageId) => IsSuspect(_fullStorage, storageId);

    public bool TryNodeOf(uint storageId, out uint node) => _view.StorageNodes.TryGetValue(storageId, out node);

    public void SuspectNode(uint node)
    {
        Suspect(_suspectNodes, node);
        if (_suspectNodes.ContainsKey(node)) Links.Doubt(node);
    }

    public void AcquitNode(uint node) => _suspectNodes.TryRemove(node, out _);

    public void SuspectStorage(uint storageId)
    {
        if (_view.StorageNodes.ContainsKey(storageId)) _suspectStorage[storageId] = _time.GetTimestamp();
    }

    public void AcquitStorage(uint storageId) => _suspectStorage.TryRemove(storageId, out _);

    public void NoteStorageFull(uint storageId)
    {
        if (_view.StorageNodes.ContainsKey(storageId)) _fullStorage[storageId] = _time.GetTimestamp();
    }

    public void PlaceStorage(IReadOnlyDictionary<uint, uint> storageNodes) =>
        Change(view => new TopologyView(view.Version + 1, view.Self, view.Nodes.Values, view.DbNodes, storageNodes));

    public IActorRef? Find(uint node, string path) => IsUsable(node) ? _refs?.Find(node, path) : null;

    public async Task<bool?> IsCutOffAsync(uint node)
    {
        if (_refs?.Find(node, $"user/{TopologyActor.Name}") is not { } peer) return null;
        Task<Wire.ProbeReply> reply = peer.Ask<Wire.ProbeReply>(
            new Wire.Probe { Sender = Describe().Sender, AnswerOnly = true }, AnswerMax);
        await ((Task)reply).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return reply.IsCompletedSuccessfully ? (await reply.ConfigureAwait(false)).CutOff : null;
    }

    /// <summary>A connection with the node was lost: it is suspect until it gives a sign of life.</summary>
    internal void Lost(uint node) => Suspect(_lostNodes, node);

    /// <summary>True while a connection was lost and no sign of life came since.</summary>
    internal bool IsLost(uint node) => _lostNodes.ContainsKey(node);

    /// <summary>A sign of life. It ends what a lost connection began; a node that is connected but silent stays suspect.</summary>
    internal void Found(uint node) => _lostNodes.TryRemove(node, out _);

    /// <summary>A new actor system: references are resolved in it from now on.</summary>
    internal void Attach(ExtendedActorSystem system) => _refs = new RefCache(system, _settings);

    /// <summary>The actor system has ended. All nodes count as away until the next system reports them.</summary>
    internal void Forget()
    {
        _refs = null;
        Update(_settings.Nodes.Keys.Select(Absent));
    }

    /// <summary>The settings name other nodes or addresses now.</summary>
    internal void Readdress() => Change(view =>
    {
        var nodes = new List<NodeView>();
        foreach (uint node in _settings.Nodes.Keys)
        {
            NodeView now = Absent(node);
            bool stays = view.Nodes.TryGetValue(node, out NodeView? known) && (known.Host, known.Port) == (now.Host, now.Port);
            if (!stays) _refs?.Forget(node);
            nodes.Add(stays ? known! : now);
        }

        return new TopologyView(view.Version + 1, view.Self, nodes, _settings.DbNodes, view.StorageNodes);
    });

    /// <summary>Sets what is known of the given nodes; says nothing if that changes nothing.</summary>
    internal void Update(IEnumerable<NodeView> changed) => Change(view =>
    {
        var nodes = view.Nodes.ToDictionary();
        bool same = true;
        foreach (NodeView node in changed)
        {
            if (!nodes.TryGetValue(node.Node, out NodeView? old) || Same(old, node)) continue;
            if (old.Uid != node.Uid)
            {
                _refs?.Forget(node.Node);
                if (node.Uid != 0) Trust(node.Node, view);
            }

            // A large packet that is dropped also blocks the connection to the peer port.
            if (node.IsUnreachable && node.Node != view.Self) Links.Doubt(node.Node);
            nodes[node.Node] = node;
            same = false;
        }

        return same ? view : new TopologyView(view.Version + 1, view.Self, nodes.Values, view.DbNodes, view.StorageNodes);
    });

    /// <summary>What this node believes: nothing of itself while it is no member.</summary>
    internal Wire.Probe Describe()
    {
        TopologyView view = _view;
        return new Wire.Probe
        {
            Sender = new Wire.Incarnation { Node = view.Self, Uid = view.Nodes[view.Self].Uid },
            Members = { view.Nodes.Values.Where(node => node.Up).Select(node => new Wire.Incarnation { Node = node.Node, Uid = node.Uid }) },
        };
    }

    internal NodeView Absent(uint node) =>
        new(node, _settings.Nodes[node].Host, _settings.Nodes[node].Port, [], Up: false, Reachable: false, Uid: 0);

    private static bool Same(NodeView a, NodeView b) =>
        a.Up == b.Up && a.Reachable == b.Reachable && a.IsHeardByOthers == b.IsHeardByOthers && a.Uid == b.Uid
        && a.Roles.SequenceEqual(b.Roles);

    // What failed on the node before it was started anew says nothing of it now.
    private void Trust(uint node, TopologyView view)
    {
        _startingNodes[node] = _time.GetTimestamp();
        _suspectNodes.TryRemove(node, out _);
        foreach (uint storageId in view.StorageNodes.Where(storage => storage.Value == node).Select(storage => storage.Key))
        {
            _suspectStorage.TryRemove(storageId, out _);
            _fullStorage.TryRemove(storageId, out _);
        }
    }

    private void Suspect(ConcurrentDictionary<uint, long> suspects, uint node)
    {
        // Unknown numbers are not kept: the table is bounded by the cluster file.
        if (node != _settings.Node && _settings.Nodes.ContainsKey(node)) suspects[node] = _time.GetTimestamp();
    }

    private bool IsSuspect(ConcurrentDictionary<uint, long> suspects, uint id)
    {
        if (!suspects.TryGetValue(id, out long since)) return false;
        if (_time.GetElapsedTime(since) < SuspectFor) return true;
        suspects.TryRemove(new KeyValuePair<uint, long>(id, since));
        return false;
    }

    private void Change(Func<TopologyView, TopologyView> change)
    {
        lock (_writing) _view = change(_view);
    }
}
