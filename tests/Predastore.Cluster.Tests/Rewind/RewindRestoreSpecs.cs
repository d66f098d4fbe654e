using System.Diagnostics;
using System.Text.Json;
using Predastore.Cluster.Tests.Clients;
using Predastore.Cluster.Tests.Harness;
using Predastore.Http.Admin.Users;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Rewind;

/// <summary><c>s3d admin rewind restore</c> with real nodes.</summary>
public sealed class RewindRestoreSpecs(ITestOutputHelper output)
{
    private const string Restore = "rewind restore --bucket photos --yes";

    // More than one command of a restore or a purge handles.
    [Fact]
    public Task Restore_should_survive_its_leader_and_a_clone_its_source() => RunAsync(610);

    internal Task RunAsync(int objects)
        => ServerHosts.RunAsync(ClusterShape.Three, output, async cluster =>
        {
            Administrator admin = cluster.Admin;
            var bucket = new SampleBucket(objects);
            await bucket.CreateAsync(cluster.KeepAliveClient());
            await cluster.WaitExactAsync(Administrator.Limit);
            int extents = CountExtents();

            await RemoveWithAwsCliAsync(cluster);
            await TimeAsync("--deleted");
            await TimeAsync("--at 0s --to clone");

            await bucket.DeleteAsync(cluster.KeepAliveClient());
            int leader = await cluster.LeaderAsync();
            using var said = new StartWatcher(() => cluster.KillAsync(leader));
            string[] restore = ["admin", .. Restore.Split(' '), "--deleted", .. admin.TargetOf((leader % 3) + 1)];
            int exit = await admin.ExecuteAsync(restore, said, said);
            Assert.True(exit == 0 && said.Triggered is not null, said.ToString());
            await said.Triggered;
            await cluster.StartAllAsync();
            await bucket.VerifyAsync(cluster.KeepAliveClient());
            Assert.InRange(CountExtents(), 1, extents);

            await bucket.DeleteAsync(cluster.KeepAliveClient());
            await admin.AdminAsync("rewind", "set", "--bucket", "clone", "--keep", "0", "--yes");
            string purge = await admin.AdminAsync("rewind", "purge", "--bucket", SampleBucket.Name, "--yes");
            Assert.Contains($"Erased {3 * objects:N0} versions", purge);
            await cluster.WaitExactAsync(Administrator.Limit);
            await bucket.VerifyAsync(cluster.KeepAliveClient(), "clone");

            // A slow purge takes several requests, each with its own entry.
            Assert.Matches("^(PurgeRewind )+SetRewind( RestoreRewind){3}$", await AuditedAsync(admin));

            int CountExtents() => cluster.Nodes.Sum(node => LiveExtents.Of(cluster.Files.StorageFolder(node)).Count);

            async Task TimeAsync(string flags)
            {
                var watch = Stopwatch.StartNew();
                Assert.Contains($"{objects:N0} objects restored", await admin.AdminAsync($"{Restore} {flags}".Split(' ')));
                output.WriteLine($"restore {flags}: {objects:N0} objects in {watch.Elapsed.TotalSeconds:0.0} s");
                SpeedGoal.Within(60, watch.Elapsed.TotalSeconds, $"restore {flags}");
            }
        });

    private static async Task RemoveWithAwsCliAsync(ServerHosts cluster)
    {
        const string Line = "aws --endpoint-url $S3_ENDPOINT --ca-bundle \"$S3_CA\" s3 rb --force s3://photos > /dev/null";
        string folder = cluster.Files.Path;
        (int code, string said) = await ClientSpecs.RunAsync(
            "bash", ["-c", Line], folder, ClientSpecs.Environment(cluster, "aws", folder), TimeSpan.FromMinutes(30));
        Assert.True(code == 0, said);
    }

    private static async Task<string> AuditedAsync(Administrator admin) => string.Join(
        ' ',
        JsonSerializer.Deserialize(await admin.AdminAsync("audit", "--json"), IdentityAdminJson.Default.AuditAnswer)!.Entries
            .Select(entry => entry.Action).Where(action => action.Contains("rewind", StringComparison.OrdinalIgnoreCase)));

    /// <summary>Acts as soon as the command reports that its restore is running.</summary>
    private sealed class StartWatcher(Func<Task> act) : StringWriter
    {
        public Task? Triggered { get; private set; }

        public override void WriteLine(string? value)
        {
            base.WriteLine(value);
            if (ToString().Contains("has started"))
                Triggered ??= act();
        }
    }
}
