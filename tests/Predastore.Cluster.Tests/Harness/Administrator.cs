using System.Text.Json.Nodes;
using Predastore.Host.Client;
using Predastore.Host.Commands;
using Predastore.Host.Nodes;
using Predastore.Host.Terminal;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Rewind;
using Predastore.Http.Admin.Users;

namespace Predastore.Cluster.Tests.Harness;

/// <summary>Types the commands of the manual for a cluster. They run in this process, which saves a start of the runtime for each.</summary>
internal sealed class Administrator(ServerHosts cluster)
{
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(10);

    public Dictionary<string, string> Environment { get; } = [];

    /// <summary>The clock by which commands sign.</summary>
    public TimeProvider Time { get; set; } = TimeProvider.System;

    /// <summary>The flags that name the cluster.</summary>
    public string[] Target => HasFile ? ["--config", cluster.Files.ConfigFile, "--tls-ca", cluster.Files.CaFile] : TargetOf(cluster.Gateway);

    private bool HasFile => cluster.HasShape && cluster.Shape.HasFile;

    /// <summary>The flags that name one node.</summary>
    public string[] TargetOf(int node)
        => ["--endpoint", cluster.Url(node), .. HasFile ? Target : cluster.CaFile is { } ca ? ["--tls-ca", ca] : (string[])[]];

    /// <summary>Replaces a file at once, so that no node reads half of it.</summary>
    public static void Replace(string file, byte[] content)
    {
        File.WriteAllBytes(file + ".next", content);
        File.SetUnixFileMode(file + ".next", UnixFileMode.UserRead | UnixFileMode.UserWrite);
        File.Move(file + ".next", file, overwrite: true);
    }

    /// <returns>The exit code.</returns>
    public async Task<int> ExecuteAsync(string[] args, TextWriter output, TextWriter error)
    {
        var context = new CommandContext { Out = output, Error = error, Environment = Find, StartNode = RunningNode.StartAsync, Time = Time };
        return await CommandLine.RunAsync(args, context).WaitAsync(Limit);

        string? Find(string name) => Environment.GetValueOrDefault(name) ?? (HasFile ? null : cluster.Variables.GetValueOrDefault(name));
    }

    public async Task<CommandResult> TryAsync(params string[] args)
    {
        using StringWriter output = new(), error = new();
        return new CommandResult(await ExecuteAsync(args, output, error), output.ToString(), error.ToString());
    }

    public Task<CommandResult> TryAdminAsync(params string[] verb) => TryAsync(["admin", .. verb, .. Target]);

    /// <summary>Runs a command that has to succeed, and returns its output.</summary>
    public async Task<string> RunAsync(params string[] args)
    {
        CommandResult result = await TryAsync(args);
        Assert.True(result.ExitCode == 0, $"s3d {string.Join(' ', args)}: {result.Error}{result.Output}");
        return result.Output;
    }

    public Task<string> AdminAsync(params string[] verb) => RunAsync(["admin", .. verb, .. Target]);

    /// <summary>Sends an action as the command line does, to the running nodes in turn.</summary>
    /// <exception cref="Host.Config.StartupException">It was refused, or no node responds.</exception>
    public Task<TAnswer> CallAsync<TRequest, TAnswer>(AdminContract<TRequest, TAnswer> action, TRequest request, TimeSpan? limit = null)
        => new AdminClient(Time).RunAsync(
            cluster.TargetOf(cluster.Started.Where(cluster.IsRunning).DefaultIfEmpty(1)), action, request, limit ?? AdminClient.ActionTimeout, default);

    /// <summary>Sets the default rewind window. With 0, deletions free space, and so does the history of earlier ones.</summary>
    public Task SetRewindAsync(long keepSeconds) => CallAsync(RewindActions.Set, new(Default: true, KeepSeconds: keepSeconds));

    /// <summary>Calls an action of the IAM API, or one that only administrators have, and returns its result.</summary>
    public async Task<JsonObject> IdentityAsync(string action, params (string Name, string Value)[] parameters)
        => (await CallAsync(IdentityActions.Change, new() { Action = action, Parameters = parameters.ToDictionary() })).Result;

    /// <summary>What follows the formation: the scheme is chosen, and the master key is saved.</summary>
    public async Task FinishSetupAsync()
    {
        (int data, int parity) = (cluster.Shape.Data, cluster.Shape.Parity);
        if ((await cluster.StatusAsync()).Ring is var ring && (ring.Data, ring.Parity) != (data, parity))
            await AdminAsync("erasure", "set", "--data", $"{data}", "--parity", $"{parity}", "--allow-reduced-redundancy");
        await cluster.ConfirmKeyAsync();
    }

    /// <summary>Puts a new master key in force, and returns its file.</summary>
    public async Task<string> UseNewMasterKeyAsync()
    {
        string key = cluster.Files.KeyFile, next = cluster.Files["new.key"];
        string id = (await RunAsync("keygen", "--out", next)).Split([' ', '\n', '(', ')', '.', ',', ';', ':']).First(word => word.Length == 16 && word.All(char.IsAsciiHexDigit));
        Replace(key, [.. File.ReadAllBytes(key), .. File.ReadAllBytes(next)]);
        await Wait.UntilAsync(async () => (await TryAsync(["admin", "master-key", "use", "--key", id, .. Target])).ExitCode == 0, Limit, "all nodes have the new key");
        return next;
    }

    public async Task ChangeMasterKeyAsync()
    {
        string next = await UseNewMasterKeyAsync();
        await cluster.StatusAsync(1, status => status.MasterKeys?.Keys.Any(one => one.State == "retired") == true, Limit);
        Replace(cluster.Files.KeyFile, File.ReadAllBytes(next));
    }

    /// <summary>What <c>s3d restore</c> says comes next, after node 1 has got the metadata.</summary>
    public async Task StartRestoredAsync(string noun = "node")
    {
        foreach (int node in cluster.Nodes)
            cluster.StartNode(node, node == 1 ? [] : ["--new-replica"]);
        await cluster.WaitReadyAsync();
        foreach (int node in cluster.Nodes.Skip(1))
            await AdminAsync(noun, "replace", "--node", $"{node}");
    }
}
