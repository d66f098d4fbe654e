using Predastore.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Lifecycle;

/// <summary>Starts that cannot go well: the cause is named in one line, and nobody else notices.</summary>
public sealed class StartSpecs(ITestOutputHelper output) : ClusterSpecs(output, ClusterShape.One)
{
    [Fact]
    public Task Second_process_on_the_same_disks_should_name_the_first_and_leave_it_alone() => Cluster.RunAsync(async () =>
    {
        // With addresses of its own: no port in use would stop it.
        CommandResult second = await S3dProcess.RunAsync(
            ["server", Cluster.Files.Drive(1), "--address", $"{Cluster.Address(2)}:9000"], Cluster.Variables);

        Assert.Equal(3, second.ExitCode);
        string line = ErrorOf(second);
        Assert.Contains(Cluster.Files.Drive(1), line);
        Assert.Contains($"is in use by process {Cluster[1].Pid} (", line);
        // At the same address, the process is named, and not its port.
        CommandResult same = await S3dProcess.RunAsync(Cluster.Files.NodeArgs(1), Cluster.Variables);
        Assert.Equal((3, line), (same.ExitCode, ErrorOf(same)));
        Assert.DoesNotContain("was closed", Cluster.LogOf(1));
        await Cluster.Client(1).PutBucketAsync("unharmed");
    });

    [Fact]
    public Task Limit_of_open_files_should_be_raised_or_refused_with_the_number_that_is_needed() => Cluster.RunAsync(async () =>
    {
        // A soft limit is a default; the node takes what the hard one allows.
        CommandResult soft = await S3dProcess.RunAsync(Cluster.Files.NodeArgs(1), Cluster.Variables, Limited("ulimit -Sn 256"));
        Assert.Contains("is in use by process", soft.Error);
        await Cluster.StopAsync(1);
        CommandResult few = await S3dProcess.RunAsync(Cluster.Files.NodeArgs(1), Cluster.Variables, Limited("ulimit -n 256"));
        Assert.Equal(3, few.ExitCode);
        Assert.Matches(@"^s3d: this process may open 256 files and sockets, and needs at least \d+; raise the limit to \d+: 'ulimit -n \d+'", ErrorOf(few));
    });

    [SkippableFact]
    public async Task Name_without_an_address_should_be_named_with_what_to_correct()
    {
        // In a network of its own, where nobody else is: no name server is asked.
        string[] alone = ["unshare", "--user", "--map-root-user", "--net"];
        Skip.IfNot(await S3dProcess.CanRunAsync([.. alone, "true"]), "this machine lets nobody make a network namespace");
        using ServerHosts named = await ServerHosts.CreateAsync(ClusterShape.ThreeOfFile);
        string config = named.Files.ConfigFile;

        // The example credentials are refused wherever an address is not loopback.
        File.WriteAllText(config, File.ReadAllText(config)
            .Replace(named.Address(3), "node-3.invalid", StringComparison.Ordinal)
            .Replace(ClusterFolder.AccessKeyId, "AKIANOTANEXAMPLE", StringComparison.Ordinal)
            .Replace(ClusterFolder.SecretAccessKey, "secret/of/nobody", StringComparison.Ordinal));

        CommandResult result = await S3dProcess.RunAsync(named.Files.NodeArgs(3), prefix: alone);

        Assert.Equal(3, result.ExitCode);
        string line = result.OnlyError();
        Assert.Contains("the hostname node-3.invalid", line);
        Assert.Contains("/etc/hosts", line);
    }

    // The root key of the tests is a published example.
    private static string ErrorOf(CommandResult result)
        => Assert.Single(result.Error.Split('\n'), line => !line.Contains("is well known"));

    private static string[] Limited(string limit) => ["sh", "-c", $"{limit} && exec \"$0\" \"$@\""];
}
