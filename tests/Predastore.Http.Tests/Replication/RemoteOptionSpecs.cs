using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using Amazon.S3.Model;
using Google.Protobuf;
using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Metadata;
using Predastore.Actors.Remotes;
using Predastore.Actors.Replication;
using Predastore.Actors.Replication.S3;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Remotes;
using Predastore.Http.Migration;
using Predastore.Http.Remotes;
using Predastore.Http.Replication;
using Predastore.Http.Replication.S3;
using Predastore.Http.Tests.Admin;
using Predastore.Http.Tests.Door;
using Predastore.Http.Tests.Iam;
using Predastore.Http.Tests.Wire;
using Predastore.Shards.Transport;
using Predastore.Testing;

namespace Predastore.Http.Tests.Replication;

/// <summary>Session tokens, virtual-host addressing, requester pays and proxies. The gateway is its own remote.</summary>
[Trait("Tier", "Full")]
public sealed class RemoteOptionSpecs : DoorSpecs
{
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow);
    private string _bucket = "";

    private RemoteChange Plain => new("far", $"http://{_door.Plain}", WireDoor.Main.Id, WireDoor.Main.Secret)
    {
        Region = WireDoor.Region,
        PlainHttp = true,
    };

    private RemoteChange Secure => Plain with
    {
        Address = $"https://127.0.0.1:{_door.Https.Port}",
        Ca = _door.Trust.CustomTrustStore.ExportCertificatePems(),
    };

    private protected override Task<WireDoor> StartDoorAsync()
        => WireDoor.StartAsync(change: options => options with { Domains = ["localhost"] });

    private protected override async Task SetUpAsync() => _bucket = await _door.BucketAsync();

    [Fact]
    public async Task Expired_session_token_should_be_named_and_be_replaced_without_the_address()
    {
        var there = new IamDoor { Time = _time };
        await there.InitializeAsync();
        try
        {
            RemoteChange first = await SessionAsync(900), second = await SessionAsync(3600);
            RemoteChange remote = first with { Address = $"http://{there.Door.Plain}", PlainHttp = true };
            await RefusedAsync(remote with { SessionToken = null }, "rejects the access key");
            Assert.True((await SetAsync(remote)).HasSessionToken);
            string bucket = await there.Door.BucketAsync();
            _time.Advance(TimeSpan.FromSeconds(901));

            using (var store = RemoteStore.Open(await RowAsync(), _door.Gate.Masters, _time))
            {
                // Otherwise a migration would report these settings as lost, and go on.
                RemoteStoreException error = await Assert.ThrowsAsync<RemoteStoreException>(
                    () => new SourceSettings(store.Connection).SettingsAsync(bucket, isMinio: false, default));
                Assert.Contains("which has expired: ", error.Message, StringComparison.Ordinal);
                Assert.DoesNotContain(first.SessionToken!, error.Message, StringComparison.Ordinal);
            }

            Assert.Equal(remote.Address, (await SetAsync(second with { SkipTest = true })).Address);
            using var renewed = RemoteStore.Open(await RowAsync(), _door.Gate.Masters, _time);
            Assert.Empty((await renewed.ListAsync(bucket, "", "", null, 1, default)).Versions);
        }
        finally
        {
            await there.DisposeAsync();
        }

        async Task<RemoteChange> SessionAsync(int seconds)
        {
            IamReply reply = await there.DoneAsync("GetSessionToken", ("DurationSeconds", $"{seconds}"));
            return new("far", null, reply["AccessKeyId"], reply["SecretAccessKey"]) { SessionToken = reply["SessionToken"] };
        }
    }

    [Fact]
    public async Task Secrets_should_be_stored_encrypted_and_never_be_shown()
    {
        string token = string.Concat(Enumerable.Range(0, 900).Select(number => $"token{number}"));
        var proxy = new ProxyChange("http://127.0.0.1:1", ForwardProxy.Credentials);
        RemoteChange asked = Plain with { SessionToken = token, Proxy = proxy, SkipTest = true };
        await SetAsync(asked);
        KnownRemote known = await SetAsync(new RemoteChange("far") { Deletes = true });

        RemoteRow row = await RowAsync();
        var secrets = RemoteSecrets.Of(row, _door.Gate.Masters);
        Assert.Equal((token, ForwardProxy.Credentials), (secrets.SessionToken, secrets.ProxyCredentials));
        Assert.Equal((true, proxy.Address, true), (known.HasSessionToken, known.Proxy, known.HasProxyCredentials));
        string shown = $"{JsonSerializer.Serialize(known)} {Encoding.UTF8.GetString(row.ToByteArray())} {asked} {proxy}";
        Assert.DoesNotMatch("token1|proxy-user", shown);

        known = await SetAsync(Plain with { SkipTest = true });
        Assert.Equal((false, proxy.Address), (known.HasSessionToken, known.Proxy));
        Assert.Null((await SetAsync(new RemoteChange("far") { Proxy = new("none") })).Proxy);
    }

    /// <summary>Requester pays is tested only as a signed header that Predastore accepts, and not against AWS.</summary>
    [Fact]
    public async Task Virtual_host_and_requester_pays_should_apply_to_reads_and_writes()
    {
        using var proxy = new ForwardProxy(_door.Plain);
        string host = $"localhost:{_door.Plain.Port}";
        await SetAsync(Plain with { Address = $"http://{host}", VirtualHost = true, RequesterPays = true, Proxy = Via(proxy) });

        await WriteAndReadAsync();

        Assert.StartsWith($"GET http://{host}/ ", proxy.Requests.First(), StringComparison.Ordinal);
        Assert.Contains(proxy.Requests, head => head.StartsWith(
            $"PUT http://{_bucket}.{host}/a%20b//../c ", StringComparison.Ordinal));
        Assert.All(proxy.Requests.Skip(1), head => Assert.Contains($" http://{_bucket}.{host}/", head, StringComparison.Ordinal));
        Assert.All(proxy.Requests, head => Assert.Matches("(?is)x-amz-request-payer: requester.*;x-amz-request-payer", head));
    }

    [Theory]
    [InlineData("https", "photos", "https://photos.s3.test/key")]
    [InlineData("http", "my.photos", "http://my.photos.s3.test/key")]
    [InlineData("https", "my.photos", "https://s3.test/my.photos/key")]
    [InlineData("http", "Old_Name", "http://s3.test/Old_Name/key")]
    [InlineData("http", "a.test/b@", "http://s3.test/a.test%2Fb%40/key")]
    public void Bucket_should_be_in_the_host_name_only_if_it_fits_there(string scheme, string bucket, string url)
    {
        var row = new RemoteRow { Address = $"{scheme}://s3.test", VirtualHost = true };
        using HttpRequestMessage request = new RemoteSigner(row, new RemoteSecrets("s", "", ForwardProxy.Credentials), _time)
            .Sign(HttpMethod.Get, RemoteCall.Of(bucket, "key"), "");
        Assert.Equal(url, request.RequestUri!.OriginalString);
        Assert.Equal(scheme == "http", request.Headers.Contains("Proxy-Authorization"));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Proxy_should_carry_everything_and_be_named_when_it_refuses(bool storeHasTls, bool proxyHasTls)
    {
        using DevelopmentCa ca = DevelopmentCa.Create("proxy");
        IssuedCertificate issued = ca.IssueNode(1, ["127.0.0.1"]);
        using var certificate = X509Certificate2.CreateFromPem(issued.CertificatePem, issued.KeyPem);
        IPEndPoint store = storeHasTls ? new IPEndPoint(IPAddress.Loopback, _door.Https.Port) : _door.Plain;
        using var proxy = new ForwardProxy(store, proxyHasTls ? certificate : null);
        ProxyChange via = Via(proxy) with { Ca = proxyHasTls ? ca.CertificatePem : null };
        RemoteChange remote = (storeHasTls ? Secure : Plain) with { Proxy = via };

        await RefusedAsync(remote with { Proxy = via with { Credentials = "proxy-user:wrong" } }, "--proxy-credentials-file");
        if (proxyHasTls)
            await RefusedAsync(remote with { Proxy = via with { Ca = null } }, "Specify its CA with --proxy-ca");
        if (storeHasTls)
            await RefusedAsync(remote with { Ca = ca.CertificatePem }, "Specify its CA with --ca");
        await SetAsync(remote);
        await WriteAndReadAsync();
        Assert.NotEmpty(proxy.Requests);
        Assert.All(proxy.Requests, head => Assert.Equal(storeHasTls, head.StartsWith("CONNECT ", StringComparison.Ordinal)));

        // The same for the key of another Predastore, with its own proxy: a spare connection of the concurrent health probes may
        // still reach the first one.
        using var linkProxy = new ForwardProxy(store, proxyHasTls ? certificate : null);
        via = via with { Address = linkProxy.Url };
        Accepted key = await Actions().AskAsync(RemoteActions.Accept, new Acceptance("main") { Buckets = ["*"] });
        RemoteChange stream = remote with { Name = "link", KeyId = key.Key.KeyId, Secret = key.Secret, Proxy = via };
        var peers = new ReplicationPeers(_door.Gate.Masters, TimeProvider.System);
        var test = new ReplicationRequest { Test = new ReplicationHeader() };
        await SetAsync(stream);
        Assert.Null((await peers.Of(await RowAsync("link")).CallAsync(test, null, default)).Error);
        Assert.Equal(2, linkProxy.Requests.Count);

        // Changed proxy settings must not be served by the connections of the old ones.
        await SetAsync(new RemoteChange("link") { Proxy = via with { Credentials = null }, SkipTest = true });
        IReplicationPeer refused = peers.Of(await RowAsync("link"));
        ReplicationException error = await Assert.ThrowsAsync<ReplicationException>(() => refused.CallAsync(test, null, default));
        Assert.Contains("407", error.Message, StringComparison.Ordinal);
    }

    /// <summary>Loopback addresses stand in for stream-local ones.</summary>
    [Theory]
    [InlineData("http://127.0.0.9:1", "127.0.0.9")]
    [InlineData("https://127.0.0.9:1", "127.0.0.9")]
    [InlineData("https://127.0.0.9:1", "127.0.0.1")]
    public async Task Refused_address_of_store_or_proxy_should_get_no_connection(string address, string refused)
    {
        using var proxy = new ForwardProxy(_door.Plain);
        var row = new RemoteRow { Name = "far", Address = address, Proxy = new RemoteProxy { Address = proxy.Url } };
        using var line = new RemoteConnection(
            row, "s", TimeProvider.System, IPAddress.Parse(refused).Equals)
        { RetryDelay = TimeSpan.Zero };
        RemoteStoreException error = await Assert.ThrowsAsync<RemoteStoreException>(
            () => line.SendAsync(new RemoteCall("/"), default));
        Assert.Contains("link-local", error.Message, StringComparison.Ordinal);
        Assert.Equal(0, proxy.Connections);
    }

    [Fact]
    public void Remote_without_a_proxy_should_not_take_one_from_the_environment()
    {
        using SocketsHttpHandler handler = RemoteSockets.HandlerOf(new RemoteRow(), "s", _ => true);
        Assert.False(handler.UseProxy);
    }

    [Fact]
    public async Task Bad_option_should_be_refused_and_store_nothing()
    {
        RemoteChange remote = Plain with { SkipTest = true };
        var proxy = new ProxyChange("http://127.0.0.1:1");
        await RefusedAsync(remote with { Proxy = new("http://proxy-user:x@127.0.0.1:1") }, "--proxy-credentials-file");
        await RefusedAsync(remote with { Proxy = new("socks5://127.0.0.1:1") }, "--proxy must be");
        await RefusedAsync(remote with { Proxy = new(Credentials: "proxy-user:x") }, "need the address");
        await RefusedAsync(remote with { Proxy = proxy with { Credentials = "proxy-user" } }, "USER:PASSWORD");
        await RefusedAsync(remote with { Proxy = proxy with { Credentials = "proxy-user:x\ny" } }, "one line");
        await RefusedAsync(remote with { Proxy = proxy with { Ca = Secure.Ca } }, "does not begin with https");
        await RefusedAsync(remote with { SessionToken = "a\r\nb: c" }, "session token must be one line");
        await RefusedAsync(new RemoteChange("far") { SessionToken = "a" }, "--key-id and --secret-file");
        await RefusedAsync(remote with { VirtualHost = true }, "needs an address with a host name");
        await RefusedAsync(remote with { KeyId = ReplicationGateway.Site.Id, RequesterPays = true }, "does not support");
        await RefusedAsync(Plain with { Proxy = proxy }, "its proxy http://127.0.0.1:1 fails: the connection was refused");

        _door.Store.FeatureLevel = Feature.RemoteOptions - 1;
        await RefusedAsync(remote with { Proxy = proxy }, "being upgraded");
        await RefusedAsync(remote with { SessionToken = "a" }, "being upgraded");
        await RefusedAsync(remote with { RequesterPays = true }, "being upgraded");
        await RefusedAsync(remote with { Address = "http://localhost:1", VirtualHost = true }, "being upgraded");
        Assert.Empty((await Actions().AskAsync(RemoteActions.List, new NoArguments())).Remotes);
        Assert.Equal("far", (await SetAsync(remote with { VirtualHost = false, Proxy = new("none") })).Name);
    }

    private static ProxyChange Via(ForwardProxy proxy) => new(proxy.Url, ForwardProxy.Credentials);

    private async Task WriteAndReadAsync()
    {
        byte[] bytes = Noise.Next(200_000);
        var whole = new PartRow { Size = (ulong)bytes.Length, Etag = Convert.ToHexStringLower(MD5.HashData(bytes)) };
        var name = new S3TargetObjectName(_bucket, "a b//../c");
        using var store = S3TargetStore.Open(await RowAsync(), _door.Gate.Masters, TimeProvider.System);
        await store.PutAsync(name, new VersionRow(), whole, new MemoryStream(bytes), default);
        Assert.Equal(whole.Etag, (await store.HeadAsync(name, default))!.Etag);
        Assert.Equal(name.Key, Assert.Single((await store.ListAsync(_bucket, "", "", null, default)).Versions).Key);
        S3Object found = Assert.Single((await _door.AsMain().ListObjectsV2Async(new() { BucketName = _bucket })).S3Objects);
        Assert.Equal((name.Key, bytes.Length), (found.Key, found.Size));
    }

    private IEnumerable<AdminAction> Actions()
        => new RemoteAdmin(_door.Gate, new ReplicationPeers(_door.Gate.Masters, _door.Gate.Time).TestKeyAsync).Actions();

    private async Task<KnownRemote> SetAsync(RemoteChange change)
        => (await Actions().AskAsync(RemoteActions.Set, change)).Remotes.Single(one => one.Name == change.Name);

    private async Task<RemoteRow> RowAsync(string name = "far")
        => (await _door.Store.QueryAsync(new Query { ListMoves = new() }, default)).Moves.Remotes.Single(
            one => one.Name == name);

    private async Task RefusedAsync(RemoteChange change, string words)
    {
        AdminException error = await Assert.ThrowsAsync<AdminException>(() => SetAsync(change));
        Assert.Contains(words, error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("proxy-user", error.Message, StringComparison.Ordinal);
    }
}
