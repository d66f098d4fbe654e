using System.Text.Json.Nodes;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Quotas;
using Predastore.Http.Iam;
using Predastore.Http.Identity;
using Predastore.Http.Protocol;

namespace Predastore.Http.Minio.Mc;

/// <summary><c>mc quota</c>. It knows only a limit of bytes, so it leaves a bucket's limit of objects unchanged.</summary>
internal sealed class McQuotas(AdminActions actions)
{
    public (string Route, McAction Action)[] All =>
    [
        ("GET get-bucket-quota", new("GetQuota", InfoAsync)),
        ("PUT set-bucket-quota", new("SetQuota", SetAsync) { HasS3Errors = true }),
    ];

    private static async Task<JsonNode?> InfoAsync(IamCall call, McCall asked)
    {
        long bytes = (await ReadAsync(call, asked.Parameter("bucket"))).Bytes;
        return new JsonObject { ["quota"] = bytes, ["size"] = bytes, ["quotatype"] = bytes > 0 ? "hard" : "" };
    }

    private async Task<JsonNode?> SetAsync(IamCall call, McCall asked)
    {
        if (asked.Text("quotatype") is not (null or "hard"))
            throw IamError.Invalid("Predastore has only hard quotas. To delete old objects, use a lifecycle rule.");
        if (asked.Number("rate") > 0 || asked.Number("requests") > 0)
            throw IamError.Invalid("A quota limits only the size. Set rate limits with 's3d admin limit'.");
        if ((asked.Member("size") ?? asked.Member("quota")) is null)
            throw IamError.Invalid("Specify the size in bytes, or 0 to remove the quota.");

        // Older clients send the size as "quota".
        long bytes = asked.Number("size") is > 0 and long size ? size : asked.Number("quota");
        string bucket = asked.Parameter("bucket");
        var change = new QuotaChange(bucket, Bytes: bytes, Objects: (await ReadAsync(call, bucket)).Objects);
        await actions.RunAsync(call, QuotaActions.Set, change);
        return null;
    }

    private static async Task<Quota> ReadAsync(IamCall call, string bucket)
    {
        var query = new Query { ListUsage = new ListUsage { Bucket = bucket } };
        return (await call.Gate.Store.QueryAsync(query, call.Cancel)).Usage is { Buckets: [var usage] }
            ? usage.Quota ?? new Quota()
            : throw new S3Exception(S3Error.NoSuchBucket);
    }
}
