using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using Akka.Actor;
using Akka.Remote.Transport;
using Google.Protobuf;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Remoting;
using Predastore.Actors.Tests.Client;
using Predastore.Actors.Tests.Hosting;
using Predastore.Shards.Transport;
using Predastore.Testing;
using Xunit;

namespace Predastore.Actors.Tests.Remoting;

/// <summary>Two ends of one association, on a real connection.</summary>
[Collection(BusyPool.Name)]
[Trait("Tier", "Full")]
public sealed class ControlAssociationSpecs : IAsyncLifetime
{
    private const int FrameMax = 128_064;
    private static readonly Address Near = new("tls", "near", "127.0.0.1", 1);
    private static readonly Address Far = new("tls", "far", "127.0.0.1", 2);

    private readonly DevelopmentCa _ca = DevelopmentCa.Create("test cluster");
    private readonly List<ClusterTrust> _trusts = [];
    private readonly TaskCompletionSource<TlsConnection> _accepted = new();
    private readonly TaskCompletionSource _release = new();
    private TlsAcceptor _acceptor = null!;
    private TlsConnection _dialled = null!;

    public async Task InitializeAsync()
    {
        _acceptor = TlsAcceptor.Start(
            new IPEndPoint(IPAddress.Loopback, 0), Trust(1), AlpnVersions.Control,
            async connection =>
            {
                _accepted.SetResult(connection);
                await _release.Task;
            },
            new TransportOptions(), null);
        var peer = new Peer(1, "127.0.0.1", _acceptor.Endpoint.Port);
        _dialled = await TlsConnection.DialAsync(peer, Trust(2), AlpnVersions.Control, new TransportOptions(), CancellationToken.None);
    }

    public async Task DisposeAsync()
    {
        _release.SetResult();
        await _acceptor.DisposeAsync();
        _dialled.Dispose();
        if (_accepted.Task.IsCompletedSuccessfully) (await _accepted.Task).Dispose();
        foreach (ClusterTrust trust in _trusts) trust.Dispose();
        _ca.Dispose();
    }

    [Fact]
    public async Task Messages_of_all_sizes_should_arrive_whole_and_in_order_both_ways()
    {
        (ControlAssociation near, ControlAssociation far) = await PairAsync();
        var atNear = new Inbox(near);
        var atFar = new Inbox(far);
        ByteString[] messages = [.. new[] { 0, 1, 5, 16 << 10, 100_000, FrameMax, 3 }.Select((size, i) => Message(size, i))];

        foreach (ByteString message in messages)
        {
            Assert.True(near.Write(message));
            Assert.True(far.Write(message));
        }

        await Task.WhenAll(atNear.UntilAsync(messages.Length), atFar.UntilAsync(messages.Length));
        Assert.Equal(messages, atNear.Messages);
        Assert.Equal(messages, atFar.Messages);
        Assert.Throws<ArgumentException>(() => near.Write(Message(FrameMax + 1, 0)));
        await EndAsync(near, far);
    }

    // That is the state after a newer association with the same node has ended. Large messages then had no way around a broken data port.
    [Fact]
    public async Task Line_without_an_association_should_adopt_one_that_Akka_is_heard_on()
    {
        StraightLine line = new();
        var straight = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        line.Receive((_, _) => straight.TrySetResult());
        TlsConnection accepted = await _accepted.Task.WaitAsync(LoopbackCluster.Patience);
        var near = new ControlAssociation(_dialled, Near, Far, FrameMax, line, (_, _) => { });
        var far = new ControlAssociation(accepted, Far, Near, FrameMax, new StraightLine(), (_, _) => { });
        var atNear = new Inbox(near);
        _ = new Inbox(far);

        Assert.True(far.WriteStraight(Message(10, 1)));
        far.Flush();
        await straight.Task.WaitAsync(LoopbackCluster.Patience);
        Assert.False(line.TrySend(near.Node, Message(20, 2)));
        Assert.True(far.Write(Message(10, 3)));
        await atNear.UntilAsync(1);

        Assert.True(line.TrySend(near.Node, Message(20, 2)));
        await EndAsync(near, far);
    }

    [Fact]
    public async Task Metadata_requests_should_get_their_own_replies_past_Akka()
    {
        StraightLine nearLine = new(), farLine = new();
        var replica = new ScriptedMetadata
        {
            OnQuery = query => Task.FromResult(new QueryResult { NextAfter = new('k', (int)query.ListVersions.Limit) }),
        };
        StraightRequests gateway = new(nearLine, endpoint: null), server = new(farLine, new MetadataEndpoint(replica));
        TlsConnection accepted = await _accepted.Task.WaitAsync(LoopbackCluster.Patience);
        var near = new ControlAssociation(_dialled, Near, Far, FrameMax, nearLine, (_, _) => { });
        var far = new ControlAssociation(accepted, Far, Near, FrameMax, farLine, (_, _) => { });
        Assert.Null(Ask(gateway, near.Node, 1));
        nearLine.Open(near);
        farLine.Open(far);
        (Inbox atNear, Inbox atFar) = (new(near), new(far));

        MetadataReply[] replies = await Task.WhenAll(Enumerable.Range(0, 200).Select(length => Ask(gateway, near.Node, length)!));

        Assert.Equal(Enumerable.Range(0, 200), replies.Select(reply => reply.Answer.NextAfter.Length));
        Assert.Equal(MetadataReply.Types.Outcome.TooLarge, (await Ask(gateway, near.Node, 100_000)!).Outcome);
        Assert.Equal("this node has no replica", (await Ask(server, far.Node, 1)!).Message);
        Assert.Empty(atNear.Messages.Concat(atFar.Messages));
        await EndAsync(near, far);

        static Task<MetadataReply>? Ask(StraightRequests requests, uint node, int length) => requests.TryAsk(
            node, new() { Query = new() { ListVersions = new() { Limit = (uint)length } } }, LoopbackCluster.Patience, default);
    }

