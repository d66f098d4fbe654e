using System.Collections.Frozen;
using Microsoft.AspNetCore.Http;
using Predastore.Http.Protocol;
using Predastore.Http.Settings;

namespace Predastore.Http.Routing;

/// <summary>
/// The only route table: it maps method, sub-resource and header to an operation. A known sub-resource is never ignored, because a <c>PUT ?acl</c>
/// that overwrites the object would lose data.
/// </summary>
public static class Routes
{
    /// <summary>A copy instead of a body.</summary>
    public const string CopySource = "x-amz-copy-source";

    private const string Append = "x-amz-write-offset-bytes";
    private const string PartNumber = "partNumber";
    private const string ListType = "list-type";
    private const string Events = "events";

    // Sub-resources of buckets whose other methods answer 501, with the end of the names of their actions where AWS has some.
    private static readonly (string Name, string? Action)[] BucketSubresources =
    [
        ("abac", null), ("accelerate", "AccelerateConfiguration"), ("analytics", "AnalyticsConfiguration"),
        ("cors", "BucketCORS"), ("encryption", "EncryptionConfiguration"),
        ("intelligent-tiering", "IntelligentTieringConfiguration"), ("inventory", "InventoryConfiguration"),
        ("lifecycle", "LifecycleConfiguration"), ("logging", "BucketLogging"), ("metadataConfiguration", null),
        ("metadataInventoryTable", null), ("metadataJournalTable", null), ("metadataTable", null),
        ("metrics", "MetricsConfiguration"), ("notification", "BucketNotification"), ("ownershipControls", null),
        ("policy", null), ("policyStatus", null), ("publicAccessBlock", null), ("replication", "ReplicationConfiguration"),
        ("requestPayment", "BucketRequestPayment"), ("session", null), ("website", "BucketWebsite"),
    ];

    // Whoever deletes one of these that nobody has set has what he wants: scripts do it before they set their own.
    private static readonly string[] Deletable =
    [
        "analytics", "intelligent-tiering", "inventory", "metadataConfiguration", "metadataTable", "metrics",
    ];

    private static readonly S3Error NoTiering = S3Error.NotImplemented with { Message = StorageClasses.NoTiering };

    private static readonly string[] ObjectSubresources = ["annotation", "encryption", "restore", "select", "torrent"];

    /// <summary>All routes.</summary>
    public static readonly IReadOnlyList<Route> All = Build();

    private static readonly FrozenDictionary<(RouteScope, string, string), Route[]> Table = All
        .GroupBy(route => (route.Scope, route.Method, route.Subresource))
        .ToFrozenDictionary(group => group.Key, group => group.OrderBy(route => route.Header is null).ToArray());

    private static readonly FrozenDictionary<RouteScope, FrozenSet<string>> Known = All
        .GroupBy(route => route.Scope)
        .ToFrozenDictionary(group => group.Key, group => group.Select(route => route.Subresource).Where(name => name.Length > 0).ToFrozenSet());

    // Refuse a sub-resource of a bucket after a key, and the other way round. Never ignore it.
    private static readonly FrozenSet<string> KnownAnywhere =
        Known.Values.SelectMany(names => names).Where(name => name is not (ListType or Events)).ToFrozenSet();

    /// <summary>True if a name in the query makes another request, on a bucket or on an object.</summary>
    public static bool IsSubresource(string name) => KnownAnywhere.Contains(name);

