using System.Collections.Concurrent;

namespace Predastore.Actors.Topology;

/// <content>Nodes that stop in order: they have said so, and are still there.</content>
internal sealed partial class NodeTopology
{
    private readonly ConcurrentDictionary<uint, int> _leavingNodes = new();
    private volatile bool _leaving;

    /// <summary>Raised once, when this node begins to stop.</summary>
    internal event Action? Left;

    /// <summary>True from the moment this node begins to stop.</summary>
    internal bool IsSelfLeaving => _leaving;

    /// <summary>True once the others have said that they can do without this node.</summary>
    internal bool IsSpared { get; set; }

    internal PeerAbsences Absences { get; } = new();

    public bool IsLeaving(uint node) => node == _settings.Node
        ? _leaving
        : _leavingNodes.TryGetValue(node, out int uid) && _view.Nodes.TryGetValue(node, out NodeView? view) && view.Uid == uid;

    /// <summary>This node stops: the others are told until it is gone.</summary>
    internal void Leave()
    {
        if (_leaving) return;
        _leaving = true;
        Left?.Invoke();
    }

    /// <summary>An actor system of a node stops. The next one of that node does not.</summary>
    internal void Leaves(Wire.Incarnation who)
    {
        if (!_settings.Nodes.ContainsKey(who.Node))
            return;
        _leavingNodes[who.Node] = who.Uid;
        Absences.Stops(who.Node);
    }
}
