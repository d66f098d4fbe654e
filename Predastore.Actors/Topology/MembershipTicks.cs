using Akka.Actor;
using Akka.Cluster;

namespace Predastore.Actors.Topology;

/// <summary>
/// Akka.Cluster gossips, and looks for members to admit or to mark as unreachable, several times a second. While all members are
/// up and have seen the same state, these ticks only wake threads, so most are left out. Heartbeats never are, and the tick that
/// marks a member comes as soon as the failure detector suspects it. For the thread of the scheduler only.
/// </summary>
/// <param name="state">The membership. It is another object after each change.</param>
/// <param name="isAvailable">Asks the failure detector.</param>
internal sealed class MembershipTicks(Func<ClusterEvent.CurrentClusterState> state, Func<Address, bool> isAvailable)
{
    // Akka's message types are internal. If one is renamed, its ticks are all delivered.
    private const string Prefix = "Akka.Cluster.InternalClusterAction+";
    public const string Gossip = Prefix + "GossipTick", Lead = Prefix + "LeaderActionsTick";
    public const string Reap = Prefix + "ReapUnreachableTick";

    private static readonly TimeSpan QuietAfter = TimeSpan.FromSeconds(5), QuietInterval = TimeSpan.FromSeconds(10);

    private readonly Dictionary<string, TimeSpan> _deliveredAt = new() { [Gossip] = default, [Lead] = default, [Reap] = default };
    private ClusterEvent.CurrentClusterState? _state;
    private Address[] _members = [];
    private TimeSpan _quietFrom;

    /// <summary>True if a repeated message of this type can be left out now.</summary>
    public bool Skips(string type, TimeSpan now)
    {
        if (!_deliveredAt.TryGetValue(type, out TimeSpan last))
            return false;
        if (IsQuiet(now) && now - last < QuietInterval && (type != Reap || _members.All(isAvailable)))
            return true;
        _deliveredAt[type] = now;
        return false;
    }

    private bool IsQuiet(TimeSpan now)
    {
        if (state() is var current && !ReferenceEquals(current, _state))
        {
            (_state, _members) = (current, [.. current.Members.Select(member => member.Address)]);
            bool isSettled = _members.Length > 0 && current.Unreachable.IsEmpty && _members.All(current.SeenBy.Contains)
                && current.Members.All(member => member.Status == MemberStatus.Up);
            _quietFrom = isSettled ? now + QuietAfter : TimeSpan.MaxValue;
        }

        return now >= _quietFrom;
    }
}
