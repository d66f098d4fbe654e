using System.Buffers.Text;
using System.Diagnostics;
using System.Text;
using System.Text.Json.Nodes;
using NATS.Client.Core;
using NATS.NKeys;
using Predastore.Cluster.Tests.Events;
using Predastore.Cluster.Tests.Harness;
using Predastore.Shards.Transport;

namespace Predastore.Cluster.Tests.Server;

/// <summary>A node at a real nats-server that demands keys or certificates, and grants narrow permissions.</summary>
public sealed class NatsLoginSpecs : OneServerSpecs, IAsyncLifetime
{
    private const string Unlimited = "\"subs\": -1, \"data\": -1, \"payload\": -1";

    private readonly BrokerProcess _broker = new();
    private NatsConnection? _client;

    [SkippableFact]
    public async Task Node_with_narrow_permissions_should_stay_connected_and_answer_every_request()
    {
        await File.WriteAllTextAsync(_server["password"], "secret");
        await StartAsync("nats", "user = \"node\"\nsecret_file = \"password\"", """
            authorization { users = [
              {user: client, password: secret}
              {user: node, password: secret,
                  permissions: {publish: "_INBOX.>", subscribe: {allow: "s3.*", deny: s3.deletebucket}}}
            ] }
            """, new NatsOpts { AuthOpts = new NatsAuthOpts { Username = "client", Password = "secret" } });
        for (int count = 0; count < 30; count++)
            await _client!.PublishAsync("s3.listbuckets", "{}", replyTo: "forbidden");

        // The node looks at its connection once a second.
        for (var watch = Stopwatch.StartNew(); watch.Elapsed < TimeSpan.FromSeconds(3);)
            Assert.Equal(200, await StatusAsync("listbuckets", "{}"));
        foreach (string key in (string[])["admin/v3/info", "health/live"])
            Assert.Equal(404, await StatusAsync("getobject", $$"""{"bucket": "minio", "key": "{{key}}"}"""));
        int[] flood = await Task.WhenAll(Enumerable.Range(0, 1000).Select(_ => StatusAsync("listbuckets", "{}")));

        Assert.All(flood, status => Assert.True(status is 200 or 503));
        string[] log = await File.ReadAllLinesAsync(_server.Hosts.LogFile(1));
        Assert.InRange(log.Count(line => line.Contains("The node stays connected", StringComparison.Ordinal)), 2, 20);
        Assert.Contains(log, line => line.Contains("s3.deletebucket", StringComparison.Ordinal));
        Assert.DoesNotContain(log, line => line.Contains("_INBOX", StringComparison.Ordinal));
    }

    [SkippableFact]
    public async Task Node_should_authenticate_with_an_nkey_and_a_client_certificate()
    {
        using var user = KeyPair.CreatePair(PrefixByte.User);
        using var ca = DevelopmentCa.Create("test");
        IssuedCertificate issued = ca.IssueNode(1, [_broker.Host]);
        await File.WriteAllTextAsync(_server["ca.pem"], ca.CertificatePem);
        await File.WriteAllTextAsync(_server["cert.pem"], issued.CertificatePem);
        await File.WriteAllTextAsync(_server["key.pem"], issued.KeyPem);
        await File.WriteAllTextAsync(_server["seed"], user.GetSeed() + "\r\n", Encoding.UTF8);
        var client = new NatsOpts
        {
            AuthOpts = new NatsAuthOpts { NKey = user.GetPublicKey(), Seed = user.GetSeed() },
            TlsOpts = new() { CaFile = _server["ca.pem"], CertFile = _server["cert.pem"], KeyFile = _server["key.pem"] },
        };

        await StartAsync("tls", "nkey_file = 'seed'\nca = 'ca.pem'\nclient_cert = 'cert.pem'\nclient_key = 'key.pem'", $$"""
            tls {
              cert_file: "{{_server["cert.pem"]}}", key_file: "{{_server["key.pem"]}}", ca_file: "{{_server["ca.pem"]}}"
              verify: true, timeout: 30
            }
            authorization { timeout: 30, users = [{nkey: {{user.GetPublicKey()}} }] }
            """, client);

        Assert.Equal(200, await StatusAsync("listbuckets", "{}"));
    }

