using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Persistence;
using Akka.TestKit;
using Akka.TestKit.Xunit2;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Journal;
using Predastore.Shards.Disk;
using Predastore.Testing;
using Predastore.Testing.Disk;
using Xunit;

namespace Predastore.Actors.Tests.Raft.Journal;

/// <summary>A disk that stalls while a replica reads its journal, with a clock of the test.</summary>
public sealed class SlowRecoverySpecs : TestKit
{
    private static readonly TimeSpan Patience = WaitLimit.Seconds(30);

    private readonly TemporaryFolder _folder;
    private readonly StallingFactory _databases;

    public SlowRecoverySpecs() : this(new TemporaryFolder(), new StallingFactory())
    {
    }

    private SlowRecoverySpecs(TemporaryFolder folder, StallingFactory databases)
        : base(ActorSystemSetup.Create(
            BootstrapSetup.Create().WithConfig(ConfigurationFactory
                .ParseString("""akka.scheduler.implementation = "Akka.TestKit.TestScheduler, Akka.TestKit" """)
                .WithFallback(RaftHosting.Configuration)
                .WithFallback(DefaultConfig)),
            new JournalSetup(databases, Path.Combine(folder.Path, "journal"))))
        => (_folder, _databases) = (folder, databases);

    [Fact]
    public async Task Stalled_disk_should_be_waited_for_a_minute()
    {
        IActorRef reader = Sys.ActorOf(Props.Create(() => new Reader(TestActor)));
        Watch(reader);
        await _databases.Opening.Task.WaitAsync(Patience);

        ((TestScheduler)Sys.Scheduler).Advance(TimeSpan.FromSeconds(59));
        _databases.Stall.Set();

        ExpectMsg<RecoveryCompleted>(Patience);
    }

    protected override void AfterAll()
    {
        _databases.Stall.Set();
        base.AfterAll();
        _databases.Stall.Dispose();
        _folder.Dispose();
    }

    private sealed class Reader : ReceivePersistentActor
    {
        public Reader(IActorRef test) => Recover<RecoveryCompleted>(test.Tell);

        public override string PersistenceId => "reader";
    }

    private sealed class StallingFactory : IOrderedKvFactory
    {
        private readonly RocksKvFactory _inner = new();

        public TaskCompletionSource Opening { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ManualResetEventSlim Stall { get; } = new();

        public IOrderedKv Open(string directory, OrderedKvOptions options)
        {
            Opening.TrySetResult();
            Stall.Wait(Patience);
            return _inner.Open(directory, options);
        }

        public void Delete(string directory) => _inner.Delete(directory);
    }
}
