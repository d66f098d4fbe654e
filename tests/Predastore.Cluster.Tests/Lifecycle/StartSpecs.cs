using Predastore.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Lifecycle;

/// <summary>Starts that cannot go well: the cause is named in one line, and nobody else notices.</summary>
public sealed class StartSpecs(ITestOutputHelper output) : ClusterSpecs(output)
{
    [Fact]
    public Task Second_process_on_the_same_disks_should_name_the_first_and_leave_it_alone() => Cluster.RunAsync(async () =>
    {
        // With addresses of its own: no port in use would stop it.
        using LoopbackNetwork elsewhere = LoopbackNetwork.Claim();
        string toml = File.ReadAllText(Cluster.Files.ConfigFile).Replace(Cluster.Host(1)[..^1], elsewhere.Prefix, StringComparison.Ordinal);
        foreach (int node in Cluster.Nodes)
            toml = toml.Replace($"port = {Cluster.DataPort(node)}", $"port = {elsewhere.DataPort(node)}", StringComparison.Ordinal);
        string config = Cluster.Files["second.toml"];
        File.WriteAllText(config, toml);
        string[] args = [.. Cluster.Files.NodeArgs(1, Cluster.Shape)];
        args[Array.IndexOf(args, "--config") + 1] = config;

        CommandResult second = await S3dProcess.RunAsync(args);

        Assert.Equal(3, second.ExitCode);
        string line = second.OnlyError();
        Assert.Contains($"{Cluster.Files.DbFolder(1)} of node 1 is in use by process {Cluster.Process(1).Pid} (", line);
        Assert.DoesNotContain("was closed", Cluster.Files.LogOf(1));
        await Cluster.Client(1).PutBucketAsync("unharmed");
    });

    [Fact]
    public Task Node_that_runs_already_should_be_named_and_not_its_port() => Cluster.RunAsync(async () =>
    {
        CommandResult second = await S3dProcess.RunAsync(Cluster.Files.NodeArgs(2, Cluster.Shape));

        Assert.Equal(3, second.ExitCode);
        Assert.Contains($"is in use by process {Cluster.Process(2).Pid} (", second.OnlyError());
    });

    [Fact]
    public Task Limit_of_open_files_should_be_raised_or_refused_with_the_number_that_is_needed() => Cluster.RunAsync(async () =>
    {
        Assert.Equal(0, await Cluster.Process(3).TerminateAsync());
        CommandResult few = await S3dProcess.RunAsync(Cluster.Files.NodeArgs(3, Cluster.Shape), prefix: Limited("ulimit -n 256"));
        Assert.Equal(3, few.ExitCode);
        Assert.Matches(@"^s3d: this process may open 256 files and sockets, and needs at least \d+; raise the limit to \d+: 'ulimit -n \d+'", few.OnlyError());

        // A soft limit is a default; the node takes what the hard one allows.
        CommandResult soft = await S3dProcess.RunAsync([.. Cluster.Files.NodeArgs(1, Cluster.Shape)], prefix: Limited("ulimit -Sn 256"));
        Assert.Contains("is in use by process", soft.Error);
    });

    [SkippableFact]
    public async Task Name_without_an_address_should_be_named_with_what_to_correct()
    {
        // In a network of its own, where nobody else is: no name server is asked.
        string[] alone = ["unshare", "--user", "--map-root-user", "--net"];
        Skip.IfNot(await S3dProcess.CanRunAsync([.. alone, "true"]), "this machine lets nobody make a network namespace");
        string config = Cluster.Files["unknown.toml"];

        // The example credentials are refused wherever an address is not loopback.
        File.WriteAllText(config, File.ReadAllText(Cluster.Files.ConfigFile)
            .Replace(Cluster.Host(3), "node-3.invalid", StringComparison.Ordinal)
            .Replace(ClusterFolder.AccessKeyId, "AKIANOTANEXAMPLE", StringComparison.Ordinal)
            .Replace(ClusterFolder.SecretAccessKey, "secret/of/nobody", StringComparison.Ordinal));
        Assert.Equal(0, await Cluster.Process(3).TerminateAsync());
        string[] args = [.. Cluster.Files.NodeArgs(3, Cluster.Shape)];
        args[Array.IndexOf(args, "--config") + 1] = config;

        CommandResult result = await S3dProcess.RunAsync(args, prefix: alone);

        Assert.Equal(3, result.ExitCode);
        string line = result.OnlyError();
        Assert.Contains("the hostname node-3.invalid", line);
        Assert.Contains("/etc/hosts", line);
    }

    private static string[] Limited(string limit) => ["sh", "-c", $"{limit} && exec \"$0\" \"$@\""];
}
