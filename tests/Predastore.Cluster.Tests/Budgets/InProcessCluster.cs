using System.Diagnostics.Metrics;
using System.Net;
using System.Security.Cryptography;
using Predastore.Cluster.Tests.Harness;
using Predastore.Host.Commands;
using Predastore.Host.Nodes;
using Predastore.Host.Terminal;
using Predastore.Http.Admin;
using Predastore.Http.Outbound;
using Predastore.Shards;
using Predastore.Testing;

namespace Predastore.Cluster.Tests.Budgets;

/// <summary>
/// Three nodes with TLS in the process of the tests, so that the work of a single request can be counted. The scheme is 2+1, and
/// node 3 has no metadata replica.
/// </summary>
internal sealed class InProcessCluster : IAsyncDisposable
{
    public const int WithoutReplica = 3;

    private const string AppliedIndex = "predastore.raft.applied_index";

    private readonly ServerHosts _hosts;
    private readonly CancellationTokenSource _stop = new();
    private readonly StringWriter _errors = new();
    private readonly Task<int>[] _runs;
    private readonly RunningNode?[] _nodes = new RunningNode?[WithoutReplica + 1];
    private readonly HttpClient _http;
    private readonly SigV4Signer _signer = new(ClusterFolder.AccessKeyId, ClusterFolder.SecretAccessKey, ClusterFolder.Region);
    private readonly MeterListener _gauges = new();
    private readonly List<double> _applied = [];
    private readonly byte[] _buffer = new byte[64 << 10];

    private InProcessCluster(ServerHosts hosts)
    {
        _hosts = hosts;
        _http = new HttpClient(new TrustedHttp(hosts.Files.CaFile).CreateHandler());
        _gauges.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument.Name == AppliedIndex)
                listener.EnableMeasurementEvents(instrument);
        };
        _gauges.SetMeasurementEventCallback<double>((_, index, _, _) => _applied.Add(index));
        _gauges.Start();
        _runs = [.. hosts.Nodes.Select(node => Task.Run(() => RunAsync(node)))];
    }

    public static async Task<InProcessCluster> StartAsync()
    {
        var shape = ClusterShape.ThreeOfFile with { Replicas = 2, Transport = "tls", LogLevel = "Error" };
        var cluster = new InProcessCluster(await ServerHosts.CreateAsync(shape));
        try
        {
            await Poll.UntilAsync(cluster.IsReadyOrEnded, ServerHosts.ReadyLimit);
            Assert.False(cluster._runs.Any(run => run.IsCompleted), cluster._errors.ToString());

            // From then on each new object also changes the count of its shape.
            await Poll.UntilAsync(async () => (await cluster.StatusAsync()).Redundancy is not null, ServerHosts.ReadyLimit);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>The replica that does not lead. Most requests of a real cluster arrive at such a node.</summary>
    public async Task<int> FollowerAsync() => (await StatusAsync()).Raft.Leader == 1 ? 2 : 1;

    /// <summary>Sends a request on this thread, and returns the beginning of the response's body.</summary>
    public ReadOnlyMemory<byte> Send(int node, HttpMethod method, string path, string query = "", byte[]? body = null)
    {
        using var request = new HttpRequestMessage(method, $"{_hosts.Url(node)}{path}?{query}");
        request.Content = body is null ? null : new ByteArrayContent(body);
        (string, string)[] headers =
            body is null ? [] : [("x-amz-checksum-sha256", Convert.ToBase64String(SHA256.HashData(body)))];
        _signer.Sign(request, request.RequestUri!.Authority, path, query, "UNSIGNED-PAYLOAD", DateTimeOffset.UtcNow, headers);
        using HttpResponseMessage response = _http.Send(request, HttpCompletionOption.ResponseHeadersRead);
        using Stream content = response.Content.ReadAsStream();
        int length = content.ReadAtLeast(_buffer, _buffer.Length, throwOnEndOfStream: false);
        content.CopyTo(Stream.Null);
        Assert.True(
            response.StatusCode is HttpStatusCode.OK or HttpStatusCode.NoContent, $"{method} {path}: {response.StatusCode}");
        return _buffer.AsMemory(0, length);
    }

    /// <summary>What all nodes do for a request: each <see cref="WorkCounter"/>, and then the allocated bytes.</summary>
    public long[] Count(Action request)
    {
        long[] before = Totals();
        request();
        return [.. Totals().Zip(before, (after, earlier) => after - earlier)];
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        _gauges.Dispose();
        await _stop.CancelAsync();
        await Task.WhenAll(_runs).WaitAsync(ServerHosts.Limit);
        _stop.Dispose();
        _errors.Dispose();
        _hosts.Dispose();
    }

    // The client runs on this thread, so its allocations are left out.
    private long[] Totals()
    {
        Assert.True(SpinWait.SpinUntil(HaveAppliedTheSame, ServerHosts.Limit), "the replicas have not applied the same entries");
        long allocated = GC.GetTotalAllocatedBytes(precise: true) - GC.GetAllocatedBytesForCurrentThread();
        return [.. WorkCounter.All.Select(work => work.Total), allocated];
    }

    private Task<ClusterStatus> StatusAsync() => _nodes[1]!.StatusAsync(default);

    private bool HaveAppliedTheSame()
    {
        _applied.Clear();
        _gauges.RecordObservableInstruments();
        return _applied is [var first, var second] && first == second;
    }

    private bool IsReadyOrEnded() => _runs.Any(run => run.IsCompleted) || _nodes.Skip(1).All(node => node is { IsReady: true });

    private Task<int> RunAsync(int node) => CommandLine.RunAsync(_hosts.Files.NodeArgs(node), new CommandContext
    {
        Out = TextWriter.Null,
        Error = TextWriter.Synchronized(_errors),
        Environment = _ => null,
        StartNode = async (plan, members, process, cancel)
            => _nodes[node] = (RunningNode)await RunningNode.StartAsync(plan, members, process, cancel),
        Stop = _stop.Token,
    });
}
