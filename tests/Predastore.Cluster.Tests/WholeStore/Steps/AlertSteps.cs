using System.Text.Json.Nodes;
using Predastore.Cluster.Tests.WholeStore.Checks;
using Predastore.Cluster.Tests.WholeStore.Model;
using Predastore.Cluster.Tests.WholeStore.Servers;

namespace Predastore.Cluster.Tests.WholeStore.Steps;

/// <summary>
/// Steps with alerts. The target is a heartbeat at a health check of the store itself. Its path is a wrapped secret, so a test
/// succeeds only if that has survived every key rotation since.
/// </summary>
internal static class AlertSteps
{
    public static readonly Operation[] All =
    [
        new("alert target", 1, TargetAsync, "alert/add alert/test alert/remove")
        {
            Fits = deployment => deployment.TlsEngine is null, NeedsHealth = true,
        },
        new("acknowledgement", 1, AcknowledgeAsync, "problem/acknowledge"),
    ];

    private static async Task<bool> TargetAsync(Run run)
    {
        Member host = run.Site.Hosts.First(one => one.IsFounder);
        if (!(await run.Gateway.ReadAdminAsync("alert/list"))["targets"].Items().Any())
            await run.Gateway.AdminAsync($"alert add --name alive --kind heartbeat --address {run.Site.Url(host)}/_/health/live");
        await run.Gateway.AdminAsync("alert test --name alive");
        if (run.Random.Chance(30))
            await run.Gateway.AdminAsync("alert remove --name alive");
        return true;
    }

    // The problem may end at any moment, but while it lasts, an acknowledgement must not hide it or change its severity.
    private static async Task<bool> AcknowledgeAsync(Run run)
    {
        Member host = run.Gateway.Spared();
        if ((await run.Gateway.StatusAsync(host))?["problems"].Items().FirstOrDefault() is not { } worst
            || (await run.Gateway.TryCommandAsync("admin", "problem", "acknowledge", "--code", $"{worst["code"]}", "--for", "1h"))
                .ExitCode != 0)
            return false;
        JsonNode? status = await run.Gateway.StatusAsync(host);
        string? severity = (string?)status?["problems"].Items().FirstOrDefault()?["severity"];
        await Finding.UnlessWithinAsync(0, "the problems do not explain the health", () => Task.FromResult(
            status is null || (string?)status["health"] == (severity is null or "notice" ? "ok" : severity) ? null
                : $"{status}"));
        return true;
    }
}
