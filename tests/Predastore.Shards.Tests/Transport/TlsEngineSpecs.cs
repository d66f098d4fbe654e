using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Predastore.Shards.Transport;
using Predastore.Testing;

namespace Predastore.Shards.Tests.Transport;

/// <summary>Connections between nodes behave the same with either TLS engine at either end.</summary>
public sealed class TlsEngineSpecs : IDisposable
{
    private static readonly TimeSpan Patience = WaitLimit.Seconds(60);
    private static readonly TransportOptions Options = new() { DialTimeout = Patience, HandshakeTimeout = Patience };
    private static readonly TlsEngine[] All = LibSsl.IsPresent ? Enum.GetValues<TlsEngine>() : [TlsEngine.SslStream];

    private readonly DevelopmentCa _ca = DevelopmentCa.Create("test cluster");
    private readonly Socket _listener = TcpPorts.Listen(new IPEndPoint(IPAddress.Loopback, 0));
    private readonly CancellationTokenSource _limit = new(Patience);

    public static TheoryData<TlsEngine> Engines => [.. All];

    public static IEnumerable<object[]> Pairs
        => All.SelectMany(_ => All, (dialer, listener) => new object[] { dialer, listener });

    public void Dispose()
    {
        _listener.Dispose();
        _ca.Dispose();
        _limit.Dispose();
    }

    [Fact]
    public void Linux_should_use_openssl_unless_the_variable_selects_the_fallback()
    {
        Assert.Equal(OperatingSystem.IsLinux() ? TlsEngine.OpenSsl : TlsEngine.SslStream, TlsEngines.Parse(null));
        Assert.Equal(TlsEngine.SslStream, TlsEngines.Parse("dotnet"));
    }

    [Theory]
    [MemberData(nameof(Pairs))]
    public async Task Bytes_should_arrive_in_both_directions_at_once(TlsEngine dialer, TlsEngine listener)
    {
        Task<TlsConnection> accepting = AcceptAsync(Trust(1, listener));
        using TlsConnection near = await DialAsync(Trust(2, dialer)), far = await accepting;
        Assert.Equal((1u, 2u, AlpnVersions.Shard.Newest), (near.Node, far.Node, far.Version));
        Assert.Equal(dialer == TlsEngine.OpenSsl, near.Stream is OpenSslStream);
        Assert.Equal(listener == TlsEngine.OpenSsl, far.Stream is OpenSslStream);

        await Task.WhenAll(TransferAsync(near, far), TransferAsync(far, near));
        Assert.False(near.IsStale);
        near.Dispose();
        Assert.Equal(0, await far.Stream.ReadAsync(new byte[1], _limit.Token));
    }

