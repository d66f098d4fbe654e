using System.Collections.Frozen;
using System.Text;
using Predastore.Http.Protocol;
using Predastore.Http.Routing;

namespace Predastore.Http.Logs;

/// <summary>What Amazon's access logs call operations: <c>REST.GET.OBJECT</c>.</summary>
internal static class ServerOperations
{
    /// <summary>One key of a request that deletes many.</summary>
    public const string Deletion = "BATCH.DELETE.OBJECT";

    private static readonly FrozenDictionary<Route, string> Names = Routes.All.ToFrozenDictionary(route => route, Find);

    /// <summary>The name of a route's operation.</summary>
    public static string Of(Route route) => Names[route];

    /// <summary>The name for a request that was refused before its route was known.</summary>
    public static string Of(string method, in ResourceName name) => $"REST.{method}.{(name.Key is { Length: > 0 } ? "OBJECT" : "BUCKET")}";

    /// <summary>The name for a request to a website.</summary>
    public static string OfWebsite(string method) => $"WEBSITE.{method}.OBJECT";

    private static string Find(Route route)
    {
        if (route.Operation == S3Operation.Preflight)
            return "REST.OPTIONS.PREFLIGHT";
        string method = route.Header == Routes.CopySource ? "COPY" : route.Method;
        return $"REST.{method}.{(route.Scope == RouteScope.Object ? OfObject(route) : OfBucket(route))}";
    }

    private static string OfBucket(Route route) => route.Subresource switch
    {
        _ when route.Scope == RouteScope.Control => "RESOURCE_TAGS",
        "" or "list-type" => route.Scope == RouteScope.Service ? "SERVICE" : "BUCKET",
        "versions" => "BUCKETVERSIONS",
        "policy" => "BUCKETPOLICY",
        "logging" => "LOGGING_STATUS",
        "object-lock" => "OBJECT_LOCK_CONFIGURATION",
        "delete" => "MULTI_OBJECT_DELETE",
        _ => UpperCase(route.Subresource),
    };

    private static string OfObject(Route route) => route.Subresource switch
    {
        "" => "OBJECT",
        "uploadId" => route.Method == "PUT" ? "PART" : "UPLOAD",
        "tagging" => "OBJECT_TAGGING",
        _ => UpperCase(route.Subresource),
    };

    // requestPayment becomes REQUEST_PAYMENT.
    private static string UpperCase(string name)
    {
        var text = new StringBuilder();
        foreach (char one in name)
            text.Append(char.IsAsciiLetterUpper(one) ? "_" : "").Append(one == '-' ? '_' : char.ToUpperInvariant(one));
        return text.ToString();
    }
}
