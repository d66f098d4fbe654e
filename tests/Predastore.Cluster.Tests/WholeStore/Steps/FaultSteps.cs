using Predastore.Cluster.Tests.Hardware;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Links;
using Predastore.Cluster.Tests.WholeStore.Checks;
using Predastore.Cluster.Tests.WholeStore.Model;
using Predastore.Cluster.Tests.WholeStore.Servers;

namespace Predastore.Cluster.Tests.WholeStore.Steps;

/// <summary>
/// Steps that begin and end faults. One lasts at a time. Until the store has healed, all hit the same host of a cluster or the
/// same disk of a single server, which is what every deployment with parity must survive.
/// </summary>
internal static class FaultSteps
{
    public static readonly Operation[] All =
    [
        new("kill", 2, KillAsync) { Seconds = 8 },
        new("pause", 1, PauseAsync) { Seconds = 8 },
        new("broken link", 6, BreakLinkAsync) { Seconds = 4, Percent = 70, Fits = deployment => deployment.Hosts > 1 },
        new("failing disk", 2, FailDiskAsync) { Seconds = 15, Percent = 35 },
        new("full disks", 1, FillDisksAsync) { Seconds = 10, Percent = 30 },
        new("lost disk", 1, LoseDiskAsync) { Seconds = 15, Percent = 30, Fits = IsRedundant },
        new("bit rot", 1, RotAsync) { Seconds = 8, Percent = 30, Fits = IsRedundant },
        new("power cut", 1, CutPowerAsync) { Seconds = 15, Percent = 25, Fits = deployment => deployment.FileSystem != "btrfs" },
        new("end fault", 3, EndAsync) { Percent = 100 },
        new("check status", 2, CheckStatusAsync) { Percent = 70 },
    ];

    private static bool IsRedundant(Deployment deployment) => deployment.Hosts * deployment.Disks >= 3;

    private static async Task<(Member Host, int Drive)> VictimAsync(Run run, int recoverySeconds = Fault.HostSeconds)
    {
        Trouble trouble = run.Site.Trouble;
        await trouble.EndFaultAsync();
        if (trouble.Victim is not null && run.Random.Chance(30))
            await run.Gateway.HealAsync();
        Member host = trouble.Victim?.Host ?? run.Random.Any(run.Site.Hosts)!;
        trouble.Victim = (host, trouble.Victim?.Drive is > 0 and int drive ? drive : run.Random.Any(host.Drives));
        if (run.Minio is { Lost: [.., int lost] } files
            && !files.Survives(run.Site.IsCluster ? host.Drives : [trouble.Victim.Value.Drive]))
        {
            // Nothing heals MinIO's files, so the fault must hit what has already lost them.
            await run.Gateway.HealAsync();
            trouble.Victim = (run.Site.Hosts.Single(one => one.Drives.Contains(lost)), lost);
        }

        trouble.Disturb(recoverySeconds);
        return trouble.Victim.Value;
    }

    // The next steps meet the fault as it begins, or after the store has had some time to notice it.
    private static async Task<bool> BeginAsync(Run run, string what, Fault fault, Func<Task> begin)
    {
        (int seconds, int delayMs) = (run.Random.Of(0, 0, 0, 0, 1, 4, 8, 16), run.Random.Next(60));
        run.Log($"{what}; the steps go on after {seconds} s");
        run.Site.Trouble.Fault = fault;
        if (fault.EvictsHistory)
            run.Model.Moments.Clear();
        run.Site.Trouble.Onset = Task.Run(async () =>
        {
            await Task.Delay(delayMs);
            await begin();
        });
        await Task.Delay(TimeSpan.FromSeconds(seconds));
        return seconds < 4 || await CheckStatusAsync(run);
    }

    private static async Task<bool> KillAsync(Run run)
    {
        (Site site, Member host, bool isOrderly) = (run.Site, (await VictimAsync(run)).Host, run.Random.Chance(20));
        Func<Task> stop = () => site.StopAsync(host, isOrderly), start = () => site.StartAsync(host);
        return await InterruptAsync(run, $"host {host.Number} is {(isOrderly ? "stopped" : "killed")}", host, stop, start);
    }

    private static async Task<bool> PauseAsync(Run run)
    {
        (Site site, Member host) = (run.Site, (await VictimAsync(run)).Host);
        return await InterruptAsync(
            run, $"host {host.Number} is paused", host, () => Task.Run(site[host].Freeze), () => Task.Run(site[host].Thaw));
    }

    // Nothing serves for a single server, so it returns by itself.
    private static Task<bool> InterruptAsync(Run run, string what, Member host, Func<Task> begin, Func<Task> end)
    {
        int pauseMs = run.Random.Of(0, 1000, 5000);
        return run.Site.IsCluster ? BeginAsync(run, what, new Fault(host, Service.Whole, end), begin)
            : BeginAsync(run, what, new Fault(host, Service.Whole, () => Task.CompletedTask), async () =>
            {
                await begin();
                await Task.Delay(pauseMs);
                await end();
            });
    }

    private static async Task<bool> BreakLinkAsync(Run run)
    {
        if (!run.Site.IsCluster)
            return false;
        Member host = (await VictimAsync(run)).Host;
        int other = run.Random.Any(run.Site.Hosts.Where(one => one != host))!.Number;
        LinkFault link = run.Random.Any([LinkFault.Host, LinkFault.Host, LinkFault.DataPort, .. LinkFault.All])!;
        var fault = new Fault(host, Service.Whole, run.Machines.Network.RepairAsync) { IsOfNetwork = true };
        return await BeginAsync(
            run, $"host {host.Number} loses packets: {link.Name}{(link.IsOneLink ? $" (host {other})" : "")}", fault,
            () => run.Machines.Network.DropAsync(link.At(host.Number, other)));
    }