    [Theory]
    [MemberData(nameof(Pairs))]
    public async Task Foreign_and_expired_certificates_should_be_refused_by_both_ends(TlsEngine honest, TlsEngine impostor)
    {
        using DevelopmentCa other = DevelopmentCa.Create("other cluster");
        DateTimeOffset now = DateTimeOffset.UtcNow;
        IssuedCertificate expired = _ca.IssueNode(1, [], now.AddMinutes(-30), now.AddMinutes(-10));
        foreach (IssuedCertificate shown in new[] { other.IssueNode(1, []), expired })
        {
            const string reason = "the certificate of node 1 is not accepted";
            await RefusedAsync(AcceptAsync(Trust(1, honest)), reason, DialAsync(Trust(shown, impostor)));
            await RefusedAsync(DialAsync(Trust(2, honest)), reason, AcceptAsync(Trust(shown, impostor)));
        }

        await RefusedAsync(DialAsync(Trust(2, honest)), "belongs to node 3, not to node 1", AcceptAsync(Trust(3, impostor)));
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Missing_certificate_should_be_refused(TlsEngine engine)
    {
        Task<TlsConnection> accepting = AcceptAsync(Trust(1, engine));
        SslClientAuthenticationOptions options = Trust(2, engine).ClientOptions(1);
        options.ClientCertificateContext = null;
        await using var tls = new SslStream(await ConnectAsync());
        await tls.AuthenticateAsClientAsync(options, _limit.Token);
        await RefusedAsync(accepting, "refused a connection: no certificate");
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Renewed_certificate_should_be_shown_by_the_next_handshake(TlsEngine engine)
    {
        using ClusterTrust trust = Trust(1, engine);
        for (int i = 0; i < 2; i++)
        {
            trust.Renew(Trust(1, engine));
            Task<TlsConnection> accepting = AcceptAsync(trust);
            using TlsConnection near = await DialAsync(Trust(2, TlsEngine.SslStream)), far = await accepting;
            Assert.Equal(trust.Certificate.Thumbprint, ((SslStream)near.Stream).RemoteCertificate!.GetCertHashString());
        }
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Stalled_handshake_should_time_out_at_both_ends(TlsEngine engine)
    {
        TimeSpan brief = TimeSpan.FromMilliseconds(100);
        await using NetworkStream stalled = await ConnectAsync();
        await stalled.WriteAsync(new byte[] { 22, 3, 1, 2, 0, 1 });
        await RefusedAsync(AcceptAsync(Trust(1, engine), Options with { HandshakeTimeout = brief }), "no handshake within");
        await RefusedAsync(DialAsync(Trust(2, engine), Options with { DialTimeout = brief }), "no handshake within");
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Truncated_or_forged_record_should_fail_the_read(TlsEngine engine)
    {
        byte[] forged = [23, 3, 3, 0, 32, .. new byte[32]];
        foreach (int length in new[] { 2, 5, 20, forged.Length })
        {
            Task<TlsConnection> accepting = AcceptAsync(Trust(1, engine));
            NetworkStream raw = await ConnectAsync();
            await using var tls = new SslStream(raw);
            await tls.AuthenticateAsClientAsync(Trust(2, engine).ClientOptions(1), _limit.Token);
            using TlsConnection far = await accepting;
            await raw.WriteAsync(forged.AsMemory(0, length));
            raw.Socket.Shutdown(SocketShutdown.Send);
            await Assert.ThrowsAsync<IOException>(() => far.Stream.ReadAsync(new byte[100], _limit.Token).AsTask());
        }
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Disposal_during_reads_and_writes_should_end_them_with_an_error(TlsEngine engine)
    {
        using ClusterTrust one = Trust(1, engine), two = Trust(2, engine);
        for (int round = 0; round < 10; round++)
        {
            Task<TlsConnection> accepting = AcceptAsync(one);
            using TlsConnection near = await DialAsync(two), far = await accepting;
            Task[] busy = [Task.Run(() => FloodAsync(near)), Task.Run(() => FloodAsync(far)), Task.Run(() => DrainAsync(far))];
            await near.Stream.ReadExactlyAsync(new byte[1 + (round * 50_000)], _limit.Token);
            far.Dispose();
            near.Dispose();
            foreach (Task task in busy)
                Assert.IsNotType<OperationCanceledException>(await Assert.ThrowsAnyAsync<Exception>(() => task));
        }

        async Task FloodAsync(TlsConnection connection)
        {
            for (byte[] bytes = new byte[100_000]; ;)
                await connection.WriteAsync(bytes, flush: true, _limit.Token);
        }

        async Task DrainAsync(TlsConnection connection)
        {
            for (byte[] bytes = new byte[100_000]; ;)
                await connection.Stream.ReadExactlyAsync(bytes, _limit.Token);
        }
    }

    [SkippableFact]
    public async Task Session_should_neither_see_nor_leave_errors_of_its_thread()
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "OpenSSL is called directly only on Linux");
        Task<TlsConnection> dialling = DialAsync(Trust(2, TlsEngine.OpenSsl));
        await using var socket = new BulkSocketStream(await _listener.AcceptAsync(_limit.Token));
        OpenSslSession session = Trust(1, TlsEngine.OpenSsl).NewSession(null, AlpnVersions.Shard, _ => { }, Assert.Fail);
        await using var stream = new OpenSslStream(session, socket, socket.Gatherer);
        await stream.HandshakeAsync(_limit.Token);
        using TlsConnection near = await dialling;

        Assert.Equal(0, LibSsl.SSL_CTX_config(OpenSslContext.Initial, "no such section"));
        Assert.NotEqual(0u, LibSsl.ERR_peek_error());
        Assert.Equal((5, 0), session.Decrypt([23, 3, 3, 0, 32], new byte[1]));
        Assert.Equal((32, 0), session.Decrypt(new byte[32], new byte[1]));
        Assert.Equal(0u, LibSsl.ERR_peek_error());
        Assert.Throws<IOException>(() => session.Encrypt([1], socket.Gatherer));
        session.Dispose();
        Assert.Throws<ObjectDisposedException>(() => session.Encrypt([1], socket.Gatherer));
    }

    private static async Task RefusedAsync(Task<TlsConnection> end, string reason, Task<TlsConnection>? otherEnd = null)
    {
        Assert.Contains(reason, (await Assert.ThrowsAsync<TransportException>(() => end)).Message, StringComparison.Ordinal);
        if (otherEnd is not null && await Record.ExceptionAsync(() => otherEnd) is null)
            (await otherEnd).Dispose();
    }

    // Writes and reads have unrelated sizes, from one byte to many records.
    private async Task TransferAsync(TlsConnection from, TlsConnection to)
    {
        int[] sizes = [1, 16, 16_383, 16_384, 16_385, 263_680, 0, 5, 2_000_000, 70_000];
        byte[] sent = new byte[sizes.Sum()], received = new byte[sent.Length];
        new Random((int)from.Node).NextBytes(sent);
        Task writing = Task.Run(async () =>
        {
            for (int i = 0, at = 0; i < sizes.Length; at += sizes[i++])
                await from.WriteAsync(sent.AsMemory(at, sizes[i]), flush: i % 2 == 1, _limit.Token);
        });
        for (int i = sizes.Length - 1, at = 0; i >= 0; at += sizes[i--])
            await to.Stream.ReadExactlyAsync(received.AsMemory(at, sizes[i]), _limit.Token);
        await writing;
        Assert.True(sent.AsSpan().SequenceEqual(received));
    }

    private ClusterTrust Trust(uint node, TlsEngine engine) => Trust(_ca.IssueNode(node, []), engine);

    private ClusterTrust Trust(IssuedCertificate shown, TlsEngine engine)
    {
        ClusterTrust trust = ClusterTrust.LoadUnchecked(_ca.CertificatePem, shown.CertificatePem, shown.KeyPem);
        trust.Engine = engine;
        return trust;
    }

    private Task<TlsConnection> DialAsync(ClusterTrust trust, TransportOptions? options = null) => TlsConnection.DialAsync(
        new Peer(1, "127.0.0.1", ((IPEndPoint)_listener.LocalEndPoint!).Port),
        trust, Options.Protocol, options ?? Options, default);

    private async Task<TlsConnection> AcceptAsync(ClusterTrust trust, TransportOptions? options = null)
        => await TlsConnection.AcceptAsync(
            await _listener.AcceptAsync(_limit.Token), trust, Options.Protocol, options ?? Options, default);

    private async Task<NetworkStream> ConnectAsync()
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(_listener.LocalEndPoint!, _limit.Token);
        return new NetworkStream(socket, ownsSocket: true);
    }
}
