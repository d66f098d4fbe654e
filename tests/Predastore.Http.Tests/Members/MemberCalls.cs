using System.Text;
using System.Xml.Linq;
using Predastore.Http.Tests.Replication;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Members;

/// <summary>
/// A door with a bucket in which every operation has something to do, and a valid call for each. The bucket has versions, locks and tags.
/// </summary>
public sealed class MemberCalls : IAsyncLifetime
{
    private const string Bucket = "/members";
    private const string Target = Bucket + "/target";
    private const string Rich = Bucket + "/rich";
    private const int PartBytes = 5 << 20;
    private const string Until = "2099-01-01T00:00:00Z";

    private static readonly XElement Tags = new("Tagging", new XElement("TagSet", new XElement("Tag", new XElement("Key", "a"), new XElement("Value", "1"))));

    private static readonly XElement Lock = new("ObjectLockConfiguration", new XElement("ObjectLockEnabled", "Enabled"),
        new XElement("Rule", new XElement("DefaultRetention", new XElement("Mode", "GOVERNANCE"), new XElement("Days", 1))));

    private static readonly XElement Access = new("AccessControlPolicy", new XElement("Owner", new XElement("ID", WireDoor.Main.Account.CanonicalId)),
        new XElement("AccessControlList", new XElement("Grant",
            new XElement("Grantee", new XElement("ID", WireDoor.Main.Account.CanonicalId)), new XElement("Permission", "FULL_CONTROL"))));

    private static readonly XElement PublicAccess = new("PublicAccessBlockConfiguration", new XElement("BlockPublicAcls", "false"),
        new XElement("IgnorePublicAcls", "false"), new XElement("BlockPublicPolicy", "false"), new XElement("RestrictPublicBuckets", "false"));

    private static readonly XElement Ownership = new("OwnershipControls", new XElement("Rule", new XElement("ObjectOwnership", "ObjectWriter")));

    private static readonly XElement Lifecycle = new("LifecycleConfiguration", new XElement("Rule",
        new XElement("Status", "Enabled"), new XElement("Expiration", new XElement("Days", 1))));

    private static readonly XElement Encryption = new("ServerSideEncryptionConfiguration", new XElement("Rule",
        new XElement("ApplyServerSideEncryptionByDefault", new XElement("SSEAlgorithm", "AES256"))));

    private static readonly XElement Cors = new("CORSConfiguration", new XElement("CORSRule",
        new XElement("ID", "pages"), new XElement("AllowedMethod", "GET"), new XElement("AllowedOrigin", "*"), new XElement("AllowedHeader", "*"),
        new XElement("ExposeHeader", "ETag"), new XElement("MaxAgeSeconds", 60)));

    private static readonly XElement Website = new("WebsiteConfiguration",
        new XElement("IndexDocument", new XElement("Suffix", "index.html")),
        new XElement("RoutingRules", new XElement("RoutingRule", new XElement("Condition", new XElement("KeyPrefixEquals", "old/")), new XElement("Redirect", new XElement("ReplaceKeyWith", "new")))));

    private WireDoor _door = null!;
    private int _buckets;

    public async Task InitializeAsync()
    {
        _door = await WireDoor.StartAsync();
        await Documents.AllowAsync(_door);
        await DoneAsync(Call("PUT", Bucket).With("x-amz-bucket-object-lock-enabled:", "true"));
        await DoneAsync(Call("PUT", Bucket, "tagging") with { Document = Tags });
        await DoneAsync(Call("PUT", Bucket, "object-lock") with { Document = Lock });

        // Under l/: a common prefix, a deleted object, and two that are there; the same with uploads.
        foreach (string key in new[] { "l/a/x", "l/b", "l/c", "l/d" })
        {
            await DoneAsync(Call("PUT", $"{Bucket}/{key}"));
            await UploadAsync($"{Bucket}/{key}", "CRC32");
        }

        await DoneAsync(Call("DELETE", Bucket + "/l/b"));
        await MakeRichAsync();
    }

    public async Task DisposeAsync() => await _door.DisposeAsync();

