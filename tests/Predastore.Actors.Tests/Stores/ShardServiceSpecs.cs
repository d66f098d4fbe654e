using Akka.Actor;
using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Stores;
using Predastore.Actors.Tests.Client;
using Predastore.Shards.Crypto;
using Predastore.Shards.Protocol;
using Predastore.Shards.Segments;
using Predastore.Shards.Transport;
using Predastore.Testing;
using Predastore.Testing.Disk;

namespace Predastore.Actors.Tests.Stores;

public sealed class ShardServiceSpecs : IAsyncDisposable
{
    private const uint Id = 7;

    private static readonly TimeSpan Patience = WaitLimit.Seconds(20);
    private static readonly PeerIdentity Peer = new(1, TransportKind.InProcess, null);

    private readonly ActorSystem _system = ActorSystem.Create("stores");
    private readonly FakeTimeProvider _time = new();
    private readonly MemoryDisk _disk = new();
    private readonly SegmentStore _store;
    private readonly ShardService _service;

    public ShardServiceSpecs()
    {
        _service = new ShardService(_time);
        _store = SegmentStore.Open(_disk, new MemoryKvFactory(), new SegmentStoreOptions("/disk", Guid.NewGuid(), Id, Guid.NewGuid())
        {
            PreallocateBytes = 0,
            ReservationsMax = 1,
        });
    }

    public async ValueTask DisposeAsync()
    {
        await _system.Terminate();
        _store.Dispose();
    }

    [Fact]
    public async Task Actor_that_never_answers_should_not_be_waited_for_without_end()
    {
        var silent = new SilentActor();
        _service.Serve(new StoreHandle(Id, _store, silent));
        Task put = _service.BeginPutAsync(Put(1), Peer, CancellationToken.None).AsTask();
        await UnavailableAsync(put);

        Task delete = _service.DeleteAsync(new DeleteShardsRequest(Id, []), Peer, CancellationToken.None).AsTask();
        await UnavailableAsync(delete);

        Task<IShardSink> begun = _service.BeginPutAsync(Put(2), Peer, CancellationToken.None).AsTask();
        silent.Answer(_store);
        await using IShardSink sink = await begun;
        await UnavailableAsync(sink.CommitAsync(0, 0, CancellationToken.None).AsTask());
    }

    [Fact]
    public async Task Room_that_is_given_after_the_wait_should_be_given_back()
    {
        var late = new SilentActor();
        _service.Serve(new StoreHandle(Id, _store, late));
        await UnavailableAsync(_service.BeginPutAsync(Put(1), Peer, CancellationToken.None).AsTask());
        ExtentWriter writer = late.Answer(_store);
        await ScriptedMetadata.UntilAsync(() => _store.FindReservation(writer.Id) is null);
    }

    [Fact]
    public async Task Upload_to_a_node_that_has_just_started_should_wait_for_its_disks()
    {
        Task<IShardSink> put = _service.BeginPutAsync(Put(1), Peer, CancellationToken.None).AsTask();
        Assert.False(put.IsCompleted);
        _service.Serve(new StoreHandle(Id, _store, Actor(_system)));
        _time.Advance(TimeSpan.FromSeconds(1));
        await using IShardSink sink = await put.WaitAsync(Patience);
    }

    [Fact]
    public async Task Listing_of_a_disk_that_is_being_opened_should_wait_for_it()
    {
        _service.Expect(Id);
        var probe = new ListShardsRequest(Id, ObjectHash.First, ObjectHash.Last, default, 1);
        Task<ShardPage> page = _service.ListAsync(probe, Peer, CancellationToken.None).AsTask();
        Assert.False(page.IsCompleted);
        _service.Serve(new StoreHandle(Id, _store, Actor(_system)));
        Assert.Empty((await page.WaitAsync(Patience)).Rows);
    }

    [Fact]
    public async Task Upload_to_a_node_that_opens_no_disk_should_fail_in_time()
    {
        Task<IShardSink> put = _service.BeginPutAsync(Put(1), Peer, CancellationToken.None).AsTask();
        for (DateTime until = DateTime.UtcNow + Patience; !put.IsCompleted && DateTime.UtcNow < until; await Task.Yield())
            _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(ShardError.WrongStorage, (await Assert.ThrowsAsync<ShardException>(() => put)).Error);
    }

    [Fact]
    public async Task Disk_should_be_read_and_not_written_between_two_actor_systems()
    {
        _service.Serve(new StoreHandle(Id, _store, Actor(_system)), _system);
        await using (IShardSink sink = await _service.BeginPutAsync(Put(1), Peer, CancellationToken.None))
        {
            await sink.WriteAsync(new byte[1000], CancellationToken.None);
            await sink.CommitAsync(1000, 5, CancellationToken.None);
        }

        await _system.Terminate();
        ShardException refused = await Assert.ThrowsAsync<ShardException>(
            () => _service.BeginPutAsync(Put(2), Peer, CancellationToken.None).AsTask().WaitAsync(Patience));
        Assert.Equal(ShardError.Unavailable, refused.Error);
        IShardSource? source = await _service.OpenShardAsync(
            new GetShardRequest(ObjectHash.First, 1, Id, 0, 1000), Peer, CancellationToken.None);
        Assert.NotNull(source);
        await source.DisposeAsync();
    }

    [Fact]
    public async Task End_of_an_actor_system_should_not_take_the_actor_of_the_next_one()
    {
        _service.Serve(new StoreHandle(Id, _store, new SilentActor()), _system);
        ActorSystem next = ActorSystem.Create("next");
        try
        {
            _service.Serve(new StoreHandle(Id, _store, Actor(next)), next);
            await _system.Terminate();
            await using IShardSink sink = await _service.BeginPutAsync(Put(1), Peer, CancellationToken.None).AsTask().WaitAsync(Patience);
        }
        finally
        {
            await next.Terminate();
        }
    }