    /// <summary>Finds the route of a request.</summary>
    /// <exception cref="S3Exception">
    /// MethodNotAllowed; InvalidArgument where sub-resources contradict each other; NotImplemented for a name in the query that is not known.
    /// </exception>
    public static Route Find(string method, in ResourceName name, RawTarget target, IHeaderDictionary headers)
    {
        RouteScope scope = name.Bucket.Length == 0 ? RouteScope.Service : name.Key.Length == 0 ? RouteScope.Bucket : RouteScope.Object;
        if (ControlCalls.IsFor(target.Path, headers))
            scope = RouteScope.Control;

        if (scope == RouteScope.Service && target.Has(Events))
            throw S3Error.NotImplemented.Because("A client can listen to only one bucket at a time. Specify the bucket.");
        if (scope == RouteScope.Bucket && method == "GET" && target.Has("replication-metrics"))
            throw S3Error.NotImplemented.Because(
                "MinIO's replication metrics are not supported. Use 's3d admin replication status'.");
        // Browsers ask before a request about its whole address, whatever the query makes of it.
        string subresource = method == "OPTIONS" ? "" : Subresource(scope, method, target);
        if (Table.TryGetValue((scope, method, subresource), out Route[]? routes))
        {
            foreach (Route route in routes)
            {
                if (route.Header is not null && !headers.ContainsKey(route.Header))
                    continue;
                if (route.Missing is not null)
                    return route;
                QueryNames.Check(route, target, isProgram: headers.ContainsKey("Authorization") || target.Has("X-Amz-Signature"));
                RequestHeaders.Check(route, headers);
                return route;
            }
        }

        throw new S3Exception(S3Error.MethodNotAllowed);
    }

    private static string Subresource(RouteScope scope, string method, RawTarget target)
    {
        string found = "";
        if (!Known.TryGetValue(scope, out FrozenSet<string>? known))
            return found;
        foreach (QueryParameter parameter in target.Parameters)
        {
            string name = parameter.Name;
            if (!known.Contains(name))
            {
                if (KnownAnywhere.Contains(name))
                    throw new S3Exception(S3Error.MethodNotAllowed);
                continue;
            }

            if (name == found || (name == ListType && parameter.Value != "2"))
                continue;
            if (found.Length > 0)
                throw S3Error.InvalidArgument.With("ResourceType", name, $"Conflicting query string parameters: {found}, {name}");
            found = name;
        }

        // Otherwise a part without its upload id would replace the object.
        if (found.Length == 0 && method == "PUT" && target.Has(PartNumber))
            throw S3Error.InvalidArgument.With("ArgumentName", PartNumber, $"{PartNumber} needs an uploadId.");
        return found;
    }

