using System.Text.Json.Nodes;
using Amazon.S3;
using Amazon.S3.Model;
using Microsoft.Extensions.Logging.Abstractions;
using Predastore.Http.Logs;
using Predastore.Http.Requests;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Logs;

public sealed class AuditLogSpecs : IDisposable
{
    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Fact]
    public async Task Changes_deletions_and_denials_should_be_logged_and_reads_should_not()
    {
        await using (AuditLog log = AuditLog.Open(_file, NullLogger.Instance))
        await using (WireDoor door = await WireDoor.StartAsync(change: options => options with { AuditLog = log }))
        {
            await door.AsMain().PutBucketAsync("bucket");
            await door.AsMain().PutObjectAsync(new PutObjectRequest { BucketName = "bucket", Key = "a", ContentBody = "1" });
            await door.AsMain().GetObjectMetadataAsync("bucket", "a");
            await door.AsMain().RenameObjectAsync(new() { BucketName = "bucket", Key = "r", RenameSource = "bucket/a" });
            await door.AsMain().DeleteObjectAsync("bucket", "a");
            await door.AsMain().DeleteObjectsAsync(new DeleteObjectsRequest { BucketName = "bucket", Objects = [new() { Key = "b" }, new() { Key = "c" }] });
            await Assert.ThrowsAnyAsync<AmazonS3Exception>(() => door.AsNobody().GetObjectAsync("bucket", "d"));
            using HttpResponseMessage admin = await door.Http().GetAsync(new Uri("/_/admin/node/remove", UriKind.Relative));
        }

        Assert.Equal(
            [
                "change,CreateBucket,,AKIAMAIN", "change,PutObject,a,AKIAMAIN", "change,RenameObject,r,AKIAMAIN",
                "deletion,DeleteObject,a,AKIAMAIN", "deletion,DeleteObjects,b,AKIAMAIN",
                "deletion,DeleteObjects,c,AKIAMAIN",
                "deletion,RenameObject,a,AKIAMAIN", "denial,GetObject,d,", "denial,admin node/remove,,",
            ],
            File.ReadLines(_file).Select(line => JsonNode.Parse(line)!).Select(line => $"{line["kind"]},{line["operation"]},{line["key"]},{line["accessKey"]}")
                .Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("""{"action":"CreateAccessKey","parameters":{"UserName":"ann","SecretAccessKey":"hush"}}""", "action=CreateAccessKey UserName=ann")]
    [InlineData("""{"ids":[1,2]}""", "ids=1,2")]
    [InlineData("[1]", null)]
    [InlineData("{", null)]
    public void Call_should_name_its_target_and_no_secret(string body, string? target)
        => Assert.Equal(target, AuditedCall.OfAdmin("a/b", changes: true, System.Text.Encoding.UTF8.GetBytes(body)).Target);

    [Theory]
    [InlineData("GetSessionToken", true)]
    [InlineData("AssumeRole", true)]
    [InlineData("AssumeRoleWithWebIdentity", true)]
    [InlineData("GetCallerIdentity", false)]
    public void Call_that_issues_a_session_should_count_as_a_change(string action, bool changes)
        => Assert.Equal(changes, AuditedCall.OfIam(action, new Dictionary<string, string>()).Changes);
}