    [Fact]
    public async Task Sector_that_cannot_be_read_should_tell_the_reader_of_a_damaged_shard()
    {
        _service.Serve(new StoreHandle(Id, _store, Actor(_system)));
        await CommitAsync();
        _disk.Fault = call => call.Kind == DiskCallKind.Read ? new IOException("EIO") : null;
        await using IShardSource source = (await _service.OpenShardAsync(
            new GetShardRequest(ObjectHash.First, 1, Id, 0, 1000), Peer, CancellationToken.None))!;

        ShardException error = await Assert.ThrowsAsync<ShardException>(
            () => source.ReadAsync(0, new byte[1000], CancellationToken.None).AsTask());
        Assert.Equal(ShardError.Mismatch, error.Error);
    }

    [Fact]
    public async Task Shard_behind_a_damaged_header_should_be_served_and_verified()
    {
        var verifier = new AskedVerifier();
        _service.Serve(new StoreHandle(Id, _store, _system.ActorOf(StoreActor.Props(_store, Id, verifier))));
        byte[] content = await CommitAsync();
        using ShardReader reader = _store.TryOpenRead(new ShardKey(ObjectHash.First, 1))!;
        ExtentLocation extent = reader.Row.Extents[0];
        _disk.FlipBit($"/disk/segments/{extent.Segment:x8}.segment", extent.Offset * 8);
        await using IShardSource source = (await _service.OpenShardAsync(
            new GetShardRequest(ObjectHash.First, 1, Id, 0, 1000), Peer, CancellationToken.None))!;
        byte[] read = new byte[1000];

        Assert.Equal(1000, await source.ReadAsync(0, read, CancellationToken.None));
        Assert.Equal(content, read);
        Assert.Equal(reader.Row.Shard, await verifier.Asked.Task.WaitAsync(Patience));
    }

    [Theory]
    [InlineData(-1, true)]
    [InlineData(1000, true)]
    [InlineData(1000, false)]
    public async Task Shard_that_outgrows_its_hint_should_wait_for_room(long hint, bool isRoomComing)
    {
        const int Mib = 1 << 20, Length = 24 * Mib;
        (_disk.CapacityBytes, _disk.ReserveBytes) = (24 * Mib, 16 * Mib);
        List<long> lacking = [];
        _service.Serve(new StoreHandle(Id, _store, Actor(_system)));
        _service.WaitForRoom = (_, _) =>
        {
            StoreStats stats = _store.Stats();
            lacking.Add(stats.RefusedBytes.Largest - (stats.Disk.FreeBytes - _disk.ReserveBytes.Value));
            _disk.CapacityBytes += lacking[^1];
            return Task.FromResult(isRoomComing);
        };
        await using IShardSink sink = await _service.BeginPutAsync(Put(1) with { SizeHint = hint }, Peer, CancellationToken.None);

        Exception? failure = await Record.ExceptionAsync(async () =>
        {
            for (int written = 0; written < Length; written += Mib)
                await sink.WriteAsync(new byte[Mib], CancellationToken.None);
            await sink.CommitAsync(Length, 5, CancellationToken.None);
        });

        Assert.Equal(isRoomComing ? null : ShardError.Full, ((ShardException?)failure)?.Error);
        Assert.InRange(lacking.Count, 1, isRoomComing ? 4 : 1);
        Assert.All(lacking, bytes => Assert.InRange(bytes, Mib, Length));
    }

    private async Task<byte[]> CommitAsync()
    {
        byte[] content = [.. Enumerable.Range(0, 1000).Select(i => (byte)i)];
        await using IShardSink sink = await _service.BeginPutAsync(Put(1), Peer, CancellationToken.None);
        await sink.WriteAsync(content, CancellationToken.None);
        await sink.CommitAsync(1000, 5, CancellationToken.None);
        return content;
    }

    private IActorRef Actor(ActorSystem system) => system.ActorOf(StoreActor.Props(_store, Id, null));

    private static PutShardRequest Put(uint shard) => new(ObjectHash.First, shard, 9, Guid.NewGuid(), 4, 2, Id, -1);

    private async Task UnavailableAsync(Task waiting)
    {
        _time.Advance(ShardService.AnswerMax);
        ShardException error = await Assert.ThrowsAsync<ShardException>(() => waiting.WaitAsync(Patience));
        Assert.Equal(ShardError.Unavailable, error.Error);
    }

    private sealed class AskedVerifier : IExtentVerifier
    {
        public TaskCompletionSource<ShardRow> Asked { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ExtentVerdict Verify(ShardRow shard, ShardReader reader)
        {
            Asked.TrySetResult(shard);
            return ExtentVerdict.Damaged;
        }
    }

    /// <summary>An actor that has ended, or one that answers when the test says so.</summary>
    private sealed class SilentActor : MinimalActorRef
    {
        private StoreMessages.Reserve? _last;

        public override ActorPath Path { get; } = new RootActorPath(new Address("akka", "test")) / "silent";

        public override IActorRefProvider Provider => throw new NotSupportedException();

        public ExtentWriter Answer(SegmentStore store)
        {
            ExtentWriter writer = store.Reserve(_last!.Request);
            _last.Answer.SetResult(writer);
            return writer;
        }

        protected override void TellInternal(object message, IActorRef sender) => _last = message as StoreMessages.Reserve ?? _last;
    }
}
