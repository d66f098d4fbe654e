using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Deployment.Server;
using Predastore.Host.Tests.Commands;

namespace Predastore.Host.Tests.Deployment.Server;

/// <summary>What one run of a single server must not pass on to the next. No node runs.</summary>
public sealed class ServerRestartSpecs : IDisposable
{
    private readonly ServerRunner _server = new();

    private string Data => _server.Temp["data"];

    [Fact]
    public async Task Restart_should_not_create_a_new_store_where_the_directory_has_vanished()
    {
        Assert.Contains("mount its disks", await RefusedRestartAsync(_ => Directory.Move(Data, _server.Temp["away"])));
        Assert.False(Path.Exists(Data));
    }

    [Fact]
    public async Task Restart_should_end_the_process_if_the_old_node_has_not_stopped() => Assert.Contains(
        "did not stop", await RefusedRestartAsync(node => node.Stopping = Task.FromException(new TimeoutException())));

    [Theory]
    [InlineData(2, "@/d2", false)]
    [InlineData(4, "@/d{1...2}", false)]
    [InlineData(4, "@/d{1...3}", true)]
    public async Task Server_should_need_most_of_its_directories_on_the_command_line(int disks, string given, bool starts)
    {
        await _server.StartAsync($"server @/d{{1...{disks}}}");
        string[] all = [.. Enumerable.Range(1, disks).Select(disk => _server.Temp[$"d{disk}"])];
        new MemberDirectories(all).Create(StoreInput.StateOf(HostDirectories.Read(all, null), null));

        Assert.Equal(starts, await _server.RunAsync($"server {given}") is not null);
        Assert.Equal(!starts, _server.Error.Contains("specify all its directories", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Shared_backup_schedule_should_not_be_recorded_for_a_cluster_file()
    {
        await _server.StartAsync("server @/data");
        MemberState state = StoreInput.StateOf(HostDirectories.Read([Data], null), null);
        var shared = new SharedSettings("[backup]\nrepository = \"backups\"\nkeep_last = 2\n", _server.Temp["shared.toml"], "1");
        new MemberDirectories([Data]).Create(state with { Definition = state.Definition with { Settings = shared } });

        Assert.True((await _server.StartAsync("server @/data")).Settings.Has(NodeSetting.Backup));
        Assert.DoesNotContain(new LastStart(StorePaths.OwnOf(Data)).Read()!.Entries, entry => entry.Table == "backup");
    }

    public void Dispose() => _server.Dispose();

    private async Task<string> RefusedRestartAsync(Action<FakeNode> fault)
    {
        using var runner = new CommandRunner();
        runner.Launcher.Started = node =>
        {
            fault(node);
            _ = node.Membership.RestartAsync("a test");
        };

        Assert.NotEqual((int)ExitCode.Ok, await runner.RunAsync("server", Data, "--address", $"{_server.Host}:9100"));
        Assert.Single(runner.Launcher.Nodes);
        return runner.Error.ToString();
    }
}
