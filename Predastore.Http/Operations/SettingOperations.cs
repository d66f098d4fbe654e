using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Settings;

namespace Predastore.Http.Operations;

/// <summary>GET, PUT and DELETE of every row of <see cref="BucketSettings"/>.</summary>
internal static class SettingOperations
{
    // These need more than the document: the caller, other rows, or headers of the answer.
    private static readonly Dictionary<(BucketSetting, string), Func<S3Request, Task>> Own = new()
    {
        [(BucketSettings.Lifecycle, "GET")] = BucketLifecycle.GetAsync,
        [(BucketSettings.Lifecycle, "PUT")] = BucketLifecycle.PutAsync,
        [(BucketSettings.Logging, "PUT")] = BucketLogging.PutAsync,
        [(BucketSettings.Notification, "PUT")] = BucketNotification.PutAsync,
        [(BucketSettings.Ownership, "PUT")] = OwnershipControls.PutAsync,
        [(BucketSettings.Policy, "GET")] = BucketPolicy.GetAsync,
        [(BucketSettings.Policy, "PUT")] = BucketPolicy.PutAsync,
        [(BucketSettings.Policy, "DELETE")] = BucketPolicy.DeleteAsync,
        [(BucketSettings.Replication, "GET")] = BucketReplication.GetAsync,
        [(BucketSettings.Replication, "PUT")] = BucketReplication.PutAsync,
        [(BucketSettings.Replication, "DELETE")] = BucketReplication.DeleteAsync,
    };

    public static async Task RunAsync(S3Request request)
    {
        BucketSetting setting = BucketSettings.Find(request.Route.Subresource)!;
        if (Own.TryGetValue((setting, request.Route.Method), out Func<S3Request, Task>? own))
        {
            await own(request);
            return;
        }

        BucketRow bucket = await request.BucketAsync();
        switch (request.Route.Method)
        {
            case "GET":
                await ShowAsync(request, bucket, setting);
                break;
            case "PUT":
                UpdateBucket change = await ReadAsync(request, setting);
                await BucketEncryption.RequireUsableKeyAsync(request, change);
                await ExecuteAsync(request, bucket, change, setting.Conflict);

                // minio-js takes the 204 of PutBucketTagging for an error.
                await request.Empty(MinioClients.Sent(request.Http.Request) ? StatusCodes.Status200OK : setting.PutStatus);
                break;
            default:
                await DeleteAsync(request, bucket, setting);
                await request.Empty(StatusCodes.Status204NoContent);
                break;
        }
    }

    /// <summary>Answers with the setting.</summary>
    /// <exception cref="S3Exception">It is not set.</exception>
    public static async Task ShowAsync(S3Request request, BucketRow bucket, BucketSetting setting)
    {
        if (setting.AnswerOf(bucket, request.Gate.Rules.Of(bucket)) is { } write)
            await request.WriteAsync(write);
        else if (setting.ShowsStoredBytes && bucket.Documents.TryGetValue(setting.Document, out ByteString? document))
            await request.WriteAsync(document.Memory, "application/xml");
        else if (setting.Missing is { } missing)
            throw missing.With("BucketName", bucket.Name);
        else
            await request.WriteAsync(xml => xml.Declaration().Root(setting.Shape!.Name).Close());
    }

    /// <summary>Reads the body of a PUT as a change of the row.</summary>
    /// <exception cref="S3Exception">The document is refused, or older nodes would ignore it.</exception>
    public static async Task<UpdateBucket> ReadAsync(S3Request request, BucketSetting setting)
    {
        setting.RequireLevel(request.Store.FeatureLevel);
        byte[] document = await request.ReadDocumentAsync(setting.BytesMax ?? S3Request.DocumentBytesMax, setting.NeedsDigest);
        var change = new SettingChange(document, request.Store.FeatureLevel) { Header = request.Header };
        setting.Apply(change);
        return change.Update;
    }

    /// <summary>Removes the setting. Removing one that is not set succeeds.</summary>
    public static Task DeleteAsync(S3Request request, BucketRow bucket, BucketSetting setting)
    {
        var update = new UpdateBucket();
        setting.Remove(update);
        bool isSet = setting.Document.Length == 0 || bucket.Documents.ContainsKey(setting.Document);
        return ClearAsync(request, bucket, update, isSet);
    }

    /// <summary>
    /// Commits the removal of a setting even if it is not set, because a request that has failed may still be about to set it.
    /// A standby and an older feature level cannot fence that request, and report success.
    /// </summary>
    public static async Task ClearAsync(S3Request request, BucketRow bucket, UpdateBucket removal, bool isSet)
    {
        if (!isSet && request.Store.FeatureLevel < Feature.Fencing)
            return;
        (removal.Name, removal.BucketId) = (bucket.Name, bucket.Id);
        CommandResult result = await request.Store.ExecuteAsync(new Command { UpdateBucket = removal }, request.Cancel);
        if (isSet || result.Code != ResultCode.ResultReadOnly)
            StoreResults.Require(result.Code, result.Message);
    }

    /// <summary>Changes this bucket, and no later one of its name.</summary>
    /// <exception cref="S3Exception">The metadata refuses the change.</exception>
    public static async Task ExecuteAsync(S3Request request, BucketRow bucket, UpdateBucket update, string? conflict = null)
    {
        (update.Name, update.BucketId) = (bucket.Name, bucket.Id);
        CommandResult result = await request.Store.ExecuteAsync(new Command { UpdateBucket = update }, request.Cancel);
        if (result.Code == ResultCode.ResultInvalidState && conflict is not null)
            throw S3Error.InvalidBucketState.Because(conflict);
        StoreResults.Require(result.Code, result.Message);
    }
}