    private static async Task<bool> FailDiskAsync(Run run)
    {
        (Member host, int drive) = await VictimAsync(run, Fault.DriveSeconds);
        DriveFault kind = run.Random.Any(Enum.GetValues<DriveFault>().Where(one => run.Deployment.FileSystem != "btrfs"
            || one is not (DriveFault.Shutdown or DriveFault.ReadOnly or DriveFault.NoInodes)));
        // A node cannot open such a disk, so it must not be restarting.
        await run.Gateway.ReadyAsync(host);
        run.Machines.Hosts.Logs.ExpectDiskErrors();
        bool evicts = kind is DriveFault.NoSpace or DriveFault.NoInodes;
        Service service = run.Site.IsRedundant ? Service.Whole : Service.None;
        var fault = new Fault(host, service, () => run.Machines.Drives.EndAsync(drive, kind)) { EvictsHistory = evicts };
        return await BeginAsync(
            run, $"drive {drive} of host {host.Number}: {kind}", fault, () => run.Machines.Drives.BeginAsync(drive, kind));
    }

    // Another program takes all space, which may evict the rewind history.
    private static async Task<bool> FillDisksAsync(Run run)
    {
        await run.Gateway.HealAsync();
        await VictimAsync(run, Fault.DriveSeconds);
        int[] drives = [.. run.Site.Hosts.SelectMany(host => host.Drives)];
        run.Machines.Hosts.Logs.ExpectDiskErrors();
        Task EachAsync(Func<int, DriveFault, Task> action)
            => Task.WhenAll(drives.Select(drive => action(drive, DriveFault.NoSpace)));

        // A copy-on-write file system may not keep the space that the databases have reserved for deletions.
        Service service = run.Deployment.FileSystem == "btrfs" ? Service.Reads : Service.ReadsAndDeletes;
        var fault = new Fault(null, service, () => EachAsync(run.Machines.Drives.EndAsync)) { EvictsHistory = true };
        return await BeginAsync(run, "all disks fill up", fault, () => EachAsync(run.Machines.Drives.BeginAsync));
    }

    private static async Task<bool> LoseDiskAsync(Run run)
    {
        if (!run.Site.IsRedundant)
            return false;
        (Member host, int drive) = await VictimAsync(run, Fault.DriveSeconds);
        await run.Gateway.ReadyAsync(host);
        run.Log($"drive {drive} of host {host.Number} is replaced with an empty one");
        await run.Site.StopAsync(host, isOrderly: false);
        await run.Machines.Drives.ReplaceAsync(drive);
        run.Minio?.Lose(drive);
        await run.Site.StartAsync(host);
        run.Site.Trouble.NeedsScrub = true;
        return true;
    }

    private static async Task<bool> RotAsync(Run run)
    {
        if (!run.Site.IsRedundant)
            return false;
        (Member host, int drive) = await VictimAsync(run, Fault.DriveSeconds);
        run.Log($"bytes change in the segments of drive {drive} of host {host.Number}");
        run.Machines.Hosts.Logs.ExpectDiskErrors();
        foreach (FileInfo segment in run.Machines.Drives.Segments(drive).Where(file => file.Exists && file.Length > 8 * Dice.KiB))
        {
            for (int places = run.Random.Of(1, 5, 20); places > 0; places--)
                LiveExtents.Overwrite(segment.FullName, run.Random.NextInt64(segment.Length / 2), "rot"u8);
        }

        run.Site.Trouble.NeedsScrub = true;
        return true;
    }

    // All file systems lose what was not synced, and all hosts restart.
    private static async Task<bool> CutPowerAsync(Run run)
    {
        await run.Gateway.HealAsync();
        await VictimAsync(run, Fault.DriveSeconds);
        (Site site, Drives drives) = (run.Site, run.Machines.Drives);
        int[] all = [.. site.Hosts.SelectMany(host => host.Drives)];
        run.Machines.Hosts.Logs.ExpectDiskErrors();
        return await BeginAsync(run, "the power fails", new Fault(null, Service.Whole, run.Gateway.ReadyAsync), async () =>
        {
            site.Hosts.ForEach(host => site[host].Freeze());
            await Task.WhenAll(all.Select(drive => drives.BeginAsync(drive, DriveFault.Shutdown)));
            await BackupSteps.KillAllAsync(site);
            foreach (int drive in all)
                await drives.EndAsync(drive, DriveFault.Shutdown);
            foreach (Member host in site.Hosts)
                await site.StartAsync(host);
        });
    }

    private static async Task<bool> EndAsync(Run run)
    {
        await (run.Site.Trouble.Fault is null && !run.Site.Trouble.IsCalm && run.Random.Chance(50)
            ? run.Gateway.HealAsync()
            : run.Site.Trouble.EndFaultAsync());
        return false;
    }

    private static async Task<bool> CheckStatusAsync(Run run)
    {
        await run.Site.Trouble.Onset;
        await run.Gateway.RequireTruthAsync(
            run.Site.Trouble.Fault is { IsOfNetwork: true, Host: { } host } && run.Random.Chance(70)
            ? host
            : run.Random.Any(run.Site.Healthy)!);
        return true;
    }
}
