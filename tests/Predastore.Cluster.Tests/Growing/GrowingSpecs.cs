using System.Text.RegularExpressions;
using Amazon.Runtime;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Harness;
using Predastore.Http.Admin;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Growing;

/// <summary>From one machine to five, with a cluster file and <c>s3d grow</c>.</summary>
[Collection(Paired.First)]
public sealed class GrowingSpecs : IDisposable
{
    private readonly OneServer _server = new();
    private readonly ServerHosts _hosts = new();
    private readonly SetupFolder _folder;
    private readonly LedgerLoad _load;

    public GrowingSpecs(ITestOutputHelper output)
    {
        (_folder, _load) = (new SetupFolder(_hosts), LedgerLoad.Of(_server.Hosts, output));
        _server.Variables["S3D_BUCKETS"] = Workload.Bucket;
    }

    /// <summary>Short enough for every run.</summary>
    [Fact]
    public async Task Grow_finish_should_let_three_hosts_survive_the_loss_of_the_first()
    {
        await _server.StartAsync(_server["data"]);
        await _load.WriteAsync(30, _server.Client());
        await GrowAsync(_server["data"], "--host", _hosts.Address(2), _hosts.Address(3));
        await _server.Process.KillAsync();

        Array.ForEach([1, 2, 3], node => _folder.Start(node));
        await GrowFinishAsync("2+1");
        await SettledAsync(data: 2, parity: 1);
        await _hosts.KillAsync(1);
        await _folder.ReadyAsync(2);
        _load.Use(_hosts.Client(2), _hosts.Client(3));
        await _load.CheckAsync("three hosts, the first one killed");
    }

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task One_disk_should_grow_to_three_hosts_and_to_five()
    {
        await _server.StartAsync(_server["data"]);
        string user = await _server.AskAsync("admin", "user", "add", "--name", "ann", "--may-write", Workload.Bucket);
        var ann = new BasicAWSCredentials(Regex.Match(user, @"\b[A-Z0-9]{20}\b").Value, Regex.Match(user, @"[\w+/]{40}").Value);
        await ServeAndGrowAsync(_server["data"], "--host", _hosts.Address(2), _hosts.Address(3));

        await FinishAsync([1, 2, 3], data: 2, parity: 1);
        await _hosts.KillAsync(1);
        _load.Use(_hosts.Client(2), _hosts.Client(3, credentials: ann));
        await _load.CheckAsync("three hosts, the first one killed");
        _server.Launch(_server["data"]);
        Assert.Contains("this store is part of a cluster now", await _server.Hosts.FailureAsync(1));

        await _folder.MakeAsync(null, "grow", "--host", _hosts.Address(4), _hosts.Address(5));
        await FinishAsync([1, 4, 5], data: 3, parity: 2);
        await _hosts.KillAsync(2, 3);
        _load.Use(_hosts.Client(1), _hosts.Client(4), _hosts.Client(5, credentials: ann));
        await _load.CheckAsync("five hosts, two of the old ones killed");
    }

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Machine_with_two_disks_should_get_a_second_one_and_a_voter()
    {
        await _server.StartAsync(_server["d{1...2}"]);
        await ServeAndGrowAsync(_server["d{1...2}"], "--host", _hosts.Address(2), "--voter", _hosts.Address(3));

        await FinishAsync([1, 2, 3], data: 1, parity: 1);
        await _hosts.StatusAsync(1, _ => !Directory.Exists(_server["d2/_predastore/disk/metadata"]));
        await _hosts.KillAsync(1);
        _load.Use(_hosts.Client(2), _hosts.Client(3));
        await _load.CheckAsync("two hosts and a voter, the first host killed");
    }

    public void Dispose()
    {
        _hosts.Dispose();
        _server.Dispose();
    }

    private Task GrowAsync(string folders, params string[] flags)
        => _folder.MakeAsync(_server.Variables, ["grow", "--server", folders, "--as", _hosts.Address(1), .. flags]);

    private async Task ServeAndGrowAsync(string folders, params string[] flags)
    {
        _load.Use(_server.Client());
        await _load.DuringAsync(async () =>
        {
            await _load.AckedAsync(200);
            await GrowAsync(folders, flags);
        });
        await _load.CheckAsync("one machine");
        await _server.Process.KillAsync();
    }

    private async Task FinishAsync(int[] fresh, int data, int parity)
    {
        Array.ForEach(fresh, node => _folder.Start(node));
        await _folder.ReadyAsync(1);
        _load.Use(_hosts.Client(1));
        await _load.DuringAsync(async () =>
        {
            await GrowFinishAsync($"{data}+{parity}");
            await _load.AckedAsync(100);
            await SettledAsync(data, parity);
        });
    }

    // It may take longer than an ordinary command may.
    private async Task GrowFinishAsync(string shards)
    {
        string[] line = ["grow", "finish", "--config", _folder.Config, "--shards", shards, "--timeout", "120"];
        _hosts.StartLine(0, line, null, null, variables: []);
        await _hosts.UntilAsync(() => _hosts[0].HasExited, "the end of the command");
        Assert.True(_hosts[0].ExitCode == 0, _hosts.Tails);
    }

    private Task SettledAsync(int data, int parity)
        => _hosts.StatusAsync(_hosts.Gateway, status => (status.Ring.Data, status.Ring.Parity) == (data, parity)
            && status is { Health: ClusterHealth.Ok, Maintenance.Work: [], Redundancy.Levels: [var worst, ..] }
            && worst.Hosts == parity);
}
