using System.Net;
using Amazon.Runtime;
using Amazon.S3;

namespace Predastore.Cluster.Tests.Harness;

/// <summary>The harness itself hides no errors.</summary>
public sealed class StrictnessSpecs
{
    [Theory]
    [InlineData("error Jobs: failed: System.InvalidOperationException: no    at Predastore.A.B()", true)]
    [InlineData("warn  Keeper: injected: Object reference not set to an instance of an object.", true)]
    [InlineData("error Jobs: injected: System.IO.IOException: no    at Predastore.A.B()", false)]
    [InlineData("warn  OneForOneStrategy: an actor has thrown this", true)]
    [InlineData("debug Remoting: closed: System.IO.IOException: no    at Akka.A.B()", false)]
    [InlineData("warn  Topology: node 2 is offline", false)]
    public void Log_check_should_report_unexpected_exceptions(string line, bool isReported)
    {
        var logs = new LogCheck();
        logs.Expect("injected");
        logs.Read($"2026-01-31T09:30:00.125Z {line}");
        Assert.Equal(isReported, Record.Exception(logs.AssertClean) is not null);
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 2)]
    public async Task Client_should_retry_only_after_a_fault(bool hasFault, int requests)
    {
        var server = new FailingServer();
        var config = new AmazonS3Config { ServiceURL = "http://127.0.0.1", HttpClientFactory = server, MaxErrorRetry = 1 };
        using var client = new StrictS3Client(new BasicAWSCredentials("key", "secret"), config, () => hasFault);
        await Assert.ThrowsAsync<AmazonS3Exception>(() => client.ListBucketsAsync());
        Assert.Equal(requests, server.Requests);
    }

    private sealed class FailingServer : HttpClientFactory
    {
        public int Requests { get; private set; }

        public override HttpClient CreateHttpClient(IClientConfig clientConfig) => new(new Handler(this));

        private sealed class Handler(FailingServer server) : HttpMessageHandler
        {
            protected override Task<HttpResponseMessage> SendAsync(
                HttpRequestMessage request, CancellationToken cancellationToken)
            {
                server.Requests++;
                return Task.FromResult(new HttpResponseMessage(HttpStatusCode.InternalServerError));
            }
        }
    }
}
