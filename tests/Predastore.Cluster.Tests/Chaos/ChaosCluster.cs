using System.Diagnostics;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Chaos;

/// <summary>A cluster, its ledger, its writers and their judge. Figures go to the test's output and to the report file.</summary>
public sealed class ChaosCluster : IDisposable
{
    private const string Probes = "probes";

    private static readonly TimeSpan RequestTimeout = WaitLimit.Seconds(15);

    private readonly ITestOutputHelper _output;
    private readonly ChaosOptions _options;

    private ChaosCluster(ServerHosts nodes, ChaosOptions options, ITestOutputHelper output)
    {
        (Nodes, _options, _output) = (nodes, options, output);
        Clients = [.. nodes.Nodes.Select(node => nodes.Client(node, config =>
        {
            config.MaxErrorRetry = 0;
            config.Timeout = RequestTimeout;
        }))];
        Ledger = new Ledger(nodes.Files["ledger"]);
        Workload = new Workload(Ledger, Clients, new WorkloadOptions(options.Seed) { Writers = options.Writers });
        Checker = new Checker(Ledger, Clients);
        Deletions = new Deletions(this);
        Say($"seed {options.Seed}, {nodes.Shape.Nodes} nodes, RS({nodes.Shape.Data},{nodes.Shape.Parity}), {options.Writers} writers");
    }

    public ServerHosts Nodes { get; }

    /// <summary>One client for each gate; they send every request once.</summary>
    public IReadOnlyList<AmazonS3Client> Clients { get; }

    public Ledger Ledger { get; }

    public Workload Workload { get; }

    public Checker Checker { get; }

    internal Deletions Deletions { get; }

    /// <summary>Starts a cluster with a rewind window of seconds, so that it frees shards during the faults.</summary>
    public static async Task<ChaosCluster> StartCollectingAsync(
        ClusterShape shape, ChaosOptions options, ITestOutputHelper output)
    {
        ChaosCluster chaos = await StartAsync(shape, options, output);
        await chaos.Nodes.WaitLevelAsync();
        await chaos.Nodes.Admin.SetRewindAsync(Deletions.WindowSeconds);
        return chaos;
    }

    public static async Task<ChaosCluster> StartAsync(ClusterShape shape, ChaosOptions options, ITestOutputHelper output)
    {
        ServerHosts nodes = await ServerHosts.StartAsync(WithOrphans(shape, options), output);
        var chaos = new ChaosCluster(nodes, options, output);
        await chaos.Clients[0].PutBucketAsync(Workload.Bucket);
        await chaos.Clients[0].PutBucketAsync(Probes);
        return chaos;
    }

    /// <summary>Runs the body of a test. If it throws, the logs go to the test's output.</summary>
    public Task RunAsync(Func<ServerHosts, Task> body) => Nodes.RunAsync(() => body(Nodes));

    /// <summary>True if a gate takes a write, in a bucket that no ledger judges.</summary>
    public static async Task<bool> TakesWriteAsync(AmazonS3Client s3)
    {
        try
        {
            await s3.PutObjectAsync(new PutObjectRequest { BucketName = Probes, Key = "probe", ContentBody = "x" });
            return true;
        }
        catch (Exception e) when (NoAnswer.Is(e))
        {
            return false;
        }
    }

    // Leftovers are gone after minutes by themselves; a short test looks more often, with the same code.
    private static ClusterShape WithOrphans(ClusterShape shape, ChaosOptions options) => options.OrphanInterval == 0 ? shape : shape with
    {
        Hocon = $"{shape.Hocon}\npredastore.maintenance.orphan-interval = {options.OrphanInterval}s",
    };

    public void Say(string line) => _options.Say(_output, line);

    /// <summary>Starts what does not run, and waits until all are ready.</summary>
    /// <returns>How long that took.</returns>
    public async Task<TimeSpan> StartAllAsync()
    {
        long started = Stopwatch.GetTimestamp();
        await Nodes.StartAllAsync();
        return Stopwatch.GetElapsedTime(started);
    }

    /// <summary>Lets the writers work during something, and until so many more of their operations are acknowledged.</summary>
    public async Task LoadAsync(int acked, TimeSpan limit, Func<Task>? meanwhile = null)
    {
        long before = Workload.Acked;
        using var stop = new CancellationTokenSource();
        Task load = Workload.RunAsync(stop.Token);
        await (meanwhile?.Invoke() ?? Task.CompletedTask);
        await Wait.UntilAsync(() => load.IsCompleted || Workload.Acked >= before + acked, limit, $"{acked} acknowledged writes");
        await stop.CancelAsync();
        await load;
    }

    /// <summary>Compares the cluster with the ledger and fails with what is wrong.</summary>
    public async Task CheckAsync(string when, bool settle)
    {
        IReadOnlyList<string> wrong = await Checker.RunAsync(settle);
        Assert.True(wrong.Count == 0, $"{when}: {wrong.Count} wrong:\n{string.Join('\n', wrong.Take(20))}");
        Workload.Checked();
    }

    /// <summary>Deletes all objects and aborts all uploads; afterwards no row and no shard may be left.</summary>
    public async Task<TimeSpan> EmptyAsync(TimeSpan limit)
    {
        await Nodes.Admin.SetRewindAsync(keepSeconds: 0);
        foreach (string key in Ledger.Replay().Keys)
            await Clients[0].DeleteObjectAsync(Workload.Bucket, key);
        ListMultipartUploadsResponse uploads = await Clients[0].ListMultipartUploadsAsync(new ListMultipartUploadsRequest { BucketName = Workload.Bucket });
        foreach (MultipartUpload upload in uploads.MultipartUploads ?? [])
            await Clients[0].AbortMultipartUploadAsync(Workload.Bucket, upload.Key, upload.UploadId);
        return await Nodes.WaitExactAsync(limit, census => census is { Rows: 0, GarbageBacklog: 0 } && census.Disks.All(disk => disk.Listed == 0));
    }

    public void Dispose()
    {
        Ledger.Dispose();
        Nodes.Dispose();
    }
}
