using System.Diagnostics;
using Predastore.Cluster.Tests.Growing;
using Predastore.Cluster.Tests.Hardware;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Upgrades;
using Predastore.Http.Admin;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Formation;

/// <summary>The life of a store, under load and with a ledger. No command is repeated, and the test runs no other ones.</summary>
public sealed class LifecycleSpecs(ITestOutputHelper output) : IDisposable
{
    private readonly DriveHosts _rack = new();
    private readonly Stopwatch _clock = Stopwatch.StartNew();

    private ServerHosts Hosts => _rack.Hosts;

    private LedgerLoad Load => field ??= LedgerLoad.Of(Hosts, output, pause: TimeSpan.FromMilliseconds(100));

    [SkippableFact]
    public async Task Store_should_grow_from_one_disk_and_outlive_its_hardware()
    {
        await MountAsync();
        _rack.Start(1);
        await HealthyAsync(1);
        await StepAsync("one disk", 1, () => Task.CompletedTask);
        await StepAsync("four disks", 1, () => AddDisksAsync(1));
        await StepAsync("three hosts", 1, async () =>
        {
            _rack.Options[1] = ["--advertise", Hosts.Address(1)];
            await _rack.RestartAsync(1);
            Join(2, member: 1);
            Join(3, member: 1);
            await HealthyAsync(1, 2, 3);
        });
        await LiveAsync();
    }

    [SkippableTheory]
    [InlineData("formed", OlderPrograms.Last)]
    [InlineData("file", OlderPrograms.Last)]
    [InlineData("formed", OlderPrograms.LevelFour)]
    [InlineData("file", OlderPrograms.LevelFour)]
    [Trait("Tier", "Long")]
    public async Task Cluster_of_an_older_release_should_outlive_its_hardware(string kind, string release)
    {
        string old = OlderPrograms.Require(release);
        await MountAsync();
        (_rack.Disks[1], _rack.HasList) = ([1, 2], kind == "formed");
        if (kind == "file")
            await _rack.SetUpFileAsync(old);
        Array.ForEach([1, 2, 3], host => _rack.Start(host, old));
        await HealthyAsync(1, 2, 3);
        await Hosts.StatusAsync(1, status => status.FeatureLevel == status.Nodes[0].LevelMax);
        await StepAsync("the upgrade", 1, async () =>
        {
            foreach (int host in (int[])[3, 2, 1])
            {
                await _rack.RestartAsync(host);
                await HealthyAsync(1, 2, 3);
            }

            await AdminAsync("upgrade", "finish");
        });
        await StepAsync("four disks", 2, () => AddDisksAsync(1, 2, 3));
        await LiveAsync();
    }

    public void Dispose() => _rack.Dispose();

    private async Task MountAsync()
    {
        string? why = await _rack.Drives.MountAsync();
        Skip.If(why is not null, $"It needs root and loop devices: {why}");
    }

    private async Task LiveAsync()
    {
        await StepAsync("a fourth host", 2, async () =>
        {
            string token = await _rack.RunAsync(["token", .. _rack.Target(2)]);
            Join(4, member: 2, "--token", token);
            await HealthyAsync(1, 2, 3, 4);
        });
        await StepAsync("metadata on another drive", 4, async () =>
        {
            _rack.HostWithSsd = 1;
            await _rack.RestartAsync(1);
            await HealthyAsync(1, 2, 3, 4);
            Assert.True(_rack.Drives.HasJournal(DriveHosts.Ssd));
        });
        await RebalancedAsync();
        await StepAsync("a dead metadata drive", 4, LoseDriveAsync);
        await StepAsync("a rolled-back host", 4, async () =>
        {
            await _rack.SnapshotAsync(2);
            await Load.AckedAsync(30);
            await _rack.RollBackAsync(2);
            _rack.Start(2);
            await HealthyAsync(1, 2, 3, 4);
        });
        await StepAsync("the founder retired", 3, async () =>
        {
            // With this scheme, one of the three remaining hosts has every object.
            await AdminAsync("erasure", "set", "--data", "1", "--parity", "2", "--allow-reduced-redundancy");
            CommandResult begun = await Hosts.TryAsync(2, "admin", "node", "remove", "--node", "1", "--timeout", "1");
            Assert.True(begun.ExitCode is 0 or 6, begun.Error);
            await Hosts.UntilAsync(() => Hosts[1].HasExited, "the end of the founder");
            await HealthyAsync(2, 3, 4);
        });
        await StepAsync("a new master key", 2, async () =>
        {
            string old = Assert.Single((await HealthyAsync(2, 3, 4)).MasterKeys!.Keys).Id;
            await AdminAsync(["master-key", "rotate", "--save-to", Hosts.PathOf("saved.key"), .. _rack.Proof(2)]);
            await Hosts.StatusAsync(2, status => status.MasterKeys?.Keys is [var only] && only.Id != old);
        });
        await RecoverAsync();
    }

