using Akka.Actor;
using Akka.TestKit.Xunit2;
using Predastore.Actors.Nodes;
using Predastore.Shards.Segments;
using Predastore.Testing;
using Predastore.Testing.Disk;

namespace Predastore.Actors.Tests.Nodes;

public sealed class OpenDiskSpecs : TestKit
{
    private static readonly TimeSpan Patience = WaitLimit.Seconds(20);

    private readonly SegmentStore _store = SegmentStore.Open(
        new MemoryDisk(), new MemoryKvFactory(), new SegmentStoreOptions("/d", Guid.Empty, 7, Guid.Empty));

    [Fact]
    public async Task Disk_should_wait_for_the_end_of_an_actor_that_is_busy_and_give_its_name_to_the_next()
    {
        using var busy = new ManualResetEventSlim();
        using var release = new ManualResetEventSlim();
        var disk = new OpenDisk(_store, new(7, TimeProvider.System));
        disk.Start(Sys, ("idle", Props.Create(() => new Worker())), ("busy", Props.Create(() => new Worker()))).Tell("nothing");
        Sys.ActorSelection("/user/busy").Tell(new Action(() =>
        {
            busy.Set();
            release.Wait(Patience);
        }));
        Assert.True(busy.Wait(Patience));

        Task stopping = disk.StopAsync(CancellationToken.None);
        Assert.Throws<InvalidActorNameException>(() => new OpenDisk(_store, new(7, TimeProvider.System)).Start(Sys, ("busy", Props.Create(() => new Worker()))));
        Assert.False(stopping.IsCompleted);

        release.Set();
        await stopping.WaitAsync(Patience);
        var next = new OpenDisk(_store, new(7, TimeProvider.System));
        AwaitAssert(() => next.Start(Sys, ("busy", Props.Create(() => new Worker()))), Patience);
        Assert.Same(Sys, next.System);
    }

    [Fact]
    public void Start_that_failed_should_leave_nothing_and_be_possible_again()
    {
        IActorRef other = Sys.ActorOf(Props.Create(() => new Worker()), "second");
        var disk = new OpenDisk(_store, new(7, TimeProvider.System));
        (string, Props)[] actors = [("first", Props.Create(() => new Worker())), ("second", Props.Create(() => new Worker()))];

        Assert.Throws<InvalidActorNameException>(() => disk.Start(Sys, actors));
        Assert.Null(disk.System);

        Sys.Stop(other);
        AwaitAssert(() => disk.Start(Sys, actors), Patience);
        Assert.Same(Sys, disk.System);
    }

    protected override void AfterAll()
    {
        base.AfterAll();
        _store.Dispose();
    }

    private sealed class Worker : ReceiveActor
    {
        public Worker()
        {
            Receive<Action>(work => work());
            ReceiveAny(_ => { });
        }
    }
}
