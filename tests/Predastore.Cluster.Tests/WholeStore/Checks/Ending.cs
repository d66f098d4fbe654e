using System.Text.Json;
using System.Text.Json.Nodes;
using Predastore.Cluster.Tests.WholeStore.Client;
using Predastore.Cluster.Tests.WholeStore.Model;
using Predastore.Cluster.Tests.WholeStore.Servers;
using Predastore.Cluster.Tests.WholeStore.Steps;

namespace Predastore.Cluster.Tests.WholeStore.Checks;

/// <summary>After the last step: the store heals, deleted data frees its space, and a backup restores the model.</summary>
internal static class Ending
{
    private const int PreallocatedMiB = 32;

    public static async Task CheckAsync(Run run)
    {
        run.Log("== the faults end");
        await run.Site.Trouble.EndFaultAsync();
        await GrowthSteps.FinishUpgradeAsync(run);
        await run.Gateway.HealAsync();
        await run.QuiesceAsync();
        await MigrationSteps.FinishMigrationsAsync(run);
        await TakeoverSteps.FinishAsync(run);
        await run.VerifyAsync();
        await PeerSteps.CompareAsync(run);

        run.Log("== everything is backed up and deleted");
        await BackupSteps.BackUpAsync(run);
        string[] key = await BackupSteps.KeyFlagsAsync(run);
        await BackupSteps.OfflineAsync(
            run, run.Site.Hosts[0], ["admin", "backup", "verify", "--repository", run.Site.Repository, .. key]);
        bool restores = run.Deployment.Peer != PeerRole.Standby && run.Random.Chance(run.Site.IsCluster ? 40 : 100);
        await RequireSpaceAsync(run);
        if (restores)
            await RestoreAsync(run, key);
    }

    private static async Task RequireSpaceAsync(Run run)
    {
        Response buckets = await run.Gateway.MustAsync(new Request("GET", ""));
        foreach (string name in buckets.All("Name").Select(name => name.Value).Where(name => !Ballast.Has(name)))
            await BucketSteps.RemoveAsync(run, name);
        foreach (JsonNode bucket in (await RewindBucketsAsync(run))
            .Where(bucket => !Ballast.Has((string)bucket["name"]!) || (long)bucket["versions"]! > 0))
            await run.Gateway.AdminAsync($"rewind purge --bucket-id {bucket["id"]} --yes");
        await Finding.UnlessWithinAsync(Health.HealSeconds, "deleted data keeps its space", async () =>
        {
            JsonNode census = await run.Gateway.ReadAdminAsync("census");
            if ((long)census["rows"]! > 0 || (long)census["garbageBacklog"]! > 0)
                return $"fsck says {census.ToJsonString()}";
            string file = run.Machines.Hosts.PathOf("du.txt");
            await run.Machines.ShellAsync(string.Concat(run.Site.Hosts.SelectMany(run.Site.Directories)
                .Select(one => $"du -sm {one}/_predastore/disk/segments >> {file} || true; ").Prepend($"rm -f {file}; ")));
            return (await File.ReadAllLinesAsync(file)).FirstOrDefault(line => int.Parse(line.Split('\t')[0]) > PreallocatedMiB);
        });
    }

    private static async Task<List<JsonNode>> RewindBucketsAsync(Run run)
    {
        List<JsonNode> buckets = [];
        string? after = null;
        do
        {
            byte[] body = JsonSerializer.SerializeToUtf8Bytes(new JsonObject { ["after"] = after });
            Response response = await run.Gateway.MustAsync(new Request("POST", "_", "admin/rewind/status") { Body = body });
            JsonNode page = JsonNode.Parse(response.Body)!;
            buckets.AddRange(page["buckets"].Items());
            after = (string?)page["next"];
        }
        while (after is not null);
        return buckets;
    }

    private static async Task RestoreAsync(Run run, string[] key)
    {
        run.Log("== the backup is restored onto empty drives");
        Site site = run.Site;
        int[] nodes = await Task.WhenAll(site.Hosts.Select(host => GrowthSteps.NodeOfAsync(run, host)));
        await BackupSteps.KillAllAsync(site);
        await Task.WhenAll(site.Hosts.SelectMany(host => host.Drives).Select(run.Machines.Drives.ReplaceAsync));
        foreach ((Member host, int node) in site.Hosts.Zip(nodes))
        {
            await run.Machines.WipeMetadataDiskAsync(host.Number);
            await BackupSteps.OfflineAsync(run, host,
            [
                "recover", .. site.Directories(host), .. site.MetadataFlags(host), "--from", site.Repository, .. key, "--yes",
                .. site.IsCluster ? ["--node", $"{node}"] : Array.Empty<string>(),
            ]);
        }

        // With a passphrase, the recovery has put the key onto the drives.
        site.Options = key[0] == "--passphrase-file" ? [] : key;
        run.Model.Buckets.AddRange(run.Model.Backup!);
        await BackupSteps.ResumeAsync(run);
        foreach ((DateTime time, List<Bucket> buckets) in run.Model.Moments.Take(2))
        {
            foreach (Bucket past in buckets)
                await RewindSteps.RequireAliasAsync(run, time, past);
        }
    }
}
