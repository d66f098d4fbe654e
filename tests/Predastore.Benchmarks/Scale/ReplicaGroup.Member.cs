using System.Diagnostics;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Google.Protobuf;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Replica;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Raft.History;
using Predastore.Actors.Raft.Journal;
using Predastore.Actors.Serialization;
using Predastore.Actors.Stores;
using Predastore.Shards.Disk;
using Predastore.Shards.Protocol;
using Predastore.Shards.Transport;

namespace Predastore.Benchmarks.Scale;

/// <content>One replica.</content>
internal sealed partial class ReplicaGroup
{
    /// <summary>A replica whose boot count grows every 300 ms.</summary>
    internal sealed class Member : IRaftPeers, IAsyncDisposable
    {
        private const int CountMs = 300;
        private static readonly long Origin = Stopwatch.GetTimestamp();

        private readonly ReplicaGroup _all;
        private readonly MetadataMachine _machine;
        private readonly RaftBulk _bulk;
        private readonly ITransportListener _listener;
        private readonly ActorSystem _system;

        public Member(ReplicaGroup all, uint node)
        {
            (_all, Node, Folder) = (all, node, Path.Combine(all._folder, $"replica-{node}"));
            var disk = new FileDisk();
            disk.CreateDurableDirectory(Folder);
            _machine = new MetadataMachine(Path.Combine(Folder, "state"), disk, Databases);
            _bulk = new RaftBulk(
                new ShardClient(all._hub.Transport(node)), to => new Peer(to, "replica", (int)to), _machine, Group);
            var service = new ShardService();
            service.Handle(RaftBulk.SnapshotKind, (input, output, peer, cancel)
                => _bulk.HandleSnapshotAsync(all.Line.Wrap(input), output, peer, cancel));
            _listener = all._hub.Listen("replica", (int)node, node, new ShardServer(service).HandleAsync);
            Config quiet = ConfigurationFactory.ParseString(
                "akka { loglevel = OFF, stdout-loglevel = OFF, log-serializer-override-on-start = off }");
            _system = ActorSystem.Create("replica", ActorSystemSetup.Create(
                BootstrapSetup.Create().WithConfig(quiet.WithFallback(RaftHosting.Configuration)),
                ProtobufSerializer.Setup(RaftProtocol.Messages),
                new JournalSetup(new RocksKvFactory(), Path.Combine(Folder, "journal"))));
            _system.ActorOf(RaftActor.Props(Settings(disk), Group).WithDispatcher(RaftHosting.Dispatcher));
        }

        public uint Node { get; }

        public string Folder { get; }

        public RaftGroup Group { get; } = new();

        public SlowFlushes Databases { get; } = new();

        public void Send(uint node, IMessage message)
        {
            if (_all._members.TryGetValue(node, out Member? to))
                to.Group.Deliver(RaftWire.Read(RaftWire.Write(message)));
        }

        public async Task<bool> SendSnapshotAsync(
            uint node, RaftMessage message, ISnapshotSource snapshot, CancellationToken cancel)
        {
            _all.SnapshotTries++;
            bool delivered = await _bulk.SendSnapshotAsync(node, message, snapshot, cancel);
            _all.SnapshotsDelivered += delivered ? 1 : 0;
            return delivered;
        }

        public async ValueTask DisposeAsync()
        {
            await _listener.DisposeAsync();
            await _system.Terminate().WaitAsync(Patience);
            _system.Dispose();
            await _bulk.DisposeAsync();
            _machine.Dispose();
        }

        private RaftShellSettings Settings(IDisk disk)
        {
            ulong process = (ulong)Stopwatch.GetTimestamp();
            Membership first = Node <= 3 ? new Membership([new(1, 1), new(2, 1), new(3, 1)], []) : Membership.Empty;
            ReplicaStart Start() => new(1 + (ulong)(Stopwatch.GetElapsedTime(Origin).TotalMilliseconds / CountMs), process);
            return new RaftShellSettings(new(Node, 1), ByteString.CopyFrom(new byte[16]), first, Start, _machine, this, Node)
            {
                History = new HistorySettings(disk, Folder, HistoryLimits.From(NodeConfiguration.Load(TimingProfile.Production))),
                SendsTables = () => true,
                KeepsMore = () => _machine.ClusterFeatureLevel == FeatureLevels.Max,
            };
        }
    }
}
