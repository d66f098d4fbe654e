using Amazon.S3;
using Predastore.Actors.Maintenance;
using Predastore.Cluster.Tests.Harness;
using Predastore.Host.Client;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Census;
using Predastore.Http.Admin.Storages;

namespace Predastore.Cluster.Tests.Sweep;

/// <summary>A store of real processes, so that one test can run on one disk, four disks and three nodes.</summary>
internal abstract class StoreLayout : IAsyncDisposable
{
    public const string OneDisk = "one-disk", FourDisks = "four-disks", ThreeNodes = "three-nodes";

    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(TestVariables.Number("READY_SECONDS", 120));

    protected const string Hocon = """
        predastore.partitions { touch-interval = 1s, tick-interval = 1s, backoff-min = 1s, backoff-max = 2s }
        predastore.maintenance.quiet-after = 100ms
        """;

    private readonly AdminClient _admin = new(TimeProvider.System);

    /// <summary>All that the store writes, one directory for each disk or node. They have the same parent.</summary>
    public abstract IReadOnlyList<string> Directories { get; }

    public string Root => Path.GetDirectoryName(Directories[0])!;

    public bool IsRedundant => Directories.Count > 1;

    /// <summary>The processes of the last start.</summary>
    public abstract IReadOnlyList<S3dProcess> Processes { get; }

    public string Log => string.Join("\n---\n", Processes.Select(process => process.Tail));

    protected abstract StatusTarget Target { get; }

    public static async Task<StoreLayout> CreateAsync(string name) => name switch
    {
        OneDisk => new ServerLayout(1),
        FourDisks => new ServerLayout(4),
        ThreeNodes => ClusterLayout.Of(await S3Cluster.CreateAsync(ClusterShape.Three with { Hocon = Hocon })),
        _ => throw new ArgumentException($"the layouts are {OneDisk}, {FourDisks} and {ThreeNodes}", nameof(name)),
    };

    /// <summary>Starts the store. Returns false if it, or its first node, refuses to start.</summary>
    public abstract Task<bool> TryStartAsync();

    /// <summary>A client of the first node that serves. It repeats no request.</summary>
    public abstract AmazonS3Client Client();

    public abstract ValueTask DisposeAsync();

    public async Task StartAsync()
    {
        Assert.True(await TryStartAsync(), Log);
        await WaitForAsync(status => status.FeatureLevel == status.Nodes.Max(node => node.LevelMax), "the feature level");
    }

    public Task KillAsync() => Task.WhenAll(Processes.Select(process => process.KillAsync()));

    public Task<CensusResult> CensusAsync() => _admin.RunAsync(Target, CensusActions.Count, new(), Limit, default);

    /// <summary>Scrubs every disk, and returns the number of faults found.</summary>
    public async Task<long> ScrubAsync()
    {
        await WaitForAsync(status => status.Storages.All(disk => disk.Scrub is not null), "all disks are in service");
        DateTimeOffset asked = DateTimeOffset.UtcNow.AddMilliseconds(-1);
        await S3Cluster.WaitUntilAsync(
            async () => (await _admin.RunAsync(Target, StorageActions.Scrub, new() { Ids = [] }, Limit, default)).Ids.Count
                == Directories.Count,
            Limit, "the scrub begins");
        ClusterStatus done = await WaitForAsync(
            status => status.Storages.All(disk => disk.Scrub is { Percent: null } scrub && scrub.Ended >= asked),
            "the scrub ends");
        return done.Storages.Sum(disk => disk.Scrub!.Faults);
    }

    public async Task<ClusterStatus> WaitForAsync(Func<ClusterStatus, bool> wanted, string what)
    {
        ClusterStatus? status = null;
        try
        {
            await S3Cluster.WaitUntilAsync(HoldsAsync, Limit, what);
            return status!;
        }
        catch (TimeoutException late)
        {
            throw new TimeoutException($"{late.Message}; {status?.Health}: {string.Join(' ', status?.Warnings ?? [])}", late);
        }

        async Task<bool> HoldsAsync()
        {
            // Each question costs the nodes more than the repair that it waits for.
            await Task.Delay(status is null ? 0 : 250);
            Assert.False(Processes.All(process => process.HasExited), "the store has ended");
            return wanted(status = await new StatusClient(TimeProvider.System).GetAsync(Target, default));
        }
    }
}
