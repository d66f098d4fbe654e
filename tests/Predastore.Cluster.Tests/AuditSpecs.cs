using System.Text.Json;
using Predastore.Cluster.Tests.Events;
using Predastore.Cluster.Tests.Harness;
using Predastore.Host.Client;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Events;
using Predastore.Http.Admin.Users;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests;

/// <summary>
/// Runs the admin changes that one real cluster allows, and looks for their rows. <c>AdminContractSpecs</c> covers all actions.
/// </summary>
public sealed class AuditSpecs(ITestOutputHelper output)
{
    private const string Bucket = "audited";

    [Fact]
    public Task Every_admin_action_that_changes_something_should_leave_a_row()
        => ServerHosts.RunAsync(ClusterShape.Three with { DisksPerNode = 2, HasKeyFile = true }, output, async cluster =>
        {
            Administrator admin = cluster.Admin;
            await cluster.Client().PutBucketAsync(Bucket);
            await new ClusterAdmin(cluster).UsageAsync();
            Assert.True((await new ClusterAdmin(cluster).CompressionAsync()).OnByDefault);
            (string Action, string Row, Func<Task> Run)[] steps = [.. Settings(cluster, admin), .. Members(cluster, admin)];
            Assert.Equal(AdminContracts.All.Select(contract => contract.Name), await ServedActionsAsync(cluster));

            foreach (string unknown in (string[])["disk scrub --id 1 99", "disk drain --id 1 99", "node remove --node 99"])
            {
                CommandResult refused = await admin.TryAdminAsync([.. unknown.Split(' ')]);
                Assert.Matches("no (disk|node) 99", refused.Error);
            }

            List<string> missing = [];
            foreach ((string action, string row, Func<Task> run) in steps)
            {
                AuditEntry? last = (await PageAsync(admin, "--limit", "1")).Entries.SingleOrDefault();
                await run();
                if (!(await PageAsync(admin)).Entries.TakeWhile(entry => entry != last).Any(entry
                    => $"{entry.Action} {entry.Target}".Contains(row, StringComparison.Ordinal)
                    && entry is { Who: $"administrator {ClusterFolder.AccessKeyId}", From.Length: > 0, RequestId.Length: > 0 }))
                    missing.Add($"{action}: {row}");
            }

            output.WriteLine(await admin.AdminAsync("audit"));
            Assert.True(missing.Count == 0, $"no row for\n{string.Join('\n', missing)}");
            AuditEntry[] whole = [.. (await PageAsync(admin, "--limit", "1000")).Entries];
            List<AuditEntry> paged = [];
            for (ulong? before = 0; before is not null;)
            {
                AuditAnswer page = await PageAsync(admin, "--limit", "7", "--before", $"{before}");
                paged.AddRange(page.Entries);
                before = page.Next;
            }

            // The reconciler may have added rows since.
            Assert.Equal(whole, paged.SkipWhile(entry => entry.Number > whole[0].Number));
        });

    private static IEnumerable<(string, string, Func<Task>)> Settings(ServerHosts cluster, Administrator admin)
    {
        string policy = cluster.Files["policy.json"];
        File.WriteAllText(policy, """
            {"Statement": [{"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::audited/*"}]}
            """);
        var target = new TargetChange(new EventTarget("hook", "webhook", $"http://{cluster.Address(1)}:1/"), SkipTest: true);
        var events = new ClusterAdmin(cluster);
        yield return ("identity/change", "AddUser", Type(admin, "user add --name ann"));
        yield return ("identity/change", $"bucket {Bucket}", Type(admin, $"limit bucket --name {Bucket} --requests 900"));
        yield return ("identity/import", "new bucket imported", () => admin.CallAsync(
            IdentityActions.Import, new ImportRequest { Items = [new ImportedBucket { Name = "imported" }] }));
        yield return ("bucket/policy", "PutBucketPolicy",
            () => admin.AdminAsync("bucket-policy", "set", "--bucket", Bucket, "--file", policy));
        yield return ("bucket/policy", "DeleteBucketPolicy", Type(admin, $"bucket-policy remove --bucket {Bucket}"));
        yield return ("public-access/set", "HonourPublicAcls all buckets", Type(admin, "public-access set --acls honour"));
        yield return ("public-access/repair", $"IgnorePublicAcls bucket {Bucket}",
            Type(admin, $"public-access repair --apply --bucket {Bucket}"));
        yield return ("move/slashes", "DropLeadingSlashes", Type(admin, $"move slashes --bucket {Bucket} --leading drop"));
        yield return ("compression/set", "SetCompression store: off", Type(admin, "compression set --mode off"));
        yield return ("quota/set", "SetQuota", Type(admin, $"quota set --bucket {Bucket} --objects 9"));
        yield return ("events/set", "SetEventTarget", () => events.SetAsync(target));
        yield return ("alert/add", "AddAlertTarget", Type(admin, "alert add --name a --kind events --event-target hook --skip-test"));
        yield return ("alert/remove", "RemoveAlertTarget", Type(admin, "alert remove --name a"));
        yield return ("events/resend", "ResendEvents", Type(admin, "events resend --name hook"));
        yield return ("events/skip", "SkipEvents", SkipAsync);
        yield return ("events/remove", "RemoveEventTarget", Type(admin, "events remove --name hook --force"));
        yield return ("remote/accept", "AcceptRemote key main", Type(admin, "remote accept --name main --bucket a*"));
        yield return ("remote/revoke", "RevokeRemote key main", Type(admin, "remote revoke --name main"));
        yield return ("master-key/use", "admin master-key/use master key", async () => await admin.UseNewMasterKeyAsync());

        // Event 1 is the test event of the new rule, which is tried once and then gone. That of the object waits.
        async Task SkipAsync()
        {
            await events.NotifyAsync(Bucket, "hook");
            await cluster.Client().PutObjectAsync(new() { BucketName = Bucket, Key = "noticed", ContentBody = "x" });
            await admin.AdminAsync("events", "skip", "--name", "hook", "--through", "2");
        }
    }

