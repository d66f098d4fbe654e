using Predastore.Cluster.Tests.Harness;
using Predastore.Http.Admin;

namespace Predastore.Cluster.Tests.Hardware;

/// <summary>A single server has its metadata and its only data disk on one drive.</summary>
public sealed class SharedDriveSpecs
{
    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Errors_of_the_replica_should_make_the_idle_data_disk_of_its_drive_fail()
    {
        using var hosts = new ServerHosts();
        using var drives = new Drives(Directory.CreateDirectory(hosts.PathOf("drives")).FullName, "ext4", 1);
        string? why = await drives.MountAsync();
        Skip.If(
            why is not null || !await Drives.CompileAsync(hosts.PathOf("bad.so")), $"It needs root, loop devices and cc: {why}");
        hosts.Logs.ExpectDiskErrors();
        hosts.Start(
            1, [drives.PathOf(1), "--address", $"{hosts.Address(1)}:9000"], prefix: drives.Prefix(hosts.PathOf("bad.so")));
        await hosts.ReadyAsync(1);
        ClusterStatus status = await hosts.StatusAsync(1, now => now.Storages[0].Scrub?.Ended is not null);
        Assert.StartsWith("/dev/loop", status.Storages[0].Device);

        await drives.BeginAsync(1, DriveFault.SyncErrors);
        await hosts.TryAsync(1, "admin", "user", "add", "--name", "ann");

        await hosts.StatusAsync(1, now => now.Storages[0].State == "fenced", TimeSpan.FromSeconds(20));
        await drives.EndAsync(1, DriveFault.SyncErrors);
        await hosts.StatusAsync(1, now => now.Storages[0].State == "ok" && now.Raft.Leader is not null);
        await hosts.StopAsync(1);
    }
}
