using Predastore.Host.Config;
using Predastore.Host.Setup;
using Predastore.Host.Tests.Commands;
using Predastore.Host.Tests.Deployment.Server;
using Predastore.Testing;
using Predastore.Testing.Disk;
using Xunit;

namespace Predastore.Host.Tests.Local;

public sealed class LocalClusterSpecs : FolderSpecs
{
    [SkippableFact]
    public async Task Program_without_arguments_should_run_three_nodes_and_say_what_to_type()
    {
        using var runner = new CommandRunner();
        runner.Environment["XDG_DATA_HOME"] = Temp.Path;
        runner.Launcher.Started = node =>
        {
            if (node.Plan.Node == 3)
                _ = WaitForGuideAsync(runner);
        };

        int code = await runner.RunAsync();
        Skip.If(runner.Error.ToString().Contains("is in use", StringComparison.Ordinal), "a built-in cluster runs on this machine");

        Assert.True(code == 0, runner.Error.ToString());
        Assert.Equal([1u, 2u, 3u], runner.Launcher.Nodes.Select(node => node.Plan.Node));
        ClusterFile file = ClusterFile.Load(Temp["predastore/cluster.toml"]);
        string guide = runner.Out.ToString();
        Assert.Contains("https://127.11.11.1:8443", guide);
        Assert.Contains(Temp["predastore/certs/ca.pem"], guide);
        Assert.DoesNotContain(file.Auths[0].SecretAccessKey, guide);
        Assert.Equal(file.Auths[0].SecretAccessKey, await RootSecretSpecs.ExportedSecretAsync(guide));
        Assert.Equal(4, guide.Split('\n').Count(line => line.StartsWith("  aws ", StringComparison.Ordinal) || line.Contains(" status --config ", StringComparison.Ordinal)));
        Assert.Null(ClusterFileRules.KnownCredentials(file.Auths));
    }

    private static async Task WaitForGuideAsync(CommandRunner runner)
    {
        // The guide's last line.
        try
        {
            await Poll.UntilAsync(() => runner.HasSaid("Ctrl-C"), TimeSpan.FromSeconds(20));
        }
        finally
        {
            runner.Stop();
        }
    }

    [Fact]
    public void Folder_should_be_kept_and_private()
    {
        LocalCluster first = LocalCluster.Prepare(Temp["p"], TimeProvider.System);
        string[] before = [.. Snapshot()];
        _ = LocalCluster.Prepare(Temp["p"], TimeProvider.System);

        Assert.Equal(before, Snapshot());
        foreach (string secret in new[] { "p/cluster.toml", "p/master.key", "p/certs/ca-key.pem", "p/certs/node-1-key.pem" })
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(Temp[secret]));
        Assert.Equal(32, new FileInfo(Temp["p/master.key"]).Length);
        Assert.Equal(Temp["p/cluster.toml"], first.ConfigFile);
        Assert.NotEqual(
            File.ReadAllText(LocalCluster.Prepare(Temp["q"], TimeProvider.System).ConfigFile), File.ReadAllText(first.ConfigFile));

        IEnumerable<string> Snapshot() => Directory.EnumerateFiles(Temp["p"], "*", SearchOption.AllDirectories).Order()
            .Select(path => path + Convert.ToHexString(File.ReadAllBytes(path)));
    }

    [Theory]
    [InlineData("cluster.toml")]
    [InlineData("master.key")]
    public void Lost_key_or_file_should_not_be_replaced_while_data_is_there(string lost)
    {
        _ = LocalCluster.Prepare(Temp["p"], TimeProvider.System);
        Directory.CreateDirectory(Temp["p/node-1"]);
        File.Delete(Temp["p/" + lost]);

        var e = Assert.Throws<StartupException>(() => LocalCluster.Prepare(Temp["p"], TimeProvider.System));
        Assert.Contains(lost, e.Message);
        Assert.False(File.Exists(Temp["p/" + lost]));
    }
}
