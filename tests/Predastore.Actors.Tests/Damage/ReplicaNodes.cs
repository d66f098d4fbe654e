using System.Net;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Raft.Journal;
using Predastore.Actors.Tests.Hosting;
using Predastore.Actors.Tests.Nodes;
using Predastore.Shards.Disk;
using Predastore.Shards.Transport;
using Predastore.Testing;
using Predastore.Testing.Disk;
using Xunit;

namespace Predastore.Actors.Tests.Damage;

/// <summary>Nodes in this process whose journals are cut early. Node 1 has two disks, and the others are witnesses.</summary>
internal sealed class ReplicaNodes(int count, bool mirrors = false) : IAsyncDisposable
{
    private static readonly TimeSpan Patience = WaitLimit.Seconds(90);

    private readonly TemporaryFolder _folder = new();
    private readonly LoopbackCluster _cluster = new(count);
    private readonly InProcessHub _hub = new();
    private readonly List<ClusterNode> _nodes = [];
    private int _buckets;

    public ClusterNode this[int node] => _nodes[node - 1];

    public string this[string name] => Path.Combine(_folder.Path, name);

    public FaultDisk Disk { get; } = new(new FileDisk());

    public bool HasLogged(string text) => _cluster.Logs.Lines.Any(line => line.Contains(text, StringComparison.Ordinal));

    public async Task LaunchAsync()
    {
        await StopAsync();
        ClusterNodeSettings first = ClusterNodeSpecs.SettingsOf(_cluster, _folder.Path, [1, 2]);
        foreach (uint node in _cluster.Nodes.Keys.Order())
        {
            _nodes.Add(await ClusterNode.StartAsync(first with
            {
                System = _cluster.Settings(node) with { StorageNodes = first.System.StorageNodes },
                DataEndpoint = new IPEndPoint(IPAddress.Parse($"{_cluster.Net}.{node}"), _cluster.Port + 1),
                DataHost = $"{_cluster.Net}.{node}",
                Peers = _cluster.Nodes.Keys
                    .ToDictionary(one => one, one => new Peer(one, $"{_cluster.Net}.{one}", _cluster.Port + 1)),
                Hub = _hub,
                Disk = Disk,
                ReplicaFolder = this[$"db-{node}"],
                StorageFolders = node == 1 ? first.StorageFolders : new Dictionary<uint, string>(),
                CopiesReplica = mirrors,
                Compaction = new Compaction(Entries: 40, Tail: 5, long.MaxValue, long.MaxValue),
            }, _cluster.Logs, CancellationToken.None));
        }
    }

    /// <summary>Starts all nodes, and checks that each replica has all that was written.</summary>
    public async Task StartAsync()
    {
        await LaunchAsync();
        await RequireAllAsync();
    }

    public async Task RequireAllAsync()
    {
        await UntilAsync("ready", () => _nodes.All(node => node.IsReady && node.Store.FeatureLevel == FeatureLevels.Max
            && node.Reports.Own().Replica.Readable));
        foreach (ClusterNode node in _nodes)
            Assert.Equal(_buckets, (await node.Store.QueryAsync(new Query { ListBuckets = new() }, default)).Buckets.Count);
    }

    /// <summary>Starts the nodes, and writes until each journal has been cut.</summary>
    public async Task FillAsync()
    {
        await StartAsync();
        await UntilAsync("the first scrub, and a copy on the disks", () => _nodes.All(node => ScrubOf(node) is not null)
            && this[1].Jobs.States.Any(job => job.Progress?.Text.Contains("up to date on disk 1, 2") == true));

        // The disks did not exist when the replica began, so a job makes its mirrors, one after the other.
        await UntilAsync("the mirrors", () => !mirrors || this[1].Reports.Own().Replica.Copies == 3);
        while (_buckets < 45)
            await WriteAsync();
        await UntilAsync("cut journals", () => _nodes.All(node => IsCut(this[$"db-{node.Node}/journal"])));
    }

    public async Task WriteAsync()
    {
        var command = new Command { CreateBucket = new CreateBucket { Name = $"bucket-{_buckets++}" } };
        Assert.Equal(ResultCode.ResultOk, (await this[1].Store.ExecuteAsync(command, default)).Code);
    }

    /// <summary>Scrubs as the admin command does, and waits until every node has found all its copies sound.</summary>
    public async Task ScrubAsync()
    {
        await UntilAsync("the job", () => _nodes.All(node => node.Jobs.States.Any(job => job.Name == ReplicaScrub.JobName)));
        string?[] before = [.. _nodes.Select(ScrubOf)];
        await this[1].Scrubs.BeginAsync([], default);
        await UntilAsync("a clean scrub", () => _nodes.Zip(before).All(one => ScrubOf(one.First) != one.Second
            && one.First.Reports.Own().Replica is var replica && replica.Copies == replica.CopiesWanted));
    }

    /// <summary>Flips a bit in every table of a state.</summary>
    public void FlipState(string directory)
    {
        string[] tables = StoredReplica.Tables(this[$"{directory}/state"]);
        Assert.NotEmpty(tables);
        Array.ForEach(tables, table => StoredReplica.Flip(table, 0.01));
    }

    /// <summary>Takes the copies on the data disks away. A file in their place keeps the node from writing new ones.</summary>
    public void HideCopiesOnDisks()
    {
        foreach (string disk in Directory.GetDirectories(_folder.Path, "disk-?"))
        {
            Directory.Move(Path.Combine(disk, "metadata-copy"), disk + ".hidden");
            File.WriteAllText(Path.Combine(disk, "metadata-copy"), "");
        }
    }

    public async Task<string> RefusalAsync()
        => (await Assert.ThrowsAsync<NodeRefusedException>(() => this[1].Completion.WaitAsync(Patience))).Message;

    public Task UntilAsync(string what, Func<bool> holds) => _cluster.Eventually(holds, () => $"waited for: {what}", Patience);

    public async Task StopAsync()
    {
        await Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));
        _nodes.Clear();
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        await _cluster.DisposeAsync();
        _hub.Dispose();
        _folder.Dispose();
    }

    private static bool IsCut(string journal)
    {
        ulong start = 0;
        return RocksVerifier.FindDamage(() => start = JournalCheck.Read(journal).State.Log.BaseIndex) is null && start > 0;
    }

    private static string? ScrubOf(ClusterNode node)
        => node.Jobs.States.FirstOrDefault(job => job.Name == ReplicaScrub.JobName)?.Progress?.Text;
}
