using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Testing;
using Predastore.Host.Config;
using Predastore.Host.Features.Monitoring;
using Predastore.Host.Plans;
using Predastore.Host.Tests.Config;
using Predastore.Shards.Metrics;
using Predastore.Testing;
using Xunit;

namespace Predastore.Host.Tests.Monitoring;

/// <summary>Who gets the numbers of a node.</summary>
public sealed class NodeTelemetrySpecs : IDisposable
{
    private static readonly HostPort AnyPort = new("127.0.0.1", 0);

    private readonly HttpClient _http = new();

    public void Dispose() => _http.Dispose();

    [Fact]
    public async Task Page_should_have_the_numbers_of_its_own_node()
    {
        var one = new NodeMeters();
        var two = new NodeMeters();
        using Meter meterOfOne = one.Create("Test"), meterOfTwo = two.Create("Test");
        await using NodeTelemetry first = await StartAsync(one), second = await StartAsync(two);
        meterOfOne.CreateCounter<long>("predastore.test.things").Add(1);
        meterOfTwo.CreateCounter<long>("predastore.test.things").Add(2);

        Assert.Contains("\npredastore_test_things_total{} 1\n", await _http.GetStringAsync(first.Page));
        string page = await _http.GetStringAsync(second.Page);
        Assert.Contains("\npredastore_test_things_total{} 2\n", page);
        Assert.Contains("\ndotnet_process_cpu_count{} ", page);
    }

    [Theory]
    [InlineData(null, HttpStatusCode.Unauthorized)]
    [InlineData("Bearer other", HttpStatusCode.Unauthorized)]
    [InlineData("Basic s3cret", HttpStatusCode.Unauthorized)]
    [InlineData("Bearer s3cret", HttpStatusCode.OK)]
    public async Task Token_should_be_needed_where_there_is_one(string? authorization, HttpStatusCode status)
    {
        await using NodeTelemetry telemetry = await StartAsync(new NodeMeters(), "s3cret");
        using var request = new HttpRequestMessage(HttpMethod.Get, telemetry.Page);
        request.Headers.Authorization = authorization is null ? null : AuthenticationHeaderValue.Parse(authorization);

        using HttpResponseMessage answer = await _http.SendAsync(request);

        Assert.Equal(status, answer.StatusCode);
    }

    // The server may see the end of the connection before, during or after its response.
    [Fact]
    public async Task Abandoned_body_should_not_be_read_as_a_request()
    {
        using var lines = new FakeLoggerProvider();
        using var loggers = new LoggerFactory([lines]);
        var options = new MetricsOptions(AnyPort, null, Push: false);
        await using (NodeTelemetry telemetry = (await NodeTelemetry.StartAsync(1, options, new NodeMeters(), loggers, default))!)
        {
            for (int attempt = 0; attempt < 20; attempt++)
            {
                using var client = new TcpClient();
                await client.ConnectAsync(IPAddress.Loopback, telemetry.Page!.Port);
                await client.Client.SendAsync(Encoding.ASCII.GetBytes(
                    "PUT /outer HTTP/1.1\r\nHost: a\r\nContent-Length: 999\r\n\r\nGET /inner HTTP/1.1\r\nHost: a\r\n\r\n"));
            }

            await _http.GetStringAsync(telemetry.Page);
        }

        string log = string.Join('\n', lines.Collector.GetSnapshot().Select(line => line.Message));
        Assert.Contains("/metrics", log);
        Assert.DoesNotContain("/inner", log);
    }

    [Fact]
    public async Task Port_in_use_should_fail()
    {
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();
        var options = new MetricsOptions(new HostPort("127.0.0.1", ((IPEndPoint)taken.LocalEndpoint).Port), null, Push: false);

        await Assert.ThrowsAnyAsync<IOException>(() => NodeTelemetry.StartAsync(1, options, new NodeMeters(), NullLoggerFactory.Instance, CancellationToken.None));
    }

