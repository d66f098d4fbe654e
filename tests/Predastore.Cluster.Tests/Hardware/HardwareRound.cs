using System.Diagnostics;
using Amazon.S3;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Nodes;
using Predastore.Cluster.Tests.Harness;
using Predastore.Http.Admin;
using Predastore.Testing;

namespace Predastore.Cluster.Tests.Hardware;

/// <summary>One case of the hardware sweep: a new store, one fault under load, and the recovery.</summary>
internal sealed class HardwareRound(HardwareCase test, HardwareStore store, HardwareLoad load, Random random)
{
    private static readonly TimeSpan StatusLimit = TimeSpan.FromSeconds(60);

    private readonly List<string> _steps = [];
    private int _disk;

    /// <summary>The steps so far with their seconds. One that failed has none.</summary>
    public string Progress
        => $"disk {_disk}, {load.Succeeded} requests ok, {load.Failures.Count} failed; {string.Join(", ", _steps)}";

    private int Parity => test.Layout.Parity;

    public async Task RunAsync()
    {
        await StepAsync("start", StartAsync);
        await load.DuringAsync(async () =>
        {
            await StepAsync("status", BreakAsync);
            await StepAsync("clients", Parity > 0 ? load.SucceedsAsync : MeetFaultAsync);
            if (Parity > 0 && !test.IsFull)
                await StepAsync("rebuild", () => store.WaitForAsync(IsRebuilt));
            if (test.RepairsReplica)
                await StepAsync("voters", () => store.WaitForAsync(HasAllVoters));
        });
        JudgeFailures();
        if (test.IsFull)
            await StepAsync("read", ReadWhileFullAsync);
        else if (Parity > 0)
            await StepAsync("more faults", ReadWithMoreFaultsAsync);
        await StepAsync("recovery", RecoverAsync);
        JudgeFailures();
        await StepAsync("restart", RestartWithoutOthersAsync);
    }

    private async Task StepAsync(string name, Func<Task> step)
    {
        long began = Stopwatch.GetTimestamp();
        _steps.Add(name);
        await step();
        _steps[^1] += $" {Stopwatch.GetElapsedTime(began).TotalSeconds:0} s";
    }

    private async Task StartAsync()
    {
        Assert.Null(await store.Drives.MountAsync());
        await store.StartAsync();
        await store.WaitForAsync(now => HardwareStore.IsWhole(now) && now.FeatureLevel == now.Nodes.Max(node => node.LevelMax));
        if (test.Layout.SetsScheme)
        {
            await store.Hosts.AdminAsync(
                1, "erasure", "set", "--data", $"{test.Layout.Data}", "--parity", $"{Parity}", "--allow-reduced-redundancy");
        }

        await load.FillAsync();
        ClusterStatus status = await store.WaitForAsync(HardwareStore.IsWhole);
        Assert.Equal((test.Layout.Data, Parity), (status.Ring.Data, status.Ring.Parity));
        _disk = Others().First(disk => store.RoleOf(disk, status) == test.Role);
    }

    private async Task BreakAsync()
    {
        await Poll.UntilAsync(() => load.Succeeded >= 10, StatusLimit);
        await store.Drives.BeginAsync(_disk, test.Fault);
        await store.WaitForAsync(ShowsFault, StatusLimit);
    }

    private bool ShowsFault(ClusterStatus status)
    {
        Assert.False(
            status.Storages.Any(disk => disk.State == DiskStates.Fenced && (test.IsFull || disk.Id != _disk)),
            $"a working disk is shown as failed: {status.Describe()}");
        string state = test.IsFull ? DiskStates.Full : DiskStates.Fenced;
        return status.Storages.All(disk => disk.State == (disk.Id == _disk ? state : DiskStates.Ok))
            && ClusterHealth.IsAtLeast(status.Health, ClusterHealth.Degraded)
            && status.Warnings.Any(warning => warning.Contains($"Disk {_disk} ", StringComparison.OrdinalIgnoreCase));
    }

