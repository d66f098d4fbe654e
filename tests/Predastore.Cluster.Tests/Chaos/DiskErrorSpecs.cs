using Predastore.Cluster.Tests.Harness;
using Predastore.Shards.Segments;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Chaos;

/// <summary>
/// System calls of a running node that fail with EIO: nothing is acknowledged on the strength of a failed sync or write, no failed
/// sync is tried again, nothing is read wrong, and the node fences what is concerned or ends; nothing is lost.
/// </summary>
[Collection(Alone.Name)]
public sealed class DiskErrorSpecs(ITestOutputHelper output)
{
    private const int Victim = 2;

    private static readonly TimeSpan InjectTime = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan GoOnLimit = TimeSpan.FromSeconds(30);

    // Files whose bytes are gone when a sync of them failed: a later one that succeeds says nothing. Tables of RocksDB are made anew under
    // the name that they had.
    private static readonly string[] Synced = [".segment", ".log"];

    private readonly ChaosOptions _options = new();

    [SkippableTheory]
    [InlineData("fdatasync", "all files")]
    [InlineData("fsync", "all files")]
    [InlineData("pread64,preadv2", "segments")]
    [InlineData("pwrite64", "segments")]
    [InlineData("write", "journal")]
    [Trait("Tier", "Long")]
    public async Task Failed_call_should_lose_nothing(string call, string where)
    {
        using ChaosCluster chaos = await ChaosCluster.StartCollectingAsync(ClusterShape.Three, _options, output);
        chaos.Nodes.Logs.ExpectDiskErrors();
        await chaos.RunAsync(async cluster =>
        {
            await chaos.LoadAsync(acked: 40, GoOnLimit);
            // A store that was opened begins a segment with its next write: only then is a directory synced.
            await cluster.RestartAsync(Victim);
            await cluster.WaitReadyAsync();
            // Calls are chosen by the names of files: the segment must be there that the next write goes to.
            int segments = FilesOf(cluster.Files, "segments").Count();
            if (call == "pwrite64")
                await chaos.LoadAsync(acked: 0, GoOnLimit, () => Wait.UntilAsync(
                    () => FilesOf(cluster.Files, "segments").Count() > segments, GoOnLimit, "a new segment"));
            string log = cluster.Files["strace.log"];
            using FailingCalls failing = await FailingCalls.AttachAsync(cluster[Victim].Pid, call, log, FilesOf(cluster.Files, where));
            // Bytes that cannot be read come from elsewhere.
            if (call.StartsWith("pread", StringComparison.Ordinal))
                await chaos.CheckAsync($"while {call} of node {Victim} fails", settle: false);
            else
                await chaos.LoadAsync(acked: 0, GoOnLimit, () => Task.Delay(InjectTime));
            await failing.DetachAsync();
            IReadOnlyList<string> failed = failing.Files();
            Assert.True(failed.Count > 0, $"no {call} failed: nothing was tried");
            if (call.EndsWith("sync", StringComparison.Ordinal))
                AssertNotRepeated(failed);

            await chaos.LoadAsync(acked: 5, GoOnLimit);
            await chaos.CheckAsync($"{call} of node {Victim} failed", settle: false);
            string state = cluster.IsRunning(Victim) ? "runs" : $"ended with exit code {cluster[Victim].ExitCode}";
            await cluster.KillAllAsync();
            await chaos.StartAllAsync();
            await chaos.CheckAsync("after a restart of all", settle: true);
            TimeSpan exact = await chaos.Nodes.WaitExactAsync(_options.OrphanLimit);
            chaos.Say($"disk errors: {failed.Count} calls of {call} on {where} of node {Victim} failed with EIO, it {state}; "
                + $"{chaos.Workload.Acked} acknowledged, 0 lost, census exact after {exact.TotalSeconds:0} s");
        });
    }

    private static void AssertNotRepeated(IEnumerable<string> failed)
    {
        string[] repeated = [.. failed.Where(file => Synced.Any(end => file.EndsWith(end, StringComparison.Ordinal)))
            .GroupBy(file => file).Where(syncs => syncs.Count() > 1).Select(syncs => $"{syncs.Key} ({syncs.Count()} times)")];
        Assert.True(repeated.Length == 0, $"synced again after a failed sync: {string.Join(", ", repeated)}");
    }

    private static IEnumerable<string> FilesOf(ClusterFolder files, string where) => where switch
    {
        "segments" => Directory.GetFiles(Path.Combine(files.StorageFolder(Victim), SegmentStore.SegmentsFolder)),
        "journal" => Directory.GetFiles(Path.Combine(files.DbFolder(Victim), "journal"), "*.log"),
        _ => [],
    };
}
