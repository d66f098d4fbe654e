using Predastore.Http.Policies;
using Predastore.Http.Tests.Policies;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Rights.Draws;

/// <summary>
/// Gives <see cref="PolicyModel"/> the texts and facts of one right. It uses nothing that the server has gathered.
/// </summary>
internal static class LiteralRules
{
    // What the list public-read-write gives to everybody.
    private static readonly string[] OfPublicList =
    [
        "s3:ListBucket", "s3:ListBucketVersions", "s3:ListBucketMultipartUploads", "s3:GetBucketLocation",
        "s3:PutObject", "s3:DeleteObject", "s3:AbortMultipartUpload", "s3:ListMultipartUploadParts",
    ];

    public static Verdict Judge(DrawnCaller caller, Scene scene, Need need)
    {
        bool isOfBucket = need.Resource.StartsWith($"arn:aws:s3:::{scene.Bucket}", StringComparison.Ordinal);
        Dictionary<string, string[]> keys = need.Said.ToDictionary(
            fact => fact.Key.ToLowerInvariant(), fact => new[] { fact.Value });
        if (need.StoredClass is { } stored)
            keys["s3:existingobjecttag/class"] = [stored];
        if (isOfBucket)
            keys["s3:buckettag/class"] = [scene.Class];
        if (caller.Token is not null)
            (keys["aws:tokenissuetime"], keys["aws:multifactorauthpresent"]) = (["some time"], ["false"]);

        // The root of the bucket's account can always mend its policy. Who may write an object may give it tags and a list.
        bool mends = caller is { IsOwn: true, Principal.Kind: PrincipalKind.Root }
            && need.Action.EndsWith("BucketPolicy", StringComparison.Ordinal);
        bool isListed = OfPublicList.Contains(need.Action)
            || need is { Action: "s3:PutObjectAcl" or "s3:PutObjectTagging", StoredClass: null };
        var it = new ModelCase(
            caller.Principal, caller.Identity, caller.Boundary, caller.Session, isOfBucket && !mends ? scene.Policy : null,
            isOfBucket ? WireDoor.Main.Account.Id : caller.Principal.Account,
            isOfBucket && scene.IsPublic && isListed ? AclGrant.Group : AclGrant.None,
            need.Action, need.Resource, keys);

        // "You cannot call any IAM API operations unless MFA authentication information is included in the request."
        if (PolicyModel.IsDenied(it)
            || (caller.Kind == CallerKind.SessionToken && need.Action.StartsWith("iam:", StringComparison.Ordinal)))
            return Verdict.Denied;
        return PolicyModel.IsAllowed(it) ? Verdict.Allowed : Verdict.NotAllowed;
    }
}
