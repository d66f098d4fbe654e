using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Settings;

namespace Predastore.Http.Requests.Rights;

/// <summary>Asks <see cref="Admission"/> for a request: who owns a new object, and which ACLs its bucket takes.</summary>
internal static class NewObjects
{
    /// <summary>The account that a new object will belong to.</summary>
    /// <exception cref="S3Exception">The bucket does not take the list that the request has: AccessControlListNotSupported, AccessDenied.</exception>
    public static string OwnerOf(S3Request request, BucketRow bucket, Attributes attributes)
    {
        Admission admission = AdmissionOf(request, bucket);
        Require(request, admission.RefusalOfNew(attributes.Acl, attributes.Grants));
        return admission.OwnerOf(request.CallerId, attributes.Acl);
    }

    /// <summary>The account that what a request writes belongs to, if the request gives it to nobody else.</summary>
    public static string WriterOf(S3Request request, BucketRow bucket) => AdmissionOf(request, bucket).OwnerOf(request.CallerId);

    /// <summary>Throws unless the bucket takes this list for itself or an object.</summary>
    /// <exception cref="S3Exception">AccessControlListNotSupported, AccessDenied.</exception>
    public static void RequireLists(S3Request request, BucketRow bucket, WantedAccess wanted)
        => Require(request, AdmissionOf(request, bucket).RefusalOfChange(wanted.Canned, wanted.Grants));

    private static Admission AdmissionOf(S3Request request, BucketRow bucket)
    {
        BucketRules rules = request.Gate.Rules.Of(bucket);
        return new Admission(bucket, new BucketAccess(rules.PublicAccess, rules.Ownership), WriteRoute.Client);
    }

    private static void Require(S3Request request, AclRefusal refusal)
    {
        if (refusal == AclRefusal.AclsDisabled)
            throw new S3Exception(S3Error.AccessControlListNotSupported);
        if (refusal != AclRefusal.PublicBlocked)
            return;
        request.Denials.Write(request.RequestId, "Its access control list is public, and BlockPublicAcls of the bucket is on.");
        throw new S3Exception(S3Error.AccessDenied);
    }
}
