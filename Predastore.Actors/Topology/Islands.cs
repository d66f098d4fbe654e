using Predastore.Actors.Topology.Wire;

namespace Predastore.Actors.Topology;

/// <summary>
/// Recognises that two clusters with the same cluster file run at the same time. That happens if the first seed node starts while the others do not
/// answer in time: it creates a cluster of its own, and Akka never joins two clusters. Pure: knows no clock and sends nothing.
/// </summary>
/// <remarks>While nodes join, the answers are often wrong for a moment, so a decision needs <see cref="ProbesToYield"/> probes in a row.</remarks>
internal sealed class Islands(IReadOnlyCollection<uint> dbNodes)
{
    /// <summary>This many probes of one node in a row must show two clusters before this node leaves its own.</summary>
    public const int ProbesToYield = 3;

    private readonly Dictionary<uint, int> _foreign = [];
    private readonly Dictionary<uint, Incarnation[]> _known = [];

    /// <summary>Takes the members of this node's cluster, in whatever state. The last ones of a node that has left stay known.</summary>
    public void Know(IEnumerable<Incarnation> members)
    {
        foreach (IGrouping<uint, Incarnation> node in members.GroupBy(member => member.Node))
            _known[node.Key] = [.. node];
    }

    /// <summary>Takes a probe; true if this node must leave its cluster to join the sender's.</summary>
    /// <param name="self">This node's actor system.</param>
    /// <param name="members">Up members in this node's view.</param>
    /// <param name="probe">What the other node says.</param>
    public bool MustYield(Incarnation self, IReadOnlyCollection<Incarnation> members, Probe probe)
    {
        uint sender = probe.Sender.Node;
        bool apart = members.Contains(self) && probe.Members.Contains(probe.Sender)
            && !probe.Members.Any(member => member.Node == self.Node)
            && !members.Any(member => member.Node == sender);
        // A node that has asked two clusters to let it in is a member of one, and counts in both. The other then admits nobody
        // until it leaves. A sender that this cluster has removed looks the same, but was known here.
        bool countsTwice = members.Contains(self) && probe.Members.Contains(probe.Sender) && probe.Members.Contains(self)
            && _known.ContainsKey(self.Node) && _known.GetValueOrDefault(sender)?.Contains(probe.Sender) != true;
        if (!countsTwice && (!apart || !Loses(members, probe.Members)))
        {
            _foreign.Remove(sender);
            return false;
        }

        int seen = _foreign.GetValueOrDefault(sender) + 1;
        _foreign[sender] = seen;
        return seen >= (countsTwice ? 2 : 1) * ProbesToYield;
    }

    /// <summary>
    /// The side with fewer metadata nodes leaves, then the one with fewer nodes, then the one without the lowest number. So both sides decide the
    /// same.
    /// </summary>
    private bool Loses(IReadOnlyCollection<Incarnation> mine, IReadOnlyCollection<Incarnation> theirs)
    {
        int byDb = mine.Count(IsDb).CompareTo(theirs.Count(IsDb));
        if (byDb != 0) return byDb < 0;
        int bySize = mine.Count.CompareTo(theirs.Count);
        if (bySize != 0) return bySize < 0;
        return mine.Min(member => member.Node) > theirs.Min(member => member.Node);
    }

    private bool IsDb(Incarnation member) => dbNodes.Contains(member.Node);
}
