using System.Text.Json.Nodes;
using Predastore.Cluster.Tests.WholeStore.Checks;
using Predastore.Cluster.Tests.WholeStore.Client;
using Predastore.Cluster.Tests.WholeStore.Model;
using Predastore.Cluster.Tests.WholeStore.Servers;

namespace Predastore.Cluster.Tests.WholeStore.Steps;

/// <summary>Steps that change how data is stored, and nothing that clients see. Their background work goes on.</summary>
internal static class StorageSteps
{
    private const string ShortDays = "lifecycle_day_seconds = 2";

    public static readonly Operation[] All =
    [
        new("compression", 3, CompressAsync, "compression/set compression/convert compression/cancel"),
        new("re-encoding", 2, RecodeAsync, "code/set")
        {
            Fits = deployment => deployment.Hosts * deployment.Disks >= 3, NeedsHealth = true, Seconds = 2,
        },
        new("key rotation", 1, RotateAsync, "master-key/distribute master-key/use master-key/confirm-saved")
        {
            NeedsHealth = true, Seconds = 6,
        },
        new("cluster settings", 1, SettingsAsync, "settings/set") { NeedsHealth = true, Seconds = 15, Percent = 15 },
        new("routine commands", 2, RoutineAsync, "storage/scrub node/maintenance rewind/limit public-access/set"),
    ];

    public static async Task ShortenDaysAsync(Run run)
    {
        if (!((string)(await run.Gateway.ReadAdminAsync("settings/show"))["toml"]!).Contains(ShortDays))
            await SettingsAsync(run);
    }

    private static async Task<bool> CompressAsync(Run run)
    {
        string scope = run.Random.Chance(60) ? $" --bucket {run.AnyBucket()!.Name}" : "";
        await run.Gateway.OfferAsync("compression cancel");
        await run.Gateway.AdminAsync($"compression set --mode {run.Random.Of("on", "off")}{scope}");
        if (run.Random.Chance(70) && await run.Gateway.OfferAsync($"compression convert --yes --no-wait{scope}"))
            run.Features.Add("conversion");
        return true;
    }

    // Every scheme keeps the store writable without one host, or without one disk of a single server.
    private static async Task<bool> RecodeAsync(Run run)
    {
        if (!run.Site.IsRedundant)
            return false;
        int places = run.Site.IsCluster ? run.Site.FoundingHosts : run.Site.FoundingDisks;
        int parity = run.Random.Next(1, places - 1), data = run.Random.Next(1, places - parity + 1);
        await run.Gateway.AdminAsync($"erasure set --data {data} --parity {parity} --allow-reduced-redundancy");
        return true;
    }

    private static async Task<bool> RotateAsync(Run run)
    {
        Member host = run.Random.Any(run.Site.Hosts)!;
        string saved = run.Machines.Hosts.PathOf(run.Model.NewName("rotated"));
        string[] words = ["admin", "master-key", "rotate", "--save-to", saved, "--data-dir", run.Site.Directories(host)[0]];
        var probe = new Request("GET", "") { Caller = (await AccessSteps.NewSessionAsync(run, Caller.Root, 200))! };
        await run.Gateway.CommandAsync(words);

        // A pair of sites replaces its key of the sessions afterwards.
        foreach (Member each in run.Site.Hosts)
        {
            await Finding.UnlessWithinAsync(run.Deployment.Peer == PeerRole.Standby ? 30 : 0, "a session goes on", async ()
                => (await run.Gateway.SendAsync(probe, each)).IsSuccess ? $"{probe} succeeds at host {each.Number}" : null);
        }

        await run.Gateway.CommandAsync("admin", "master-key", "confirm-saved", "--file", saved);
        run.Model.EndSessions();
        run.Model.Backup = null;
        return true;
    }

    private static async Task<bool> SettingsAsync(Run run)
    {
        string file = run.Machines.Hosts.PathOf("settings.toml");
        string old = (string)(await run.Gateway.ReadAdminAsync("settings/show"))["toml"]!;
        await File.WriteAllLinesAsync(file,
        [
            "[s3]", ShortDays, $"copies_up_to_kib = {run.Random.Of(0, 8, 128, 1024)}",
            $"inline_up_to_kib = {run.Random.Of(0, 1, 4, 4)}",
            .. old.Split('\n').Where(line => line != "[s3]" && line != ShortDays && !line.Contains("_up_to_kib")),
        ]);
        await run.QuiesceAsync();
        run.Site.Trouble.Disturb();
        await run.Gateway.CommandAsync(
            "admin", "settings", "set", "--file", file, "--data-dir", run.Site.Directories(run.Site.Hosts[0])[0]);
        await Finding.UnlessWithinAsync(180, "the settings are not applied", async () =>
        {
            JsonNode settings = await run.Gateway.ReadAdminAsync("settings/show");
            return settings["nodes"].Items()
                .All(node => (string?)node["revision"] == (string?)settings["revision"] && !(bool)node["needsRestart"]!)
                ? null : settings.ToJsonString();
        });
        await run.Gateway.HealAsync();
        return true;
    }

    private static async Task<string[]> IgnoreAclsAsync(Run run)
    {
        await run.Gateway.AdminAsync("public-access set --acls ignore");
        if (run.AnyVersion((one, version) => version.IsPublic && !one.IsPublic) is var (bucket, key, _))
        {
            var request = new Request("GET", bucket.Name, key) { Caller = Caller.Anonymous };
            Finding.Expect(request, await run.Gateway.SettleAsync(request, run.Random), 403);
        }

        return ["public-access set --acls honour"];
    }

    private static async Task<bool> RoutineAsync(Run run)
    {
        string[] lines = run.Random.Next(4) switch
        {
            0 when run.Site.Trouble.IsCalm => ["disk scrub"],
            1 => ["node maintenance --node 1 --for 1h", "node maintenance --node 1 --end"],
            2 => await IgnoreAclsAsync(run),
            _ => [$"rewind limit {run.Random.Of("--bytes 500GB", "--off")} --yes"],
        };
        foreach (string line in lines)
            await run.Gateway.AdminAsync(line);
        return true;
    }
}
