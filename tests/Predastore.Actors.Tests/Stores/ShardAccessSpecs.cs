using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Stores;
using Predastore.Actors.Tests.Hosting;
using Predastore.Actors.Tests.Maintenance;
using Predastore.Actors.Topology;
using Predastore.Shards.Crypto;
using Predastore.Shards.Protocol;
using Predastore.Shards.Transport;

namespace Predastore.Actors.Tests.Stores;

public sealed class ShardAccessSpecs : IAsyncDisposable
{
    private readonly LoopbackCluster _cluster = new(3);
    private readonly NodeTopology _topology;

    public ShardAccessSpecs()
    {
        _topology = new NodeTopology(_cluster.Settings(1), TimeProvider.System);
        _topology.Update(_cluster.Nodes.Keys.Select(
            node => _topology.Absent(node) with { Up = true, Reachable = true, Uid = (int)node }));
    }

    public async ValueTask DisposeAsync() => await _cluster.DisposeAsync();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Only_a_broken_way_should_make_a_node_suspect_and_not_want_of_places(bool busy)
    {
        await using var transport = new FailingTransport(busy);
        var access = new ShardAccess(
            1, null, new ShardClient(transport), _topology, _cluster.Nodes.Keys.ToDictionary(node => node, node => new Peer(node, "n", 1)));
        var request = new PutShardRequest(ObjectHash.First, 0, 1, Guid.NewGuid(), 2, 1, 102, -1);
        ShardException error = await Assert.ThrowsAsync<ShardException>(
            () => access.BeginPutAsync(request, CancellationToken.None).AsTask());
        Assert.Equal(busy ? ShardError.Busy : ShardError.Unavailable, error.Error);
        Assert.Equal(busy, _topology.IsUsable(2));
        Assert.Equal(busy, _topology.IsStorageUsable(102));
    }

    [Theory]
    [InlineData(ShardError.Full, 0, false)]
    [InlineData(ShardError.WrongStorage, 0, true)]
    [InlineData(ShardError.Full, 1, false)]
    [InlineData(ShardError.Unavailable, 2, true)]
    [InlineData(ShardError.Busy, 0, false)]
    [InlineData(ShardError.Failed, 1, false)]
    public async Task Disk_of_this_node_that_refuses_should_be_suspect_like_any_other(ShardError error, int step, bool suspect)
    {
        await using var transport = new FailingTransport(busy: false);
        var access = new ShardAccess(
            1, new RefusingDisks(error, step), new ShardClient(transport), _topology, new Dictionary<uint, Peer>());
        var request = new PutShardRequest(ObjectHash.First, 0, 1, Guid.NewGuid(), 2, 1, 101, -1);
        async Task PutAsync()
        {
            await using IShardSink sink = await access.BeginPutAsync(request, CancellationToken.None);
            await sink.WriteAsync(new byte[1], CancellationToken.None);
            await sink.CommitAsync(1, 0, CancellationToken.None);
        }

        Assert.True(_topology.IsStorageUsable(101));
        Assert.Equal(error, (await Assert.ThrowsAsync<ShardException>(PutAsync)).Error);
        Assert.Equal(!suspect, _topology.IsStorageUsable(101));
        Assert.Equal(error == ShardError.Full, _topology.IsStorageFull(101));
        Assert.True(_topology.IsUsable(1));
    }

    [Fact]
    public async Task Probe_should_not_keep_uploads_from_a_disk_that_its_starting_node_has_yet_to_open()
    {
        var time = new FakeTimeProvider();
        var topology = new NodeTopology(_cluster.Settings(1), time);
        topology.Update(_topology.View.Nodes.Values);
        topology.PlaceStorage(new Dictionary<uint, uint> { [101] = 1 });
        await using var transport = new FailingTransport(busy: false);
        var access = new ShardAccess(1, new ShardService(), new ShardClient(transport), topology, new Dictionary<uint, Peer>());
        var away = new AwayClock(topology.IsStorageUsable, time);

        await away.AskAllAsync(() => topology.View.StorageNodes, access, CancellationToken.None);
        Assert.True(topology.IsStorageUsable(101));

        time.Advance(NodeTopology.SuspectFor);
        await away.AskAsync(access, CancellationToken.None);
        Assert.False(topology.IsStorageUsable(101));
        Assert.Equal(NodeTopology.SuspectFor, away.Look(101));
    }