    /// <summary>A valid call of an operation. What it needs is made first; what it changes is its own.</summary>
    internal async Task<MemberCall> MakeAsync(string operation)
    {
        await DoneAsync(Call("PUT", Target, body: "content"u8.ToArray()));
        return operation switch
        {
            "ListBuckets" => Call("GET", "/"),
            "CreateBucket" => Call("PUT", NewBucket()) with
            {
                Document = new XElement("CreateBucketConfiguration", new XElement("LocationConstraint", WireDoor.Region)),
            },
            "HeadBucket" => Call("HEAD", Bucket),
            "DeleteBucket" => Call("DELETE", await MadeBucketAsync()),
            "GetBucketLocation" => Call("GET", Bucket, "location"),
            "ListObjects" => Call("GET", Bucket),
            "ListObjectsV2" => Call("GET", Bucket, "list-type=2"),
            "ListObjectVersions" => Call("GET", Bucket, "versions"),
            "ListMultipartUploads" => Call("GET", Bucket, "uploads"),
            "DeleteObjects" => Call("POST", Bucket, "delete") with
            {
                Document = new XElement("Delete", new XElement("Object", new XElement("Key", "target"))),
            },
            "GetBucketVersioning" => Call("GET", Bucket, "versioning"),
            "PutBucketVersioning" => Call("PUT", Bucket, "versioning") with
            {
                Document = new XElement("VersioningConfiguration", new XElement("Status", "Enabled")),
            },
            "GetBucketTagging" => Call("GET", Bucket, "tagging"),
            "PutBucketTagging" => Call("PUT", Bucket, "tagging") with { Document = Tags },
            "DeleteBucketTagging" => Call("DELETE", await MadeBucketAsync(), "tagging"),
            "GetBucketAcl" => Call("GET", Bucket, "acl"),
            "PutBucketAcl" => Call("PUT", Bucket, "acl") with { Document = Access },
            "GetObjectLockConfiguration" => Call("GET", Bucket, "object-lock"),
            "PutObjectLockConfiguration" => Call("PUT", Bucket, "object-lock") with { Document = Lock },
            "GetBucketPolicy" => Call("GET", await GuardedBucketAsync(), "policy"),
            "PutBucketPolicy" => Call("PUT", await MadeBucketAsync(), "policy", Policy($"made-{_buckets}")),
            "DeleteBucketPolicy" => Call("DELETE", await GuardedBucketAsync(), "policy"),
            "GetBucketPolicyStatus" => Call("GET", await GuardedBucketAsync(), "policyStatus"),
            "GetPublicAccessBlock" => Call("GET", await GuardedBucketAsync(), "publicAccessBlock"),
            "PutPublicAccessBlock" => Call("PUT", await MadeBucketAsync(), "publicAccessBlock") with { Document = PublicAccess },
            "DeletePublicAccessBlock" => Call("DELETE", await GuardedBucketAsync(), "publicAccessBlock"),
            "GetBucketOwnershipControls" => Call("GET", await GuardedBucketAsync(), "ownershipControls"),
            "PutBucketOwnershipControls" => Call("PUT", await MadeBucketAsync(), "ownershipControls") with { Document = Ownership },
            "DeleteBucketOwnershipControls" => Call("DELETE", await GuardedBucketAsync(), "ownershipControls"),
            "GetBucketEncryption" => Call("GET", await AgeingBucketAsync(), "encryption"),
            "PutBucketEncryption" => Call("PUT", await MadeBucketAsync(), "encryption") with { Document = Encryption },
            "DeleteBucketEncryption" => Call("DELETE", await AgeingBucketAsync(), "encryption"),
            "GetBucketLifecycleConfiguration" => Call("GET", await AgeingBucketAsync(), "lifecycle"),
            "PutBucketLifecycleConfiguration" => Call("PUT", await MadeBucketAsync(), "lifecycle") with { Document = Lifecycle },
            "DeleteBucketLifecycle" => Call("DELETE", await AgeingBucketAsync(), "lifecycle"),
            "GetBucketCors" => Call("GET", await GuardedBucketAsync(), "cors"),
            "PutBucketCors" => Call("PUT", await MadeBucketAsync(), "cors") with { Document = Cors },
            "DeleteBucketCors" => Call("DELETE", await GuardedBucketAsync(), "cors"),
            "GetBucketWebsite" => Call("GET", await AgeingBucketAsync(), "website"),
            "PutBucketWebsite" => Call("PUT", await MadeBucketAsync(), "website") with { Document = Website },
            "DeleteBucketWebsite" => Call("DELETE", await AgeingBucketAsync(), "website"),
            "GetBucketReplication" => Call("GET", await AgeingBucketAsync(), "replication"),
            "PutBucketReplication" => Call("PUT", await MadeBucketAsync(), "replication") with { Document = Replication() },
            "DeleteBucketReplication" => Call("DELETE", await AgeingBucketAsync(), "replication"),
            "GetBucketAccelerateConfiguration" => Call("GET", Bucket, "accelerate"),
            "GetBucketLogging" => Call("GET", Bucket, "logging"),
            "PutBucketLogging" => Call("PUT", Bucket, "logging") with { Document = Logging(await LogBucketAsync()) },
            "GetBucketNotificationConfiguration" => Call("GET", Bucket, "notification"),
            "PutBucketNotificationConfiguration" => Call("PUT", Bucket, "notification", body: "<NotificationConfiguration/>"u8.ToArray()),
            "GetBucketRequestPayment" => Call("GET", Bucket, "requestPayment"),
            "GetObject" => Call("GET", Rich),
            "HeadObject" => Call("HEAD", Rich),
            "PutObject" => Call("PUT", Target, body: "content"u8.ToArray()),
            "CopyObject" => Call("PUT", Target).With("x-amz-copy-source:", Rich).With("x-amz-metadata-directive:", "REPLACE"),
            "RenameObject" => await RenameAsync(await MadeBucketAsync()),
            "DeleteObject" => Call("DELETE", Target),
            "GetObjectAttributes" => Call("GET", Rich, "attributes")
                .With("x-amz-object-attributes:", "ETag,Checksum,ObjectParts,StorageClass,ObjectSize"),
            "GetObjectTagging" => Call("GET", Rich, "tagging"),
            "PutObjectTagging" => Call("PUT", Target, "tagging") with { Document = Tags },
            "DeleteObjectTagging" => Call("DELETE", Target, "tagging"),
            "GetObjectAcl" => Call("GET", Rich, "acl"),
            "PutObjectAcl" => Call("PUT", Target, "acl") with { Document = Access },
            "GetObjectRetention" => Call("GET", Rich, "retention"),
            "PutObjectRetention" => Call("PUT", Target, "retention") with
            {
                Document = new XElement("Retention", new XElement("Mode", "GOVERNANCE"), new XElement("RetainUntilDate", Until)),
            },
            "GetObjectLegalHold" => Call("GET", Rich, "legal-hold"),
            "PutObjectLegalHold" => Call("PUT", Target, "legal-hold") with { Document = new XElement("LegalHold", new XElement("Status", "ON")) },
            "CreateMultipartUpload" => Call("POST", Target, "uploads"),
            "UploadPart" => Call("PUT", Target, "partNumber=1", await UploadAsync(Target), body: "content"u8.ToArray()),
            "UploadPartCopy" => Call("PUT", Target, "partNumber=1", await UploadAsync(Target, "CRC32")).With("x-amz-copy-source:", Rich),
            "CompleteMultipartUpload" => await CompleteAsync(Target, await UploadAsync(Target, "CRC32"), "content"u8.ToArray()),
            "AbortMultipartUpload" => Call("DELETE", Target, await UploadAsync(Target)),
            "ListParts" => await WithPartsAsync(Target),
            _ => throw new ArgumentException($"There is no call of {operation}.", nameof(operation)),
        };
    }

