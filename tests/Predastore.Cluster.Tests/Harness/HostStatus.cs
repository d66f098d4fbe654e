using System.Net;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Http.Admin;
using Predastore.Testing;

namespace Predastore.Cluster.Tests.Harness;

/// <summary>Reads what <see cref="ServerHosts"/> report. It starts no process, which would be a load of its own.</summary>
internal static class HostStatus
{
    // Each question costs the nodes more than most things that a test waits for.
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    /// <summary>What <c>s3d status</c> shows.</summary>
    /// <exception cref="StartupException">The host does not respond.</exception>
    public static Task<ClusterStatus> StatusAsync(this ServerHosts hosts, int host = 1)
        => new StatusClient(TimeProvider.System).GetAsync(hosts.TargetOf(host), CancellationToken.None);

    /// <summary>Null while the host does not respond.</summary>
    public static async Task<ClusterStatus?> TryStatusAsync(this ServerHosts hosts, int host = 1)
    {
        try
        {
            return await hosts.StatusAsync(host);
        }
        catch (StartupException)
        {
            return null;
        }
    }

    /// <summary>Waits until a host reports such a status.</summary>
    public static async Task<ClusterStatus> StatusAsync(
        this ServerHosts hosts, int host, Func<ClusterStatus, bool> condition, TimeSpan? limit = null)
    {
        ClusterStatus? status = null;
        await Poll.UntilAsync(
            async () => (status = await hosts.TryStatusAsync(host)) is not null && condition(status), limit ?? ServerHosts.Limit,
            () => $"another status than: {status?.Describe() ?? "no response"}{hosts.Tails}", Interval);
        return status!;
    }

    public static bool Warns(this ClusterStatus status, string words) => status.Warnings.Any(warning => warning.Contains(words));

    public static string Describe(this ClusterStatus status)
        => $"node {status.AnsweredBy} reports {status.Health}, disks {string.Join('/', status.Storages.Select(d => d.State))}, "
        + $"{status.Redundancy?.DisksSpared} may fail, {status.Raft}, {string.Join(' ', status.Maintenance.Work)}"
        + string.Concat(status.Warnings.Select(warning => $"\n{warning}"));

    /// <summary>Waits for a leader. Ask just before a fault, because load can move the leadership.</summary>
    public static async Task<int> LeaderAsync(this ServerHosts hosts)
        => (int)(await hosts.StatusAsync(1, status => status.Raft.Leader > 0)).Raft.Leader!;

    /// <summary>A new cluster serves before it has raised its feature level, and never raises it after a restart.</summary>
    public static Task WaitLevelAsync(this ServerHosts hosts, params int[] asked)
        => Task.WhenAll((asked.Length > 0 ? asked : hosts.Started).Select(
            host => hosts.StatusAsync(host, status => status.FeatureLevel == status.Nodes.Max(node => node.LevelMax))));

    /// <summary>Waits until hosts that were started with their own command lines are a new, settled cluster.</summary>
    public static async Task FormedAsync(this ServerHosts hosts, params int[] members)
    {
        await hosts.ReadyAsync(members);
        await hosts.WaitLevelAsync(members);
        await hosts.SettledAsync(members[0], members.Length);
    }

    /// <summary>Waits until the cluster is healthy, has so many nodes, and has nothing left to do.</summary>
    public static Task<ClusterStatus> SettledAsync(this ServerHosts hosts, int host, int nodes) => hosts.StatusAsync(host, status
        => status is { Health: "ok" or "warning", Maintenance.Work.Count: 0 } && status.Nodes.Count == nodes
        && status.Warnings.All(warning => warning.Contains("confirm-saved") || warning.Contains("voter")));

    /// <summary>One readiness check, as a load balancer makes it.</summary>
    public static async Task<bool> SaysReadyAsync(this HttpClient http, string url)
    {
        try
        {
            using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(5));
            using HttpResponseMessage response = await http.GetAsync(new Uri($"{url}/_/health/ready"), limit.Token);
            return response.IsSuccessStatusCode;
        }
        catch (Exception error) when (NoAnswer.IsBroken(error))
        {
            return false;
        }
    }

    /// <summary>Waits until a host gives this answer to the question whether it may be stopped.</summary>
    public static Task WaitStoppableAsync(this ServerHosts hosts, int host, HttpStatusCode wanted)
    {
        HttpClient http = hosts.Http(host);
        return Wait.UntilAsync(
            async () =>
            {
                using HttpResponseMessage answer = await http.GetAsync(new Uri("/_/health/stoppable", UriKind.Relative));
                return answer.StatusCode == wanted;
            },
            ServerHosts.Limit, $"status {wanted} of host {host}");
    }

    /// <summary>The metrics page of a host.</summary>
    public static async Task<string> MetricsAsync(this ServerHosts hosts, int host = 1)
    {
        using HttpClient http = OneServer.Http();
        return await http.GetStringAsync(
            MetricsAddress.PageOf(new HostPort(hosts.Address(host), NodeSetting.MetricsPort.Default)));
    }
}
