using System.Text.Json.Nodes;
using Predastore.Cluster.Tests.WholeStore.Client;
using Predastore.Cluster.Tests.WholeStore.Servers;
using Predastore.Testing;

namespace Predastore.Cluster.Tests.WholeStore.Checks;

/// <summary>Checks that a site heals by itself, and that its status tells the truth.</summary>
internal static class Health
{
    public const int HealSeconds = 240;

    private const int NoticeSeconds = 60;

    private static readonly byte[] ProbeBody = Noise.Bytes(300 << 10);

    /// <summary>Ends the fault, and waits until the site has healed and has finished moving shards.</summary>
    public static async Task HealAsync(this Gateway gateway)
    {
        Trouble trouble = gateway.Site.Trouble;
        await trouble.EndFaultAsync();
        if (trouble.NeedsScrub)
        {
            await Finding.UnlessWithinAsync(
                HealSeconds, "the store does not heal", () => ProblemAsync(gateway, countsShards: false));
            await ScrubAsync(gateway);
            trouble.NeedsScrub = false;
        }

        await Finding.UnlessWithinAsync(HealSeconds, "the store does not heal", () => ProblemAsync(gateway, countsShards: true));
        trouble.Healed();
    }

    public static Task ReadyAsync(this Gateway gateway, Member host)
        => Finding.UnlessWithinAsync(120, "a host does not start", async () =>
    {
        gateway.Site.RequireRunning();
        return await gateway.IsReadyAsync(host) ? null : $"host {host.Number} is not ready:\n{gateway.Site[host].Tail}";
    });

    public static Task ReadyAsync(this Gateway gateway) => Task.WhenAll(gateway.Site.Hosts.Select(gateway.ReadyAsync));

    public static Task AwaitFeatureLevelAsync(this Gateway gateway)
        => Finding.UnlessWithinAsync(60, "a new store does not raise its feature level", async ()
            => await gateway.ReadAdminAsync("upgrade/status") is var status && (bool?)status["canFinish"] == true
                ? $"{status}"
                : null);

    public static Request ProbeUpload(string key) => new("PUT", Racers.Bucket, key) { Body = ProbeBody };

    /// <summary>A host must not keep saying that all is well while its requests fail, nor the reverse.</summary>
    public static Task RequireTruthAsync(this Gateway gateway, Member host)
        => Finding.UnlessWithinAsync(NoticeSeconds, "the status is untrue", async () =>
        {
            TimeSpan patience = TimeSpan.FromSeconds(gateway.Site.Trouble.IsCalm ? 60 : 4);
            Response[] results = await Task.WhenAll(
                gateway.SendAsync(new Request("GET", Racers.Bucket, "probe"), host, patience),
                gateway.SendAsync(ProbeUpload($"probe-{host.Number}"), host, patience));
            bool works = results.All(result => result.IsSuccess);
            string? health = (string?)(await gateway.StatusAsync(host))?["health"];
            string at = $"a download at host {host.Number} gets {results[0]} and an upload {results[1]}";
            return (works ? health is null or "down" : health == "ok") ? $"{at}, but its health is {health}"
                : !works && gateway.Site.Trouble.Fault is { IsOfNetwork: true } && await gateway.IsReadyAsync(host)
                    ? $"{at}, but it is ready"
                    : null;
        });

    public static IEnumerable<JsonNode> Items(this JsonNode? node) => node?.AsArray().OfType<JsonNode>() ?? [];

    private static async Task<string?> ProblemAsync(Gateway gateway, bool countsShards)
    {
        gateway.Site.RequireRunning();
        foreach (Member host in gateway.Site.Hosts)
        {
            if (!await gateway.IsReadyAsync(host) || await gateway.StatusAsync(host) is not { } status)
                return $"host {host.Number} is not ready";
            if (await IsCheckingStandbyAsync(gateway, host))
                return $"host {host.Number} of the primary fails the health check of its load balancer";
            IEnumerable<string?> disks = status["storages"].Items().Select(disk => (string?)disk["state"]);
            JsonNode work = status["maintenance"]!;
            if (status["nodes"].Items().Count(node => (string?)node["state"] == "up") != gateway.Site.Hosts.Count
                || disks.Any(state => state is not ("ok" or "low" or "draining" or "removed" or "healing"))
                || disks.Count(state => state != "removed") != gateway.Site.Hosts.Sum(one => one.Drives.Count)
                || (countsShards && ((string?)status["health"] is not ("ok" or "warning") || disks.Contains("healing")
                    || work["work"].Items().Any() || (long)work["healBacklog"]! > 0)))
            {
                return $"host {host.Number} says {status["health"]}, disks {string.Join(' ', disks)}, work "
                    + $"{work["work"]!.ToJsonString()}: {string.Join(' ', status["warnings"].Items())}";
            }
        }

        if (!countsShards)
            return null;

        // It asks about 64 partitions in turn, so a delay between the hosts counts a few hundred times.
        Response? census = await gateway.PeekAsync(gateway.Site.Hosts[0], "admin/census", Caller.Root, HealSeconds);
        return census is not null && JsonNode.Parse(census.Body) is { } count && (bool)count["complete"]!
            && (long)count["narrow"]! == 0
            ? null
            : $"fsck says {census?.Text}";
    }

    // After its start, a host of a primary accepts no writes for up to 30 seconds while the standby is offline.
    private static async Task<bool> IsCheckingStandbyAsync(Gateway gateway, Member host)
        => await gateway.PeekAsync(host, "health/primary", Caller.Anonymous) is null
            && await gateway.PeekAsync(host, "admin/site/status", Caller.Root) is { } site
            && (string?)JsonNode.Parse(site.Body)!["role"] == "primary";

    public static async Task ScrubAsync(this Gateway gateway)
    {
        // Without IDs, the command would only list the disks of a host that is not yet reconnected, and start on the others.
        IEnumerable<JsonNode> inService = JsonNode.Parse(await gateway.AdminAsync("disk list --json"))!["storages"].Items()
            .Where(disk => (string?)disk["state"] != "removed");
        DateTime began = DateTime.UtcNow;
        await gateway.AdminAsync($"disk scrub --id {string.Join(' ', inService.Select(disk => disk["id"]))}");
        await Finding.UnlessWithinAsync(HealSeconds, "the scrub does not end", async () =>
        {
            JsonNode? disks = (await gateway.StatusAsync(gateway.Site.Hosts[0]))?["storages"];
            return disks is not null && disks.Items().All(disk
                => (string?)disk["state"] == "removed" || (DateTimeOffset?)disk["scrub"]?["ended"] > began)
                ? null
                : $"the disks are {disks?.ToJsonString()}";
        });
    }
}
