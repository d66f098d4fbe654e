using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Identity;
using Predastore.Http.Policies;
using Predastore.Http.Protocol;
using Predastore.Http.Settings;

namespace Predastore.Http.Requests.Rights;

/// <summary>Whether a bucket takes the access log of another one.</summary>
internal static class LogRights
{
    /// <summary>The service that writes logs, as policies name it.</summary>
    private const string Service = "logging.s3.amazonaws.com";

    private static readonly PolicyPrincipal Caller = PolicyPrincipal.Service(Service);

    /// <summary>Why the service may not write there; null if it may.</summary>
    /// <param name="source">The bucket whose log it is.</param>
    /// <param name="owner">Owner of both buckets.</param>
    /// <param name="target">The bucket that is to get the log.</param>
    /// <param name="rules">Rules of that bucket.</param>
    /// <param name="keys">The prefix of all log objects, and the key of the next one if it is known. To allow one of them is enough.</param>
    public static string? Hindrance(BucketRow source, Account owner, BucketRow target, BucketRules rules, params ReadOnlySpan<string> keys)
    {
        // Some policies name the account by its canonical id.
        IRequestKeys facts = new RequestKeys()
            .Set("aws:SourceArn", S3Arn.Bucket(source.Name))
            .Set("aws:SourceAccount", owner.Id, owner.CanonicalId)
            .Set("aws:SourceOwner", owner.Id)
            .Set("aws:ResourceAccount", target.Owner)
            .Set("s3:ResourceAccount", target.Owner)
            .Set("aws:PrincipalServiceNamesList", Service)
            .Set("aws:SecureTransport", "true");
        bool isAllowed = !rules.HasNoLists && IsGranted(target, AccessLists.Write) && IsGranted(target, AccessLists.ReadAcp);
        foreach (string key in keys)
        {
            PolicyAnswer answer = rules.Policy?.Ask(new AccessRequest(Caller, "s3:PutObject", S3Arn.Object(target.Name, key), facts)) ?? default;
            if (answer.IsDenied)
                return $"{answer.Statement} of {rules.Policy!.Name} denies s3:PutObject to the service {Service}";

            // Whoever lets in everybody need not have thought of logs.
            isAllowed |= answer is { IsAllowed: true, Reach: Reach.Direct };
        }

        return isAllowed ? null
            : $"its policy does not allow s3:PutObject on {S3Arn.Object(target.Name, keys[0])} to the service {Service}, "
                + "and its access control list does not grant WRITE and READ_ACP to the LogDelivery group";
    }

    /// <summary>The bucket that gets the log.</summary>
    /// <exception cref="S3Exception">There is none, or it is another account's.</exception>
    public static BucketRow Require(QueryResult found, BucketRow source, LogTarget settings)
    {
        if (found.Code == ResultCode.ResultNoSuchBucket)
            throw S3Error.InvalidTargetBucketForLogging.With("TargetBucket", settings.Bucket, "The target bucket for logging does not exist");
        StoreResults.Require(found.Code, found.Message);
        return found.Bucket.Owner == source.Owner ? found.Bucket : throw S3Error.InvalidTargetBucketForLogging.With(
            "TargetBucket", settings.Bucket, "The owner for the bucket to be logged and the target bucket must be the same.");
    }

    /// <summary>Who may read log objects, as the settings say; null if they name nobody.</summary>
    /// <exception cref="S3Exception">There is no such account or group.</exception>
    public static GrantList? GrantsOf(Identities accounts, LogTarget settings, string owner)
    {
        if (settings.Grants.Count == 0)
            return null;
        var grants = new GrantList { Items = { new Grant { Account = owner, Permission = AccessLists.FullControl } } };
        grants.Items.AddRange(settings.Grants.Select(grant => AccessDocuments.ReadGrantee(accounts, grant["Grantee"]!, grant.TextOf("Permission")!)));
        return grants;
    }

    private static bool IsGranted(BucketRow target, string permission)
        => AccessLists.Of(target).Any(grant => grant.Group == AccessLists.LogDelivery && (grant.Permission == permission || grant.Permission == AccessLists.FullControl));
}
