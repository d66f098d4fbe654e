using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Settings;

namespace Predastore.Http.Operations;

/// <summary>GET, PUT and DELETE bucket?publicAccessBlock.</summary>
internal static class PublicAccessBlock
{
    public static async Task GetAsync(S3Request request)
    {
        BucketRow bucket = await request.BucketAsync();
        if (!bucket.Documents.ContainsKey(BucketRules.PublicAccessDocument))
            throw S3Error.NoSuchPublicAccessBlock.With("BucketName", bucket.Name);
        await request.WriteAsync(xml => RightsDocuments.Write(xml, request.Gate.Rules.Of(bucket).PublicAccess));
    }

    public static async Task PutAsync(S3Request request)
    {
        BucketRow bucket = await request.BucketAsync();
        BucketRights.RequireLevel(request);
        byte[] document = await request.ReadDocumentAsync(S3Request.DocumentBytesMax);
        await BucketRights.PutAsync(request, bucket, BucketRules.PublicAccessDocument, RightsDocuments.BytesOf(RightsDocuments.ReadPublicAccess(document)));
        await request.Empty(StatusCodes.Status200OK);
    }

    public static async Task DeleteAsync(S3Request request)
    {
        await BucketRights.DeleteAsync(request, await request.BucketAsync(), BucketRules.PublicAccessDocument);
        await request.Empty(StatusCodes.Status204NoContent);
    }
}