    [Fact]
    public async Task Nobody_should_listen_where_nobody_gets_the_numbers() => Assert.Null(
        await NodeTelemetry.StartAsync(1, new(null, null, false), new NodeMeters(), NullLoggerFactory.Instance, CancellationToken.None));

    [Fact]
    public async Task Collector_of_the_usual_variables_should_be_sent_the_numbers()
    {
        var sent = new TaskCompletionSource<(string Path, string Body)>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using WebApplication collector = WebApplication.CreateSlimBuilder().Build();
        collector.Urls.Add("http://127.0.0.1:0");
        collector.Run(async http =>
        {
            using var body = new MemoryStream();
            await http.Request.Body.CopyToAsync(body);
            sent.TrySetResult((http.Request.Path, Encoding.Latin1.GetString(body.ToArray())));
        });
        await collector.StartAsync();
        using var variables = new Variables(
            ("OTEL_EXPORTER_OTLP_ENDPOINT", collector.Urls.First()), ("OTEL_EXPORTER_OTLP_PROTOCOL", "http/protobuf"), ("OTEL_SERVICE_NAME", "store-of-tests"));

        // What was not sent yet is sent when the node stops.
        NodeTelemetry? telemetry = await NodeTelemetry.StartAsync(
            7, new MetricsOptions(null, null, Push: true), new NodeMeters(), NullLoggerFactory.Instance, CancellationToken.None);
        await telemetry!.DisposeAsync();

        (string path, string text) = await sent.Task.WaitAsync(WaitLimit.Seconds(20));
        Assert.Equal("/v1/metrics", path);
        Assert.All(["predastore.process.open_files", "store-of-tests", "node-7"], word => Assert.Contains(word, text));
    }

    [Fact]
    public async Task Collector_that_refuses_should_be_named_in_the_log()
    {
        await using SmallServer collector = await SmallServer.StartAsync((_, _) => Task.CompletedTask);
        using var variables = new Variables(("OTEL_EXPORTER_OTLP_ENDPOINT", collector.Url));
        using var lines = new FakeLoggerProvider();
        using var loggers = new LoggerFactory([lines]);

        NodeTelemetry? telemetry =
            await NodeTelemetry.StartAsync(7, new MetricsOptions(null, null, Push: true), new NodeMeters(), loggers, default);
        await telemetry!.DisposeAsync();

        Assert.Matches($"{collector.Url}.*OTEL_EXPORTER_OTLP_PROTOCOL", Assert.Single(lines.Collector.GetSnapshot()).Message);
    }

    [Fact]
    public void Metrics_should_stay_here_if_their_exporter_is_none()
    {
        var variables = new Dictionary<string, string>
        {
            ["OTEL_EXPORTER_OTLP_ENDPOINT"] = "http://127.0.0.1", ["OTEL_METRICS_EXPORTER"] = "none",
        };
        NodePlan plan = Sample.PlanOf(
            ClusterFile.Parse(Sample.Three, "x.toml"),
            SettingValues.Read(NodeSetting.All, row => Given.Find(variables.GetValueOrDefault, row.Variables)));
        Assert.False(MonitoringFeature.MetricsOf(plan).Push);
        Assert.True(MonitoringFeature.PushesTraces(plan));
    }

    private static async Task<NodeTelemetry> StartAsync(NodeMeters meters, string? token = null) =>
        (await NodeTelemetry.StartAsync(1, new MetricsOptions(AnyPort, token, Push: false), meters, NullLoggerFactory.Instance, CancellationToken.None))!;

    private sealed class Variables : IDisposable
    {
        private readonly string[] _names;

        public Variables(params (string Name, string Value)[] variables)
        {
            _names = [.. variables.Select(variable => variable.Name)];
            foreach ((string name, string value) in variables)
                Environment.SetEnvironmentVariable(name, value);
        }

        public void Dispose()
        {
            foreach (string name in _names)
                Environment.SetEnvironmentVariable(name, null);
        }
    }
}
