using System.Collections.Frozen;
using Predastore.Http.Policies;
using Predastore.Http.Protocol;

namespace Predastore.Http.Requests.Rights;

/// <summary>The rights that the request of a route needs.</summary>
internal static class RouteRights
{
    // Settings that AWS's API calls otherwise than the query does.
    private static readonly FrozenDictionary<string, string> Settings = new Dictionary<string, string>
    {
        ["accelerate"] = "BucketAccelerateConfiguration",
        ["analytics"] = "BucketAnalyticsConfiguration",
        ["cors"] = "BucketCors",
        ["encryption"] = "BucketEncryption",
        ["intelligent-tiering"] = "BucketIntelligentTieringConfiguration",
        ["inventory"] = "BucketInventoryConfiguration",
        ["lifecycle"] = "BucketLifecycleConfiguration",
        ["logging"] = "BucketLogging",
        ["metrics"] = "BucketMetricsConfiguration",
        ["notification"] = "BucketNotificationConfiguration",
        ["replication"] = "BucketReplication",
        ["requestPayment"] = "BucketRequestPayment",
        ["website"] = "BucketWebsite",
    }.ToFrozenDictionary();

    private static readonly FrozenDictionary<Route, IReadOnlyList<S3Right>> Table =
        Routes.All.Where(route => route.Operation is not (S3Operation.Preflight or S3Operation.None)).ToFrozenDictionary(route => route, Find);

    /// <summary>All rights of the route, whatever their occasion.</summary>
    /// <exception cref="KeyNotFoundException">There is no such route: nothing may be allowed for want of a row.</exception>
    public static IReadOnlyList<S3Right> Of(Route route) => Table[route];

    private static IReadOnlyList<S3Right> Find(Route route)
    {
        if (route.Operation == S3Operation.ObjectSubresource)
            return ObjectRights(route);
        if (route.Operation != S3Operation.BucketSubresource)
            return OperationActions.Of(route.Operation.ToString());
        string verb = route.Method switch { "GET" => "Get", "DELETE" => "Delete", _ => "Put" };
        if (Settings.TryGetValue(route.Subresource, out string? setting) && OperationActions.All.Contains(verb + setting))
            return OperationActions.Of(verb + setting);

        // What is recognised and not implemented: only policies for all actions reach it.
        return [new S3Right($"s3:{verb}Bucket:{route.Subresource}", RightOn.Bucket)];
    }

    private static IReadOnlyList<S3Right> ObjectRights(Route route) => route.Subresource switch
    {
        "" => OperationActions.Of(nameof(S3Operation.PutObject)),
        "restore" => OperationActions.Of("RestoreObject"),
        "select" => OperationActions.Of("SelectObjectContent"),
        "torrent" => OperationActions.Of("GetObjectTorrent"),
        _ => [new S3Right($"s3:{(route.Method == "GET" ? "Get" : "Put")}Object:{route.Subresource}", RightOn.Object)],
    };
}