    /// <summary>The same call, with what makes its answer say as much as it can.</summary>
    internal async Task<MemberCall> MakeFullAsync(string operation)
    {
        MemberCall call = await MakeAsync(operation);
        return operation switch
        {
            "ListBuckets" => call.With("?prefix", "m"),
            "ListObjects" => Page(call, "max-keys", 2).With("?marker", "l/"),
            "ListObjectsV2" => Page(call, "max-keys", 2).With("?start-after", "l/").With("?fetch-owner", "true"),
            "ListObjectVersions" => Page(call, "max-keys", 3).With("?key-marker", "l/"),
            "ListMultipartUploads" => Page(call, "max-uploads", 2).With("?key-marker", "l/"),
            "GetObject" or "HeadObject" => call.With("?partNumber", "1").With("x-amz-checksum-mode:", "ENABLED"),
            "GetObjectAttributes" => call.With("x-amz-max-parts:", "1"),
            "CreateMultipartUpload" => call.With("x-amz-checksum-algorithm:", "SHA256"),
            "ListParts" => call.With("?max-parts", "1"),
            _ => call,
        };
    }

    /// <summary>What a read shows of the object that a call has written, or has begun to write.</summary>
    internal async Task<RawAnswer> ReadAsync(RawAnswer written)
    {
        if (written.Element("UploadId") is { Length: > 0 } upload)
            await DoneAsync(await CompleteAsync(Target, "uploadId=" + upload, "content"u8.ToArray()));
        return await Call("HEAD", Target).SendAsync();
    }

    private static async Task<RawAnswer> DoneAsync(MemberCall call)
    {
        RawAnswer answer = await call.SendAsync();
        Assert.True(answer.Status is 200 or 204, $"{call.Call.Method} {call.Call.Path}: {answer.Status} {answer.Body}");
        return answer;
    }

    private static MemberCall Page(MemberCall call, string limit, int count)
        => call.With("?prefix", "l/").With("?delimiter", "/").With("?encoding-type", "url").With("?" + limit, $"{count}");

    private MemberCall Call(string method, string path, params string[] query) => Call(method, path, query, []);

    private MemberCall Call(string method, string path, byte[] body) => Call(method, path, [], body);

    private MemberCall Call(string method, string path, string query, byte[] body) => Call(method, path, [query], body);

    private MemberCall Call(string method, string path, string first, string second, byte[] body) => Call(method, path, [first, second], body);

