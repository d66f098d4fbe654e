using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Formation;

namespace Predastore.Cluster.Tests.Hardware;

/// <summary>A node cannot stop while its metadata drive hangs, so a restart would take its sound disks offline.</summary>
public sealed class HungMetadataSpecs
{
    private const string Restart = "restarts to apply the new settings";

    [SkippableFact]
    public async Task Host_should_postpone_its_restart_and_let_the_others_go_first()
    {
        ChaosOptions.RequireLong();
        using var hosts = new ServerHosts();
        using var drives = new Drives(Directory.CreateDirectory(hosts.PathOf("drives")).FullName, "ext4", 1);
        string? why = await drives.MountAsync();
        Skip.If(why is not null, $"It needs root, loop devices and e2fsprogs: {why}");
        hosts.Logs.ExpectDiskErrors();
        hosts.Variables[ServerHosts.SecretVariable] = ServerHosts.Secret;
        string[] line = hosts.Line(1, 2, 3);
        string[] own = ["--metadata-dir", drives.PathOf(1), "--address", $"{hosts.Address(1)}:9000"];
        hosts.Start(1, [.. line, .. own], prefix: drives.Enter);
        Array.ForEach([2, 3], host => hosts.Start(host, line));
        await hosts.FormedAsync(1, 2, 3);

        await drives.BeginAsync(1, DriveFault.Hang);
        await hosts.StatusAsync(3, status => status.Raft is { VotersReachable: 2, Leader: 2 or 3 });
        await File.WriteAllTextAsync(hosts.PathOf("settings"), "[s3]\nslow_request_ms = 60000\n");
        await hosts.AdminAsync(3, "settings", "set", "--file", hosts.PathOf("settings"), "--data-dir", hosts.Data(3));
        await hosts.UntilAsync(() => (hosts.LogOf(1) + hosts.LogOf(2)).Contains(Restart), "the first restart");
        Assert.DoesNotContain(Restart, hosts.LogOf(1));
        await hosts.ServesAsync(1);

        await drives.EndAsync(1, DriveFault.Hang);
        await hosts.PrintsAsync(1, Restart);
    }
}
