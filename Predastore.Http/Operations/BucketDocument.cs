using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;

namespace Predastore.Http.Operations;

/// <summary>GET, PUT and DELETE of a setting that a bucket keeps as the client wrote it.</summary>
/// <param name="name">Name of the bucket's document.</param>
/// <param name="missing">What a bucket without it answers.</param>
/// <param name="check">Throws if the document is refused.</param>
internal sealed class BucketDocument(string name, S3Error missing, Action<S3Request, byte[]> check)
{
    public async Task GetAsync(S3Request request)
        => await BucketRights.WriteAsync(request, await request.BucketAsync(), name, "application/xml", missing);

    public async Task PutAsync(S3Request request)
    {
        BucketRow bucket = await request.BucketAsync();
        BucketRights.RequireLevel(request);
        byte[] document = await request.ReadDocumentAsync(S3Request.DocumentBytesMax);
        check(request, document);
        await BucketRights.PutAsync(request, bucket, name, document);
        await request.Empty(StatusCodes.Status200OK);
    }

    public async Task DeleteAsync(S3Request request)
    {
        await BucketRights.DeleteAsync(request, await request.BucketAsync(), name);
        await request.Empty(StatusCodes.Status204NoContent);
    }
}
