using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Policies;
using Predastore.Http.PolicyRows;
using Predastore.Http.Requests.Rights;
using Predastore.Http.Settings;

namespace Predastore.Http.Admin.Exposure;

/// <summary>Finds what the policy and the ACL of a bucket say to everybody.</summary>
internal static class PublicGrants
{
    public const string BucketAcl = "bucket ACL", AllExcept = "all except";

    private static readonly AccessRequest Unsigned = new(PolicyPrincipal.Anonymous, "", "", new RequestKeys());

    /// <summary>The statements that allow something to everybody, and with them those that deny something to everybody.</summary>
    public static List<PublicGrant> OfPolicy(BucketRow bucket, BucketRules rules)
    {
        if (!bucket.Documents.TryGetValue(BucketRules.PolicyDocument, out ByteString? text))
            return [];
        bool isRestricted = rules is { PublicAccess.RestrictsBuckets: true, Policy.IsPublic: true };
        List<PublicGrant> found =
        [
            .. from statement in PolicyTexts.Read(text.Span, PolicyKind.Bucket).Statements
               let who = WhoOf(statement)
               let allows = statement.Effect == PolicyEffect.Allow
               where who is not null
               select new PublicGrant(
                   $"bucket policy, {statement}", who, allows, Patterns(statement.Actions), Patterns(statement.Resources),
                   Conditions(statement),
                   allows && isRestricted ? "RestrictPublicBuckets" : null),
        ];
        return found.Exists(grant => grant.Allows) ? found : [];
    }

    public static IEnumerable<PublicGrant> OfAcl(BucketRow bucket, string? ignoredBy) => AccessLists.Of(bucket)
        .Where(grant => AclRights.IsPublic([grant]))
        .GroupBy(grant => grant.Group == AccessLists.AllUsers ? PublicGrant.Anonymous : PublicGrant.Authenticated)
        .Select(grants => new PublicGrant(
            BucketAcl, grants.Key, true, [.. grants.SelectMany(grant => ActionsOf(grant.Permission)).Distinct()], [bucket.Name],
            [], ignoredBy));

    public static string[] Conditions(PolicyStatement statement)
        => [.. statement.Conditions.Select(one => $"{one.Condition} {string.Join(" or ", one.Values)}")];

    public static string[] Patterns(PatternList? list)
    {
        IEnumerable<string> names = (list?.Items ?? []).Select(
            item => item.Text.StartsWith(S3Arn.Prefix, StringComparison.Ordinal) ? item.Text[S3Arn.Prefix.Length..] : item.Text);
        return list is { Not: true } ? [AllExcept, .. names] : [.. names];
    }

    // A statement that is tied to addresses is not public by the rules of AWS, but callers there still need no key.
    private static string? WhoOf(PolicyStatement statement)
    {
        bool namesAll = statement.Principals is { } principals
            && principals.Not != Array.Exists(principals.Items, item => item.Name.Kind == PrincipalNameKind.Everybody);
        bool fitsUnsigned = Array.TrueForAll(
            statement.Conditions,
            one => !PolicyPrincipal.Anonymous.TryFind(one.Key, out _) || one.Condition.Holds(Unsigned)
                || Array.Exists(one.Values, value => value.Contains("${", StringComparison.Ordinal)));
        return namesAll && fitsUnsigned ? PublicGrant.Anonymous
            : PublicPolicy.IsPublic(statement) || (namesAll && IsByAddress(statement)) ? PublicGrant.Authenticated
            : null;
    }

    private static bool IsByAddress(PolicyStatement statement) => statement.Effect == PolicyEffect.Allow
        && Array.TrueForAll(statement.Conditions, one => one.Key.Name is "aws:sourceip" or "aws:principaltype");

    private static string[] ActionsOf(string permission) => permission switch
    {
        AccessLists.Read => ["s3:ListBucket", "s3:ListBucketVersions", "s3:ListBucketMultipartUploads"],
        AccessLists.Write => ["s3:PutObject", "s3:DeleteObject"],
        AccessLists.ReadAcp => ["s3:GetBucketAcl"],
        AccessLists.WriteAcp => ["s3:PutBucketAcl"],
        AccessLists.FullControl => [.. AccessLists.Permissions.Where(one => one != permission).SelectMany(ActionsOf)],
        _ => [],
    };
}
