using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;

namespace Predastore.Http.Minio;

/// <summary>
/// Tells MinIO's health checks and admin calls from requests of S3. Their paths begin with <c>/minio/</c>, and a bucket may have
/// that name. Thread-safe.
/// </summary>
internal sealed class MinioPaths(Gate gate, Func<bool> isReady)
{
    public const string Health = "/minio/health/", Live = Health + "live";

    private const string Bucket = "minio";

    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(500);

    /// <summary>True if a request has one of these paths.</summary>
    public static bool Fit(in ResourceName name) => name is { VirtualHost: false, Bucket: Bucket }
        && (name.Key.TrimEnd('/') is "health/live" or "health/ready" or "health/cluster" or "health/cluster/read"
            || name.Key.StartsWith("admin/v", StringComparison.Ordinal) || name.Key.StartsWith("kms/v", StringComparison.Ordinal)
            || IsMetrics($"/{Bucket}/{name.Key}"));

    /// <summary>True for HAProxy's default health check. A browser's OPTIONS request always has an Origin.</summary>
    public static bool IsOptionsProbe(HttpRequest request)
        => HttpMethods.IsOptions(request.Method) && request.Headers.Origin.Count == 0;

    /// <summary>True for a path of MinIO's Prometheus metrics.</summary>
    public static bool IsMetrics(string path) => path.StartsWith("/minio/v2/metrics/", StringComparison.Ordinal)
        || path.StartsWith("/minio/metrics/v3", StringComparison.Ordinal);

    /// <summary>False if such a request is about the bucket <c>minio</c>.</summary>
    public async Task<bool> IsMeantAsync(HttpRequest request, RawTarget target, ResourceName name)
    {
        // Probes and mc never presign. Requests over NATS are all presigned, so they end here too.
        if (target.Has("X-Amz-Signature") || target.Has(SigV2.AccessKeyId))
            return false;
        if (IsMetrics($"/{Bucket}/{name.Key}"))
            return request.Headers.Authorization.ToString().StartsWith("Bearer ", StringComparison.Ordinal);
        bool isHealth = name.Key.StartsWith("health/", StringComparison.Ordinal);
        if (isHealth && !HttpMethods.IsGet(request.Method) && !HttpMethods.IsHead(request.Method))
            return IsOptionsProbe(request);

        // Nothing that users store may change the response to a probe. A proxy may add an Authorization header of its own.
        if (isHealth && !request.Headers.Authorization.ToString().StartsWith("AWS", StringComparison.Ordinal))
            return true;
        if (request.Headers.UserAgent.ToString().Contains("madmin", StringComparison.Ordinal))
            return true;

        // A guess during an election would answer an admin call with NoSuchBucket. Only a probe cannot wait.
        if (!isHealth)
            return await HasNoBucketAsync(request.HttpContext.RequestAborted);
        if (!isReady())
            return false;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(request.HttpContext.RequestAborted);
        limit.CancelAfter(Patience);
        try
        {
            return await HasNoBucketAsync(limit.Token);
        }
        catch (Exception error) when (error is StoreException or OperationCanceledException)
        {
            return false;
        }
    }

    private async Task<bool> HasNoBucketAsync(CancellationToken cancel)
        => await gate.Store.QueryAsync(new Query { GetBucket = new GetBucket { Name = Bucket } }, cancel)
            is { Code: ResultCode.ResultNoSuchBucket };
}
