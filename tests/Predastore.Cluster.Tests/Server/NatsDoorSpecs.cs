using System.Diagnostics;
using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using NATS.Client.Core;
using Predastore.Cluster.Tests.Events;
using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests.Server;

/// <summary>Requests through a real nats-server, as a user with limited rights.</summary>
public sealed class NatsDoorSpecs : OneServerSpecs, IAsyncLifetime
{
    private readonly BrokerProcess _broker = new();
    private NatsConnection? _nats;

    private string BrokerUrl => $"nats://{_broker.Host}:14222";

    [SkippableFact]
    public async Task Requests_should_have_the_rights_and_the_log_of_their_user()
    {
        await RunBrokerAsync();
        await File.WriteAllTextAsync(_server["token"], "a-token\n");
        await File.WriteAllTextAsync(
            _server["more.toml"], $"[nats]\nurl = \"{BrokerUrl}\"\naccess_key_id = \"plane\"\nsecret_file = \"token\"\n");
        _server.Variables["S3D_BUCKETS"] = "closed";
        await _server.StartAsync(_server["data"], "--config", _server["more.toml"], "--access-log", _server["access.log"]);
        await ListensAsync();
        Assert.Equal("InvalidAccessKeyId", (string?)(await AskAsync("listbuckets", new { }))["error"]);
        await File.WriteAllTextAsync(_server["secret"], "plane-secret");
        string[] user = ["admin", "user", "set", "--name", "plane", "--id", "plane", "--secret-file", _server["secret"]];
        await _server.AskAsync([.. user, "--policy", "AmazonS3FullAccess"]);

        await BucketsAndSmallObjectsAsync();
        await LargeObjectsAsync();
        await _server.AskAsync([.. user, "--may-read", "images"]);

        JsonNode denied = await AskAsync("putobject", new { bucket = "images", key = "no", body = "" });
        Assert.Equal((403, "AccessDenied"), ((int)denied["status"]!, (string?)denied["error"]));
        Assert.Equal(403, (int)(await AskAsync("listobjects", new { bucket = "closed" }))["status"]!);
        Assert.Equal(400, (int)(await AskAsync("deleteobject", new { bucket = "images", key = "" }))["status"]!);
        await Wait.UntilAsync(
            async () => (await File.ReadAllTextAsync(_server["access.log"])).Contains((string)denied["requestId"]!),
            OneServer.Limit, "the line of the access log");

        await _broker.KillAsync();
        await RunBrokerAsync();
        await ListensAsync();
        Assert.Equal(200, (int)(await AskAsync("headobject", new { bucket = "images", key = "large" }))["status"]!);
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        if (_nats is not null)
            await _nats.DisposeAsync();
        await _broker.DisposeAsync();
    }

    private async Task BucketsAndSmallObjectsAsync()
    {
        const string Key = "a b/ü+%?.txt";
        foreach (string bucket in new[] { "images", "spare" })
            Assert.Equal(200, (int)(await AskAsync("createbucket", new { bucket }))["status"]!);
        Assert.Equal(204, (int)(await AskAsync("deletebucket", new { bucket = "spare" }))["status"]!);
        Assert.Equal(["closed", "images"], Each(await AskAsync("listbuckets", new { }), "buckets", "name"));

        var metadata = new Dictionary<string, string> { ["owner"] = "Zoë" };
        foreach (string key in new[] { Key, "z" })
            await AskAsync(
                "putobject", new { bucket = "images", key, body = "hello"u8.ToArray(), contentType = "a/b", metadata });
        JsonNode got = await AskAsync("getobject", new { bucket = "images", key = Key });
        Assert.Equal(
            ("aGVsbG8=", "a/b", "Zoë"), ((string?)got["body"], (string?)got["contentType"], (string?)got["metadata"]!["owner"]));

        JsonNode first = await AskAsync("listobjects", new { bucket = "images", limit = 1 });
        JsonNode second = await AskAsync("listobjects", new { bucket = "images", after = (string?)first["next"] });
        Assert.Equal([Key, "z"], Each(first, "objects", "key").Concat(Each(second, "objects", "key")));
        await AskAsync("deleteobject", new { bucket = "images", key = Key });
        Assert.Equal(404, (int)(await AskAsync("headobject", new { bucket = "images", key = Key }))["status"]!);
    }

    private async Task LargeObjectsAsync()
    {
        var large = new { bucket = "images", key = "large" };
        byte[] bytes = new byte[2 << 20];
        new Random(1).NextBytes(bytes);
        using HttpClient http = OneServer.Http();
        using var content = new ByteArrayContent(bytes);

        using HttpResponseMessage put = await http.PutAsync(
            new Uri((string)(await AskAsync("putobject", large))["url"]!), content);
        JsonNode got = await AskAsync("getobject", large);

        Assert.Equal(HttpStatusCode.OK, put.StatusCode);
        Assert.Null(got["body"]);
        Assert.Equal(bytes, await http.GetByteArrayAsync(new Uri((string)got["url"]!)));
    }

    private static IEnumerable<string?> Each(JsonNode answer, string list, string member)
        => answer[list]!.AsArray().Select(one => (string?)one![member]);

    private async Task RunBrokerAsync()
    {
        string[] flags = ["-a", _broker.Host, "-p", "14222", "--auth", "a-token"];
        await _broker.StartAsync(new ProcessStartInfo(BrokerProcess.Find("/usr/sbin/nats-server"), flags), "Server is ready");
        if (_nats is not null)
            await _nats.DisposeAsync();
        _nats = new NatsConnection(new NatsOpts
        {
            Url = BrokerUrl,
            AuthOpts = new NatsAuthOpts { Token = "a-token" },
            ConnectTimeout = OneServer.Limit,
            RequestTimeout = OneServer.Limit,
        });
    }

    // The node subscribes to this subject last.
    private Task ListensAsync() => Wait.UntilAsync(
        () => AskAsync("listobjects", new { }).ContinueWith(asked => asked.IsCompletedSuccessfully, TaskScheduler.Default),
        OneServer.Limit, "an answer over NATS");

    private async Task<JsonNode> AskAsync(string subject, object request) => JsonNode.Parse(
        (await _nats!.RequestAsync<byte[], byte[]>($"s3.{subject}", JsonSerializer.SerializeToUtf8Bytes(request))).Data)!;
}
