using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Reconciliation;
using static Predastore.Simulation.Tests.Raft.InvariantException;

namespace Predastore.Simulation.Tests.Reconciliation;

/// <summary>
/// Hosts, their network, and the one log that they must agree on. The definition and the ring change only when an entry commits.
/// A tick is 100 ms.
/// </summary>
internal sealed class MemberWorld(Random random)
{
    private readonly PriorityQueue<Action, (int Tick, int Order)> _events = new();
    private readonly Dictionary<ulong, ReplicaId> _leaders = [];
    private readonly List<(Action? Apply, ulong NewestTerm)> _proposals = [];
    private ulong _acknowledgingTerm;
    private int _order;

    public Random Random => random;

    public int Now { get; private set; }

    public bool IsCalm { get; set; }

    public List<MemberHost> Hosts { get; } = [];

    public WantedCluster Wanted { get; set; } = new([]);

    public uint[] ReplicaHosts => [.. Wanted.Nodes.Where(node => node.HasReplica).Select(node => node.Node)];

    public RingRow Ring { get; set; } = new() { DataShards = 1 };

    public SortedDictionary<uint, ObservedDisk> Disks { get; } = [];

    public List<Entry> Committed { get; } = [];

    /// <summary>The scenarios that have occurred.</summary>
    public SortedSet<string> Seen { get; } = new(StringComparer.Ordinal);

    public List<string> Trace { get; } = [];

    public MemberHost? Leader => Hosts.Find(host => host.Raft is { HasCommittedInTerm: true } raft && raft.Term == NewestTerm);

    private ulong NewestTerm { get; set; }

    public MemberHost this[uint node] => Hosts[(int)node - 1];

    public void Note(string scenario, uint node)
    {
        Seen.Add(scenario);
        Trace.Add($"{Now}: {scenario}, node {node}");
    }

    public void After(int ticks, Action action) => _events.Enqueue(action, (Now + ticks, _order++));

    /// <summary>Mostly a moment, and now and then longer than an election.</summary>
    public int Delay() => IsCalm || random.Next(12) > 0 ? random.Next(2) : random.Next(30);

    public void Start(MemberHost host)
    {
        if (!host.IsGone && Wanted.Find(host.Node) is { } member)
            host.Start(member.HasReplica);
    }

    public void Propose(MemberHost? host, Action? apply)
    {
        if (host?.Raft?.Propose(ByteString.CopyFrom(BitConverter.GetBytes(_proposals.Count)), out _) == true)
            _proposals.Add((apply, _acknowledgingTerm));
    }

    public void Tick()
    {
        Now++;
        foreach (MemberHost host in Hosts.ToArray())
        {
            host.Raft?.Tick();
            Flush(host);
        }

        while (_events.TryPeek(out _, out (int Tick, int Order) due) && due.Tick <= Now)
            _events.Dequeue()();
    }

    private void Flush(MemberHost host)
    {
        while (host.Raft is { HasReady: true } raft)
        {
            CheckLeader(raft);
            Ready ready = raft.TakeReady();
            if (ready.Persist is { } written)
                host.Files!.Journal.Add(written);
            raft.Persisted(ready);
            foreach (RaftMessage message in ready.SendNow.Concat(ready.SendAfterPersist))
                After(Delay(), () => Deliver(host, message));
            foreach (Entry entry in ready.Committed)
                Commit(raft, entry);
        }
    }

    private void Deliver(MemberHost from, RaftMessage message)
    {
        MemberHost to = this[message.To.Node];
        if (from.Side != to.Side || (!IsCalm && random.Next(50) == 0))
            return;

        // As in ReplicaLoop, a replica ignores a sender whose boot count is below the one that it has applied.
        if (from.Fault == ReplicaFault.RolledBack && to.Raft?.Commit >= from.Files?.OutdatedAt)
            return;
        to.Raft?.Step(message);
        Flush(to);
    }

    private void CheckLeader(RaftNode raft)
    {
        if (raft.Role != RaftRole.Leader)
            return;
        Check(_leaders.TryAdd(raft.Term, raft.Id) || _leaders[raft.Term] == raft.Id, $"two leaders in term {raft.Term}");
        if (raft.Term <= NewestTerm)
            return;
        NewestTerm = raft.Term;
        Note(Wanted.Nodes.Any(node => node.IsLeaving) ? "election during a removal" : "election", raft.Id.Node);
        Check(Committed is not [.., var last] || raft.Log.TermOf(last.Index) == last.Term,
            $"a committed entry is lost: leader {raft.Id} lacks entry {Committed.Count}");
    }

    private void Commit(RaftNode raft, Entry entry)
    {
        if (entry.Index <= (ulong)Committed.Count)
        {
            Check(Committed[(int)entry.Index - 1].Equals(entry), $"a committed entry is lost: {raft.Id} replaced {entry.Index}");
            return;
        }

        Committed.Add(entry);
        if (entry.Kind != EntryKind.EntryCommand)
            return;
        (Action? apply, ulong newestTerm) = _proposals[BitConverter.ToInt32(entry.Data.Span)];
        Check(entry.Term >= newestTerm, $"two leaders acknowledge writes: those of terms {entry.Term} and {newestTerm}");
        _acknowledgingTerm = entry.Term;
        apply?.Invoke();
    }
}
