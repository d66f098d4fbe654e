using Predastore.Http.Protocol;
using Predastore.Http.Routing;
using Predastore.Http.Tests.Replication;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Rights.Draws;

/// <summary>Requests about buckets and their settings.</summary>
internal sealed class BucketAttempts(Scene scene, DrawnCaller caller, DrawnPolicies draw)
{
    // Sub-resource, the name in its actions, and a document that changes the setting.
    private static readonly (string Name, string Action, string Document)[] Settings =
    [
        ("location", "BucketLocation", ""),
        ("policyStatus", "BucketPolicyStatus", ""),
        ("policy", "BucketPolicy",
            """{"Statement": [{"Effect": "Deny", "Principal": "*", "Action": "s3:RestoreObject", "Resource": "*"}]}"""),
        ("versioning", "BucketVersioning", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"),
        ("tagging", "BucketTagging", Scene.Tagging("other")),
        ("acl", "BucketAcl", ""),
        ("logging", "BucketLogging", "<BucketLoggingStatus/>"),
        ("notification", "BucketNotification", "<NotificationConfiguration/>"),
        ("accelerate", "AccelerateConfiguration",
            "<AccelerateConfiguration><Status>Suspended</Status></AccelerateConfiguration>"),
        ("requestPayment", "BucketRequestPayment",
            "<RequestPaymentConfiguration><Payer>BucketOwner</Payer></RequestPaymentConfiguration>"),
        ("object-lock", "BucketObjectLockConfiguration",
            "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule>"
            + "<DefaultRetention><Mode>GOVERNANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>"),
        ("publicAccessBlock", "BucketPublicAccessBlock",
            "<PublicAccessBlockConfiguration><BlockPublicAcls>true</BlockPublicAcls></PublicAccessBlockConfiguration>"),
        ("ownershipControls", "BucketOwnershipControls",
            "<OwnershipControls><Rule><ObjectOwnership>ObjectWriter</ObjectOwnership></Rule></OwnershipControls>"),
        ("encryption", "EncryptionConfiguration", "<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault>"
            + "<SSEAlgorithm>AES256</SSEAlgorithm></ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>"),
        ("lifecycle", "LifecycleConfiguration",
            "<LifecycleConfiguration><Rule><ID>r</ID><Status>Enabled</Status><Filter><Prefix>tmp/</Prefix>"
            + "</Filter><Expiration><Days>1</Days></Expiration></Rule></LifecycleConfiguration>"),
        ("cors", "BucketCORS",
            "<CORSConfiguration><CORSRule><AllowedOrigin>*</AllowedOrigin><AllowedMethod>GET</AllowedMethod></CORSRule></CORSConfiguration>"),
        ("website", "BucketWebsite",
            "<WebsiteConfiguration><IndexDocument><Suffix>index.html</Suffix></IndexDocument></WebsiteConfiguration>"),

        // A disabled rule copies nothing. PrefixRightsSpecs draws the rights on the prefix of an enabled one.
        ("replication", "ReplicationConfiguration", Documents.Of(Documents.Rule(status: "Disabled"))),
    ];

    private string Arn => $"arn:aws:s3:::{scene.Bucket}";

    public async Task<Attempt> MakeAsync(Route route) => route.Operation switch
    {
        S3Operation.ListBuckets => ListBuckets(),
        S3Operation.CreateBucket => Create(),
        S3Operation.DeleteBucket => await DeleteAsync(),
        S3Operation.HeadBucket => new Attempt(scene.Call("HEAD", "", ""), new Effect([new Need("s3:ListBucket", Arn)])),
        S3Operation.ListObjects => List("", "s3:ListBucket"),
        S3Operation.ListObjectsV2 => List("list-type=2", "s3:ListBucket"),
        S3Operation.ListObjectVersions => List("versions", "s3:ListBucketVersions"),
        S3Operation.ListMultipartUploads => List("uploads", "s3:ListBucketMultipartUploads"),
        S3Operation.ListenBucketNotification => new Attempt(
            scene.Call("GET", "", "events=s3%3AObjectCreated%3A%2A"), new Effect([new Need("s3:ListenBucketNotification", Arn)])),
        S3Operation.ListTagsForResource => Control(route, "", "", new Effect([new Need("s3:ListTagsForResource", Arn)])),
        S3Operation.TagResource => Tag(route, draw.Of("open", "secret")),
        S3Operation.UntagResource
            => Control(route, "tagKeys=class", "", new Effect([new Need("s3:UntagResource", Arn)], Scene.OfBucket)),
        S3Operation.BucketSubresource when route is not { Method: "PUT", Missing: null } => Missing(route),
        _ => await SettingAsync(route),
    };

    // What is not implemented says so only to those who may ask. AWS has no action for most of these routes, so the server names
    // it.
    private Attempt Missing(Route route)
        => new(scene.Call(route.Method, "", route.Subresource), new Effect([new Need(RouteRights.Of(route)[0].Action, Arn)]));

    private Attempt Tag(Route route, string value) => Control(
        route, "", $"<TagResourceRequest><Tags>{Scene.Tag(value)}</Tags></TagResourceRequest>",
        new Effect([new Need("s3:TagResource", Arn, ("aws:RequestTag/class", value))], Scene.OfBucket));

    private Attempt Control(Route route, string query, string document, Effect effect)
    {
        S3Call call = scene.Call(route.Method, "", query, document, ("x-amz-account-id", WireDoor.Main.Account.Id));
        return new Attempt(call with { Path = $"/v20180820/tags/{Uri.EscapeDataString(Arn)}" }, effect);
    }

    private Attempt List(string query, string action)
    {
        string prefix = draw.Of("", "ben/", $"{caller.Folder}/");
        return prefix.Length == 0
            ? new Attempt(scene.Call("GET", "", query), new Effect([new Need(action, Arn)]))
            : new Attempt(scene.Call("GET", "", $"{query}&prefix={Uri.EscapeDataString(prefix)}"),
                new Effect([new Need(action, Arn, ("s3:prefix", prefix))]));
    }

    // Without the right to list all, a caller sees the buckets of his account that he can enter.
    private Attempt ListBuckets() => new(
        scene.Call("GET", "", $"prefix={scene.Bucket}") with { Path = "/" },
        new Effect([new Need("s3:ListAllMyBuckets", "arn:aws:s3:::*"), new Need("s3:ListBucket", Arn),
            new Need("s3:GetBucketLocation", Arn)])
        {
            IsDue = verdicts => verdicts[0] == Verdict.Allowed
                || (caller.IsOwn && verdicts[0] != Verdict.Denied && verdicts.Contains(Verdict.Allowed)),
        });

    private Attempt Create()
    {
        string arn = $"arn:aws:s3:::{scene.NewBucket}", acl = draw.Of("", "private", "public-read"),
            tag = draw.Of("", "", "open", "secret");
        bool locks = draw.Sometimes(30), names = draw.Sometimes(50);
        (string, string)[] ofAcl = acl.Length > 0 ? [("s3:x-amz-acl", acl)] : [],
            ofTag = tag.Length > 0 ? [("aws:RequestTag/class", tag)] : [];
        Need[] needs =
        [
            new("s3:CreateBucket", arn,
                [.. ofAcl, .. ofTag, .. names ? [("s3:LocationConstraint", WireDoor.Region)] : Array.Empty<(string, string)>()]),
            .. acl == "public-read" ? [new Need("s3:PutBucketAcl", arn, [.. ofAcl, .. ofTag])] : Array.Empty<Need>(),
            .. locks ? [new Need("s3:PutBucketObjectLockConfiguration", arn, ofTag),
                new Need("s3:PutBucketVersioning", arn, ofTag)] : Array.Empty<Need>(),
            .. tag.Length > 0 ? [new Need("s3:TagResource", arn, ofTag)] : Array.Empty<Need>(),
        ];
        string document = "<CreateBucketConfiguration>"
            + (names ? $"<LocationConstraint>{WireDoor.Region}</LocationConstraint>" : "")
            + (tag.Length > 0 ? $"<Tags>{Scene.Tag(tag)}</Tags>" : "") + "</CreateBucketConfiguration>";
        (string, string Value)[] headers = [("x-amz-acl", acl), ("x-amz-bucket-object-lock-enabled", locks ? "true" : "")];
        return new Attempt(
            scene.Call("PUT", "", "", document,
                [.. headers.Where(header => header.Value.Length > 0)]) with { Path = $"/{scene.NewBucket}" },
            new Effect(needs, Scene.OfNewBucket));
    }

    private async Task<Attempt> DeleteAsync()
    {
        await scene.MakeAsync();
        return new Attempt(scene.Call("DELETE", "", ""), new Effect([new Need("s3:DeleteBucket", Arn)], Scene.OfBucket));
    }

    private async Task<Attempt> SettingAsync(Route route)
    {
        (string name, string setting, string document) = Settings.Single(setting => setting.Name == route.Subresource);
        if (route.Method == "GET")
            return new Attempt(scene.Call("GET", "", name), new Effect([new Need($"s3:Get{setting}", Arn)]));
        bool deletes = route.Method == "DELETE";

        // A target takes only one source bucket.
        document = document.Replace(Documents.Copies, $"{Documents.Copies}-{scene.Bucket}", StringComparison.Ordinal);

        // The bucket already has a policy and a tag, and the model must know their values.
        if (deletes && name is not ("policy" or "tagging"))
            await scene.AsOwnerAsync(scene.Call("PUT", "", name, document));
        S3Call call = name == "acl"
            ? scene.Call("PUT", "", name, "", ("x-amz-acl", "public-read"))
            : scene.Call(route.Method, "", name, deletes ? "" : document);
        var need = new Need(
            deletes && name is ("policy" or "website") ? $"s3:Delete{setting}" : $"s3:Put{setting}", Arn,
            name == "acl" ? [("s3:x-amz-acl", "public-read")] : []);

        // Another account gets 405 for the policy, and may never say where the log or copies go.
        // Two settings have only one value, and store nothing.
        bool stays = (name == "policy" && !caller.IsOwn) || name is "accelerate" or "requestPayment";
        return new Attempt(call, new Effect([need], stays ? [] : [Scene.OfBucket])
        {
            IsDue = verdicts => verdicts[0] == Verdict.Allowed
                && (caller.IsOwn || deletes || name is not ("logging" or "replication")),
        });
    }
}
