using System.Net;
using Microsoft.Extensions.Time.Testing;
using Predastore.Shards.Transport;
using Predastore.Testing;
using Xunit;

namespace Predastore.Shards.Tests.Transport;

public sealed class QuicPoolSpecs
{
    private static readonly TimeSpan Patience = WaitLimit.Seconds(60);

    // The clock stands still, so no connection becomes suspect.
    private readonly TransportOptions _options = new() { Time = new FakeTimeProvider(), DialTimeout = Patience };

    [SkippableFact]
    public void Library_should_accept_its_settings()
    {
        TransportHarness.SkipWithoutLibrary(TransportKind.Quic);
        Assert.True(QuicLibrary.Tune());
    }

    [SkippableFact]
    public async Task Concurrent_exchanges_should_get_their_own_connections_up_to_the_limit()
    {
        await using TransportHarness harness = Start(_options with { QuicConnectionsPerPeer = 3 });
        List<ITransportStream> streams = [];
        async Task<int> OpenAsync()
        {
            streams.Add(await harness.Transport.OpenAsync(harness.Peer, CancellationToken.None));
            return streams.Count(stream => !stream.Reused);
        }

        await Poll.UntilAsync(async () => await OpenAsync() == 3, Patience, "three connections");

        Assert.Equal(3, await OpenAsync());
        foreach (ITransportStream stream in streams) await stream.DisposeAsync();
    }

    [SkippableFact]
    public async Task Failed_additional_connection_should_fail_no_exchange()
    {
        var refused = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using TransportHarness harness = Start(_options, (_, _) => refused.TrySetResult());
        await using ITransportStream first = await harness.Transport.OpenAsync(harness.Peer, CancellationToken.None);
        harness.ClientTrust.Members = new HashSet<uint>();

        await using ITransportStream second = await harness.Transport.OpenAsync(harness.Peer, CancellationToken.None);
        await refused.Task.WaitAsync(Patience);
        await using ITransportStream third = await harness.Transport.OpenAsync(harness.Peer, CancellationToken.None);

        Assert.True(second.Reused && third.Reused);
    }

    [SkippableFact]
    public async Task Unread_streams_should_not_block_another_exchange()
    {
        await using TransportHarness harness =
            Start(_options with { QuicConnectionsPerPeer = 1, QuicStreamWindowBytes = 16 << 10, StreamsPerPeerMax = 300 });
        using var timeout = new CancellationTokenSource(Patience);
        List<ITransportStream> streams = [];
        while (streams.Count < 300)
        {
            streams.Add(await harness.Transport.OpenAsync(harness.Peer, timeout.Token));
            await streams[^1].WriteAsync(new byte[1], last: true, timeout.Token);
            Assert.Equal(1, await streams[^1].ReadAsync(new byte[1], timeout.Token));
        }

        foreach (ITransportStream stream in streams) await stream.DisposeAsync();
    }

    // Its handler sends until the reader aborts.
    private static TransportHarness Start(TransportOptions options, Action<EndPoint?, string>? refused = null)
    {
        TransportHarness.SkipWithoutLibrary(TransportKind.Quic);
        byte[] bytes = new byte[256 << 10];
        return new TransportHarness(TransportKind.Quic, async (stream, _, cancel) =>
        {
            while (true) await stream.WriteAsync(bytes, last: false, cancel);
        }, options, refused);
    }
}
