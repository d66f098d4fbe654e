using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Amazon.S3;
using Amazon.S3.Model;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Predastore.Cluster.Tests.Harness;
using Predastore.Http.Tests.Encryption;

namespace Predastore.Cluster.Tests.Native;

/// <summary>Other tests run these features in process. Their libraries must also work after the native compiler.</summary>
public sealed class IntegrationSpecs : IDisposable
{
    private readonly OneServer _server = new() { Variables = { ["S3D_BUCKETS"] = "bucket" } };

    [Theory]
    [InlineData("grpc", HttpProtocols.Http2)]
    [InlineData("http/protobuf", HttpProtocols.Http1)]
    public async Task Otlp_export_should_arrive_and_its_failure_should_be_logged(string protocol, HttpProtocols version)
    {
        var bodies = new ConcurrentQueue<string>();
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0")
            .ConfigureKestrel(kestrel => kestrel.ConfigureEndpointDefaults(listener => listener.Protocols = version));
        await using WebApplication collector = builder.Build();
        collector.Run(async http =>
        {
            using var reader = new StreamReader(http.Request.Body);
            bodies.Enqueue(await reader.ReadToEndAsync());
            http.Response.StatusCode = StatusCodes.Status403Forbidden;
        });
        await collector.StartAsync();
        _server.Variables["OTEL_EXPORTER_OTLP_ENDPOINT"] = collector.Urls.Single();
        _server.Variables["OTEL_EXPORTER_OTLP_PROTOCOL"] = protocol;
        _server.Variables["OTEL_METRIC_EXPORT_INTERVAL"] = "500";

        await _server.StartAsync(_server["data"]);

        await Wait.UntilAsync(
            () => bodies.Any(body => body.Contains("predastore.") && body.Contains("dotnet.gc.")),
            OneServer.Limit, "metrics at the collector");
        await Wait.UntilAsync(
            () => _server.Process.Tail.Contains("Cannot send to the OpenTelemetry collector"),
            OneServer.Limit, "a warning about the refused export");
    }

    [Fact]
    public async Task Trace_should_print_requests_as_json()
    {
        await _server.StartAsync(_server["data"]);
        using AmazonS3Client s3 = _server.Client();

        Task<string> trace = _server.AskAsync("admin", "trace", "--json", "--for", "5s");
        await Wait.UntilAsync(
            async () => await s3.PutObjectAsync(new() { BucketName = "bucket", Key = "traced", ContentBody = "x" }) is not null
                && trace.IsCompleted,
            OneServer.Limit, "the end of the trace");

        Assert.Contains(
            (await trace).Split('\n', StringSplitOptions.RemoveEmptyEntries),
            line => (string?)JsonNode.Parse(line)!["operation"] == "PutObject");
    }

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Object_with_a_key_of_vault_should_be_readable_after_a_restart()
    {
        using RealVault vault = await RealVault.StartAsync();
        await vault.WriteAsync("transit/keys/first");
        await vault.NewTokenAsync("{}");
        await File.WriteAllTextAsync(
            _server["vault.toml"], $"[vault]\naddress = \"{vault.Address}\"\ntoken_file = \"{vault.TokenFile}\"\n");
        string[] arguments = [_server["data"], "--config", _server["vault.toml"]];
        await _server.StartAsync(arguments);
        using (AmazonS3Client writer = _server.Client())
        {
            await writer.PutObjectAsync(new()
            {
                BucketName = "bucket",
                Key = "key",
                ContentBody = "secret",
                ServerSideEncryptionMethod = ServerSideEncryptionMethod.AWSKMS,
                ServerSideEncryptionKeyManagementServiceKeyId = "vault/first",
            });
        }

        await _server.StartAsync(arguments);

        using AmazonS3Client s3 = _server.Client();
        using GetObjectResponse read = await s3.GetObjectAsync("bucket", "key");
        using var body = new StreamReader(read.ResponseStream);
        Assert.Equal("secret", await body.ReadToEndAsync());
        Assert.EndsWith("vault/first", read.ServerSideEncryptionKeyManagementServiceKeyId);
    }

    public void Dispose() => _server.Dispose();
}
