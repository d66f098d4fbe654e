using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Settings;

namespace Predastore.Http.Operations;

/// <summary>GET, PUT and DELETE bucket?cors.</summary>
internal static class BucketCors
{
    public static async Task GetAsync(S3Request request)
    {
        BucketRow bucket = await request.BucketAsync();
        IReadOnlyList<CorsRule> rules = request.Gate.Rules.Of(bucket).Cors;
        if (rules.Count == 0)
            throw S3Error.NoSuchCorsConfiguration.With("BucketName", bucket.Name);
        await request.WriteAsync(xml => CorsDocument.Write(xml, rules));
    }

    public static async Task PutAsync(S3Request request)
    {
        BucketRow bucket = await request.BucketAsync();
        BucketRights.RequireLevel(request);
        IReadOnlyList<CorsRule> rules = CorsDocument.Read(await request.ReadDocumentAsync(CorsDocument.BytesMax));
        await BucketRights.PutAsync(request, bucket, BucketRules.CorsSettings, CorsDocument.BytesOf(rules));
        await request.Empty(StatusCodes.Status200OK);
    }

    public static async Task DeleteAsync(S3Request request)
    {
        await BucketRights.DeleteAsync(request, await request.BucketAsync(), BucketRules.CorsSettings);
        await request.Empty(StatusCodes.Status204NoContent);
    }
}
