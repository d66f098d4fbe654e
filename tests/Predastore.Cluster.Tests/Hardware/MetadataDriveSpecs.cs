using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests.Hardware;

/// <summary>Host 1 has its metadata on drive 1 and its shards on drive 2. It must begin no restart that cannot finish.</summary>
public sealed class MetadataDriveSpecs : IDisposable
{
    private const string Restart = "This node restarts to apply the ", Settings = Restart + "new settings";

    private readonly ServerHosts _hosts = new();
    private Drives? _drives;

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Host_with_a_hung_drive_should_postpone_its_restart()
    {
        Drives drives = await FormAsync();
        await drives.BeginAsync(1, DriveFault.Hang);
        await _hosts.StatusAsync(3, status => status.Raft is { VotersReachable: 2, Leader: 2 or 3 });

        await File.WriteAllTextAsync(_hosts.PathOf("settings"), "[s3]\nslow_request_ms = 60000\n");
        await _hosts.AdminAsync(3, "settings", "set", "--file", _hosts.PathOf("settings"), "--data-dir", _hosts.Data(3));

        await _hosts.UntilAsync(() => (_hosts.LogOf(1) + _hosts.LogOf(2)).Contains(Settings), "the first restart");
        Assert.DoesNotContain(Settings, _hosts.LogOf(1));
        await _hosts.WaitReadyAsync(1);
        await drives.EndAsync(1, DriveFault.Hang);
        await _hosts.PrintsAsync(1, Settings);
    }

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Host_without_a_working_drive_should_keep_serving()
    {
        Drives drives = await FormAsync();

        await drives.BeginAsync(2, DriveFault.Shutdown);
        await drives.BeginAsync(1, DriveFault.Shutdown);

        await _hosts.PrintsAsync(1, "until this drive or a new one works");
        Assert.DoesNotContain(Restart + "repair", _hosts.LogOf(1));
        await _hosts.WaitReadyAsync(1);
    }

    public void Dispose()
    {
        _drives?.Dispose();
        _hosts.Dispose();
    }

    private async Task<Drives> FormAsync()
    {
        _drives = new Drives(Directory.CreateDirectory(_hosts.PathOf("drives")).FullName, "ext4", 2);
        string? why = await _drives.MountAsync();
        Skip.If(why is not null, $"It needs root, loop devices and e2fsprogs: {why}");
        _hosts.Logs.ExpectDiskErrors();
        _hosts.Variables[ServerHosts.SecretVariable] = ServerHosts.Secret;
        string[] line = [$"http://{_hosts.Address(1)}{_drives.PathOf(2)}", .. _hosts.Line(2, 3)];
        string[] own = ["--metadata-dir", _drives.PathOf(1), "--address", $"{_hosts.Address(1)}:9000"];
        _hosts.Start(1, [.. line, .. own], prefix: _drives.Enter);
        Array.ForEach([2, 3], host => _hosts.Start(host, line));
        await _hosts.FormedAsync(1, 2, 3);
        return _drives;
    }
}
