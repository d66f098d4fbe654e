using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Settings;

namespace Predastore.Http.Requests.Rights;

/// <summary>Whose a new object is, and which access control lists its bucket takes.</summary>
internal static class NewObjects
{
    private const string ToBucketOwner = "bucket-owner-full-control";

    /// <summary>The account that a new object will belong to.</summary>
    /// <exception cref="S3Exception">The bucket does not take the list that the request has: AccessControlListNotSupported, AccessDenied.</exception>
    public static string OwnerOf(S3Request request, BucketRow bucket, Attributes attributes)
    {
        BucketRules rules = request.Gate.Rules.Of(bucket);
        bool isGiven = attributes.Acl == ToBucketOwner || attributes.Grants is { Items: [{ Permission: AccessLists.FullControl } only] } && only.Account == bucket.Owner;
        if (rules.HasNoLists && !isGiven && (attributes.Acl.Length > 0 || attributes.Grants is not null))
            throw new S3Exception(S3Error.AccessControlListNotSupported);
        RequirePrivate(request, rules, attributes.Acl, attributes.Grants);
        return attributes.Acl == ToBucketOwner && rules.Ownership == ObjectOwnership.BucketOwnerPreferred ? bucket.Owner : WriterOf(request, bucket);
    }

    /// <summary>The account that what a request writes belongs to, if the request gives it to nobody else.</summary>
    public static string WriterOf(S3Request request, BucketRow bucket) => request.Gate.Rules.Of(bucket).HasNoLists ? bucket.Owner : request.CallerId;

    /// <summary>Throws unless the bucket takes this list for itself or an object.</summary>
    /// <exception cref="S3Exception">AccessControlListNotSupported, AccessDenied.</exception>
    public static void RequireLists(S3Request request, BucketRow bucket, WantedAccess wanted)
    {
        BucketRules rules = request.Gate.Rules.Of(bucket);
        if (rules.HasNoLists)
            throw new S3Exception(S3Error.AccessControlListNotSupported);
        RequirePrivate(request, rules, wanted.Canned, wanted.Grants);
    }

    private static void RequirePrivate(S3Request request, BucketRules rules, string canned, GrantList? grants)
    {
        if (!rules.PublicAccess.BlocksAcls || !AclRights.IsPublic(AccessLists.Of(new BucketRow { Acl = canned, Grants = grants })))
            return;
        request.Denials.Write(request.RequestId, "Its access control list is public, and BlockPublicAcls of the bucket is on.");
        throw new S3Exception(S3Error.AccessDenied);
    }
}
