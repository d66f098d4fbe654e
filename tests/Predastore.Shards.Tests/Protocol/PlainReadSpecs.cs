using System.Net;
using System.Net.Sockets;
using Predastore.Shards.Protocol;
using Predastore.Shards.Tests.Transport;
using Predastore.Shards.Transport;
using Predastore.Testing;
using Predastore.Testing.Disk;
using Xunit;

namespace Predastore.Shards.Tests.Protocol;

/// <summary>Sealed bytes on a plain connection: only for a token, only once, and never instead of an error.</summary>
public sealed class PlainReadSpecs : IShardService, IAsyncLifetime, IDisposable
{
    private const int ShardBytes = 9_000_000;
    private const int FirstExtentBytes = 5_000_001;

    private static readonly TimeSpan Patience = WaitLimit.Seconds(20);
    private static readonly byte[] Shard = ShardCluster.Bytes(1, ShardBytes);

    private readonly TemporaryFolder _folder = new();
    private readonly List<string> _gaveUp = [];
    private readonly TransportHarness _harness;
    private readonly PlainClient _client;
    private PlainServer _server;
    private bool _offers = true;
    private int _open;

    public PlainReadSpecs()
    {
        byte[] header = new byte[100];
        File.WriteAllBytes(Segment, [.. header, .. Shard[..FirstExtentBytes], .. header, .. Shard[FirstExtentBytes..]]);
        _server = new PlainServer(new IPEndPoint(IPAddress.Loopback, 0), this);
        _harness = new TransportHarness(TransportKind.Tls, new ShardServer(this).HandleAsync);
        _client = new PlainClient(_harness.Client, TimeProvider.System, (_, why) => _gaveUp.Add(why));
    }

