using Predastore.Actors.Raft.Core;

namespace Predastore.Actors.Raft;

/// <summary>
/// Computes the reach of each voter: how soon it can have an entry on a majority, from the round trips between all of them. Every write waits for the
/// leader's links, so a leader behind slow links learns here who would be faster. Pure: knows no clock and sends nothing.
/// </summary>
/// <remarks>
/// The shortest round trip of a while counts, not the usual one: a busy replica answers late now and then, a slow link delays every message.
/// </remarks>
internal sealed class Reach
{
    /// <summary>Time between two pings of a voter.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>The same for an idle follower with fast links. It must be shorter than <see cref="Window"/>.</summary>
    public static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(3);

    /// <summary>For how long a round trip counts: a leader goes once its links have been slow for as long.</summary>
    public static readonly TimeSpan Window = TimeSpan.FromSeconds(5);

    /// <summary>A leader with a reach below this never hands over.</summary>
    public static readonly TimeSpan Slow = TimeSpan.FromMilliseconds(20);

    /// <summary>A leader hands over only if its reach is this many times that of another voter.</summary>
    public const int Times = 5;

    // The first round trips of a starting replica are all slow, so wait until there are more.
    private const int SamplesMin = 4;

    private readonly Dictionary<ReplicaId, Peer> _peers = [];

    /// <summary>Takes an answered ping.</summary>
    /// <param name="from">Who answered.</param>
    /// <param name="roundTrip">How long it took.</param>
    /// <param name="reach">Reach of who answered, or null if it does not know.</param>
    /// <param name="now">Of a clock that only goes forward.</param>
    public void Take(ReplicaId from, TimeSpan roundTrip, TimeSpan? reach, TimeSpan now)
    {
        if (!_peers.TryGetValue(from, out Peer? peer))
            _peers[from] = peer = new Peer();
        peer.Trips.RemoveAll(trip => now - trip.At >= Window);
        peer.Trips.Add((now, roundTrip));
        peer.Reach = reach;
    }

    /// <summary>True if the last round trip to some voter was slow, and is recent.</summary>
    public bool HasSlowLink(TimeSpan now)
    {
        foreach (Peer peer in _peers.Values)
        {
            if (peer.Trips[^1].RoundTrip >= Slow && now - peer.Trips[^1].At < Window)
                return true;
        }

        return false;
    }

    /// <summary>Reach of this replica, or null while it knows the round trips to too few.</summary>
    public TimeSpan? Own(ReplicaId self, Membership members, TimeSpan now)
    {
        TimeSpan[] trips = [.. members.Voters.Where(voter => voter != self).Select(voter => TripTo(voter, now)).OfType<TimeSpan>().Order()];
        int others = members.Quorum - 1;
        return others == 0 ? TimeSpan.Zero : trips.Length < others ? null : trips[others - 1];
    }

    /// <summary>Who should lead instead of this replica, with both reaches; nobody if it does well.</summary>
    public (ReplicaId Heir, TimeSpan Own, TimeSpan Theirs) Better(ReplicaId self, Membership members, TimeSpan now)
    {
        if (Own(self, members, now) is not { } own || own < Slow)
            return default;
        (ReplicaId Heir, TimeSpan Theirs)[] others =
            [.. _peers.Where(pair => members.IsVoter(pair.Key) && TripTo(pair.Key, now) is not null && pair.Value.Reach is not null).Select(pair => (pair.Key, pair.Value.Reach!.Value))];
        if (others.Length == 0)
            return default;
        (ReplicaId heir, TimeSpan theirs) = others.MinBy(other => other.Theirs);
        return theirs * Times <= own ? (heir, own, theirs) : default;
    }

    private TimeSpan? TripTo(ReplicaId voter, TimeSpan now)
    {
        if (!_peers.TryGetValue(voter, out Peer? peer))
            return null;
        TimeSpan[] trips = [.. peer.Trips.Where(trip => now - trip.At < Window).Select(trip => trip.RoundTrip)];
        return trips.Length < SamplesMin ? null : trips.Min();
    }

    private sealed class Peer
    {
        public List<(TimeSpan At, TimeSpan RoundTrip)> Trips { get; } = [];

        public TimeSpan? Reach { get; set; }
    }
}