    private MemberCall Call(string method, string path, string[] query, byte[] body) => new(_door.Call(method, path, body) with { Query = query });

    private string NewBucket() => $"/made-{++_buckets}";

    // A target takes only one source bucket.
    private XElement Replication()
        => XElement.Parse(Documents.Of(Documents.Rule(to: $"{Documents.Copies}-{Interlocked.Increment(ref _buckets)}")));

    private async Task<string> MadeBucketAsync()
    {
        string bucket = NewBucket();
        await DoneAsync(Call("PUT", bucket));
        return bucket;
    }

    private async Task<MemberCall> RenameAsync(string bucket)
    {
        await DoneAsync(Call("PUT", bucket + "/old"));
        return Call("PUT", bucket + "/new", "renameObject").With("x-amz-rename-source:", "old");
    }

    // Has a policy and all other rules.
    private async Task<string> GuardedBucketAsync()
    {
        string bucket = await MadeBucketAsync();
        await DoneAsync(Call("PUT", bucket, "policy", Policy(bucket[1..])));
        await DoneAsync(Call("PUT", bucket, "publicAccessBlock") with { Document = PublicAccess });
        await DoneAsync(Call("PUT", bucket, "ownershipControls") with { Document = Ownership });
        await DoneAsync(Call("PUT", bucket, "cors") with { Document = Cors });
        return bucket;
    }

    private async Task<string> AgeingBucketAsync()
    {
        string bucket = await MadeBucketAsync();
        await DoneAsync(Call("PUT", bucket, "lifecycle") with { Document = Lifecycle });
        await DoneAsync(Call("PUT", bucket, "encryption") with { Document = Encryption });
        await DoneAsync(Call("PUT", bucket, "website") with { Document = Website });
        await DoneAsync(Call("PUT", bucket, "replication") with { Document = Replication() });
        return bucket;
    }

    private async Task<string> LogBucketAsync()
    {
        string bucket = await MadeBucketAsync();
        await DoneAsync(Call("PUT", bucket, "policy", Encoding.UTF8.GetBytes(
            $$"""{"Statement": [{"Effect": "Allow", "Principal": {"Service": "logging.s3.amazonaws.com"}, "Action": "s3:PutObject", "Resource": "arn:aws:s3:::{{bucket[1..]}}/log/*"}]}""")));
        return bucket[1..];
    }

    private static XElement Logging(string bucket) => new("BucketLoggingStatus",
        new XElement("LoggingEnabled", new XElement("TargetBucket", bucket), new XElement("TargetPrefix", "log/")));

    private static byte[] Policy(string bucket) => Encoding.UTF8.GetBytes(
        $$"""{"Statement": [{"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::{{bucket}}/*"}]}""");

    // The parameter that names the upload.
    private async Task<string> UploadAsync(string path, string? algorithm = null)
    {
        MemberCall call = Call("POST", path, "uploads");
        return "uploadId=" + (await DoneAsync(algorithm is null ? call : call.With("x-amz-checksum-algorithm:", algorithm))).Element("UploadId");
    }

    private async Task<MemberCall> CompleteAsync(string path, string upload, params byte[][] parts)
    {
        var document = new XElement("CompleteMultipartUpload");
        for (int number = 1; number <= parts.Length; number++)
        {
            RawAnswer part = await DoneAsync(Call("PUT", path, $"partNumber={number}", upload, parts[number - 1]));
            document.Add(new XElement("Part", new XElement("PartNumber", number), new XElement("ETag", part.Headers["ETag"])));
        }

        return Call("POST", path, upload) with { Document = document };
    }

    private async Task<MemberCall> WithPartsAsync(string path)
    {
        string upload = await UploadAsync(path, "CRC32");
        await CompleteAsync(path, upload, [1], [2]);
        return Call("GET", path, upload);
    }

    private async Task MakeRichAsync()
    {
        MemberCall create = Call("POST", Rich, "uploads").With("x-amz-checksum-algorithm:", "CRC32").With("x-amz-checksum-type:", "FULL_OBJECT")
            .With("x-amz-tagging:", "a=1").With("x-amz-meta-:", "blue").With("x-amz-website-redirect-location:", "/other")
            .With("x-amz-storage-class:", "STANDARD_IA").With("x-amz-object-lock-legal-hold:", "OFF").With("Cache-Control:", "max-age=7")
            .With("Content-Disposition:", "attachment").With("Content-Encoding:", "gzip").With("Content-Language:", "de").With("Content-Type:", "text/x-test")
            .With("Expires:", "Thu, 01 Jan 2099 00:00:00 GMT");
        string upload = "uploadId=" + (await DoneAsync(create)).Element("UploadId");
        await DoneAsync(await CompleteAsync(Rich, upload, new byte[PartBytes], [1]));
    }
}
