using System.Text.Json.Nodes;
using Predastore.Cluster.Tests.WholeStore.Checks;
using Predastore.Cluster.Tests.WholeStore.Model;
using Predastore.Cluster.Tests.WholeStore.Servers;

namespace Predastore.Cluster.Tests.WholeStore.Steps;

/// <summary>Steps that add and remove disks and hosts, and upgrade them.</summary>
internal static class GrowthSteps
{
    public static readonly Operation[] All =
    [
        new("add disk", 1, AddDiskAsync, "storage/add") { NeedsHealth = true, Seconds = 12, Percent = 25 },
        new("drain disk", 1, DrainAsync, "storage/drain")
        {
            NeedsHealth = true, Seconds = 5, Percent = 30, Fits = deployment => deployment.Disks > 1,
        },
        new("add or remove host", 1, ChangeHostsAsync, "node/remove")
        {
            NeedsHealth = true, Seconds = 20, Percent = 25, Fits = deployment => deployment.Hosts > 1,
        },
        new("rolling upgrade", 2, run => UpgradeHostAsync(run.Gateway), "upgrade/finish")
        {
            RunsBeforeUpgrade = true, Percent = 100, Fits = deployment => deployment.Upgrades,
        },
    ];

    /// <summary>Asks for the node number of a host.</summary>
    public static async Task<int> NodeOfAsync(Run run, Member host) => (int)(await run.Gateway.StatusAsync(host))!["answeredBy"]!;

    public static async Task FinishUpgradeAsync(Run run, Gateway? gateway = null)
    {
        gateway ??= run.Gateway;
        if (!gateway.Site.IsBeforeUpgrade)
            return;
        while (await UpgradeHostAsync(gateway))
            run.Log("a host has the new version");
        await gateway.HealAsync();
        await gateway.AdminAsync("upgrade finish");
        gateway.Site.IsBeforeUpgrade = false;
    }

    private static async Task<bool> UpgradeHostAsync(Gateway gateway)
    {
        if (gateway.Site.Hosts.Find(one => one.Program is not null) is not { } host)
            return false;
        await gateway.HealAsync();
        host.Program = null;
        await RestartAsync(gateway, host);
        return true;
    }

    public static async Task RestartAsync(Gateway gateway, Member host)
    {
        gateway.Site.Trouble.Disturb();
        gateway.Site.Trouble.Victim = (host, 0);
        await gateway.Site.StopAsync(host, isOrderly: true);
        await gateway.Site.StartAsync(host);
        await gateway.ReadyAsync(host);
    }

    private static async Task<bool> AddDiskAsync(Run run)
    {
        if (run.Machines.SparesLeft == 0)
            return false;
        Member host = run.Random.Any(run.Site.Hosts)!;
        host.Drives.Add(run.Machines.TakeDrive());
        await RestartAsync(run.Gateway, host);
        return true;
    }

    // The scheme may need all disks, and the command then refuses.
    private static async Task<bool> DrainAsync(Run run)
    {
        JsonNode[] disks = [.. (await run.Gateway.ReadAdminAsync("storage/list"))["storages"].Items()];
        JsonNode status = (await run.Gateway.StatusAsync(run.Site.Hosts[0]))!;
        JsonNode? disk = run.Random.Any(disks.Where(one => disks.Count(other => (int)other["node"]! == (int)one["node"]!) > 1));
        if (disk is null || disks.Length <= (int)status["ring"]!["data"]! + (int)status["ring"]!["parity"]!)
            return false;
        if (await TakeoverSteps.RefusesDrainAsync(run, disk))
            return true;
        await run.Gateway.AdminAsync($"disk drain --id {disk["id"]}");
        if (run.Random.Chance(50))
            await run.Gateway.HealAsync();
        await run.VerifyAsync();
        await run.Gateway.AdminAsync($"disk add --id {disk["id"]}");
        return true;
    }

    private static async Task<bool> ChangeHostsAsync(Run run)
    {
        Site site = run.Site;
        if (!site.IsCluster || run.Machines.SparesLeft == 0)
            return false;
        if (site.Hosts[^1] is { IsFounder: false } last)
        {
            int node = await NodeOfAsync(run, last);
            await run.QuiesceAsync();
            site.Trouble.Disturb(Health.HealSeconds);
            site.Hosts.Remove(last);
            await run.Gateway.AdminAsync($"node remove --node {node} --timeout 45 --allow-reduced-redundancy");
            await site.StopAsync(last, isOrderly: false);
            await run.Machines.WipeMetadataDiskAsync(last.Number);
        }
        else
        {
            await run.QuiesceAsync();
            var host = new Member(site.Hosts[^1].Number + 1, [run.Machines.TakeDrive()]) { IsFounder = false };
            site.Trouble.Disturb();
            site.Trouble.Victim = (host, 0);
            await site.StartAsync(host);
            await run.Gateway.ReadyAsync(host);
            site.Hosts.Add(host);
        }

        return true;
    }
}
