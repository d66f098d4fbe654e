using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Rights;
using Predastore.Http.Settings;

namespace Predastore.Http.Operations;

/// <summary>GET, PUT and DELETE bucket?ownershipControls. Rows of objects never change with it: what was valid before is valid again after.</summary>
internal static class OwnershipControls
{
    public static async Task GetAsync(S3Request request)
    {
        BucketRow bucket = await request.BucketAsync();
        if (!bucket.Documents.ContainsKey(BucketRules.OwnershipDocument))
            throw S3Error.NoSuchOwnershipControls.With("BucketName", bucket.Name);
        await request.WriteAsync(xml => RightsDocuments.Write(xml, request.Gate.Rules.Of(bucket).Ownership));
    }

    public static async Task PutAsync(S3Request request)
    {
        BucketRow bucket = await request.BucketAsync();
        BucketRights.RequireLevel(request);
        ObjectOwnership ownership = RightsDocuments.ReadOwnership(await request.ReadDocumentAsync(S3Request.DocumentBytesMax));
        if (ownership == ObjectOwnership.BucketOwnerEnforced && !IsPrivate(AccessLists.Of(bucket), bucket.Owner))
            throw new S3Exception(S3Error.InvalidBucketAclWithObjectOwnership);
        await BucketRights.PutAsync(request, bucket, BucketRules.OwnershipDocument, RightsDocuments.BytesOf(ownership));
        await request.Empty(StatusCodes.Status200OK);
    }

    public static async Task DeleteAsync(S3Request request)
    {
        await BucketRights.DeleteAsync(request, await request.BucketAsync(), BucketRules.OwnershipDocument);
        await request.Empty(StatusCodes.Status204NoContent);
    }

    /// <summary>True if a list lets in nobody but the owner.</summary>
    public static bool IsPrivate(IReadOnlyList<Grant> grants, string owner) => grants.All(grant => grant.Group.Length == 0 && grant.Account == owner);
}