    private async Task AddDisksAsync(params int[] hosts)
    {
        _rack.Disks[1] = [1, 2, 3, 4];
        await _rack.RestartAsync(1);
        await HealthyAsync(hosts);
        await Hosts.StatusAsync(1, status => status.Ring.Parity > 0);
    }

    private async Task LoseDriveAsync()
    {
        int drive = _rack.Disks[3].First(_rack.Drives.HasJournal);
        Hosts.Logs.ExpectDiskErrors();
        await _rack.Drives.BeginAsync(drive, DriveFault.Shutdown);
        await Hosts.StatusAsync(2, status => status.Storages.Any(disk => disk.State != "ok"));

        // A cluster file names the one path of the replica, so there it waits for the new drive.
        if (!_rack.HasFile)
        {
            await Hosts.StatusAsync(2, status => status.Raft.VotersReachable == 3
                && _rack.Disks[3].Except([drive]).Any(_rack.Drives.HasJournal));
        }

        await _rack.Drives.ReplaceAsync(drive);
        await HealthyAsync(1, 2, 3, 4);
    }

    // The load pauses, because a write that only the two lost voters have seen is lost with them.
    private async Task RecoverAsync()
    {
        await HealthyAsync(2, 3, 4);
        await RebalancedAsync();
        await Task.WhenAll(_rack.WipeAsync(3), _rack.WipeAsync(4));
        await Hosts[2].TerminateAsync();
        output.WriteLine(await _rack.RunAsync(["recover", .. _rack.Target(2), "--yes"]));
        _rack.Start(2);
        if (_rack.HasFile || _rack.HasList)
            _rack.Start(3);
        else
            Join(3, member: 2);
        Join(4, member: 2);
        await HealthyAsync(2, 3, 4);
        await StepAsync("the recovery", 4, () => Task.CompletedTask);

        // The store serves without this, but it does not rebalance.
        await AdminAsync("recovery", "resume");
        await RebalancedAsync();
        await Hosts[2].KillAsync();
        await Hosts.StatusAsync(3, status => status.Raft is { Leader: not null, VotersReachable: 2 });
        await Load.CheckAsync("with only the rebuilt hosts");
    }

    private void Join(int host, int member, params string[] more)
    {
        _rack.Options[host] = ["--join", Hosts.Address(member), .. more];
        _rack.Start(host);
    }

    private async Task AdminAsync(params string[] words)
        => output.WriteLine(await _rack.RunAsync(["admin", .. words, "--endpoint", Hosts.Url(2)]));

    private async Task StepAsync(string name, int gateway, Func<Task> step)
    {
        Load.Use(Hosts.Client(gateway));
        await Load.DuringAsync(async () =>
        {
            await Load.AckedAsync(5);
            await step();
            await Load.AckedAsync(10);
        });
        await Load.CheckAsync($"{_clock.Elapsed.TotalSeconds:0} s, {name}");
    }

    // Older objects have the new redundancy only afterwards.
    private Task<ClusterStatus> RebalancedAsync() => Hosts.StatusAsync(2, status => status.Maintenance.Work.Count == 0);

    /// <summary>Waits until exactly these hosts serve with all their disks and voters. Rebalancing may continue.</summary>
    private async Task<ClusterStatus> HealthyAsync(params int[] hosts)
    {
        int voters = Math.Min(3, hosts.Length), disks = hosts.Sum(host => _rack.Disks[host].Length);
        await Hosts.WaitReadyAsync(hosts);
        return await Hosts.StatusAsync(hosts[0], status
            => status is { Health: "ok" or "warning", Maintenance.HealBacklog: 0 }
            && (status.Nodes.Count, status.Raft.Voters, status.Raft.VotersReachable) == (hosts.Length, voters, voters)
            && status.Storages.Count(disk => disk is { State: "ok", Unused: false }) == disks);
    }
}
