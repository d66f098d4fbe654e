using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Http.Policies;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Rights;
using Predastore.Http.Settings;

namespace Predastore.Http.Operations;

/// <summary>
/// GET, PUT and DELETE bucket?policy, and GET bucket?policyStatus. The document is kept byte for byte, unless mc has left it
/// half closed.
/// </summary>
internal static class BucketPolicy
{
    public static async Task GetAsync(S3Request request)
    {
        BucketRow bucket = await FindAsync(request);
        byte[] policy = await BucketPolicies.ShowAsync(request.Store, bucket, request.Cancel)
            ?? throw BucketSettings.Policy.Missing!.With("BucketName", bucket.Name);
        await request.WriteAsync(policy, "application/json");
    }

    public static async Task PutAsync(S3Request request)
    {
        BucketRow bucket = await FindAsync(request);
        BucketSettings.Policy.RequireLevel(request.Store.FeatureLevel);
        byte[] document = await request.ReadDocumentAsync(S3Request.DocumentBytesMax);
        bool locksOutRoot = string.Equals(request.Header("x-amz-confirm-remove-self-bucket-access"), "true", StringComparison.OrdinalIgnoreCase);
        UpdateBucket update = BucketPolicies.AfterEdit(bucket, document) is { } text
            ? await BucketPolicies.PutAsync(
                request.Gate.Identities, request.Store, request.Gate.Rules, bucket, text, locksOutRoot, request.Cancel)
            : BucketPolicies.Remove(bucket);
        await SettingOperations.ExecuteAsync(request, bucket, update);
        await request.Empty(StatusCodes.Status204NoContent);
    }

    public static async Task DeleteAsync(S3Request request)
    {
        BucketRow bucket = await FindAsync(request);
        bool isSet = bucket.Documents.ContainsKey(BucketRules.PolicyDocument);
        await SettingOperations.ClearAsync(request, bucket, BucketPolicies.Remove(bucket), isSet);
        await request.Empty(StatusCodes.Status204NoContent);
    }

    public static async Task GetStatusAsync(S3Request request)
    {
        BucketRow bucket = await request.BucketAsync();
        Policy policy = request.Gate.Rules.Of(bucket).Policy
            ?? throw BucketSettings.Policy.Missing!.With("BucketName", bucket.Name);
        await request.WriteAsync(xml => xml.Declaration().Root("PolicyStatus").Element("IsPublic", policy.IsPublic).Close());
    }

    // A policy is a matter of the bucket's account, whatever it gives to others.
    private static async Task<BucketRow> FindAsync(S3Request request)
    {
        BucketRow bucket = await request.BucketAsync();
        return Access.Owns(request, bucket.Owner) ? bucket : throw new S3Exception(S3Error.MethodNotAllowed);
    }
}
