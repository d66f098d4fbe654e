using Predastore.Cluster.Tests.Growing;
using Predastore.Cluster.Tests.Harness;
using Predastore.Http.Admin;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Formation;

/// <summary>Hosts that restart with other directories than before.</summary>
public sealed class DirectoryChangeSpecs : HostsSpecs
{
    private readonly LedgerLoad _load;

    public DirectoryChangeSpecs(ITestOutputHelper output) => _load = LedgerLoad.Of(_hosts, output);

    [Fact]
    public async Task Single_server_should_move_its_only_replica_add_disks_and_start_without_its_first_one()
    {
        (string first, string all) = (_hosts.PathOf("d1"), _hosts.PathOf("d{1...3}"));
        (string ssd, string next) = (_hosts.PathOf("ssd"), _hosts.PathOf("next"));
        _hosts.Start(1, [first, "--metadata-dir", ssd, "--index-dir", ssd]);
        await WriteAndCheckAsync("a new store");
        Assert.Single(Directory.GetDirectories($"{ssd}/_predastore/indexes"));
        Assert.Contains("--advertise", (await S3dProcess.RunAsync(["token", first])).Error);

        await RestartAsync(first, "--metadata-dir", next);
        Assert.Equal([next], new[] { first, ssd, next }.Where(home => Directory.Exists($"{home}/_predastore/node-1")));

        await RestartAsync(all, _hosts.PathOf("typo/d4"));
        await _hosts.StatusAsync(1, status
            => status is { Raft.Copies: 2, Ring.Parity: 1, Maintenance.Work: [] }
            && status.Warns("typo/d4 does not exist"));
        Assert.False(Path.Exists(_hosts.PathOf("typo")));
        await Wait.UntilAsync(
            async () => (await _hosts.AdminAsync(1, "erasure", "show")).Contains("All objects use this scheme"),
            TimeSpan.FromMinutes(2), "the old objects have parity");

        _hosts.Logs.ExpectDiskErrors();
        await RestartAsync(_hosts.PathOf("d{2...3}"));
        await _hosts.StatusAsync(1, status => status.Storages.Count(disk => disk.State == "ok") == 2);

        // The first disk returns with an outdated replica.
        await RestartAsync(all);
        await _hosts.SettledAsync(1, nodes: 1);
    }

    [Fact]
    public async Task Hosts_should_add_a_disk_at_once_and_get_their_quorum_from_a_witness()
    {
        _hosts.Variables[ServerHosts.SecretVariable] = ServerHosts.Secret;
        StartBoth("d1");
        await _hosts.FormedAsync(1, 2);
        await WriteAndCheckAsync("two hosts");
        await _hosts.KillAsync(1, 2);

        StartBoth("d{1...2}", "--weight", "3");
        await _hosts.ReadyAsync(1, 2);
        _hosts.Start(3, ["--metadata-dir", _hosts.Data(3), "--join", _hosts.Address(1)]);
        await _hosts.StatusAsync(1, status => status is { Raft.VotersReachable: 3, Maintenance.Work: [] }
            && status.Storages.Count(IsAsRequested) == 4);

        await _hosts[2].KillAsync();
        await WriteAndCheckAsync("one host and the witness");

        static bool IsAsRequested(StorageStatus disk)
            => disk is { State: "ok", Unused: false, Weight: 3 } && disk.Zone == $"rack{disk.Node}";

        void StartBoth(string disks, params string[] more) => Array.ForEach([1, 2], host => _hosts.Start(
            host, [.. _hosts.Line(1, 2).Select(url => $"{url}/{disks}"), "--zone", $"rack{host}", .. more]));
    }

    [Fact]
    public async Task Wiped_host_whose_listed_hosts_are_gone_should_name_the_fix()
    {
        string fix = $"s3d server {_hosts.Data(1)} --join HOST";
        await _hosts.RefusedAsync(1, [_hosts.Data(1), "--advertise", _hosts.Address(1)], fix);
        _hosts.Start(1, _hosts.Line(1, 2));
        await _hosts.PrintsAsync(1, fix);
    }

    private async Task RestartAsync(params string[] words)
    {
        await _hosts[1].KillAsync();
        _hosts.Start(1, words);
        await WriteAndCheckAsync(string.Join(' ', words));
    }

    private async Task WriteAndCheckAsync(string step)
    {
        await _hosts.ReadyAsync(1);
        await _load.WriteAndCheckAsync(_hosts.Client(1), step);
    }
}
