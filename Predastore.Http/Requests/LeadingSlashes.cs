using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Routing;

namespace Predastore.Http.Requests;

/// <summary>
/// MinIO stores the key "/img/1" as "img/1", and a bucket with this setting does the same. A key is changed before any permission
/// is checked, so policies always judge the key that is read or written.
/// </summary>
internal static class LeadingSlashes
{
    private const string Document = BucketRow.SlashesDocument;

    public static Command Change(string bucket, bool drops) => new()
    {
        UpdateBucket = drops
            ? new UpdateBucket { Name = bucket, PutDocuments = { [Document] = ByteString.CopyFromUtf8("true") } }
            : new UpdateBucket { Name = bucket, DeleteDocuments = { Document } },
    };

    /// <summary>
    /// Changes the key of a request and that of its copy source. Only a key with a leading slash costs a query.
    /// </summary>
    public static async ValueTask ApplyAsync(S3Request request)
    {
        if (request.Key.StartsWith('/'))
        {
            request.Name = request.Name with { Key = await KeyInAsync(request, request.Bucket, request.Key) };
            RequestRecord.Of(request.Http)?.Name = request.Name;
        }

        if (request.Route.Header == Routes.CopySource && CopySources.Find(request) is ({ } bucket, ['/', ..] key, _))
            request.CopySourceKey = request.SourceAlias?.Bucket?.KeyOf(key) ?? await KeyInAsync(request, bucket, key);
    }

    /// <summary>The key that a key with a leading slash means in a bucket.</summary>
    public static async Task<string> KeyInAsync(S3Request request, string bucket, string key)
    {
        if (request.Alias is { } alias)
            return (await alias.FindBucketAsync()).KeyOf(key);
        var query = new Query { GetBucket = new GetBucket { Name = bucket } };
        return (await request.Gate.Store.QueryAsync(query, request.Cancel)).Bucket?.KeyOf(key) ?? key;
    }
}
