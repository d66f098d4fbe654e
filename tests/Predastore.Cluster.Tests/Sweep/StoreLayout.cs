using Amazon.S3;
using Predastore.Actors.Nodes;
using Predastore.Cluster.Tests.Harness;
using Predastore.Host.Config;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Storages;

namespace Predastore.Cluster.Tests.Sweep;

/// <summary>A store of real processes, so that one test can run on one disk, four disks and three nodes.</summary>
internal sealed class StoreLayout(ServerHosts hosts) : IDisposable
{
    public const string OneDisk = "one-disk", FourDisks = "four-disks", ThreeNodes = "three-nodes";

    public static readonly TimeSpan Limit = ServerHosts.ReadyLimit;

    private const string Hocon = """
        predastore.partitions { touch-interval = 1s, tick-interval = 1s, backoff-min = 1s, backoff-max = 2s }
        predastore.maintenance.quiet-after = 100ms
        """;

    public ServerHosts Hosts => hosts;

    /// <summary>All that the store writes, one directory for each disk or node. They have the same parent.</summary>
    public IReadOnlyList<string> Directories { get; } = [.. hosts.Shape.Disks.Select(hosts.Files.Drive)];

    public string Root => Path.GetDirectoryName(Directories[0])!;

    public bool IsRedundant => Directories.Count > 1;

    /// <summary>The processes of the last start.</summary>
    public IEnumerable<S3dProcess> Processes => hosts.Nodes.Select(node => hosts[node]);

    public static async Task<StoreLayout> CreateAsync(string name)
    {
        ClusterShape shape = name switch
        {
            OneDisk => ClusterShape.One,
            FourDisks => new(1, 2, 2) { DisksPerNode = 4 },
            _ => ClusterShape.Three,
        };
        ServerHosts hosts = await ServerHosts.CreateAsync(shape with { Hocon = Hocon });
        hosts.Logs.ExpectDiskErrors();
        // A single server then makes its root key itself, which is one more file to damage.
        if (shape.Nodes == 1)
            Array.ForEach([RootKey.User, RootKey.Password], variable => hosts.Variables.Remove(variable));
        return new StoreLayout(hosts);
    }

    /// <summary>Starts the store. Returns false if it, or its first node, refuses to start.</summary>
    public async Task<bool> TryStartAsync()
    {
        foreach (int node in hosts.Nodes)
            hosts.StartNode(node);
        if (hosts.Shape.Nodes > 1)
        {
            await hosts.WaitReadyAsync(2, 3);
            // A replica that has forgotten entries looks like a voter until the leader reaches it, but it never catches up.
            ulong committed = (await WaitForAsync(status => status.Raft.Leader is not null)).Raft.CommitIndex;
            await WaitForAsync(now => !hosts.IsRunning(1) || (now.Nodes[0].Replica is { } replica
                && ReplicaRoles.Votes(replica.Role) && replica.AppliedIndex >= committed && now.Storages[0].Scrub is not null));
        }

        await hosts.UntilAsync(() => !hosts.IsRunning(1) || hosts.Printed(1).Contains("To try it"), "node 1 is ready or ends");
        return hosts.IsRunning(1);
    }

    /// <summary>A client of the first node. It repeats no request.</summary>
    public AmazonS3Client Client() => hosts.OnceClient();

    public async Task StartAsync()
    {
        Assert.True(await TryStartAsync(), hosts.Tails);
        await hosts.WaitLevelAsync();
    }

    /// <summary>Scrubs every disk, and returns the number of faults found.</summary>
    public async Task<long> ScrubAsync()
    {
        await WaitForAsync(status => status.Storages.All(disk => disk.Scrub is not null));
        DateTimeOffset asked = DateTimeOffset.UtcNow.AddMilliseconds(-1);
        await Wait.UntilAsync(
            async () => (await hosts.Admin.CallAsync(StorageActions.Scrub, new() { Ids = [] })).Ids.Count
                == Directories.Count,
            Limit, "the scrub begins");
        ClusterStatus done = await WaitForAsync(
            status => status.Storages.All(disk => disk.Scrub is { Percent: null } scrub && scrub.Ended >= asked));
        return done.Storages.Sum(disk => disk.Scrub!.Faults);
    }

    /// <summary>Asks a node of the cluster that is never damaged, or the single server.</summary>
    public Task<ClusterStatus> WaitForAsync(Func<ClusterStatus, bool> wanted)
        => hosts.StatusAsync(Math.Min(2, hosts.Shape.Nodes), wanted, Limit);

    public void Dispose() => hosts.Dispose();
}
