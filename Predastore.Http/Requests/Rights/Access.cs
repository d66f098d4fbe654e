using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Policies;
using Predastore.Http.Protocol;
using Predastore.Http.Requests.Aliases;
using Predastore.Http.Routing;

namespace Predastore.Http.Requests.Rights;

/// <summary>
/// Asks the policy engine for the rights that a request needs. Every caller goes this way, the owner too. A request is denied if
/// neither a policy, nor an access control list, nor ownership allows it.
/// </summary>
internal static class Access
{
    private const string ExpectedOwner = "x-amz-expected-bucket-owner";
    private const string SourceExpectedOwner = "x-amz-source-expected-bucket-owner";

    /// <summary>Denies unless the caller has every right that the operation needs on the bucket or the object.</summary>
    /// <param name="request">The request.</param>
    /// <param name="bucket">Its bucket, read for this request.</param>
    /// <param name="version">The stored object that the operation is about; null if it is about none.</param>
    /// <param name="written">
    /// What the request would set besides its headers. It must be given if <see cref="AsksFor"/> says so.
    /// </param>
    public static void Require(S3Request request, BucketRow bucket, VersionRow? version = null, Written? written = null)
    {
        string versionId = request.Key.Length > 0 ? request.VersionId : "";
        var on = new Subject(bucket, request.Key, version, versionId, written);
        foreach (S3Right right in RouteRights.Of(request.Route))
        {
            string action = right.ActionFor(versionId.Length > 0);
            if (right.On == RightOn.Source || !Occurs(request, right.When, written) || Allows(request, on, action))
                continue;
            // MinIO asks for neither right, so its programs do not know why they are refused.
            throw right is { On: RightOn.Object, When: RightWhen.Tags or RightWhen.Acl }
                ? S3Error.AccessDenied.Because($"Access Denied: the request sets {(right.When == RightWhen.Tags ? "tags" : "an ACL")}, which needs {action} as well.")
                : new S3Exception(S3Error.AccessDenied);
        }
    }

    /// <summary>The same for a request about no stored object. One that continues an upload has its facts.</summary>
    public static async ValueTask RequireAsync(S3Request request, BucketRow bucket)
    {
        bool continuesUpload = request.Route.Operation
            is S3Operation.UploadPart or S3Operation.UploadPartCopy or S3Operation.CompleteMultipartUpload;
        UploadRow? upload = null;
        if (continuesUpload && AsksFor(request, bucket, CostlyFacts.Written)
            && Multipart.TryParse(request.Query("uploadId") ?? "", out _))
            upload = await Multipart.FindAnyAsync(request);
        Require(request, bucket, written: upload is null ? null : UploadFacts.Of(upload));
    }

    /// <summary>True if any policy that applies names these facts: the bucket's, or one of the caller's.</summary>
    public static bool AsksFor(S3Request request, BucketRow bucket, CostlyFacts facts)
        => PoliciesOf(request, bucket).Any(policy => (policy.AsksFor & facts) != 0);

    /// <summary>The policies of the bucket and of the caller.</summary>
    public static IEnumerable<Policy> PoliciesOf(S3Request request, BucketRow bucket)
        => PolicyEngine.PoliciesOf(request.Auth.Principal, request.Gate.Rules.Of(bucket).Policy);

    /// <summary>Denies unless the caller may do one action more than the operation's own.</summary>
    public static void Require(S3Request request, Subject on, string action)
    {
        if (!Allows(request, on, action))
            throw new S3Exception(S3Error.AccessDenied);
    }

    /// <summary>True if the caller may do the action. If not, the log says why.</summary>
    public static bool Allows(S3Request request, Subject on, string action)
    {
        Decision decision = Decide(request, on, action, out AccessRequest asked);
        if (decision.IsAllowed)
            request.CountFor(on.Bucket);
        else
            request.Denials.Write(request.RequestId, decision.Explain(asked));
        request.NeededAcl |= decision.Reason == DecisionReason.Acl;
        return decision.IsAllowed;
    }

