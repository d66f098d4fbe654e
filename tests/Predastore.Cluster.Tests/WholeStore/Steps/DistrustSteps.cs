using System.Text.Json.Nodes;
using Predastore.Cluster.Tests.Hardware;
using Predastore.Cluster.Tests.WholeStore.Checks;
using Predastore.Cluster.Tests.WholeStore.Client;
using Predastore.Cluster.Tests.WholeStore.Model;
using Predastore.Cluster.Tests.WholeStore.Servers;
using Predastore.Testing;

namespace Predastore.Cluster.Tests.WholeStore.Steps;

/// <summary>Steps that take the status at its word: when it says that a host or a disk may fail, one does.</summary>
internal static class DistrustSteps
{
    // How long a step waits for the status to promise a spare.
    private const int PatienceSeconds = 15;

    // Enough log entries that a replica without them needs a snapshot. Objects of this size are stored in the metadata.
    private const int Objects = 13_000, ObjectBytes = 4000;

    public static readonly Operation[] All =
    [
        new("use the spare", 3, UseSpareAsync) { Seconds = 10, Percent = 60, Fits = one => one.Hosts * one.Disks >= 3 },
        new("replica needs a snapshot", 4, SnapshotAsync)
        {
            NeedsHealth = true, Seconds = 40, Percent = 100, Fits = one => one.HasMetadataDisks,
        },
    ];

    private static async Task<bool> UseSpareAsync(Run run)
    {
        Trouble trouble = run.Site.Trouble;
        await trouble.Onset;

        // The store cannot know of rot before a scrub. Nothing heals MinIO's files, and the status of a migration says so.
        if (run.Minio is not null || !run.Site.IsRedundant)
            return false;
        if (trouble.NeedsScrub)
            await run.Gateway.HealAsync();

        // A drive that fails only some calls may go unnoticed until it is needed, so the fault ends first.
        await trouble.EndFaultAsync();
        return await TakeAtItsWordAsync(run, "the status promises too much");
    }

    // Its first promise counts, so the store has no time to finish healing.
    private static async Task<bool> TakeAtItsWordAsync(Run run, string failure)
    {
        (Site site, Fault? lasting) = (run.Site, run.Site.Trouble.Fault);
        Member witness = run.Gateway.Spared();
        DateTime end = DateTime.UtcNow.AddSeconds(PatienceSeconds);
        JsonNode? status;
        while (!HasSpare(site, status = await run.Gateway.StatusAsync(witness)) && DateTime.UtcNow < end)
            await Task.Delay(100);
        if (!HasSpare(site, status))
            return false;

        run.Log($"the status has a spare: {status!["raft"]!.ToJsonString()} {status["redundancy"]!.ToJsonString()}");
        Fault second = site.IsCluster ? await FailHostAsync(run) : await FailDriveAsync(run);
        site.Trouble.Fault = second with
        {
            EndAsync = async () =>
            {
                await second.EndAsync();
                await (lasting?.EndAsync() ?? Task.CompletedTask);
            },
        };
        try
        {
            await run.Gateway.MustAsync(Health.ProbeUpload("spare"));
            await run.VerifyAsync();
        }
        catch (Finding finding)
        {
            throw new Finding(failure, finding.Message);
        }

        await run.Gateway.HealAsync();
        return true;
    }

    private static bool HasSpare(Site site, JsonNode? status)
    {
        if (status?["redundancy"] is not { } objects)
            return false;
        return site.IsCluster
            ? (int?)status["raft"]!["hostsSpared"] > 0 && (int)objects["hostsSpared"]! > 0
                && objects["levels"].Items().All(level => (int)level["hosts"]! > 0)
            : (int?)status["raft"]!["disksSpared"] > 0 && (int?)objects["disksSpared"] > 0;
    }

    private static async Task<Fault> FailHostAsync(Run run)
    {
        Site site = run.Site;
        Member host = run.Random.Any(site.Hosts.Where(one => one != site.Trouble.Victim?.Host
            && (!run.Deployment.HasMetadataDisks || HasReplica(run, one))))!;
        run.Log($"host {host.Number} is killed");
        site.Trouble.Disturb();
        await site.StopAsync(host, isOrderly: false);
        return new Fault(host, Service.Whole, () => site.StartAsync(host));
    }

    private static async Task<Fault> FailDriveAsync(Run run)
    {
        (Member host, Drives drives) = (run.Site.Hosts[0], run.Machines.Drives);
        int drive = run.Random.Any(host.Drives.Where(one => one != run.Site.Trouble.Victim?.Drive));
        DriveFault kind = run.Deployment.FileSystem == "btrfs" ? DriveFault.ReadErrors : DriveFault.Shutdown;
        run.Log($"drive {drive}: {kind}");
        run.Machines.Hosts.Logs.ExpectDiskErrors();
        run.Site.Trouble.Disturb(Fault.DriveSeconds);
        await drives.BeginAsync(drive, kind);
        return new Fault(host, Service.Whole, () => drives.EndAsync(drive, kind));
    }

