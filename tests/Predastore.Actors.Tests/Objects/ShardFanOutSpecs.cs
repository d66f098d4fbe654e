using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Streams;
using Akka.Streams.Dsl;
using Predastore.Actors.Objects;
using Predastore.Actors.Tests.Raft;
using Predastore.Shards.Striping;
using Reactive.Streams;
using Xunit;

namespace Predastore.Actors.Tests.Objects;

/// <summary>Shards that ask for the next batch, and end, in an order that the test chooses.</summary>
public sealed class ShardFanOutSpecs : IDisposable
{
    private const int Shards = 4;
    private const int Quorum = 3;

    private static readonly BatchShape Shape = new(new Geometry(3, 1));

    private readonly ActorSystem _system = ActorSystem.Create("fan-out");
    private readonly BatchScope _batches = new(new Permits(long.MaxValue), Shape);

    public void Dispose()
    {
        _system.Dispose();
        _batches.Dispose();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Shard_that_ends_should_be_counted_once(bool whileItWaits)
    {
        Probe[] shards = Run(batches: 2);
        shards[0].Ask();
        shards[1].Ask();
        if (whileItWaits)
            shards[2].Ask();
        shards[2].Cancel();

        // The last one has not asked: a batch now would have no place to go.
        shards[3].Ask();
        Probe[] alive = [shards[0], shards[1], shards[3]];
        await ShellBench.UntilAsync(() => alive.All(shard => shard.Batches == 1 || shard.Failure is not null));
        Assert.All(alive, shard => Assert.Null(shard.Failure));

        foreach (Probe shard in alive)
            shard.Ask();
        await ShellBench.UntilAsync(() => alive.All(shard => shard.Batches == 2 && shard.IsComplete));
        Assert.Equal(0, shards[2].Batches);
    }

    private Probe[] Run(int batches)
    {
        Probe[] probes = [.. Enumerable.Range(0, Shards).Select(_ => new Probe())];
        Source<ShardBatch, Akka.NotUsed> source = Source.From(Enumerable.Range(0, batches))
            .Select(_ => _batches.RentAsync(preferLarge: false, default).AsTask().Result);
        RunnableGraph.FromGraph(GraphDsl.Create(source, (builder, from) =>
        {
            UniformFanOutShape<ShardBatch, ShardBatch> fanOut = builder.Add(new ShardFanOut(Shards, Quorum));
            builder.From(from).To(fanOut.In);
            for (int shard = 0; shard < Shards; shard++)
                builder.From(fanOut.Out(shard)).To(builder.Add(Sink.FromSubscriber(probes[shard])));
            return ClosedShape.Instance;
        })).Run(_system.Materializer());
        return probes;
    }

    private sealed class Probe : ISubscriber<ShardBatch>
    {
        private readonly TaskCompletionSource<ISubscription> _subscription = new();
        private readonly ConcurrentQueue<ShardBatch> _batches = [];

        public int Batches => _batches.Count;

        public bool IsComplete { get; private set; }

        public Exception? Failure { get; private set; }

        private ISubscription Subscription => _subscription.Task.WaitAsync(ShellBench.Patience).GetAwaiter().GetResult();

        public void Ask() => Subscription.Request(1);

        public void Cancel() => Subscription.Cancel();

        public void OnSubscribe(ISubscription subscription) => _subscription.SetResult(subscription);

        public void OnNext(ShardBatch element)
        {
            _batches.Enqueue(element);
            element.Release();
        }

        public void OnError(Exception cause) => Failure = cause;

        public void OnComplete() => IsComplete = true;
    }
}
