using Akka.Actor;
using Akka.Event;
using Google.Protobuf;
using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Raft.Journal;
using Xunit;

namespace Predastore.Actors.Tests.Raft;

/// <summary>Replica loops on one thread and on virtual time, so that the load of the machine causes no election.</summary>
internal sealed class LoopGroup : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("raft-loops-").FullName;
    private readonly FakeTimeProvider _time = new();
    private readonly PriorityQueue<Action, (long Ms, long Order)> _due = new();
    private readonly Func<RaftShellSettings, RaftShellSettings> _shell;
    private long _order;

    /// <summary>Makes the group, and runs it until it has a leader.</summary>
    public LoopGroup(Func<RaftShellSettings, RaftShellSettings>? shell = null, int replicas = 3, int? founders = null)
    {
        _shell = shell ?? (settings => settings);
        ReplicaId[] ids = [.. Enumerable.Range(1, replicas).Select(node => new ReplicaId((uint)node, 1))];
        var first = new Membership(ids.Take(founders ?? replicas), []);
        Members = [.. ids.Select(id => new Member(this, id, first.Contains(id) ? first : Membership.Empty, [], boots: 1))];
        RunUntil(10_000, () => Members.Take(first.Voters.Length)
            .All(member => member.Group.Status is { Leader: not null, Applied: > 0 }));
    }

    public Member[] Members { get; }

    public Member? Leader => Members.SingleOrDefault(member => !member.IsDown && member.Group.Status.Role == RaftRole.Leader);

    public long NowMs { get; private set; }

    /// <summary>True for messages that never arrive.</summary>
    public Func<IMessage, bool> Loses { get; set; } = static _ => false;

    /// <summary>False for a cluster below the feature level of <see cref="LogMark"/>.</summary>
    public bool SharesLogMarks { get; set; } = true;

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

    public void RunFor(int ms)
    {
        bool isOver = false;
        After(ms, () => isOver = true);
        RunUntil(ms, () => isOver);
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
        private readonly TickTimer _ticks;
        private readonly Membership _initial;
        private long _applierBusyUntil;

        public Member(LoopGroup all, ReplicaId id, Membership members, IEnumerable<JournalEvent> events, ulong boots)
        {
            (_all, _initial, Journal, Events) = (all, members, new JournalFold(members), [.. events]);
            Group = new RaftGroup(all._time) { SharesLogMarks = () => all.SharesLogMarks };
            Start = new ReplicaStart(boots, Process: (ulong)++all._order);
            Machine = new ListMachine(Path.Combine(all._root, $"{Start.Process}"));
            var settings = new RaftShellSettings(
                id, ByteString.CopyFrom(new byte[16]), members, () => Start, Machine, this, id.Node) { Time = all._time };
            var recovered = new JournalFold(members);
            Events.ForEach(recovered.Add);
            Events.ForEach(Journal.Add);
            _loop = new ReplicaLoop(all._shell(settings), Group, recovered, this, NoLogger.Instance);
            _ticks = new TickTimer(settings.TickInterval, all._time, delay =>
            {
                var timer = new Cancelable((IActionScheduler)null!);
                TickAfter(delay, settings.TickInterval, timer);
                return timer;
            });
        }

        public RaftGroup Group { get; }

        public ListMachine Machine { get; }

        public RaftLog Log => _loop.Node.Log;

        /// <summary>The journal as a restart would read it.</summary>
        public JournalFold Journal { get; }

        /// <summary>The events of its journal.</summary>
        public List<JournalEvent> Events { get; }

        public ReplicaStart Start { get; set; }

        /// <summary>While it is set, the replica receives neither messages nor ticks.</summary>
        public bool IsDown { get; set; }

        /// <summary>How long a flush and other work beside the loop take.</summary>
        public int AsideMs { get; set; } = 1;

        /// <summary>How often its timer has fired.</summary>
        public int WakeUps { get; private set; }

        public int WriteMs { get; set; } = 1;

        public int LinkMs { get; set; } = 1;

        /// <summary>How long the applier takes for one batch.</summary>
        public int ApplyMs { get; set; }

        /// <summary>How long the other stages of a large batch take.</summary>
        public Dictionary<ApplyStage, int> StageMs { get; } = [];

        public Task<ProposeResult> Propose(string command = "x")
        {
            var request = new RaftRequests.Propose(ByteString.CopyFromUtf8(command), Grows: false);
            Post(request);
            return request.Answer.Task;
        }

        public void Post(object message) => _all.After(0, () => Receive(message));

        public void Stop() => _loop.Stop();

        /// <summary>Kills this process, and starts another one on a journal.</summary>
        public Member Restart(IEnumerable<JournalEvent> events, ulong boots)
        {
            IsDown = true;
            return _all.Members[_loop.Node.Id.Node - 1] = new Member(_all, _loop.Node.Id, _initial, events, boots);
        }

        void IReplicaHost.Persist(JournalEvent saved, Action durable) => _all.After(WriteMs, () =>
        {
            Events.Add(saved.Clone());
            Journal.Add(saved);
            durable();
        });

        void IReplicaHost.DeleteEarlierEvents()
        {
        }

        void IReplicaHost.RunAside(Func<Task> work) => _all.After(AsideMs, () => work());

        void IReplicaHost.RunStage(ApplyStage stage, Action work)
        {
            if (stage != ApplyStage.Execute)
            {
                _all.After(StageMs.GetValueOrDefault(stage), work);
                return;
            }

            _applierBusyUntil = Math.Max(_applierBusyUntil, _all.NowMs) + ApplyMs;
            _all.After((int)(_applierBusyUntil - _all.NowMs), work);
        }

        void IRaftPeers.Send(uint node, IMessage message)
        {
            Member to = _all.Members[node - 1];
            if (!IsDown && !_all.Loses(message))
                _all.After(Math.Max(LinkMs, to.LinkMs), () => to.Receive(message));
        }

        Task<bool> IRaftPeers.SendSnapshotAsync(uint node, RaftMessage message, ISnapshotSource snapshot, CancellationToken cancel) => throw new NotSupportedException();

        private void Receive(object message)
        {
            if (!IsDown)
                _ticks.Deliver(_loop, message);
        }

        private void TickAfter(TimeSpan delay, TimeSpan step, Cancelable timer) => _all.After((int)delay.TotalMilliseconds, () =>
        {
            if (timer.IsCancellationRequested)
                return;
            WakeUps++;
            Receive(ReplicaLoop.Tick);
            TickAfter(step, step, timer);
        });
    }
}
