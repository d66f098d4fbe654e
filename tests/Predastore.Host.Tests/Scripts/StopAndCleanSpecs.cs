using System.Diagnostics;
using Predastore.Testing;
using Xunit;

namespace Predastore.Host.Tests.Scripts;

/// <summary>
/// <c>scripts/stop.sh</c> and <c>scripts/clean.sh</c> over folders as <c>scripts/start.sh</c> leaves them. The nodes are shells that sleep
/// under the command line of a node.
/// </summary>
public sealed class StopAndCleanSpecs : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly List<Process> _nodes = [];

    public void Dispose()
    {
        foreach (Process node in _nodes)
        {
            if (!node.HasExited)
                node.Kill();
            node.Dispose();
        }
        _folder.Dispose();
    }

    [Fact]
    public async Task Stop_without_argument_should_stop_all_clusters()
    {
        Process first = StartNode("3node", 1), second = StartNode("3node", 2), other = StartNode("5node", 1);

        (int code, string output) = await RunAsync("stop.sh");

        Assert.True(code == 0, output);
        Assert.True(first.HasExited && second.HasExited && other.HasExited, output);
        Assert.Contains("cluster 3node:\nnode 1 stopped\nnode 2 stopped\n", output);
        Assert.Contains("cluster 5node:\nnode 1 stopped\n", output);
    }

    [Fact]
    public async Task Stop_should_leave_other_clusters_and_nodes_alone()
    {
        Process first = StartNode("3node", 1), second = StartNode("3node", 2), other = StartNode("5node", 1);

        Assert.Equal((0, "node 2 stopped\n"), await RunAsync("stop.sh", "3node", "2"));
        Assert.True(second.HasExited);
        Assert.False(first.HasExited);

        Assert.Equal((0, "node 1 stopped\n"), await RunAsync("stop.sh", "3node"));
        Assert.True(first.HasExited);
        Assert.False(other.HasExited);
    }

    [Fact]
    public async Task Clean_without_argument_should_delete_all_but_running_clusters()
    {
        StartNode("5node", 1);
        Create("3node");
        // Its cluster file is gone: config/retired.toml does not exist.
        Create("retired");
        string foreign = Directory.CreateDirectory(Path.Combine(_folder.Path, "notes")).FullName;

        (int code, string output) = await RunAsync("clean.sh");

        Assert.Equal(1, code);
        Assert.Contains("run scripts/stop.sh 5node first", output);
        Assert.Equal(["5node", "notes"], Directory.GetDirectories(_folder.Path).Select(Path.GetFileName).Order());
        Assert.True(Directory.Exists(foreign));

        Assert.Equal(0, (await RunAsync("stop.sh")).Code);
        (code, output) = await RunAsync("clean.sh");

        Assert.True(code == 0, output);
        Assert.Equal([foreign], Directory.GetDirectories(_folder.Path));
        Assert.Equal((0, $"there are no clusters in {_folder.Path}\n"), await RunAsync("clean.sh"));
    }

    [Theory]
    [InlineData("stop.sh", 2, "usage: ", "3node", "1", "2")]
    [InlineData("clean.sh", 2, "usage: ", "3node", "1")]
    [InlineData("stop.sh", 2, "usage: ", "--help")]
    [InlineData("stop.sh", 1, "'one' is not a node number", "3node", "one")]
    [InlineData("clean.sh", 1, "'../notes' is not a valid cluster name", "../notes")]
    [InlineData("clean.sh", 1, "config/unknown.toml does not exist", "unknown")]
    public async Task Wrong_arguments_should_be_explained(string script, int code, string text, params string[] arguments)
    {
        (int Code, string Output) result = await RunAsync(script, arguments);

        Assert.Equal(code, result.Code);
        Assert.Contains(text, result.Output);
    }

    private string Create(string cluster)
    {
        string folder = Path.Combine(_folder.Path, cluster);
        Directory.CreateDirectory(Path.Combine(folder, "pids"));
        File.WriteAllText(Path.Combine(folder, ".predastore-cluster"), "");
        return folder;
    }

    private Process StartNode(string cluster, int number)
    {
        string folder = Create(cluster);
        var node = Process.Start("sh", ["-c", "while :; do sleep 0.1; done", "s3d.dll", "--config", "x.toml", "--node", $"{number}", "--base-path", folder, "--end"]);
        _nodes.Add(node);
        File.WriteAllText(Path.Combine(folder, "pids", $"node-{number}.pid"), $"{node.Id}\n");
        return node;
    }

    private async Task<(int Code, string Output)> RunAsync(string script, params string[] arguments)
    {
        var start = new ProcessStartInfo("bash", [Path.Combine(Checkout.Root, "scripts", script), .. arguments]);
        start.Environment["PREDA_DIR"] = _folder.Path;
        (int code, string output, string error) = await ExternalProgram.RunAsync(start);
        return (code, output + error);
    }
}
