using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Settings;

namespace Predastore.Http.Operations;

/// <summary>PUT bucket?notification. New rules hold for every write that is ordered after them, on every gate.</summary>
internal static class BucketNotification
{
    public static async Task PutAsync(S3Request request)
    {
        BucketRow bucket = await request.BucketAsync();
        byte[] document = await request.ReadDocumentAsync(S3Request.DocumentBytesMax);
        if (document.Length == 0)
            throw new S3Exception(S3Error.MissingRequestBody);
        List<TargetRow> targets = await request.Gate.ListTargetsAsync(request.Cancel);
        Notifications wanted = NotificationDocument.Read(document, WantsMinioForm, targets);
        if (request.Store.FeatureLevel < Feature.ReadEvents && wanted.Rules.Any(EventNames.CoversReads))
            throw Upgrading.Refusal("do not support events for reads");
        if (request.Store.FeatureLevel < Feature.Links
            && wanted.Rules.Any(rule => EventNames.Covers(rule, EventNames.ReplicationFailed)))
            throw Upgrading.Refusal("do not support replication events");
        if (wanted.Rules.Count > 0 || bucket.Notifications is not null)
        {
            BucketSettings.Notification.RequireLevel(request.Store.FeatureLevel);
            bool skipsTest = string.Equals(request.Header("x-amz-skip-destination-validation"), "true", StringComparison.OrdinalIgnoreCase);
            await SettingOperations.ExecuteAsync(request, bucket, new UpdateBucket
            {
                Notifications = wanted, TestOrigin = skipsTest ? null : EventOrigins.Of(request),
            });
        }
        else
        {
            await SettingOperations.ClearAsync(request, bucket, new UpdateBucket { Notifications = wanted }, isSet: false);
        }

        await request.Empty(StatusCodes.Status200OK);

        // Tools send all rules again to change one. That must not change what the receiver of an older rule gets.
        bool WantsMinioForm(string arn) => request.Store.FeatureLevel >= Feature.MinioEvents
            && bucket.Notifications?.Rules.Any(rule => rule.Arn == arn && !rule.MinioForm) != true;
    }
}
