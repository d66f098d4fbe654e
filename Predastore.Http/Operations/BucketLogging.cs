using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Rights;
using Predastore.Http.Settings;

namespace Predastore.Http.Operations;

/// <summary>PUT bucket?logging. Each node writes the log of the requests that it serves.</summary>
internal static class BucketLogging
{
    public static async Task PutAsync(S3Request request)
    {
        BucketRow bucket = await request.BucketAsync();
        Access.RequireOwner(request, bucket, "access logging");

        var change = new SettingChange(await request.ReadDocumentAsync(S3Request.DocumentBytesMax), request.Store.FeatureLevel);
        if (LogTarget.Of(XmlNode.Parse(change.Body, LogTarget.Shape)) is { } target)
        {
            BucketSettings.Logging.RequireLevel(change.Level);
            await RequireTargetAsync(request, bucket, target);
            BucketSettings.Logging.Apply(change);
            await SettingOperations.ExecuteAsync(request, bucket, change.Update);
        }
        else
        {
            await SettingOperations.DeleteAsync(request, bucket, BucketSettings.Logging);
        }

        await request.Empty(StatusCodes.Status200OK);
    }

    // Nobody looks for a log that never comes, so refuse at once what could not be written.
    private static async Task RequireTargetAsync(S3Request request, BucketRow bucket, LogTarget settings)
    {
        QueryResult found = await request.Store.QueryAsync(new Query { GetBucket = new GetBucket { Name = settings.Bucket } }, request.Cancel);
        BucketRow target = LogRights.Require(found, bucket, settings);
        BucketRules rules = request.Gate.Rules.Of(target);
        if (LogRights.GrantsOf(request.Gate.Identities, settings, target.Owner) is not null && rules.HasNoLists)
            throw S3Error.AccessControlListNotSupported.Because($"TargetGrants are access control lists, and {target.Name} does not allow them.");
        if (LogRights.Hindrance(bucket, Owners.Of(request, bucket.Owner), target, rules, settings.Prefix) is { } hindrance)
            throw S3Error.AccessDenied.Because($"{target.Name} cannot be the logging target: {hindrance}.");
    }
}
