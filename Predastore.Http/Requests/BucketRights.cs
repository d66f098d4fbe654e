using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;

namespace Predastore.Http.Requests;

/// <summary>Changes of the documents of a bucket that say who may do what.</summary>
internal static class BucketRights
{
    /// <summary>Throws while a node may be in the cluster that would ignore the document.</summary>
    /// <exception cref="S3Exception">NotImplemented.</exception>
    public static void RequireLevel(S3Request request) => RequireLevel(request, $"would ignore ?{request.Route.Subresource}");

    /// <summary>Throws while a node may be in the cluster that does not know what is to be stored.</summary>
    /// <param name="request">The request.</param>
    /// <param name="fault">What older nodes would do.</param>
    /// <exception cref="S3Exception">NotImplemented.</exception>
    public static void RequireLevel(S3Request request, string fault)
    {
        if (request.Store.FeatureLevel < Feature.BucketSettings)
        {
            throw S3Error.NotImplemented.Because(
                $"The cluster is being upgraded, and its older nodes {fault}. Nothing was changed. "
                + "An administrator finishes the upgrade with 's3d admin upgrade finish'.");
        }
    }

    /// <summary>Answers with a document as the client set it.</summary>
    /// <exception cref="S3Exception">The bucket has none.</exception>
    public static async Task WriteAsync(S3Request request, BucketRow bucket, string name, string type, S3Error missing)
    {
        if (!bucket.Documents.TryGetValue(name, out ByteString? document))
            throw missing.With("BucketName", bucket.Name);
        request.Response.ContentType = type;
        request.Response.ContentLength = document.Length;
        await request.Response.BodyWriter.WriteAsync(document.Memory, request.Cancel);
    }

    public static async Task PutAsync(S3Request request, BucketRow bucket, string name, ReadOnlyMemory<byte> document)
    {
        var update = new UpdateBucket { Name = bucket.Name, BucketId = bucket.Id };
        update.PutDocuments.Add(name, ByteString.CopyFrom(document.Span));
        await ExecuteAsync(request, update);
    }

    /// <summary>Removes a document. Removing one that is missing succeeds.</summary>
    public static async Task DeleteAsync(S3Request request, BucketRow bucket, string name)
    {
        if (bucket.Documents.ContainsKey(name))
            await ExecuteAsync(request, new UpdateBucket { Name = bucket.Name, BucketId = bucket.Id, DeleteDocuments = { name } });
    }

    public static async Task ExecuteAsync(S3Request request, UpdateBucket update)
    {
        CommandResult result = await request.Store.ExecuteAsync(new Command { UpdateBucket = update }, request.Cancel);
        StoreResults.Require(result.Code, result.Message);
    }
}