    [Fact]
    public async Task Straight_messages_should_pass_by_Akka_with_the_name_of_their_node()
    {
        StraightLine nearLine = new(), farLine = new();
        var taken = new ConcurrentQueue<(uint Node, ByteString Message)>();
        var one = new TaskCompletionSource();
        farLine.Receive((node, message) =>
        {
            taken.Enqueue((node, ByteString.CopyFrom(message.Span)));
            one.TrySetResult();
        });
        TlsConnection accepted = await _accepted.Task.WaitAsync(LoopbackCluster.Patience);
        var near = new ControlAssociation(_dialled, Near, Far, FrameMax, nearLine, (_, _) => { });
        var far = new ControlAssociation(accepted, Far, Near, FrameMax, farLine, (_, _) => { });
        nearLine.Open(near);
        var atNear = new Inbox(near);
        var atFar = new Inbox(far);

        Assert.True(near.Write(Message(10, 1)));
        Assert.True(nearLine.TrySend(near.Node, Message(20, 2)));
        Assert.True(near.Write(Message(10, 3)));
        Assert.False(nearLine.TrySend(77, Message(20, 2)));

        await atFar.UntilAsync(2);
        await one.Task.WaitAsync(LoopbackCluster.Patience);
        Assert.Equal([Message(10, 1), Message(10, 3)], atFar.Messages);
        Assert.Equal([(far.Node, Message(20, 2))], taken);
        nearLine.Close(near);
        Assert.False(nearLine.TrySend(near.Node, Message(20, 2)));
        await EndAsync(near, far);
        await atNear.Ended.WaitAsync(LoopbackCluster.Patience);
    }

    [Fact]
    public async Task What_came_before_somebody_listened_should_wait_for_them()
    {
        (ControlAssociation near, ControlAssociation far) = await PairAsync();
        Assert.True(near.Write(Message(10, 1)));

        var atFar = new Inbox(far);

        await atFar.UntilAsync(1);
        Assert.Equal([Message(10, 1)], atFar.Messages);
        await EndAsync(near, far);
    }

    [Fact]
    public async Task End_should_send_what_was_written_and_tell_both_sides()
    {
        (ControlAssociation near, ControlAssociation far) = await PairAsync();
        var atNear = new Inbox(near);
        var atFar = new Inbox(far);

        for (int i = 0; i < 100; i++) Assert.True(near.Write(Message(10_000, i)));
        near.End();
        near.End();

        Assert.False(near.Write(Message(1, 0)));
        await Task.WhenAll(atNear.Ended, atFar.Ended).WaitAsync(LoopbackCluster.Patience);
        Assert.Equal(Enumerable.Range(0, 100).Select(i => Message(10_000, i)), atFar.Messages);
        await Task.WhenAll(near.Ended, far.Ended).WaitAsync(LoopbackCluster.Patience);
    }

    [Fact]
    public async Task Messages_should_not_wait_for_the_thread_pool()
    {
        (ControlAssociation near, ControlAssociation far) = await PairAsync();
        var atNear = new Inbox(near);
        var atFar = new Inbox(far);
        Assert.True(near.Write(Message(10, 0)) && far.Write(Message(10, 0)));
        await Task.WhenAll(atNear.UntilAsync(1), atFar.UntilAsync(1));
        using var free = new ManualResetEventSlim();
        var wakened = new TaskCompletionSource();
        Task[] busy = [.. Enumerable.Range(0, 400).Select(_ => QueueAsync(() => free.Wait(LoopbackCluster.Patience)))];
        try
        {
            // Nothing comes to its turn in the pool meanwhile: this test goes on without it.
            Task late = QueueAsync(wakened.SetResult);
            Assert.True(near.Write(Message(10, 1)) && far.Write(Message(10, 1)));
            Assert.True(SpinWait.SpinUntil(() => atNear.Messages.Count == 2 && atFar.Messages.Count == 2, LoopbackCluster.Patience));
            Assert.False(late.IsCompleted);
        }
        finally
        {
            free.Set();
            await Task.WhenAll(busy);
        }

        await wakened.Task;
        await EndAsync(near, far);
    }