    // A host returns after its log has been truncated. Its disk is too small, or it is killed when most has arrived.
    private static async Task<bool> SnapshotAsync(Run run)
    {
        (Site site, int kills) = (run.Site, run.Random.Of(0, 0, 1, 2, 2));
        if (!site.IsCluster)
            return false;
        Member host = run.Random.Any(site.Hosts.Where(one => HasReplica(run, one)))!;
        await run.QuiesceAsync();
        string bucket = await BucketSteps.CreateScratchAsync(run);
        site.Trouble.Disturb();
        site.Trouble.Victim = (host, host.Drives[0]);
        await site.StopAsync(host, isOrderly: false);
        site.Trouble.Fault = new Fault(host, Service.Whole, async () =>
        {
            await run.Machines.ResizeMetadataDiskAsync(host.Number);
            await (host.IsRunning ? Task.CompletedTask : site.StartAsync(host));
        });
        await LoadSteps.EachAsync(
            Objects, 128, n => run.Gateway.MustAsync(LoadSteps.Put(bucket, $"{n}", Noise.Bytes(ObjectBytes, n))));

        const long Bytes = Objects * (ObjectBytes + 300L);
        string disk = run.Machines.Drives.Reach(run.Machines.MetadataDisk(host.Number)!);
        var space = new DriveInfo(disk);
        long used = space.TotalSize - space.TotalFreeSpace;
        long size = kills == 0 ? used + (Bytes / 2) : (2 * used) + (Bytes * 23 / 10);
        run.Log($"host {host.Number} lacks {Bytes} bytes of metadata; its disk has {size}, and {used} are used");
        await run.Machines.ResizeMetadataDiskAsync(host.Number, size);
        run.Machines.Hosts.Logs.ExpectDiskErrors();
        for (int kill = 0; kill < kills; kill++)
            await InterruptSnapshotAsync(run, host, disk, Bytes);
        await site.StartAsync(host);

        if (kills == 0)
        {
            await AwaitVoterAsync(run);
            await TakeAtItsWordAsync(run, "a replica without room counts as a spare");
        }
        else
        {
            // The disk stays small, and nobody helps.
            site.Trouble.Fault = null;
            await run.Gateway.HealAsync();
            site.Trouble.Victim = (host, host.Drives[0]);
            await TakeAtItsWordAsync(run, "a replica stays behind after an interrupted snapshot");
        }

        await run.Machines.ResizeMetadataDiskAsync(host.Number);
        await run.Gateway.HealAsync();
        await LoadSteps.EachAsync(Objects / 1000, 2, n => run.Gateway.MustAsync(
            BucketSteps.Deletion(bucket, Enumerable.Range(1000 * n, 1000).Select(key => $"{key}"))));
        await BucketSteps.RemoveAsync(run, bucket);
        return true;
    }

    private static bool HasReplica(Run run, Member host) => TableBytes(
        run.Machines.Drives.Reach(run.Machines.MetadataDisk(host.Number)!), DateTime.MinValue, "CURRENT") > 0;

    private static Task AwaitVoterAsync(Run run) => Finding.UnlessWithinAsync(120, "a host does not start", async () =>
    {
        run.Site.RequireRunning();
        JsonNode? raft = (await run.Gateway.StatusAsync(run.Gateway.Spared()))?["raft"];
        return raft is not null && (int)raft["votersReachable"]! == (int)raft["voters"]! ? null : $"{raft?.ToJsonString()}";
    });

    // The network stops carrying large packets shortly before the end, so that the kill cannot come too late.
    private static async Task InterruptSnapshotAsync(Run run, Member host, string disk, long bytes)
    {
        await run.Machines.Network.DropAsync((_, to)
            => to == host.Number ? [$"meta length > 1000 quota over {bytes * 85 / 100} bytes"] : []);
        DateTime began = DateTime.UtcNow, end = began.AddSeconds(60);
        await run.Site.StartAsync(host);
        while (TableBytes(disk, began) < bytes * 7 / 10 && DateTime.UtcNow < end)
            await Task.Delay(50);
        run.Log($"host {host.Number} is killed with {TableBytes(disk, began)} bytes of a snapshot");
        await run.Site.StopAsync(host, isOrderly: false);
        await run.Machines.Network.RepairAsync();
    }

    private static long TableBytes(string disk, DateTime since, string pattern = "*.sst")
    {
        try
        {
            return new DirectoryInfo(disk).EnumerateFiles(pattern, SearchOption.AllDirectories)
                .Where(file => file.LastWriteTimeUtc > since).Sum(file => file.Length);
        }
        catch (IOException)
        {
            // The server has just deleted a file.
            return 0;
        }
    }
}