    private bool IsRebuilt(ClusterStatus status) => ShowsFault(status)
        && status.Redundancy?.DisksSpared == test.Layout.SparedAfterFailure && !(status.Raft.Copies < status.Raft.CopiesWanted);

    private bool HasAllVoters(ClusterStatus status) => status.Raft is { Voters: 3, VotersReachable: 3 } && IsRebuilt(status)
        && Others().Any(disk => test.Layout.HostOf(disk) == test.Layout.HostOf(_disk) && store.Drives.HasJournal(disk));

    private Task MeetFaultAsync()
        => Poll.UntilAsync(() => load.Failures.Any(failure => failure.Verb == HttpVerb.PUT), StatusLimit, "an upload is refused");

    private void JudgeFailures()
    {
        string[] wrong = [.. load.Failures.Where(failure => !IsAllowed(failure)).Select(failure => $"{failure}")];
        Assert.True(wrong.Length == 0, $"{wrong.Length} wrong responses: {string.Join(" | ", wrong.Distinct().Take(4))}");
    }

    // With redundancy a request may fail only while the metadata changes over, and only with a status that clients retry.
    private bool IsAllowed(FailedRequest failure) => test.IsFull
        ? Parity == 0 && failure is { Verb: HttpVerb.PUT, Status: 507 }
        : test.Role != DiskRole.Data && failure.Status == 503;

    private async Task ReadWhileFullAsync()
    {
        await load.CheckAsync();
        await store.WaitForAsync(ShowsFault, StatusLimit);
    }

    // Proves the redundancy that the status reports. Two failed replicas of three are beyond it.
    private async Task ReadWithMoreFaultsAsync()
    {
        ClusterStatus status = await store.WaitForAsync(IsRebuilt);
        bool sparesReplicas = test.Layout.Hosts > 1 && test.Role != DiskRole.Data;

        // While a voter is being replaced, the others may get mirrors on their remaining disks.
        int[] more = [.. Others().Where(disk => !sparesReplicas || !store.HasReplica(disk))
            .OrderBy(disk => sparesReplicas && store.RoleOf(disk, status) != DiskRole.Data).Take(test.Layout.SparedAfterFailure)];
        Assert.Equal(test.Layout.SparedAfterFailure, more.Length);
        _steps[^1] += $" on {string.Join('+', more)}";
        await Task.WhenAll(more.Select(disk => store.Drives.BeginAsync(disk, DriveFault.ReadErrors)));
        await load.CheckAsync();
        await Task.WhenAll(more.Select(disk => store.Drives.EndAsync(disk, DriveFault.ReadErrors)));
    }

    private async Task RecoverAsync()
    {
        await store.Drives.EndAsync(_disk, test.Fault);
        await store.WaitForAsync(
            status => status.Storages.All(disk => disk.State is DiskStates.Ok or DiskStates.Healing), StatusLimit);
        await load.DuringAsync(load.SucceedsAsync);
        await store.WaitForAsync(status => HardwareStore.IsWhole(status) && status.Redundancy?.DisksSpared >= Parity);
        CensusResult census = await store.Hosts.CensusAsync();
        Assert.True(census.Named > 0 && census.Present == census.Named, $"{census}");
    }

    // Proves that the recovered disk holds its share, and that nothing was only in memory.
    private async Task RestartWithoutOthersAsync()
    {
        await store.Hosts.KillAllAsync();
        int[] lost = [.. Others().Take(Parity)];
        _steps[^1] += lost.Length > 0 ? $" without {string.Join('+', lost)}" : "";
        await Task.WhenAll(lost.Select(store.Drives.ReplaceAsync));
        await store.StartAsync();
        await load.CheckAsync();
    }

    private IEnumerable<int> Others() => test.Layout.Disks.Where(disk => disk != _disk).OrderBy(_ => random.Next());
}
