using System.Collections.Concurrent;
using System.Net;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using NATS.Client.Core;
using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests.Events;

/// <summary>Setup scripts for MinIO's events, with the real mc and NATS. The run on MinIO checks the expectations.</summary>
[Trait("Tier", "Full")]
public sealed class MinioScriptSpecs
{
    internal const string Put = "s3:ObjectCreated:Put photos/a";

    private readonly ConcurrentQueue<(string Path, string Authorization, JsonNode? Body)> _posted = new();

    [SkippableTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Script_for_webhooks_and_NATS_should_work_unchanged(bool isMinio)
    {
        using var store = new ScriptedStore();
        await using Receiver broker = await Receiver.StartAsync("nats");
        await using NatsConnection nats = ((NatsReceiver)broker).Connect();
        await using INatsSub<string> subscriber = await nats.SubscribeCoreAsync<string>("no.stream");
        await nats.PingAsync();
        await using WebApplication webhook = await StartWebhookAsync();
        string url = webhook.Urls.Single();
        await store.StartAsync(isMinio, new()
        {
            ["MINIO_NOTIFY_WEBHOOK_ENABLE_FROM_ENV"] = "on",
            ["MINIO_NOTIFY_WEBHOOK_ENDPOINT_FROM_ENV"] = $"{url}/env",
            ["MINIO_NOTIFY_WEBHOOK_AUTH_TOKEN_FROM_ENV"] = "secret",
        });

        await store.RunAsync($"""
            mc mb store/photos
            mc event add store/photos arn:minio:sqs::FROM_ENV:webhook --event put
            echo 'notify_webhook:file endpoint={url.Replace("://", "://ann:p%40w@")}/file' | mc admin config import store
            mc admin config set store notify_webhook:1 endpoint={url}/old auth_token="Token abc"
            mc admin config set store notify_webhook:1 endpoint={url}/moved
            mc admin config set store notify_nats:1 address={new Uri(broker.Target.Address!).Authority} subject=no.stream \
                username=store password="a password" streaming=false tls_skip_verify=false
            """);
        await store.RestartAsync("FROM_ENV:webhook", "file:webhook", "1:webhook", "1:nats");
        await store.RunAsync("""
            mc event add store/photos arn:minio:sqs::1:webhook
            mc event add store/photos arn:minio:sqs::1:webhook --ignore-existing
            mc event add store/photos arn:minio:sqs::file:webhook --event put
            mc event add store/photos arn:minio:sqs::1:nats --event put
            echo text > a
            mc cp a store/photos/a
            mc cat store/photos/a
            mc rm store/photos/a
            """);

        string[] expected =
        [
            $"/env Bearer secret {Put}", $"/file Basic YW5uOnBAdw== {Put}", $"/moved/ Token abc {Put}",
            "/moved/ Token abc s3:ObjectAccessed:Get photos/a", "/moved/ Token abc s3:ObjectAccessed:Head photos/a",
            "/moved/ Token abc s3:ObjectRemoved:Delete photos/a",
        ];
        await Wait.UntilAsync(() => Posted().Length >= expected.Length, OneServer.Limit, "the events");
        Assert.Equal(expected.Order(), Posted().Order());
        Assert.All(_posted, post => Assert.Equal(store.User, $"{post.Body!["Records"]![0]!["userIdentity"]!["principalId"]}"));
        NatsMsg<string> first = await subscriber.Msgs.ReadAsync().AsTask().WaitAsync(OneServer.Limit);
        Assert.Equal(Put, Describe(JsonNode.Parse(first.Data!)));
        Assert.Equal(4, (await store.RunAsync("mc event ls store/photos")).Split("arn:minio").Length - 1);
        Assert.NotEqual(0, (await store.TryAsync("mc event add store/photos arn:minio:sqs::1:webhook")).Code);

        string[] Posted() => [.. _posted.Select(post => $"{post.Path} {post.Authorization} {Describe(post.Body)}").Distinct()];
    }

    internal static string Describe(JsonNode? message) => $"{message?["EventName"]} {message?["Key"]}";

    // It records every request, whatever its method. As FastAPI does, it redirects to a path with a slash.
    private async Task<WebApplication> StartWebhookAsync()
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        WebApplication server = builder.Build();
        server.Run(async http =>
        {
            using var reader = new StreamReader(http.Request.Body);
            JsonNode? body = await reader.ReadToEndAsync() is { Length: > 0 } text ? JsonNode.Parse(text) : null;
            if (http.Request.Path == "/moved")
                http.Response.Redirect("/moved/", permanent: false, preserveMethod: true);
            else
                _posted.Enqueue((http.Request.Path, $"{http.Request.Headers.Authorization}", body));
        });
        await server.StartAsync();
        return server;
    }
}