    private string Segment => Path.Combine(_folder.Path, "segment");

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _harness.DisposeAsync();
        await _server.DisposeAsync();
    }

    public void Dispose()
    {
        _client.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task Ranges_should_arrive_whole_also_after_one_that_was_left()
    {
        (await OpenAsync(0, ShardBytes))!.Dispose();
        foreach ((int offset, int length) in new[] { (0, ShardBytes), (FirstExtentBytes - 5, 10), (ShardBytes - 1, 1) })
        {
            using IPlainRange download = (await OpenAsync(offset, length))!;
            byte[] got = new byte[length];
            Assert.True(await download.TryReadAsync(got, default));
            Assert.True(got.AsSpan().SequenceEqual(Shard.AsSpan(offset, length)));
        }

        await UntilClosedAsync();
        Assert.Empty(_gaveUp);
    }

    [Fact]
    public async Task Token_should_work_once_and_no_other_at_all()
    {
        byte[] token = await OfferAsync();

        Assert.Empty(await FetchAsync([.. token[..^1], (byte)~token[^1]]));
        Assert.Equal(Shard[..1000], await FetchAsync(token));
        Assert.Empty(await FetchAsync(token));
    }

    [Fact]
    public async Task Offer_that_nobody_fetches_should_expire()
    {
        await _server.DisposeAsync();
        var brief = new TransportOptions { HandshakeTimeout = TimeSpan.FromMilliseconds(100) };
        _server = new PlainServer(new IPEndPoint(IPAddress.Loopback, 0), this, brief);
        byte[] token = await OfferAsync();

        await UntilClosedAsync();
        Assert.Empty(await FetchAsync(token));
    }

    [Fact]
    public async Task Range_that_is_not_there_should_be_left_to_the_usual_way()
    {
        Assert.Null(await OpenAsync(1, ShardBytes));

        File.Delete(Segment);
        using IPlainRange download = (await OpenAsync(0, 10))!;
        Assert.False(await download.TryReadAsync(new byte[10], default));
        await UntilClosedAsync();
        Assert.Empty(_gaveUp);
    }

    [Theory]
    [InlineData(false, "it has no port for plain reads")]
    [InlineData(true, "cannot be reached")]
    public async Task Node_without_an_open_port_should_be_named_once(bool offers, string why)
    {
        _offers = offers;
        await _server.DisposeAsync();

        Assert.Null(await OpenAsync(0, 10));
        Assert.Null(await OpenAsync(0, 10));

        Assert.Contains(why, Assert.Single(_gaveUp));
    }

    [Fact]
    public void Offer_should_stay_as_it_is_and_refuse_fewer_bytes()
    {
        byte[] golden = Golden.Bytes("plain-offer-level-3.bin");
        var offer = new PlainOffer(new UInt128(0x0102030405060708, 0x090A0B0C0D0E0F10), 9998);
        Assert.Equal(golden, offer.Encode());
        Assert.Equal(offer, PlainOffer.Decode((byte[])[.. golden, 1, 2]));
        for (int length = 0; length < golden.Length; length++)
            Assert.Throws<FrameException>(() => PlainOffer.Decode(golden.AsMemory(0, length)));
    }

    ValueTask<IShardSource?> IShardService.OpenShardAsync(GetShardRequest request, PeerIdentity peer, CancellationToken cancel)
    {
        Interlocked.Increment(ref _open);
        return new(new Source(this));
    }

    ValueTask IShardService.HandleMessageAsync(
        uint kind, Stream input, Stream output, PeerIdentity peer, CancellationToken cancel)
        => _offers ? _server.OfferAsync(input, output, peer, cancel)
            : throw new ShardException(ShardError.Unsupported, "no");

    ValueTask<IShardSink> IShardService.BeginPutAsync(PutShardRequest request, PeerIdentity peer, CancellationToken cancel)
        => throw new NotSupportedException();

    ValueTask<IReadOnlyList<DeleteOutcome>> IShardService.DeleteAsync(
        DeleteShardsRequest request, PeerIdentity peer, CancellationToken cancel) => throw new NotSupportedException();

    ValueTask<IReadOnlyList<ShardRow?>> IShardService.StatAsync(
        StatShardsRequest request, PeerIdentity peer, CancellationToken cancel) => throw new NotSupportedException();

    ValueTask<ShardPage> IShardService.ListAsync(ListShardsRequest request, PeerIdentity peer, CancellationToken cancel)
        => throw new NotSupportedException();

    private static GetShardRequest Range(long offset, long length) => new(default, 0, 1, offset, length);

    private ValueTask<IPlainRange?> OpenAsync(long offset, long length)
        => _client.TryOpenAsync(_harness.Peer, Range(offset, length), default);

    private async Task<byte[]> OfferAsync()
        => (await _harness.Client.SendMessageAsync(_harness.Peer, PlainServer.MessageKind, Wire.Encode(Range(0, 1000))))
            [..PlainOffer.TokenBytes].ToArray();

    private async Task<byte[]> FetchAsync(byte[] token)
    {
        using var tcp = new TcpClient();
        await tcp.ConnectAsync(IPAddress.Loopback, _server.Port);
        await tcp.GetStream().WriteAsync(token);
        byte[] got = new byte[1000];
        Task<int> reading = tcp.GetStream().ReadAtLeastAsync(got, got.Length, throwOnEndOfStream: false).AsTask();
        return got[..await reading.WaitAsync(Patience)];
    }

    private Task UntilClosedAsync() => Poll.UntilAsync(() => Volatile.Read(ref _open) <= 0, Patience);

    private sealed class Source(PlainReadSpecs owner) : IShardSource
    {
        public Guid AttemptId => Guid.Empty;

        public long Length => ShardBytes;

        public IReadOnlyList<FilePlace>? PlacesOf(long offset, long length)
        {
            long first = Math.Clamp(FirstExtentBytes - offset, 0, length);
            return offset + length > ShardBytes ? null
                : [new(owner.Segment, 100 + offset, first), new(owner.Segment, 200 + offset + first, length - first)];
        }

        public ValueTask<int> ReadAsync(long offset, Memory<byte> buffer, CancellationToken cancel)
            => throw new NotSupportedException();

        public ValueTask DisposeAsync()
        {
            Interlocked.Decrement(ref owner._open);
            return default;
        }
    }
}
