using Predastore.Cluster.Tests.Alerts;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Growing;
using Predastore.Cluster.Tests.Harness;
using Predastore.Http.Admin;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Scenarios;

/// <summary>A server with four disks and 2+2 loses one, and later all of its metadata.</summary>
[Trait("Tier", "Gate")]
public sealed class DiskLossSpecs : OneServerSpecs
{
    private const int Writes = 30;

    private readonly LedgerLoad _load;

    public DiskLossSpecs(ITestOutputHelper output)
    {
        _load = LedgerLoad.Of(_server.Hosts, output);
        _server.Variables["S3D_BUCKETS"] = Workload.Bucket;
    }

    private string Disks => _server["d{1...4}"];

    [Fact]
    public async Task Lost_disk_should_send_an_alert_and_be_rebuilt()
    {
        ServerHosts hosts = _server.Hosts;
        File.WriteAllText(_server.Variables["S3D_HOCON"] = _server["node.conf"], "predastore.alert-delay = 1s");
        await using AlertHook hook = await AlertHook.StartAsync(hosts.Network.Host(254));
        await StartAsync();
        await hosts.ConfirmKeyAsync();
        await _server.TypeAsync($"admin alert add --name hook --kind webhook --address {hook.Url}/alerts");
        _server.Logs.ExpectDiskErrors();

        await _load.DuringAsync(async () =>
        {
            await _load.AckedAsync(Writes);
            Directory.Move(_server["d4"], _server["away"]);
            await _load.AckedAsync(Writes);
        });
        await _load.CheckAsync("without the fourth disk");
        await hosts.UntilAsync(
            () => hook.Of("POST /alerts").Any(message => $"{message?["problems"]}".Contains("disk-failed")), "the alert");

        await hosts.StopAsync(1);
        await StartAsync();
        await hosts.StatusAsync(1, status => status is { Health: ClusterHealth.Ok, Maintenance.Work: [] });

        // Every object now needs the rebuilt disk.
        await hosts.KillAsync(1);
        Directory.Delete(_server["d2"], recursive: true);
        Directory.Delete(_server["d3"], recursive: true);
        await StartAsync();
        await _load.CheckAsync("with the first disk and the rebuilt one");
    }

    [Fact]
    public async Task Data_disks_should_rebuild_a_store_that_has_lost_all_metadata_replicas()
    {
        await StartAsync();
        await _load.DuringAsync(() => _load.AckedAsync(Writes));
        await _server.Hosts.StopAsync(1);
        string[] journals = Directory.GetDirectories(_server[""], "journal", SearchOption.AllDirectories);
        Assert.NotEmpty(journals);
        Array.ForEach(journals, journal => Directory.Delete(Path.GetDirectoryName(journal)!, recursive: true));

        await _server.RunAsync(["recover", Disks, "--yes"]);

        await StartAsync();
        await _load.CheckAsync("after the recovery");
    }

    private async Task StartAsync()
    {
        await _server.StartAsync(Disks);
        _load.Use(_server.Client());
    }
}