    private static List<Route> Build()
    {
        var all = new List<Route>
        {
            new(RouteScope.Service, "GET", "", S3Operation.ListBuckets),
            new(RouteScope.Control, "GET", "", S3Operation.ListTagsForResource),
            new(RouteScope.Control, "POST", "", S3Operation.TagResource),
            new(RouteScope.Control, "DELETE", "", S3Operation.UntagResource),
        };
        all.AddRange(BucketSettings.All.SelectMany(setting => setting.Routes()));
        Bucket("GET", "", S3Operation.ListObjects);
        Bucket("GET", ListType, S3Operation.ListObjectsV2);
        Bucket("GET", "versions", S3Operation.ListObjectVersions);
        Bucket("GET", "uploads", S3Operation.ListMultipartUploads);
        Bucket("GET", Events, S3Operation.ListenBucketNotification);
        Bucket("GET", "location", S3Operation.GetBucketLocation);
        Bucket("HEAD", "", S3Operation.HeadBucket);
        Bucket("PUT", "", S3Operation.CreateBucket);
        Bucket("DELETE", "", S3Operation.DeleteBucket);
        Bucket("POST", "delete", S3Operation.DeleteObjects);
        Bucket("POST", "", S3Operation.PostObject);
        Bucket("GET", "acl", S3Operation.GetBucketAcl);
        Bucket("PUT", "acl", S3Operation.PutBucketAcl);
        Bucket("GET", "accelerate", S3Operation.GetBucketAccelerateConfiguration);
        Bucket("GET", "requestPayment", S3Operation.GetBucketRequestPayment);
        Bucket("GET", "policyStatus", S3Operation.GetBucketPolicyStatus);
        foreach (string name in Deletable)
            Unset("DELETE", name);
        foreach (string name in (string[])["analytics", "intelligent-tiering", "inventory", "metrics"])
            Unset("GET", name);
        foreach (string name in (string[])["accelerate", "requestPayment"])
            Unset("PUT", name);
        foreach ((string name, _) in BucketSubresources)
        {
            foreach (string method in (string[])["GET", "PUT", "POST", "DELETE"])
                Unset(method, name, name == "intelligent-tiering" ? NoTiering : S3Error.NotImplemented);
        }

        Object("GET", "", S3Operation.GetObject);
        Object("HEAD", "", S3Operation.HeadObject);
        Object("PUT", "", S3Operation.PutObject);
        Object("PUT", "", S3Operation.CopyObject, CopySource);
        all.Add(new Route(RouteScope.Object, "PUT", "", S3Operation.ObjectSubresource, Append, S3Error.NotImplemented));
        Object("DELETE", "", S3Operation.DeleteObject);
        Object("PUT", "renameObject", S3Operation.RenameObject);
        Object("GET", "attributes", S3Operation.GetObjectAttributes);
        Object("GET", "tagging", S3Operation.GetObjectTagging);
        Object("PUT", "tagging", S3Operation.PutObjectTagging);
        Object("DELETE", "tagging", S3Operation.DeleteObjectTagging);
        Object("GET", "acl", S3Operation.GetObjectAcl);
        Object("PUT", "acl", S3Operation.PutObjectAcl);
        Object("GET", "retention", S3Operation.GetObjectRetention);
        Object("PUT", "retention", S3Operation.PutObjectRetention);
        Object("GET", "legal-hold", S3Operation.GetObjectLegalHold);
        Object("PUT", "legal-hold", S3Operation.PutObjectLegalHold);
        Object("POST", "uploads", S3Operation.CreateMultipartUpload);
        Object("PUT", "uploadId", S3Operation.UploadPart);
        Object("PUT", "uploadId", S3Operation.UploadPartCopy, CopySource);
        Object("POST", "uploadId", S3Operation.CompleteMultipartUpload);
        Object("DELETE", "uploadId", S3Operation.AbortMultipartUpload);
        Object("GET", "uploadId", S3Operation.ListParts);
        foreach (string name in ObjectSubresources)
        {
            foreach (string method in (string[])["GET", "PUT", "POST", "DELETE"])
                all.Add(new Route(RouteScope.Object, method, name, S3Operation.ObjectSubresource,
                    Missing: name == "torrent" && method == "GET" ? S3Error.NoSuchKey : S3Error.NotImplemented));
        }

        all.Add(new Route(RouteScope.Service, "OPTIONS", "", S3Operation.Preflight));
        all.Add(new Route(RouteScope.Bucket, "OPTIONS", "", S3Operation.Preflight));
        all.Add(new Route(RouteScope.Object, "OPTIONS", "", S3Operation.Preflight));
        return all;

        // The first route counts, so a row in the table of settings replaces what stands here for its sub-resource.
        void Add(Route route)
        {
            if (!all.Exists(known => known.Scope == route.Scope && known.Method == route.Method
                && known.Subresource == route.Subresource))
                all.Add(route);
        }

        void Bucket(string method, string subresource, S3Operation operation)
            => Add(new Route(RouteScope.Bucket, method, subresource, operation));

        // Where AWS has no action, only policies for all actions reach the route.
        void Unset(string method, string name, S3Error? missing = null)
            => Add(new Route(RouteScope.Bucket, method, name, S3Operation.BucketSubresource, Missing: missing)
            {
                Action = Array.Find(BucketSubresources, known => known.Name == name).Action is { } action
                    ? $"s3:{(method == "GET" ? "Get" : "Put")}{action}"
                    : $"s3:{method switch { "GET" => "Get", "DELETE" => "Delete", _ => "Put" }}Bucket:{name}",
            });

        void Object(string method, string subresource, S3Operation operation, string? header = null)
            => all.Add(new Route(RouteScope.Object, method, subresource, operation, header));
    }
}
