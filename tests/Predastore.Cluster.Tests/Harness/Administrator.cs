using Predastore.Host.Commands;
using Predastore.Host.Nodes;
using Predastore.Host.Terminal;
using Xunit;

namespace Predastore.Cluster.Tests.Harness;

/// <summary>Types the commands of the manual for a cluster. They run in this process, which saves a start of the runtime for each.</summary>
internal sealed class Administrator(S3Cluster cluster)
{
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(10);

    public Dictionary<string, string> Environment { get; } = [];

    /// <summary>The flags that name the cluster.</summary>
    public string[] Target => ["--config", cluster.Files.ConfigFile, "--tls-ca", cluster.Files.CaFile];

    /// <summary>Replaces a file at once, so that no node reads half of it.</summary>
    public static void Replace(string file, byte[] content)
    {
        File.WriteAllBytes(file + ".next", content);
        File.SetUnixFileMode(file + ".next", UnixFileMode.UserRead | UnixFileMode.UserWrite);
        File.Move(file + ".next", file, overwrite: true);
    }

    public async Task<CommandResult> TryAsync(params string[] args)
    {
        using var launcher = new NodeLauncher();
        using StringWriter output = new(), error = new();
        var context = new CommandContext { Out = output, Error = error, Environment = Environment.GetValueOrDefault, Launcher = launcher };
        return new CommandResult(await CommandLine.RunAsync(args, context).WaitAsync(Limit), output.ToString(), error.ToString());
    }

    /// <summary>Runs a command that has to succeed, and returns its output.</summary>
    public async Task<string> RunAsync(params string[] args)
    {
        CommandResult result = await TryAsync(args);
        Assert.True(result.ExitCode == 0, $"s3d {string.Join(' ', args)}: {result.Error}{result.Output}");
        return result.Output;
    }

    public Task<string> AdminAsync(params string[] verb) => RunAsync(["admin", .. verb, .. Target]);

    /// <summary>Puts a new master key in force, and returns its file.</summary>
    public async Task<string> UseNewMasterKeyAsync()
    {
        string key = cluster.Files.KeyFile, next = cluster.Files["new.key"];
        string id = (await RunAsync("keygen", "--out", next)).Split([' ', '\n', '(', ')', '.', ',', ';', ':']).First(word => word.Length == 16 && word.All(char.IsAsciiHexDigit));
        Replace(key, [.. File.ReadAllBytes(key), .. File.ReadAllBytes(next)]);
        await S3Cluster.WaitUntilAsync(async () => (await TryAsync(["admin", "master-key", "use", "--key", id, .. Target])).ExitCode == 0, Limit, "all nodes have the new key");
        return next;
    }

    public async Task ChangeMasterKeyAsync()
    {
        string next = await UseNewMasterKeyAsync();
        await S3Cluster.WaitUntilAsync(
            async () => (await cluster.TryStatusAsync())?.MasterKeys?.Keys.Any(one => one.State == "retired") == true, Limit, "the old key is not needed any more");
        Replace(cluster.Files.KeyFile, File.ReadAllBytes(next));
    }

    /// <summary>What <c>s3d restore</c> says comes next, after node 1 has got the metadata.</summary>
    public async Task StartRestoredAsync()
    {
        foreach (int node in cluster.Nodes)
            cluster.StartNode(node, node == 1 ? [] : ["--new-replica"]);
        await cluster.WaitReadyAsync();
        foreach (int node in cluster.Nodes.Skip(1))
            await AdminAsync("node", "replace", "--node", $"{node}");
    }
}
