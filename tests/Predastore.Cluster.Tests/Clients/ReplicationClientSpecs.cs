using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests.Clients;

/// <summary>An ordinary client sets replication rules between two real servers.</summary>
public sealed class ReplicationClientSpecs
{
    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Aws_cli_should_set_rules_and_see_the_copies_arrive()
    {
        using OneServer near = new(), far = new();
        Dictionary<string, string> variables = new(near.Variables)
        {
            ["PATH"] = $"{Environment.GetEnvironmentVariable("PATH")}:{TestVariables.Clients}/python/bin",
            ["PYTHONPATH"] = Path.Combine(TestVariables.Clients, "python"),
            ["S3D_COMMAND"] = S3dProcess.ShellCommand,
        };
        (int missing, string why) = await ClientSpecs.RunAsync("bash", ["-c", "aws --version"], near[""], variables);
        Skip.If(missing != 0, $"aws-cli is not here; scripts/clients.sh fetches it where a registry has it: {why.Trim()}");
        await Task.WhenAll(near.StartAsync(near["data"]), far.StartAsync(far["data"]));
        (variables["S3_ENDPOINT"], variables["FAR_ENDPOINT"]) = (near.Url, far.Url);

        (int code, string said) = await ClientSpecs.RunAsync(
            "bash", [Path.Combine(AppContext.BaseDirectory, "Clients", "aws-replication.sh")], near[""], variables);

        Assert.True(code == 0, $"{said}\n{near.Process.Tail}\n{far.Process.Tail}");
    }
}
