using System.Security.Cryptography;
using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Routing;
using Predastore.Http.Tests.Replication;
using Predastore.Http.Tests.Wire;
using static Predastore.Http.Protocol.S3Operation;

namespace Predastore.Http.Tests.Logs;

/// <summary>
/// Walks the routes: each one that is no read is either audited here, or named as one that changes no right and no setting.
/// </summary>
public sealed class SettingAuditSpecs
{
    private const string Bucket = "audited", Key = "key";

    // These change data, which the audit log records. Sub-resources accept only their default value, and store nothing.
    private static readonly S3Operation[] Others =
    [
        PutObject, PostObject, CopyObject, DeleteObject, DeleteObjects, PutObjectTagging, DeleteObjectTagging, PutObjectRetention,
        PutObjectLegalHold, CreateMultipartUpload, UploadPart, UploadPartCopy, CompleteMultipartUpload, AbortMultipartUpload,
        BucketSubresource, ObjectSubresource, RenameObject,
    ];

    private static readonly (string Operation, string Body)[] Changes =
    [
        ("CreateBucket", ""),
        ("PutBucketAcl", ""),
        ("PutObjectAcl", ""),
        ("PutBucketTagging", "<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>"),
        ("TagResource", "<TagResourceRequest><Tags><Tag><Key>c</Key><Value>d</Value></Tag></Tags></TagResourceRequest>"),
        ("UntagResource", ""),
        ("DeleteBucketTagging", ""),
        ("PutBucketPolicy", """
            {"Statement": [{"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::audited/*"}]}
            """),
        ("DeleteBucketPolicy", ""),
        ("PutPublicAccessBlock",
            "<PublicAccessBlockConfiguration><BlockPublicAcls>true</BlockPublicAcls></PublicAccessBlockConfiguration>"),
        ("DeletePublicAccessBlock", ""),
        ("PutBucketOwnershipControls",
            "<OwnershipControls><Rule><ObjectOwnership>ObjectWriter</ObjectOwnership></Rule></OwnershipControls>"),
        ("DeleteBucketOwnershipControls", ""),
        ("PutBucketEncryption", """
            <ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>AES256</SSEAlgorithm>
            </ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>
            """),
        ("DeleteBucketEncryption", ""),
        ("PutBucketLifecycleConfiguration", """
            <LifecycleConfiguration><Rule><Filter/><Status>Enabled</Status><Expiration><Days>9</Days></Expiration></Rule>
            </LifecycleConfiguration>
            """),
        ("DeleteBucketLifecycle", ""),
        ("PutBucketCors", """
            <CORSConfiguration><CORSRule><AllowedMethod>GET</AllowedMethod><AllowedOrigin>*</AllowedOrigin></CORSRule>
            </CORSConfiguration>
            """),
        ("DeleteBucketCors", ""),
        ("PutBucketWebsite",
            "<WebsiteConfiguration><IndexDocument><Suffix>index.html</Suffix></IndexDocument></WebsiteConfiguration>"),
        ("DeleteBucketWebsite", ""),
        ("PutBucketLogging", """
            <BucketLoggingStatus><LoggingEnabled><TargetBucket>logs</TargetBucket><TargetPrefix/></LoggingEnabled>
            </BucketLoggingStatus>
            """),
        ("PutBucketNotification", """
            <NotificationConfiguration><QueueConfiguration><Queue>arn:aws:sqs:::hook</Queue><Event>s3:ObjectCreated:*</Event>
            </QueueConfiguration></NotificationConfiguration>
            """),
        ("PutBucketReplication", Documents.Of(Documents.Rule())),
        ("DeleteBucketReplication", ""),
        ("PutBucketVersioning", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"),
        ("PutObjectLockConfiguration",
            "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled></ObjectLockConfiguration>"),
        ("DeleteBucket", ""),
    ];

    [Fact]
    public void Every_route_that_is_no_read_should_be_known_here()
        => Assert.Empty(
            Routes.All.Where(route => route.Method is not ("GET" or "HEAD" or "OPTIONS")).Select(route => route.Name)
                .Except(Others.Select(other => $"{other}")).Except(Changes.Select(change => change.Operation)));

    [Fact]
    public async Task Every_change_of_a_bucket_or_an_acl_should_write_one_row()
    {
        await using WireDoor door = await WireDoor.StartAsync();
        await door.Store.ExecuteAsync(new Command { PutTarget = new TargetRow { Name = "hook" } }, default);
        await Documents.AllowAsync(door);
        await (door.Call("PUT", "/logs") with { Headers = [("x-amz-acl", "log-delivery-write")] }).SendAsync();
        foreach ((string operation, string body) in Changes)
        {
            int before = (await RowsAsync(door)).Count;
            if (operation == "PutObjectAcl")
                await door.Call("PUT", $"/{Bucket}/{Key}").SendAsync();
            RawAnswer answer = await Call(door, operation, body).SendAsync();
            if (operation == "PutObjectAcl")
                await door.Call("DELETE", $"/{Bucket}/{Key}").SendAsync();

            Assert.True(answer.Status < 300, $"{operation}: {answer.Body}");
            AuditRow row = Assert.Single((await RowsAsync(door)).SkipLast(before));
            Assert.Equal(
                (operation, operation == "PutObjectAcl" ? "arn:aws:s3:::audited/key" : "arn:aws:s3:::audited", "111111111111"),
                (row.Action, row.Target, row.Account));
            Assert.Equal(("arn:aws:iam::111111111111:root", "127.0.0.1"), (row.Who, row.From));
            Assert.NotEmpty(row.RequestId);
        }
    }

    [Fact]
    public async Task Bucket_should_be_made_without_a_row_while_older_nodes_know_no_audit()
    {
        await using WireDoor door = await WireDoor.StartAsync();
        door.Store.FeatureLevel = 1;

        Assert.Equal(200, (await Call(door, "CreateBucket", "").SendAsync()).Status);
        Assert.Empty(await RowsAsync(door));
    }

    private static S3Call Call(WireDoor door, string operation, string text)
    {
        Route route = Routes.All.Single(route => route.Name == operation);
        byte[] body = Encoding.UTF8.GetBytes(text);
        if (route.Scope == RouteScope.Control)
        {
            return door.Call(route.Method, ControlCalls.TagsPath + Uri.EscapeDataString($"arn:aws:s3:::{Bucket}"), body) with
            {
                Query = operation == "UntagResource" ? ["tagKeys=a"] : [],
                Headers = [(ControlCalls.AccountHeader, WireDoor.Main.Account.Id)],
            };
        }

        return door.Call(route.Method, route.Scope == RouteScope.Object ? $"/{Bucket}/{Key}" : $"/{Bucket}", body) with
        {
            Query = route.Subresource.Length > 0 ? [route.Subresource] : [],
            Headers = route.Subresource == "acl" ? [("x-amz-acl", "public-read")]
                : body.Length > 0 ? [("content-md5", Convert.ToBase64String(MD5.HashData(body)))] : [],
        };
    }

    private static async Task<IList<AuditRow>> RowsAsync(WireDoor door)
        => (await door.Store.QueryAsync(new Query { ListAudit = new ListAudit() }, default)).Audit;
}
