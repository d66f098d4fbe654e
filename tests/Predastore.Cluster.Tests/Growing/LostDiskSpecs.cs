using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Harness;
using Predastore.Http.Admin;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Growing;

/// <summary>One machine with four disks and 2+2 loses disks, and with them copies of its metadata and keys.</summary>
[Collection(Alone.Name)]
public sealed class LostDiskSpecs : OneServerSpecs
{
    private static readonly (int, int)[] Pairs = [(1, 2), (1, 3), (1, 4), (2, 3), (2, 4), (3, 4)];

    private readonly LedgerLoad _load;

    public LostDiskSpecs(ITestOutputHelper output)
    {
        _load = LedgerLoad.Of(_server.Hosts, output);
        _server.Logs.ExpectDiskErrors();
        _server.Variables["S3D_BUCKETS"] = Workload.Bucket;
    }

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Server_should_lose_nothing_with_any_two_disks()
    {
        await StartServerAsync();
        foreach ((int one, int other) in Pairs)
        {
            await WriteUntilKilledAsync(_server.Process.KillAsync);
            Wipe($"d{one}", $"d{other}");
            await StartServerAsync();
            await _load.CheckAsync($"disks {one} and {other} wiped");
            await ServerIsWholeAsync();
        }
    }

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Server_should_go_on_without_its_first_disk_and_not_trust_it_afterwards()
    {
        await StartServerAsync();
        await _load.DuringAsync(async () =>
        {
            await _load.AckedAsync(100);
            Directory.Move(_server["d1"], _server["away"]);
            await _load.AckedAsync(200);
        });
        await _load.CheckAsync("the first disk has vanished");
        await WriteUntilKilledAsync(_server.Process.KillAsync);

        Directory.Move(_server["away"], _server["d1"]);
        await StartServerAsync();
        await _load.CheckAsync("it is back");
        await ServerIsWholeAsync();
    }

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Host_of_setup_should_lose_nothing_with_its_system_disk_or_any_two_others()
    {
        ServerHosts hosts = _server.Hosts;
        var folder = new SetupFolder(hosts);
        await folder.MakeAsync(
            null, ["setup", "--host", hosts.Address(1), "--disk", .. Enumerable.Range(1, 4).Select(n => _server[$"d{n}"])]);
        folder.Start(1);
        await folder.ReadyAsync(1);
        await hosts.Client(1).PutBucketAsync(Workload.Bucket);
        _load.Use(hosts.Client(1));

        foreach (string[] lost in Pairs.Select(pair => new[] { $"d{pair.Item1}", $"d{pair.Item2}" }).Prepend(["node-1"]))
        {
            await WriteUntilKilledAsync(() => hosts.KillAsync(1));
            Wipe(lost);
            folder.Start(1);
            await folder.ReadyAsync(1);
            await _load.CheckAsync($"{string.Join(" and ", lost)} wiped");
            await hosts.StatusAsync(1, status => status is { Health: ClusterHealth.Ok, Maintenance.Work: [] });
        }
    }

    private async Task StartServerAsync()
    {
        await _server.StartAsync(_server["d{1...4}"]);
        await _server.Hosts.ConfirmKeyAsync();
        _load.Use(_server.Client());
    }

    private Task ServerIsWholeAsync() => Wait.UntilAsync(
        async () => await _server.AskAsync("status") is var status
            && status.Contains("health: ok", StringComparison.Ordinal)
                && status.Contains("3 of 3 copies", StringComparison.Ordinal),
        OneServer.Limit, "all is healed");

    private Task WriteUntilKilledAsync(Func<Task> kill) => _load.DuringAsync(async () =>
    {
        await _load.AckedAsync(100);
        await kill();
    });

    private void Wipe(params string[] folders)
    {
        foreach (string folder in folders)
            Directory.Delete(_server[folder], recursive: true);
    }
}
