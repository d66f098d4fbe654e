using System.Collections.Frozen;
using Predastore.Http.Policies;
using Predastore.Http.Protocol;

namespace Predastore.Http.Routing;

/// <summary>The rights that the request of a route needs.</summary>
internal static class RouteRights
{
    private static readonly FrozenDictionary<Route, IReadOnlyList<S3Right>> Table = Routes.All
        .Where(route => route.Operation != S3Operation.Preflight)
        .ToFrozenDictionary<Route, Route, IReadOnlyList<S3Right>>(route => route, Find, ReferenceEqualityComparer.Instance);

    /// <summary>All rights of the route, whatever their occasion.</summary>
    /// <exception cref="KeyNotFoundException">There is no such route: nothing may be allowed for want of a row.</exception>
    public static IReadOnlyList<S3Right> Of(Route route) => Table[route];

    private static IReadOnlyList<S3Right> Find(Route route) => route switch
    {
        { Action: { } action } => [new S3Right(action, RightOn.Bucket)],
        { Operation: S3Operation.ObjectSubresource } => ObjectRights(route),
        _ => OperationActions.Of(route.Name),
    };

    private static IReadOnlyList<S3Right> ObjectRights(Route route) => route.Subresource switch
    {
        "" => OperationActions.Of(nameof(S3Operation.PutObject)),
        "restore" => OperationActions.Of("RestoreObject"),
        "select" => OperationActions.Of("SelectObjectContent"),
        "torrent" => OperationActions.Of("GetObjectTorrent"),
        _ => [new S3Right($"s3:{(route.Method == "GET" ? "Get" : "Put")}Object:{route.Subresource}", RightOn.Object)],
    };
}