    [Fact]
    public async Task Disk_beside_a_slow_one_should_never_count_as_away_for_long()
    {
        var time = new FakeTimeProvider();
        var topology = new NodeTopology(_cluster.Settings(1), time);
        topology.Update(_topology.View.Nodes.Values);
        topology.PlaceStorage(new Dictionary<uint, uint> { [102] = 2, [202] = 2 });
        await using var transport = new FailingTransport(busy: false);
        var access = new ShardAccess(1, null, new ShardClient(transport), topology, new Dictionary<uint, Peer>());
        var away = new AwayClock(topology.IsStorageUsable, time) { MayAnswer = topology.MayStorageAnswer };
        using var stores = new MemoryStores();
        stores.Insert(102);
        stores.Insert(202);

        for (int second = 0; second < 300; second++)
        {
            access.Suspect(102);
            await away.AskAsync(stores, CancellationToken.None);
            Assert.InRange(away.Look(102).TotalSeconds, second, second + 1);
            Assert.InRange(away.Look(202).TotalSeconds, 0, 20);
            time.Advance(TimeSpan.FromSeconds(1));
        }
    }

    [Fact]
    public async Task Slow_disk_should_leave_its_node_suspect_only_until_that_answers_a_ping()
    {
        _topology.PlaceStorage(new Dictionary<uint, uint> { [102] = 2, [202] = 2 });
        using var hub = new InProcessHub();
        var server = new ShardServer(new ShardService());
        var asked = new TaskCompletionSource();
        await using ITransportListener listener = hub.Listen("n", 1, 2, async (stream, peer, cancel) =>
        {
            await asked.Task.WaitAsync(cancel);
            await server.HandleAsync(stream, peer, cancel);
        });
        var peers = new Dictionary<uint, Peer> { [2] = new(2, "n", 1) };
        var access = new ShardAccess(1, null, new ShardClient(hub.Transport(1)), _topology, peers, new FakeTimeProvider());

        access.Suspect(102);

        Assert.False(_topology.IsStorageUsable(202));
        asked.SetResult();
        await _cluster.Eventually(() => _topology.IsStorageUsable(202), () => "the other disk stays suspect");
        Assert.False(_topology.IsStorageUsable(102));
    }

    /// <summary>Refuses a shard when it is begun, written or committed.</summary>
    private sealed class RefusingDisks(ShardError error, int step) : IShardService, IShardSink
    {
        public async ValueTask<IShardSink> BeginPutAsync(PutShardRequest request, PeerIdentity peer, CancellationToken cancel)
        {
            await StepAsync(0);
            return this;
        }

        public ValueTask WriteAsync(ReadOnlyMemory<byte> sealedBytes, CancellationToken cancel) => StepAsync(1);

        public ValueTask CommitAsync(long length, UInt128 digest, CancellationToken cancel) => StepAsync(2);

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;

        public ValueTask<IShardSource?> OpenShardAsync(GetShardRequest request, PeerIdentity peer, CancellationToken cancel)
            => throw new NotSupportedException();

        public ValueTask<IReadOnlyList<DeleteOutcome>> DeleteAsync(DeleteShardsRequest request, PeerIdentity peer, CancellationToken cancel)
            => throw new NotSupportedException();

        public ValueTask<IReadOnlyList<ShardRow?>> StatAsync(StatShardsRequest request, PeerIdentity peer, CancellationToken cancel)
            => throw new NotSupportedException();

        public ValueTask<ShardPage> ListAsync(ListShardsRequest request, PeerIdentity peer, CancellationToken cancel)
            => throw new NotSupportedException();

        public ValueTask HandleMessageAsync(uint kind, Stream input, Stream output, PeerIdentity peer, CancellationToken cancel)
            => throw new NotSupportedException();

        private ValueTask StepAsync(int at) => at == step ? throw new ShardException(error, "refused") : ValueTask.CompletedTask;
    }

    private sealed class FailingTransport(bool busy) : ITransport
    {
        public TransportKind Kind => TransportKind.Tls;

        public ValueTask<ITransportStream> OpenAsync(Peer peer, CancellationToken cancel)
            => throw new TransportException("no stream") { Busy = busy };

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