    /// <summary>True if the caller may do the action. Nobody is told if not: other actions decide.</summary>
    public static bool May(S3Request request, Subject on, string action)
        => Decide(request, on, action, out _).IsAllowed;

    /// <summary>True if a policy denies the action, and does not only fail to allow it.</summary>
    public static bool IsDenied(S3Request request, Subject on, string action)
        => Decide(request, on, action, out _).Reason == DecisionReason.ExplicitDeny;

    /// <summary>As <see cref="May"/>. Throws if a policy denies it, and does not only fail to allow it.</summary>
    /// <exception cref="S3Exception">AccessDenied.</exception>
    public static bool MayUnlessDenied(S3Request request, Subject on, string action)
    {
        Decision decision = Decide(request, on, action, out AccessRequest asked);
        if (decision.Reason != DecisionReason.ExplicitDeny)
            return decision.IsAllowed;
        request.Denials.Write(request.RequestId, decision.Explain(asked));
        throw new S3Exception(S3Error.AccessDenied);
    }

    /// <summary>The caller's account, where the operation asks for nothing that would tell of a revoked key.</summary>
    /// <exception cref="S3Exception">AccessDenied for nobody.</exception>
    public static async Task<Account> CallerAsync(S3Request request)
    {
        if (request.Auth.Key is { ReadAt: < ulong.MaxValue })
            await request.Store.QueryAsync(new Query { FindIdentities = new FindIdentities() }, request.Cancel);
        if (request.Auth.Account is { } account)
            return account;
        request.Denials.Write(request.RequestId,
            $"An anonymous request may not perform {RouteRights.Of(request.Route)[0].Action}: it has no account.");
        throw new S3Exception(S3Error.AccessDenied);
    }

    /// <summary>What somebody learns of an object that is not there: only who may list its key learns that it is missing.</summary>
    /// <param name="request">The request.</param>
    /// <param name="bucket">The bucket.</param>
    /// <param name="key">The key.</param>
    /// <param name="versionId">The version that is named; "" for the current one.</param>
    /// <param name="isSource">True for the source of a copy.</param>
    public static void RequireToMiss(S3Request request, BucketRow bucket, string key, string versionId, bool isSource = false)
    {
        var on = new Subject(bucket, key, VersionId: versionId) { Alias = isSource ? request.SourceAlias : null };
        foreach (S3Right right in RouteRights.Of(request.Route))
        {
            // What is denied is denied whether the object is there or not.
            string action = right.ActionFor(versionId.Length > 0);
            if ((right.On == RightOn.Source) == isSource && right.When == RightWhen.Always
                && Decide(request, on, action, out AccessRequest asked) is { Reason: DecisionReason.ExplicitDeny } denied)
            {
                request.Denials.Write(request.RequestId, denied.Explain(asked));
                throw new S3Exception(S3Error.AccessDenied);
            }
        }

        Require(request, on, "s3:ListBucket");
    }

    /// <summary>
    /// Denies a caller who may neither use a version that still moves in, nor learn that it is missing. Such a version belongs to
    /// the owner of the bucket. If a policy asks for tags or documents, only the later decision can tell.
    /// </summary>
    public static void RequireAny(S3Request request, Subject on)
    {
        Subject stored = on with { Version = on.Version ?? new VersionRow { Owner = on.Bucket.Owner } };
        if (!AsksFor(request, on.Bucket, CostlyFacts.StoredTags | CostlyFacts.Written)
            && !RouteRights.Of(request.Route).Any(right => May(request, stored, right.ActionFor(on.VersionId.Length > 0))))
            Require(request, on with { Version = null }, "s3:ListBucket");
    }

    /// <summary>The stored object, if a decision about a key may depend on its tags; else null.</summary>
    public static async Task<VersionRow?> FindTaggedAsync(S3Request request, BucketRow bucket, string key, string versionId)
    {
        if (!AsksFor(request, bucket, CostlyFacts.StoredTags))
            return null;
        QueryResult found = await request.Store.QueryAsync(
            new Query { GetVersion = new GetVersion { Bucket = bucket.Name, Key = key, VersionId = versionId } }, request.Cancel);
        return found.Version;
    }