    [SkippableFact]
    public async Task Node_should_authenticate_with_a_creds_file_and_not_start_with_a_damaged_one()
    {
        using KeyPair chief = KeyPair.CreatePair(PrefixByte.Operator), account = KeyPair.CreatePair(PrefixByte.Account);
        using var user = KeyPair.CreatePair(PrefixByte.User);
        string jwt = Jwt(account, user, "user", Unlimited);
        await File.WriteAllTextAsync(_server["node.creds"], $"""
            -----BEGIN NATS USER JWT-----
            {jwt}
            ------END NATS USER JWT------

            -----BEGIN USER NKEY SEED-----
            {user.GetSeed()}
            ------END USER NKEY SEED------
            """);
        string ofAccount = Jwt(chief, account, "account", $$""" "limits": { {{Unlimited}}, "conn": -1, "wildcards": true }""");

        await StartAsync("nats", "creds_file = \"node.creds\"", $$"""
            operator: "{{Jwt(chief, chief, "operator", "\"tags\": []")}}"
            resolver: MEMORY
            resolver_preload: { {{account.GetPublicKey()}}: "{{ofAccount}}" }
            """, new NatsOpts { AuthOpts = new NatsAuthOpts { CredsFile = _server["node.creds"] } });
        Assert.Equal(200, await StatusAsync("listbuckets", "{}"));

        await File.WriteAllTextAsync(_server["node.creds"], jwt);
        _server.Launch(_server["data"], "--config", _server["more.toml"]);
        Assert.Contains("[nats] creds_file: the file has no NKey seed", await _server.Hosts.FailureAsync(1));
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        if (_client is not null)
            await _client.DisposeAsync();
        await _broker.DisposeAsync();
    }

    private static string Jwt(KeyPair issuer, KeyPair subject, string type, string claims)
    {
        string text = Encode("""{"typ": "JWT", "alg": "ed25519-nkey"}""") + "." + Encode($$"""
            {"iat": 1, "iss": "{{issuer.GetPublicKey()}}", "sub": "{{subject.GetPublicKey()}}", "name": "{{type}}",
             "nats": {"type": "{{type}}", "version": 2, {{claims}} } }
            """);
        byte[] signature = new byte[64];
        issuer.Sign(Encoding.ASCII.GetBytes(text), signature);
        return $"{text}.{Base64Url.EncodeToString(signature)}";

        static string Encode(string json) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(json));
    }

    private async Task StartAsync(string scheme, string login, string broker, NatsOpts client)
    {
        string url = $"{scheme}://{_broker.Host}:14222";
        await File.WriteAllTextAsync(_server["broker.conf"], broker + "\n");
        string[] flags = ["-a", _broker.Host, "-p", "14222", "-c", _server["broker.conf"]];
        await _broker.StartAsync(new ProcessStartInfo(BrokerProcess.Find("/usr/sbin/nats-server"), flags), "Server is ready");
        await File.WriteAllTextAsync(_server["more.toml"],
            $"[nats]\nurl = \"{url}\"\naccess_key_id = \"{OneServer.User}\"\n{login}\n");
        await _server.StartAsync(_server["data"], "--config", _server["more.toml"]);
        _client = new NatsConnection(
            client with { Url = url, ConnectTimeout = OneServer.Limit, RequestTimeout = OneServer.Limit });

        // The node subscribes to this subject last.
        await Wait.UntilAsync(
            () => StatusAsync("listobjects", "{}").ContinueWith(asked => asked.IsCompletedSuccessfully, TaskScheduler.Default),
            OneServer.Limit, "a response over NATS");
    }

    private async Task<int> StatusAsync(string subject, string request)
        => (int)JsonNode.Parse((await _client!.RequestAsync<string, string>($"s3.{subject}", request)).Data!)!["status"]!;
}
