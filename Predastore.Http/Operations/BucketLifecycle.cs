using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Predastore.Actors.Lifecycle;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Settings;

namespace Predastore.Http.Operations;

/// <summary>GET, PUT and DELETE bucket?lifecycle. The nodes carry the rules out: see <see cref="LifecycleRules"/>.</summary>
internal static class BucketLifecycle
{
    /// <summary>Name of the bucket's document.</summary>
    public const string Document = LifecycleOf.ClientDocument;

    private const string MinimumHeader = "x-amz-transition-default-minimum-object-size";
    private const string DefaultMinimum = "all_storage_classes_128K";

    // The document and the rules that are made of it go into one entry of the log, which has at most 256 KiB.
    private const int StoredBytesMax = 252 << 10;

    public static async Task GetAsync(S3Request request)
    {
        BucketRow bucket = await request.BucketAsync();
        ShowMinimum(request, request.Gate.Rules.Of(bucket).Lifecycle);
        await BucketRights.WriteAsync(request, bucket, Document, "application/xml", S3Error.NoSuchLifecycleConfiguration);
    }

    public static async Task PutAsync(S3Request request)
    {
        BucketRow bucket = await request.BucketAsync();
        BucketRights.RequireLevel(request);
        byte[] document = await request.ReadDocumentAsync(S3Request.DocumentBytesMax, mustHaveDigest: true);
        if (document.Length == 0)
            throw new S3Exception(S3Error.MissingRequestBody);
        LifecycleRules rules = LifecycleDocument.Read(document);
        byte[] kept = LifecycleDocument.WithIds(document, rules);
        rules.TransitionMinimum = request.Header(MinimumHeader) switch
        {
            null => "",
            { } known when known is "all_storage_classes_128K" or "varies_by_storage_class" => known,
            _ => throw S3Error.InvalidArgument.With("ArgumentName", MinimumHeader, $"{MinimumHeader} must be all_storage_classes_128K or varies_by_storage_class"),
        };
        if (kept.Length + rules.CalculateSize() is > StoredBytesMax and int bytes)
        {
            throw S3Error.EntityTooLarge.Because(
                $"The lifecycle rules of a bucket may take {StoredBytesMax} bytes, and these take {bytes}. IDs, prefixes and tags count "
                + "twice. Use fewer rules, shorter IDs, or less white space.");
        }

        await BucketRights.ExecuteAsync(request, new UpdateBucket
        {
            Name = bucket.Name, BucketId = bucket.Id,
            PutDocuments = { [Document] = ByteString.CopyFrom(kept), [LifecycleOf.RulesDocument] = rules.ToByteString() },
        });
        ShowMinimum(request, rules);
        await request.Empty(StatusCodes.Status200OK);
    }

    public static async Task DeleteAsync(S3Request request)
    {
        BucketRow bucket = await request.BucketAsync();
        if (bucket.Documents.ContainsKey(Document))
        {
            await BucketRights.ExecuteAsync(
                request, new UpdateBucket { Name = bucket.Name, BucketId = bucket.Id, DeleteDocuments = { Document, LifecycleOf.RulesDocument } });
        }

        await request.Empty(StatusCodes.Status204NoContent);
    }

    // Terraform waits until the store shows what it has set.
    private static void ShowMinimum(S3Request request, LifecycleRules? rules)
    {
        if (rules is not null)
            request.Response.Headers[MinimumHeader] = rules.TransitionMinimum.Length > 0
                ? rules.TransitionMinimum
                : DefaultMinimum;
    }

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
        if (request.Target.Has("versionId"))
            return;
        if (request.Gate.Rules.Of(bucket).Lifecycle is { } rules && LifecycleOf.ExpiryOf(rules, version) is { } expiry)
            request.Response.Headers["x-amz-expiration"] = $"expiry-date=\"{HttpDate.Format(expiry.AtMs)}\", rule-id=\"{Uri.EscapeDataString(expiry.Rule)}\"";
    }
}
