using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Tests.Wire;
using Predastore.Shards.Transport;
using Predastore.Testing;

namespace Predastore.Http.Tests.Server;

/// <summary>HTTPS behaves the same with both TLS engines.</summary>
public sealed class HttpsSpecs : IAsyncLifetime
{
    private const string Probe = "GET /_/health/live HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n";

    private static readonly TimeSpan Patience = WaitLimit.Seconds(60);

    private readonly string _sessionFile = Path.GetTempFileName();
    private WireDoor _door = null!;
    private string _request = Probe;
    private int _expectedRefusals;

    public static TheoryData<TlsEngine> Engines => [.. new[] { TlsEngine.SslStream, TlsEngines.Parse("auto")!.Value }.Distinct()];

    private S3Call Put => _door.Call("PUT", "/bucket/key") with { Payload = "UNSIGNED-PAYLOAD", Host = _door.Https.Authority };

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        File.Delete(_sessionFile);
        await _door.DisposeAsync();
        Assert.All(_door.Complaints, line => Assert.Contains("refused a request", line));
        Assert.Equal(_expectedRefusals, _door.Complaints.Count());
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Objects_should_travel_unchanged_over_both_http_versions(TlsEngine engine)
    {
        await StartAsync(engine);
        using HttpClient client = _door.Client();
        int[] sizes = [1, 16_385, 70_000, 3_000_001];
        foreach (Version version in new[] { HttpVersion.Version11, HttpVersion.Version20 })
        {
            await Task.WhenAll(sizes.Select(async size =>
            {
                S3Call put = Put with { Path = $"/bucket/{size}", Body = Noise.Next(size) };
                using HttpRequestMessage upload = put.ToMessage(version);
                upload.Content = new ByteArrayContent(put.Body);
                using HttpResponseMessage stored = await client.SendAsync(upload);
                Assert.Equal((HttpStatusCode.OK, version), (stored.StatusCode, stored.Version));
                using HttpResponseMessage read =
                    await client.SendAsync((put with { Method = "GET", Body = [] }).ToMessage(version));
                Assert.Equal(SHA256.HashData(put.Body), SHA256.HashData(await read.Content.ReadAsByteArrayAsync()));
            }));
        }
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Version_cipher_and_protocol_should_follow_the_policy(TlsEngine engine)
    {
        await StartAsync(engine);
        Assert.Contains(engine == TlsEngine.OpenSsl ? "TLS_AES_128_GCM" : "TLS_AES_256_GCM", await OpenSslAsync("-ign_eof"));
        Assert.Matches("(?s)ECDHE-ECDSA-AES256-GCM.*200 OK", await OpenSslAsync("-ign_eof -tls1_2"));
        Assert.Contains("200 OK", await OpenSslAsync("-ign_eof -ciphersuites TLS_CHACHA20_POLY1305_SHA256"));
        string chaCha = await OpenSslAsync("-ign_eof -tls1_2 -cipher ECDHE-ECDSA-CHACHA20-POLY1305");
        Assert.Equal(engine == TlsEngine.OpenSsl, chaCha.Contains("200 OK", StringComparison.Ordinal));
        Assert.Contains("200 OK", await OpenSslAsync("-ign_eof -groups X448:P-256 -maxfraglen 512"));

        // The probe speaks HTTP/1.1 even after it has chosen h2.
        _expectedRefusals = 1;
        Assert.Contains("ALPN protocol: h2", await OpenSslAsync("-ign_eof -alpn http/1.1,h2"));
        Assert.Matches("(?s)ALPN protocol: http/1.0.*200 OK", await OpenSslAsync("-ign_eof -alpn http/1.0"));
        Assert.DoesNotContain("200 OK", await OpenSslAsync("-ign_eof -alpn other"));
        Assert.DoesNotContain("200 OK", await OpenSslAsync("-ign_eof -tls1_1 -cipher ALL:@SECLEVEL=0"));
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Close_notify_should_follow_a_complete_response_and_never_an_aborted_one(TlsEngine engine)
    {
        const string Alert = "<<< [^\n]*close_notify";
        await StartAsync(engine);
        Assert.Equal(200, (await _door.Call("PUT", "/bucket/key", new byte[1 << 20]).SendAsync()).Status);
        _request = _door.Call("GET", "/bucket").Head.Replace("HTTP/1.1", "HTTP/1.0", StringComparison.Ordinal);
        Assert.Matches($"(?s)</ListBucketResult>.*{Alert}", await OpenSslAsync("-ign_eof -msg -tls1_3"));
        Assert.Matches($"(?s)</ListBucketResult>.*{Alert}", await OpenSslAsync("-ign_eof -msg -tls1_2"));

        _request = _door.Call("GET", "/bucket/key").Head;
        _door.Store.AfterSlice = () => throw new S3Exception(S3Error.SlowDown);
        Assert.DoesNotMatch(Alert, await OpenSslAsync("-ign_eof -msg"));
        Assert.InRange(_door.Store.Answered, 1, (1 << 20) - 1);
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Key_updates_should_work_and_renegotiation_should_not(TlsEngine engine)
    {
        await StartAsync(engine);
        Assert.Contains("200 OK", await OpenSslAsync("-tls1_3", "K", "K", "k"));
        Assert.DoesNotContain("200 OK", await OpenSslAsync("-tls1_2", "R"));
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Certificate_should_follow_the_name_and_a_reload_even_with_a_ticket(TlsEngine engine)
    {
        SslStreamCertificateContext first = Chain("first"), second = Chain("second"), named = first;
        await StartAsync(engine, certificateFor: host => host switch { "s3.test" => named, "127.0.0.1" => second, _ => null! });
        Assert.Matches("0 s:CN ?= ?second", await OpenSslAsync("-ign_eof -noservername"));

        const string ByName = "-ign_eof -servername s3.test";
        Assert.Matches(
            "(?s)0 s:CN ?= ?first.*1 s:CN ?= ?middle.*200 OK", await OpenSslAsync($"{ByName} -sess_out {_sessionFile}"));
        Assert.Matches("(?s)Reused, .*200 OK", await OpenSslAsync($"{ByName} -sess_in {_sessionFile}"));
        named = second;
        Assert.Matches("(?s)0 s:CN ?= ?second.*200 OK", await OpenSslAsync($"{ByName} -sess_in {_sessionFile}"));
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Chain_should_continue_past_a_root_that_this_host_trusts(TlsEngine engine)
    {
        using var roots = new X509Store(StoreName.Root, StoreLocation.LocalMachine, OpenFlags.ReadOnly);
        X509Certificate2 root = roots.Certificates.First(one => one.GetRSAPublicKey() is not null && one.NotAfter > DateTime.Now);
        using RSA key = RSA.Create(2048), weak = RSA.Create(512);
        X509Certificate2 leaf = Issue(Name("leaf"), Name("middle"), key, isCa: false).CopyWithPrivateKey(key);
        X509Certificate2 middle = Issue(Name("middle"), root.SubjectName, key), other = Issue(Name("other"), Name("old"), key);
        X509Certificate2 crossSigned = Issue(root.SubjectName, Name("old"), key, publicKey: root.PublicKey);
        X509Certificate2Collection file = [leaf, crossSigned, other, middle];
        SslStreamCertificateContext context = CertificateChains.ContextOf(leaf, file);
        await StartAsync(engine, certificateFor: _ => context);

        X509Certificate2[] omitted = engine == TlsEngine.OpenSsl ? [] : [other];
        Assert.Equal(new[] { leaf, middle, crossSigned, other }.Except(omitted), await SentAsync());
        Assert.Equal(omitted, CertificateChains.Omitted(context, file, engine));

        file = [leaf, middle, Issue(root.SubjectName, Name("old"), weak)];
        context = CertificateChains.ContextOf(leaf, file);
        Assert.Equal([leaf, middle], await SentAsync());
        Assert.Equal([file[2]], CertificateChains.Omitted(context, file, engine));

        async Task<X509Certificate2[]> SentAsync()
        {
            X509Certificate2Collection sent = [];
            sent.ImportFromPem(await OpenSslAsync("-ign_eof -showcerts -servername s3.test"));
            return [.. sent];
        }
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Stalled_handshakes_and_plain_http_should_be_closed_and_counted(TlsEngine engine)
    {
        await StartAsync(engine, new S3Limits { Handshake = TimeSpan.FromMilliseconds(100) });
        var measured = new ConcurrentQueue<Dictionary<string, object?>>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, self) =>
        {
            if (instrument.Name == "kestrel.tls_handshake.duration")
                self.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<double>((_, _, tags, _) => measured.Enqueue(new(tags.ToArray())));
        listener.Start();
        foreach (byte[] sent in new byte[][] { [], [22, 3, 1, 2, 0, 1], Encoding.ASCII.GetBytes(Probe) })
        {
            using TcpClient client = await ConnectAsync();
            await client.GetStream().WriteAsync(sent);
            Assert.DoesNotContain("HTTP", await ReadToEndAsync(client.GetStream()));
        }

        Assert.Equal(3, measured.Count(tags => Equals(tags["server.port"], _door.Https.Port) && tags.ContainsKey("error.type")));
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Truncated_or_forged_upload_should_store_nothing(TlsEngine engine)
    {
        await StartAsync(engine);
        byte[] forged = [23, 3, 3, 0, 32, .. new byte[32]];
        foreach (int length in new[] { 0, 20, forged.Length })
        {
            using TcpClient client = await ConnectAsync();
            NetworkStream raw = client.GetStream();
            await using SslStream tls = await BeginUploadAsync(client);
            await raw.WriteAsync(forged.AsMemory(0, length));
            if (length < forged.Length)
                client.Client.Shutdown(SocketShutdown.Send);
            await ReadToEndAsync(raw);
            Assert.Equal(404, (await _door.Call("GET", "/bucket/key").SendAsync()).Status);
        }
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Stalled_upload_should_time_out(TlsEngine engine)
    {
        await StartAsync(engine, new S3Limits { BodyIdle = TimeSpan.FromMilliseconds(200) });
        using TcpClient client = await ConnectAsync();
        await using SslStream tls = await BeginUploadAsync(client);
        Assert.Equal("RequestTimeout", (await RawHttp.ReadAsync(tls, isHead: false, default).WaitAsync(Patience)).Code);
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Request_that_does_not_read_should_learn_that_its_client_has_gone(TlsEngine engine)
    {
        await StartAsync(engine);
        var waiting = new TaskCompletionSource<Task>(TaskCreationOptions.RunContinuationsAsynchronously);
        _door.Store.BeforeBody = cancel =>
        {
            waiting.SetResult(Task.Delay(Patience, cancel));
            return waiting.Task.Unwrap();
        };
        using TcpClient client = await ConnectAsync();
        await using SslStream tls = await BeginUploadAsync(client);
        client.Client.Shutdown(SocketShutdown.Send);
        await Assert.ThrowsAsync<TaskCanceledException>(waiting.Task.Unwrap);
    }

    // An RSA certificate below an intermediate CA.
    private static SslStreamCertificateContext Chain(string name)
    {
        using var key = RSA.Create(2048);
        X509Certificate2 leaf = Issue(Name(name), Name("middle"), key, isCa: false).CopyWithPrivateKey(key);
        return CertificateChains.ContextOf(leaf, [Issue(Name("middle"), Name("root"), key)]);
    }

    private static X500DistinguishedName Name(string common) => new($"CN={common}");

    // The order of a chain depends on names, so one key can sign everything.
    private static X509Certificate2 Issue(
        X500DistinguishedName subject, X500DistinguishedName issuer, RSA key, bool isCa = true, PublicKey? publicKey = null)
    {
        var request = new CertificateRequest(subject, publicKey ?? new PublicKey(key), HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(isCa, false, 0, true));
        var signer = X509SignatureGenerator.CreateForRSA(key, RSASignaturePadding.Pkcs1);
        DateTimeOffset now = DateTimeOffset.UtcNow;
        return request.Create(issuer, signer, now.AddDays(-1), now.AddDays(1), [1, .. Noise.Next(8)]);
    }

    private static async Task<string> ReadToEndAsync(Stream stream)
    {
        using var bytes = new MemoryStream();
        Assert.True(await Record.ExceptionAsync(() => stream.CopyToAsync(bytes).WaitAsync(Patience)) is null or IOException);
        return Encoding.Latin1.GetString(bytes.ToArray());
    }

    private async Task StartAsync(
        TlsEngine engine, S3Limits? limits = null, Func<string, SslStreamCertificateContext>? certificateFor = null)
    {
        _door = await WireDoor.StartAsync(
            limits, change: given => given with { TlsEngine = engine, CertificateFor = certificateFor });
        Assert.Equal(200, (await _door.Call("PUT", "/bucket").SendAsync()).Status);
    }

    private async Task<TcpClient> ConnectAsync()
    {
        var client = new TcpClient { NoDelay = true };
        await client.ConnectAsync(IPAddress.Loopback, _door.Https.Port);
        return client;
    }

    private async Task<SslStream> BeginUploadAsync(TcpClient client)
    {
        var tls = new SslStream(client.GetStream());
        await tls.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions { TargetHost = "127.0.0.1", CertificateChainPolicy = _door.Trust });
        int before = _door.Store.Bodies;
        await tls.WriteAsync((byte[])[.. Encoding.Latin1.GetBytes((Put with { Length = 2 << 20 }).Head), .. new byte[100_000]]);
        await Waiting.UntilAsync(() => _door.Store.Bodies > before, "the upload has begun");
        return tls;
    }

    // Gives "openssl s_client" its commands and then a request, and returns what it prints until the connection ends.
    private async Task<string> OpenSslAsync(string flags, params string[] commands)
    {
        using Process client = Process.Start(new ProcessStartInfo("openssl", $"s_client -connect {_door.Https.Authority} {flags}")
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        Task<string> output = client.StandardOutput.ReadToEndAsync();
        foreach (string command in commands)
        {
            await client.StandardInput.WriteLineAsync(command);
            while (await client.StandardError.ReadLineAsync().WaitAsync(Patience)
                is var line and not ("KEYUPDATE" or "RENEGOTIATING"))
                Assert.NotNull(line);
        }

        // A refused client may have exited already.
        Assert.True(await Record.ExceptionAsync(() => client.StandardInput.WriteAsync(_request)) is null or IOException);
        string printed = await output.WaitAsync(Patience);
        Assert.Contains("CONNECTED", printed);
        return printed;
    }
}