    /// <summary>Denies if the client says whose the bucket should be and it is another's.</summary>
    public static async Task RequireExpectedOwnerAsync(S3Request request)
    {
        if (request.Bucket.Length == 0 || request.Route.Operation == S3Operation.CreateBucket || request.Header(ExpectedOwner) is not { } expected)
            return;
        if (request.Auth.Key is not null && (expected.Length != 12 || !expected.All(char.IsAsciiDigit)))
            throw new S3Exception(
                new S3Error("InvalidBucketOwnerAWSAccountID", 400, $"{ExpectedOwner} must be an account id of 12 digits."));
        if ((await request.FindBucketAsync(request.Bucket)).Owner != expected)
            throw new S3Exception(S3Error.AccessDenied);
    }

    /// <summary>Denies if the client says whose the bucket of a copy source should be and it is another's.</summary>
    public static void RequireExpectedSourceOwner(S3Request request, BucketRow source)
    {
        if (request.Header(SourceExpectedOwner) is { } expected && source.Owner != expected)
            throw new S3Exception(S3Error.AccessDenied);
    }

    /// <summary>True if the caller is this account, and not nobody.</summary>
    public static bool Owns(S3Request request, string owner) => request.CallerId.Length > 0 && request.CallerId == owner;

    /// <summary>Refuses another account a <paramref name="setting"/> that sends data out of the bucket.</summary>
    /// <exception cref="S3Exception">AccessDenied.</exception>
    public static void RequireOwner(S3Request request, BucketRow bucket, string setting)
    {
        if (Owns(request, bucket.Owner))
            return;
        request.Denials.Write(request.RequestId, $"Only the account that owns {bucket.Name} may configure its {setting}.");
        throw new S3Exception(S3Error.AccessDenied);
    }

    /// <summary>True if the new bucket is to have object lock.</summary>
    public static bool AsksForLock(S3Request request)
        => string.Equals(request.Header("x-amz-bucket-object-lock-enabled"), "true", StringComparison.OrdinalIgnoreCase);

    /// <summary>True if the caller may still do an action that they were allowed earlier in the request.</summary>
    public static bool Holds(S3Request request, Subject on, string action) => Ask(request, on, action, out _).IsAllowed;

    private static Decision Decide(S3Request request, Subject on, string action, out AccessRequest asked)
    {
        Decision decision = Ask(request, on, action, out asked);
        if (decision.IsAllowed)
            request.NoteAllowed(on, action);
        return decision;
    }

    private static Decision Ask(S3Request request, Subject on, string action, out AccessRequest asked)
        => (on.Alias ?? request.Alias) is { } alias
            ? AliasRights.Decide(request, alias, on, action, out asked)
            : BucketDecision.Decide(
                request.Auth.Principal, on, request.Gate.Rules.Of(on.Bucket), action, new RequestFacts(request, on, action),
                out asked);

    private static bool Occurs(S3Request request, RightWhen when, Written? written) => when switch
    {
        RightWhen.Always => true,
        RightWhen.Acl => !AccessHeaders.IsPrivate(request),
        RightWhen.Tags
            => (written?.Tags ?? written?.BucketTags) is { } tags ? tags.Count > 0 : request.Header("x-amz-tagging") is not null,
        RightWhen.ObjectLock => AsksForLock(request),
        RightWhen.Ownership => request.Header("x-amz-object-ownership") is not null,
        RightWhen.Retention => request.Header("x-amz-object-lock-mode") is not null,
        RightWhen.LegalHold => request.Header("x-amz-object-lock-legal-hold") is not null,

        // Clients ask for it where nothing is locked. Who lacks the right deletes what is not locked: see DeleteObject.Bypass.
        RightWhen.Bypass => false,
        _ => throw new ArgumentOutOfRangeException(nameof(when)),
    };
}
