using System.Text.Json.Nodes;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Actors.Objects;
using Predastore.Http.Admin;
using Predastore.Http.Iam;
using Predastore.Http.Requests;
using Predastore.Http.Settings;

namespace Predastore.Http.Minio.Mc;

/// <summary>
/// The status and the usage in MinIO's words: for <c>mc admin info</c>, <c>mc admin service restart</c> and <c>mc stat</c>.
/// </summary>
internal sealed class McInfo(Func<CancellationToken, Task<ClusterStatus>> status)
{
    public (string Route, McAction Action)[] All =>
    [
        ("GET info", new("GetStatus", ServersAsync)),
        ("GET datausageinfo", new("GetUsage", UsageAsync)),
        ("POST service", new("RestartService", RestartAsync)),
    ];

    // Scripts restart MinIO to apply their changes. Those are in force already, so no node restarts, and no client is cut off.
    private async Task<JsonNode?> RestartAsync(IamCall call, McCall asked)
    {
        if (asked.Parameter("action") != "restart")
            throw McRefusals.Refuse("service stop, freeze or unfreeze");
        return new JsonObject
        {
            ["action"] = "restart",
            ["dryRun"] = asked.Target["dry-run"] == "true",
            ["results"] = new JsonArray([.. (await status(call.Cancel)).Nodes.Select(node => new JsonObject
            {
                ["host"] = $"node-{node.Node}",
                ["err"] = node.State == NodeStates.Up ? "" : "the node is offline",
            })]),
        };
    }

    private async Task<JsonNode?> ServersAsync(IamCall call, McCall asked)
    {
        ClusterStatus cluster = await status(call.Cancel);
        List<(string Bucket, Usage Used)> buckets = await BucketsAsync(call);
        StorageStatus[] disks = [.. cluster.Storages.Where(disk => disk.State != DiskStates.Removed)];
        return new JsonObject
        {
            ["mode"] = cluster.Health == ClusterHealth.Down ? "offline" : "online",
            ["region"] = call.Gate.Region,
            ["sqsARN"] = McCall.List((await call.Gate.ListTargetsAsync(call.Cancel))
                .Select(target => TargetNames.MinioArn(call.Gate.AnyBucketRegion ? "" : call.Gate.Region, target))),
            ["deploymentID"] = cluster.ClusterId,
            ["buckets"] = new JsonObject { ["count"] = buckets.Count },
            ["objects"] = new JsonObject { ["count"] = buckets.Sum(one => one.Used.Objects) },
            ["deletemarkers"] = new JsonObject { ["count"] = buckets.Sum(one => one.Used.DeleteMarkers) },
            ["usage"] = new JsonObject { ["size"] = buckets.Sum(one => one.Used.Bytes) },
            ["backend"] = new JsonObject
            {
                ["backendType"] = "Erasure",
                ["onlineDisks"] = disks.Count(IsOnline),
                ["offlineDisks"] = disks.Count(disk => !IsOnline(disk)),
                ["standardSCParity"] = cluster.Ring.Parity,
                ["rrSCParity"] = cluster.Ring.Parity,
                ["totalSets"] = new JsonArray(1),
                ["totalDrivesPerSet"] = new JsonArray(disks.Length),
            },
            ["servers"] = new JsonArray([.. cluster.Nodes.Select(node => ServerOf(node, cluster, disks, call.NowMs))]),
        };
    }

    private static JsonObject ServerOf(NodeStatus node, ClusterStatus cluster, StorageStatus[] disks, long nowMs)
    {
        long startedMs = node.StartedAt?.ToUnixTimeMilliseconds() - (node.ClockAheadMs ?? 0) ?? nowMs;
        return new JsonObject
        {
            ["state"] = StateOf(node),
            ["endpoint"] = node.Name,
            ["uptime"] = Math.Max(0, nowMs - startedMs) / 1000,
            ["version"] = $"Predastore {node.Version?.Split('+')[0]}",
            ["poolNumber"] = 1,
            ["poolNumbers"] = new JsonArray(1),
            ["network"] = new JsonObject(
                cluster.Nodes.Select(peer => KeyValuePair.Create<string, JsonNode?>(peer.Name, StateOf(peer)))),
            ["drives"] = new JsonArray([.. disks.Index().Where(one => one.Item.Node == node.Node).Select(one => new JsonObject
            {
                ["endpoint"] = one.Item.Name,
                ["path"] = one.Item.Path,
                ["state"] = IsOnline(one.Item) ? "ok" : "offline",
                ["healing"] = one.Item.State == DiskStates.Healing,
                ["totalspace"] = one.Item.BytesTotal ?? 0,
                ["usedspace"] = one.Item.BytesTotal - one.Item.BytesFree ?? 0,
                ["availspace"] = one.Item.BytesFree ?? 0,
                ["pool_index"] = 0,
                ["set_index"] = 0,
                ["disk_index"] = one.Index,
            })]),
        };
    }

    private static async Task<JsonNode?> UsageAsync(IamCall call, McCall asked)
    {
        List<(string Bucket, Usage Used)> buckets = await BucketsAsync(call);
        return new JsonObject
        {
            ["lastUpdate"] = McCall.Time(call.NowMs),
            ["bucketsCount"] = buckets.Count,
            ["objectsCount"] = buckets.Sum(one => one.Used.Objects),
            ["objectsTotalSize"] = buckets.Sum(one => one.Used.Bytes),
            ["bucketsUsageInfo"] = new JsonObject(
                buckets.Select(one => KeyValuePair.Create<string, JsonNode?>(one.Bucket, new JsonObject
                {
                    ["size"] = one.Used.Bytes,
                    ["objectsCount"] = one.Used.Objects,
                    ["versionsCount"] = one.Used.Objects,
                    ["deleteMarkersCount"] = one.Used.DeleteMarkers,
                }))),
        };
    }

    private static async Task<List<(string Bucket, Usage Used)>> BucketsAsync(IamCall call)
    {
        List<(string, Usage)> all = [];
        await foreach (QueryResult page in call.Gate.Store.PagesAsync(new Query { ListUsage = new ListUsage() }, call.Cancel))
            all.AddRange(page.Usage?.Buckets.Select(row => (row.Bucket, row.Used)) ?? []);
        return all;
    }

    private static string StateOf(NodeStatus node) => node.State == NodeStates.Up ? "online" : "offline";

    private static bool IsOnline(StorageStatus disk) => disk.State is not (DiskStates.Unreachable or DiskStates.Fenced);
}
