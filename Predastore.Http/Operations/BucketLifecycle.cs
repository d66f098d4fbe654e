using Microsoft.AspNetCore.Http;
using Predastore.Actors.Lifecycle;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Settings;

namespace Predastore.Http.Operations;

/// <summary>GET and PUT bucket?lifecycle. The nodes carry the rules out: see <see cref="LifecycleRules"/>.</summary>
internal static class BucketLifecycle
{
    private const string DefaultMinimum = "all_storage_classes_128K";

    public static async Task GetAsync(S3Request request)
    {
        BucketRow bucket = await request.BucketAsync();
        if (request.Gate.Rules.Of(bucket).Lifecycle is { } rules)
            ShowMinimum(request, rules.TransitionMinimum);
        await SettingOperations.ShowAsync(request, bucket, BucketSettings.Lifecycle);
    }

    public static async Task PutAsync(S3Request request)
    {
        BucketRow bucket = await request.BucketAsync();
        UpdateBucket update = await SettingOperations.ReadAsync(request, BucketSettings.Lifecycle);
        await SettingOperations.ExecuteAsync(request, bucket, update);
        ShowMinimum(request, request.Header(LifecycleChange.MinimumHeader));
        await request.Empty(StatusCodes.Status200OK);
    }

    // Terraform waits until the store shows what it has set.
    private static void ShowMinimum(S3Request request, string? minimum)
        => request.Response.Headers[LifecycleChange.MinimumHeader] = string.IsNullOrEmpty(minimum) ? DefaultMinimum : minimum;

    /// <summary>Says when an upload will be aborted.</summary>
    public static void WriteAbort(S3Request request, BucketRow bucket, UploadRow upload)
    {
        if (request.Gate.Rules.Of(bucket).Lifecycle is not { } rules || LifecycleOf.AbortOf(rules, upload) is not { } abort)
            return;
        request.Response.Headers["x-amz-abort-date"] = HttpDate.Format(abort.AtMs);
        request.Response.Headers["x-amz-abort-rule-id"] = Uri.EscapeDataString(abort.Rule);
    }

    /// <summary>Says when an object will expire.</summary>
    public static void WriteExpiry(S3Request request, BucketRow bucket, VersionRow version)
    {
        // Expiration is only for the current version. AWS says nothing of it where a request names a version.
        if (request.Target.Has("versionId") || request.Alias is not null)
            return;
        if (request.Gate.Rules.Of(bucket).Lifecycle is { } rules && LifecycleOf.ExpiryOf(rules, version) is { } expiry)
            request.Response.Headers["x-amz-expiration"] = $"expiry-date=\"{HttpDate.Format(expiry.AtMs)}\", rule-id=\"{Uri.EscapeDataString(expiry.Rule)}\"";
    }
}
