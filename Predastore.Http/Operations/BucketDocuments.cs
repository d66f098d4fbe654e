using Microsoft.AspNetCore.Http;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;

namespace Predastore.Http.Operations;

/// <summary>
/// Settings of buckets that nobody can change yet. They are shown as S3 shows what was never set, may be deleted, and may be set to what they are:
/// scripts do all of this before they come to what they are for.
/// </summary>
internal static class BucketDocuments
{
    public static async Task AccelerateAsync(S3Request request)
    {
        await request.BucketAsync();
        await request.WriteAsync(xml => xml.Declaration().Root("AccelerateConfiguration").Close());
    }

    public static async Task RequestPaymentAsync(S3Request request)
    {
        await request.BucketAsync();
        await request.WriteAsync(xml => xml.Declaration().Root("RequestPaymentConfiguration").Element("Payer", "BucketOwner").Close());
    }

    /// <summary>Settings that are no operations of their own yet.</summary>
    public static async Task UnsetAsync(S3Request request)
    {
        await request.BucketAsync();
        string method = request.Http.Request.Method;
        if (HttpMethods.IsDelete(method))
            await request.Empty(StatusCodes.Status204NoContent);
        else if (HttpMethods.IsPut(method))
            await PutDefaultAsync(request);
        else
            await ListNoneAsync(request);
    }

    // Of these a bucket may have many: the list of none, or one that is not there.
    private static async Task ListNoneAsync(S3Request request)
    {
        if (request.Query("id") is not null)
            throw new S3Exception(S3Error.NoSuchConfiguration);
        string root = request.Route.Subresource switch
        {
            "analytics" => "ListBucketAnalyticsConfigurationResult",
            "intelligent-tiering" => "ListBucketIntelligentTieringConfigurationsOutput",
            "inventory" => "ListInventoryConfigurationsResult",
            _ => "ListMetricsConfigurationsResult",
        };
        await request.WriteAsync(xml => xml.Declaration().Root(root).Element("IsTruncated", false).Close());
    }

    // Accepts only the default value.
    private static async Task PutDefaultAsync(S3Request request)
    {
        string name = request.Route.Subresource;
        bool isDefault = name switch
        {
            "accelerate" => (await request.ReadXmlAsync("AccelerateConfiguration")).TextOf("Status") == "Suspended",
            _ => (await request.ReadXmlAsync("RequestPaymentConfiguration")).TextOf("Payer") == "BucketOwner",
        };
        if (!isDefault)
            throw S3Error.NotImplemented.Because($"Setting ?{name} of a bucket is not implemented. Nothing was changed.");
        await request.Empty(StatusCodes.Status200OK);
    }
}