    [Fact]
    public async Task Peer_that_reads_nothing_should_bound_what_waits_and_not_delay_the_end()
    {
        (ControlAssociation near, _) = await PairAsync(farListens: false);
        var atNear = new Inbox(near);
        long taken = 0;
        while (near.Write(Message(100_000, 0)) && taken < 1L << 30) taken += 100_000;

        // What waits, and what the sockets hold.
        Assert.InRange(taken, ControlAssociation.QueueBytesMax / 2, ControlAssociation.QueueBytesMax + (64L << 20));
        var watch = Stopwatch.StartNew();
        near.End();
        await atNear.Ended.WaitAsync(LoopbackCluster.Patience);
        Assert.InRange(watch.Elapsed, TimeSpan.Zero, TimeSpan.FromSeconds(10));
    }

    [Theory]
    [InlineData(new byte[] { 0xFF, 0xFF, 0xFF, 0xFF, 0, 0, 0, 0 })]
    [InlineData(new byte[] { 0x7F, 0xFF, 0xFF, 0xFF, 0, 0, 0, 0 })]
    [InlineData(new byte[] { 0, 1, 0xF4, 0x41, 0, 0, 0, 0 })]
    public async Task Impossible_length_should_end_the_association(byte[] bytes)
    {
        var near = new ControlAssociation(_dialled, Near, Far, FrameMax, new StraightLine(), (_, _) => { });
        var atNear = new Inbox(near);
        TlsConnection far = await _accepted.Task;

        await far.Stream.WriteAsync(bytes);

        await atNear.Ended.WaitAsync(LoopbackCluster.Patience);
        Assert.Empty(atNear.Messages);
    }

    [Fact]
    public async Task Cut_connection_should_tell_who_listens_later()
    {
        var near = new ControlAssociation(_dialled, Near, Far, FrameMax, new StraightLine(), (_, _) => { });
        (await _accepted.Task).Cut();
        near.End();
        await near.Ended.WaitAsync(LoopbackCluster.Patience);

        await new Inbox(near).Ended.WaitAsync(LoopbackCluster.Patience);
    }

    // In turn: what a thread of the pool queues for itself would let others pass.
    /// <summary>A TLS shutdown beside the receiving thread's read would corrupt the native heap.</summary>
    [Fact]
    public async Task End_should_close_the_socket_and_not_shut_the_tls_session_down()
    {
        (ControlAssociation near, ControlAssociation far) = await PairAsync();
        var atNear = new Inbox(near);
        Assert.True(near.Write(Message(5, 0)));
        near.End();

        using var received = new MemoryStream();
        await (await _accepted.Task).Stream.CopyToAsync(received).WaitAsync(LoopbackCluster.Patience);
        Assert.Equal((ControlWire.HeaderBytes + 5, true), (received.Length, _dialled.Stream.CanWrite));
        _ = new Inbox(far);
        await Task.WhenAll(atNear.Ended, EndAsync(near, far));
    }

    private static Task QueueAsync(Action work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.PreferFairness, TaskScheduler.Default);

    private static ByteString Message(int size, int seed)
    {
        byte[] bytes = new byte[size];
        new Random(seed).NextBytes(bytes);

        // The first byte makes it a message of Raft.
        if (size > 0) bytes[0] %= StraightLine.FirstRequestType;
        return ByteString.CopyFrom(bytes);
    }

    private static async Task EndAsync(ControlAssociation near, ControlAssociation far)
    {
        near.End();
        await Task.WhenAll(near.Ended, far.Ended).WaitAsync(LoopbackCluster.Patience);
    }

    // Where nobody listens at the far end, its connection is held without being read.
    private async Task<(ControlAssociation Near, ControlAssociation Far)> PairAsync(bool farListens = true)
    {
        TlsConnection accepted = await _accepted.Task.WaitAsync(LoopbackCluster.Patience);
        var near = new ControlAssociation(_dialled, Near, Far, FrameMax, new StraightLine(), (_, _) => { });
        return (near, farListens ? new ControlAssociation(accepted, Far, Near, FrameMax, new StraightLine(), (_, _) => { }) : null!);
    }

    private ClusterTrust Trust(uint node)
    {
        IssuedCertificate issued = _ca.IssueNode(node, ["127.0.0.1"]);
        var trust = ClusterTrust.Load(_ca.CertificatePem, issued.CertificatePem, issued.KeyPem);
        _trusts.Add(trust);
        return trust;
    }

    private sealed class Inbox : IHandleEventListener
    {
        private readonly ConcurrentQueue<ByteString> _messages = new();
        private readonly TaskCompletionSource _ended = new();

        public Inbox(ControlAssociation association) => association.ReadHandlerSource.SetResult(this);

        public IReadOnlyCollection<ByteString> Messages => _messages;

        public Task Ended => _ended.Task;

        public void Notify(IHandleEvent happened)
        {
            if (happened is InboundPayload message) _messages.Enqueue(message.Payload);
            else if (happened is Disassociated) _ended.TrySetResult();
        }

        public Task UntilAsync(int count) => Poll.UntilAsync(
            () => _messages.Count >= count, LoopbackCluster.Patience, () => $"{_messages.Count} of {count} messages came");
    }
}

/// <summary>Keeps the thread pool of the process busy: nothing else runs beside it.</summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class BusyPool
{
    public const string Name = "busy pool";
}