    private static IEnumerable<(string, string, Func<Task>)> Members(ServerHosts cluster, Administrator admin)
    {
        yield return ("storage/scrub", "admin storage/scrub", Type(admin, "storage scrub --id 1"));
        yield return ("code/set", "admin code/set", Type(admin, "code set --data 1 --parity 1"));
        yield return ("node/maintenance", "admin node/maintenance", Type(admin, "node maintenance --node 2 --end"));
        yield return ("storage/drain", "admin storage/drain ids=2", Type(admin, "storage drain --id 2"));
        yield return (
            "storage/replace", "admin storage/replace old=4 by=2", Type(admin, "storage replace --id 4 --by 2"));
        yield return ("storage/add", "admin storage/add ids=4", Type(admin, "storage add --id 4"));
        yield return ("replica/remove", "admin replica/remove node=3", Type(admin, "replica remove --node 3 --fewer"));
        yield return ("replica/add", "admin replica/add node=3", AddAsync);
        yield return ("replica/promote", "admin replica/promote node=3", Type(admin, "replica promote --node 3"));
        yield return ("node/add", "admin node/add node=2", AddNodeAsync);

        // It is not waited for, and so ends with the code for a change that is under way.
        yield return ("node/remove", "admin node/remove node=3",
            () => admin.TryAdminAsync("node", "remove", "--node", "3", "--fewer", "--timeout", "0"));

        async Task AddAsync()
        {
            await cluster.KillAsync(3);
            CommandResult partial = await admin.TryAdminAsync("disk", "scrub", "--id", "1", "5");
            Assert.Contains("did not start on disk 5. It runs on disk 1.", partial.Error);
            await cluster.StartAllAsync();
            await admin.AdminAsync("replica", "add", "--node", "3");
        }

        async Task AddNodeAsync()
        {
            await admin.AdminAsync("storage", "drain", "--id", "4");
            await admin.AdminAsync("node", "add", "--node", "2");
        }
    }

    private static Func<Task> Type(Administrator admin, string words) => () => admin.AdminAsync(words.Split(' '));

    private static async Task<AuditAnswer> PageAsync(Administrator admin, params string[] flags)
        => JsonSerializer.Deserialize(
            await admin.AdminAsync(["audit", "--json", .. flags]), IdentityAdminJson.Default.AuditAnswer)!;

    // A node names its actions when it is asked for an unknown one.
    private static async Task<string[]> ServedActionsAsync(ServerHosts cluster)
    {
        using var request = new HttpRequestMessage(HttpMethod.Put, new Uri(cluster.Endpoint(1), "/_/admin/none"));
        RequestSigner.Sign(request, ClusterFolder.AccessKeyId, ClusterFolder.SecretAccessKey, ClusterFolder.Region,
            DateTimeOffset.UtcNow, []);
        using HttpResponseMessage response = await cluster.Http().SendAsync(request);
        return AdminClient.MessageOf(await response.Content.ReadAsByteArrayAsync())!.Split(": ")[^1].TrimEnd('.').Split(", ");
    }
}
