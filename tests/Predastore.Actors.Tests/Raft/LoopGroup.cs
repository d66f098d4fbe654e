using Akka.Event;
using Google.Protobuf;
using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Raft.Journal;
using Xunit;

namespace Predastore.Actors.Tests.Raft;

/// <summary>Three replica loops on one thread and on virtual time, so that the load of the machine causes no election.</summary>
internal sealed class LoopGroup : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("raft-loops-").FullName;
    private readonly FakeTimeProvider _time = new();
    private readonly PriorityQueue<Action, (long Ms, long Order)> _due = new();
    private readonly Func<RaftShellSettings, RaftShellSettings> _shell;
    private long _order;

    /// <summary>Makes the group, and runs it until it has a leader.</summary>
    public LoopGroup(Func<RaftShellSettings, RaftShellSettings>? shell = null)
    {
        _shell = shell ?? (settings => settings);
        ReplicaId[] ids = [new(1, 1), new(2, 1), new(3, 1)];
        Members = [.. ids.Select(id => new Member(this, id, new Membership([.. ids], [])))];
        RunUntil(10_000, () => Members.All(member => member.Group.Status is { Leader: not null, Applied: > 0 }));
    }

    public Member[] Members { get; }

    public Member? Leader => Members.SingleOrDefault(member => member.Group.Status.Role == RaftRole.Leader);

    public long NowMs { get; private set; }

    /// <summary>True for messages that never arrive.</summary>
    public Func<IMessage, bool> Loses { get; set; } = static _ => false;

    public void RunUntil(int msMax, Func<bool> holds)
    {
        long end = NowMs + msMax;
        while (!holds() && _due.TryDequeue(out Action? step, out (long Ms, long Order) at))
        {
            Assert.True(at.Ms <= end, $"The condition does not hold after {msMax} ms.");
            _time.Advance(TimeSpan.FromMilliseconds(at.Ms - NowMs));
            NowMs = at.Ms;
            step();
        }
    }

    public void Every(int ms, Action step) => After(ms, () =>
    {
        step();
        Every(ms, step);
    });

    public void Dispose() => Directory.Delete(_root, recursive: true);

    private void After(int ms, Action step) => _due.Enqueue(step, (NowMs + ms, _order++));

    /// <summary>One replica with its disk and its link.</summary>
    internal sealed class Member : IReplicaHost, IRaftPeers
    {
        private readonly LoopGroup _all;
        private readonly ReplicaLoop _loop;

        public Member(LoopGroup all, ReplicaId id, Membership members)
        {
            (_all, Group, Journal) = (all, new RaftGroup(all._time), new JournalFold(members));
            Machine = new ListMachine(Path.Combine(all._root, $"{id.Node}"));
            var settings = new RaftShellSettings(id, ByteString.CopyFrom(new byte[16]), members, static () => default, Machine, this, id.Node) { Time = all._time };
            _loop = new ReplicaLoop(all._shell(settings), Group, new JournalFold(members), this, NoLogger.Instance);
            all.Every((int)settings.TickInterval.TotalMilliseconds, () => _loop.Receive(ReplicaLoop.Tick));
        }

        public RaftGroup Group { get; }

        public ListMachine Machine { get; }

        public RaftLog Log => _loop.Node.Log;

        /// <summary>The journal as a restart would read it.</summary>
        public JournalFold Journal { get; }

        /// <summary>How long a flush and other work beside the loop take.</summary>
        public int AsideMs { get; set; } = 1;

        public int WriteMs { get; set; } = 1;

        public int LinkMs { get; set; } = 1;

        /// <summary>Delays the steps of the loop, as a slow apply does.</summary>
        public int PostMs { get; set; }

        public Task<ProposeResult> Propose(string command = "x")
        {
            var request = new RaftRequests.Propose(ByteString.CopyFromUtf8(command), Grows: false);
            Post(request);
            return request.Answer.Task;
        }

        public void Post(object message) => _all.After(PostMs, () => _loop.Receive(message));

        void IReplicaHost.Persist(JournalEvent saved, Action durable) => _all.After(WriteMs, () =>
        {
            Journal.Add(saved);
            durable();
        });

        void IReplicaHost.DeleteEarlierEvents()
        {
        }

        void IReplicaHost.RunAside(Func<Task> work) => _all.After(AsideMs, () => work());

        void IRaftPeers.Send(uint node, IMessage message)
        {
            Member to = _all.Members[node - 1];
            if (!_all.Loses(message))
                _all.After(Math.Max(LinkMs, to.LinkMs), () => to._loop.Receive(message));
        }

        Task<bool> IRaftPeers.SendSnapshotAsync(uint node, RaftMessage message, ISnapshotSource snapshot, CancellationToken cancel) => throw new NotSupportedException();
    }
}
