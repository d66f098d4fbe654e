using System.Text.Json.Nodes;
using Predastore.Cluster.Tests.Events;
using Predastore.Cluster.Tests.Harness;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Http.Admin.Users;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Chaos;

/// <summary>The journal of the replica stalls for longer than a node waits for a command, while reads go on.</summary>
[Collection(Alone.Name)]
public sealed class UnknownOutcomeSpecs(ITestOutputHelper output)
{
    // A node waits 30 s. A second send would find the disk working again.
    private static readonly TimeSpan Stall = TimeSpan.FromSeconds(40), Limit = TimeSpan.FromMinutes(2);

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task New_key_with_an_unknown_outcome_should_be_reported_and_not_be_made_twice()
    {
        // With a second disk, the node would go on with the copy of its metadata there, and answer in time.
        await ServerHosts.RunAsync(ClusterShape.One, output, async cluster =>
        {
            cluster.Logs.ExpectDiskErrors();
            await cluster.Client().PutBucketAsync("any");
            await new ClusterAdmin(cluster).UsageAsync();
            await cluster.Admin.IdentityAsync("CreateUser", ("UserName", "ann"));
            using FailingCalls stall = await FailingCalls.AttachAsync(
                cluster[1].Pid, "fdatasync", cluster.Files["strace.log"],
                Directory.GetFiles(Path.Combine(cluster.Files.DbFolder(1), "journal"), "*.log"),
                    $"delay_enter={Limit.TotalSeconds}s");

            Task<Exception?> adding = Record.ExceptionAsync(() => AddKeyAsync(cluster));
            await Task.WhenAny(adding, Task.Delay(Stall));
            await stall.DetachAsync();
            var error = await adding as StartupException;

            await Wait.UntilAsync(async () => await KeysAsync(cluster) > 0, Limit, "the key that was in doubt");
            Assert.Equal((ExitCode.Refused, 1), (error?.ExitCode, await KeysAsync(cluster)));
            Assert.Contains("check 's3d admin audit'", error!.Message, StringComparison.Ordinal);
        });
    }

    // The node is named twice, so that the client has a next one to ask.
    private static Task<IdentityAnswer> AddKeyAsync(ServerHosts cluster)
    {
        var user = new Dictionary<string, string> { ["UserName"] = "ann" };
        var call = new IdentityCall { Action = "CreateAccessKey", Parameters = user };
        return new AdminClient(TimeProvider.System).RunAsync(
            cluster.TargetOf(1, 1), IdentityActions.Change, call,
            AdminClient.ActionTimeout, default);
    }

    private static async Task<int> KeysAsync(ServerHosts cluster)
        => ((await cluster.Admin.IdentityAsync("ListAccessKeys", ("UserName", "ann")))["AccessKeyMetadata"] as JsonArray)?.Count ?? 0;
}
