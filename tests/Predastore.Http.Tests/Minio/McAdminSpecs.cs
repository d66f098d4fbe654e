using System.Text;
using CsCheck;
using Predastore.Actors.Metadata;
using Predastore.Http.Identity;
using Predastore.Http.Minio.Mc;
using Predastore.Http.Protocol;
using Predastore.Http.Tests.Iam;
using Predastore.Http.Tests.Wire;
using Predastore.Testing;

namespace Predastore.Http.Tests.Minio;

/// <summary>The cases of <c>mc admin</c> that <c>mc.sh</c> of the cluster tests cannot send or observe.</summary>
public sealed class McAdminSpecs(IamDoor iam) : IClassFixture<IamDoor>
{
    private static readonly string[] Tokens =
        ["[", "]", ",", "1", "-", "e99", ".5", "true", "null", "\"x\"", "\"\\ud800\"", "{}", "\0", "\u00ff"];

    [Theory]
    [InlineData("PUT update-group-members", "{'group': 'g', 'members': ['nobody']}", "does not exist")]
    [InlineData("PUT update-group-members", "{'group': 'g', 'members': 'ann'}", "array of strings")]
    [InlineData("PUT update-group-members", "{'group': 'g', 'isRemove': 'yes'}", "true or false")]
    [InlineData("PUT update-group-members", "{'group': 'g', 'groupStatus': 'disabled'}", "only the members")]
    [InlineData("PUT update-group-members", "{'group': 'a b'}", "A group name")]
    [InlineData("PUT set-bucket-quota?bucket=none", "{'size': 1}", "NoSuchBucket")]
    [InlineData("PUT set-bucket-quota?bucket=none", "{'size': -1}", "whole number")]
    [InlineData("PUT set-bucket-quota?bucket=none", "{'sise': 1}", "Specify the size")]
    [InlineData("PUT set-bucket-quota?bucket=none", "{'quota': 1, 'quotatype': 'fifo'}", "only hard quotas")]
    [InlineData("PUT set-bucket-quota?bucket=none", "{'size': 1, 'rate': 1}", "only the size")]
    [InlineData("GET list-access-keys-bulk?listType=sts-only", "", "not stored")]
    public async Task Bad_request_should_be_refused_with_its_reason(string line, string body, string reason)
    {
        Assert.Contains(reason, (await iam.Door.Mc(line, body).SendAsync()).Body, StringComparison.Ordinal);
        Assert.Equal("[]", await iam.Door.McAsync("GET groups"));
    }

    [Theory]
    [InlineData("{'quota': 7, 'quotatype': 'hard'}", 7)]
    [InlineData("{'quota': 0, 'size': 8}", 8)]
    [InlineData("{'quota': 0, 'size': 0}", 0)]
    public async Task Quota_should_keep_the_limit_of_objects_and_be_audited(string body, long bytes)
    {
        string bucket = await iam.Door.BucketAsync();
        await iam.Door.Store.ExecuteAsync(
            new Command { UpdateBucket = new() { Name = bucket, Quota = new() { Bytes = 1, Objects = 3 } } }, default);

        await iam.Door.McAsync($"PUT set-bucket-quota?bucket={bucket}", body);

        QueryResult found = await iam.Door.Store.QueryAsync(new Query { ListUsage = new() { Bucket = bucket } }, default);
        Assert.Equal(new Quota { Bytes = bytes, Objects = 3 }, found.Usage.Buckets[0].Quota);
        AuditRow audit = (await iam.Door.Store.QueryAsync(new Query { ListAudit = new() { Limit = 1 } }, default)).Audit[0];
        Assert.Equal(("SetQuota", $"bucket {bucket}"), (audit.Action, audit.Target));
    }

    [Theory]
    [InlineData(404, "NoSuchBucket")]
    [InlineData(409, "OutcomeUnknown")]
    public async Task Quota_that_the_store_does_not_set_should_get_the_error_of_S3(int status, string code)
    {
        string bucket = await iam.Door.BucketAsync();
        iam.Door.Store.BeforeCommand = () => status == 404
            ? iam.Door.Store.ExecuteAsync(new Command { DeleteBucket = new() { Name = bucket } }, default)
            : throw new StoreException(StoreFailure.Unknown, "No response.");

        RawAnswer response = await iam.Door.Mc($"PUT set-bucket-quota?bucket={bucket}", "{'size': 1}").SendAsync();

        Assert.Equal(status, response.Status);
        Assert.Contains(code, response.Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    public async Task Policy_file_should_be_read_with_a_byte_order_mark(string encoding)
    {
        byte[] file = Encoding.GetEncoding(encoding).GetBytes('\uFEFF' + IamDoor.Policy("Allow", "s3:*", "arn:aws:s3:::*"));
        Assert.Equal(200, (await (iam.Door.Mc("PUT add-canned-policy?name=p") with { Body = file }).SendAsync()).Status);
    }

    [Fact]
    public void Member_should_give_a_value_or_a_refusal()
        => Gen.Int[0, Tokens.Length - 1].Select(at => Tokens[at])
            .Array[0, 4].Select(parts => Encoding.Latin1.GetBytes($"{{\"a\":{string.Concat(parts)}}}")).Seeded().Sample(
                body => Assert.All(
                    new Func<McCall, object>[] { call => call.Texts("a"), call => call.Flag("a"), call => call.Number("a") },
                    read => Assert.True(Record.Exception(() => read(McCall.Of(RawTarget.Parse("/"), body))) is null or IamError)),
                iter: 500);
}
