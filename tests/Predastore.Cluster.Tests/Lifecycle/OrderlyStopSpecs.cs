using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Amazon.S3;
using Predastore.Cluster.Tests.Harness;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Lifecycle;

/// <summary>What clients, load balancers and whoever sends the signal see of a node that stops in order.</summary>
public sealed class OrderlyStopSpecs(ITestOutputHelper output) : ClusterSpecs(output)
{
    private const string Bucket = "stops";
    private const int GraceSeconds = 7;

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    [Fact]
    public Task Load_balancer_should_hear_of_a_stop_before_the_door_closes() => Cluster.RunAsync(async () =>
    {
        await Cluster.StopAsync(1);
        Cluster.StartNode(1, "--stop-grace", $"{GraceSeconds}");
        await Cluster.WaitReadyAsync(1);
        await Cluster.Client(2).PutBucketAsync(Bucket);
        using HttpClient balancer = Cluster.Http(1);
        for (int look = 0; look < 3; look++)
            Assert.Equal(HttpStatusCode.OK, await AskAsync(balancer));

        long asked = Stopwatch.GetTimestamp();
        Task<int> stopped = Cluster[1].TerminateAsync();
        await Wait.UntilAsync(async () => await AskAsync(balancer) == HttpStatusCode.ServiceUnavailable, Patience, "readiness turns");

        // Most of the grace time is left, and the node serves as before, new connections too.
        int served = 0;
        while (Stopwatch.GetElapsedTime(asked) < TimeSpan.FromSeconds(GraceSeconds - 1))
        {
            using var client = new OneShotClient(Cluster, home: 1, returns: true);
            Exception? error = await Record.ExceptionAsync(() => client.PutAsync(Bucket, "during", new byte[20_000]));

            // A request that ended after the grace time may have met the closed door.
            if (Stopwatch.GetElapsedTime(asked) >= TimeSpan.FromSeconds(GraceSeconds))
                break;
            Assert.Null(error);
            Assert.Equal(1, client.Node);
            served++;
        }

        Assert.True(served > 0, "no request was sent in the grace time");
        Assert.Equal(0, await stopped);
        Assert.InRange(Stopwatch.GetElapsedTime(asked).TotalSeconds, GraceSeconds, GraceSeconds + 30);
        Assert.Equal(SocketError.ConnectionRefused, await ConnectAsync(1));
    });

    [Fact]
    public Task Requests_under_way_should_end_and_nobody_should_wait_for_load_balancers_that_are_not_there() => Cluster.RunAsync(async () =>
    {
        const int bytes = 12 << 20;
        AmazonS3Client one = Cluster.Client(1), two = Cluster.Client(2);
        await two.PutBucketAsync(Bucket);
        var wire = new TlsWire(Cluster.Files.CaFile);
        byte[] body = Noise.Next(bytes);

        // One at the gate that stops, one at another gate: that has a shard on the node that stops.
        var uploads = new List<Stream>();
        foreach ((AmazonS3Client s3, string key) in new[] { (one, "here"), (two, "there") })
        {
            Stream upload = await wire.BeginPutAsync(await TlsWire.PresignedAsync(s3, HttpVerb.PUT, Bucket, key), bytes);
            await upload.WriteAsync(body.AsMemory(0, bytes / 2));
            uploads.Add(upload);
        }

        await Task.Delay(TimeSpan.FromSeconds(1));
        Task<int> stopped = Cluster[1].TerminateAsync();
        await Wait.UntilAsync(async () => await ConnectAsync(1) == SocketError.ConnectionRefused, Patience, "the door is closed");
        Assert.False(stopped.IsCompleted, "the node did not wait for its requests");
        foreach (Stream upload in uploads)
        {
            await upload.WriteAsync(body.AsMemory(bytes / 2));
            byte[] answer = new byte[12];
            await upload.ReadExactlyAsync(answer);
            Assert.Equal("HTTP/1.1 200", System.Text.Encoding.ASCII.GetString(answer));
            await upload.DisposeAsync();
        }

        Assert.Equal(0, await stopped);
        Assert.DoesNotContain("Load balancers are told", Cluster.LogOf(1));
        foreach (string key in new[] { "here", "there" })
            Assert.Equal(body, await two.BytesAsync(Bucket, key));
    });

    private static async Task<HttpStatusCode> AskAsync(HttpClient client)
    {
        using HttpResponseMessage answer = await client.GetAsync("/_/health/ready");
        await Task.Delay(Poll);
        return answer.StatusCode;
    }

    private async Task<SocketError> ConnectAsync(int node)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(IPAddress.Parse(Cluster.Address(node)), ClusterFolder.S3Port);
            return SocketError.Success;
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode;
        }
    }
}
