using System.Security.Cryptography;
using System.Text;
using Predastore.Http.Auth;
using Predastore.Http.Tests.Door;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Minio;

/// <summary>What MinIO's SDKs depend on, and what other clients get instead.</summary>
public sealed class MinioClientSpecs : DoorSpecs
{
    private protected override Task<WireDoor> StartDoorAsync() => WireDoor.StartAsync(
        change: options => options with { Region = "us-east-1", AnyBucketRegion = true, AllowsKeysOverHttp = true });

    private protected override async Task SetUpAsync() => await Call("PUT", "/one").SendAsync();

    [Fact]
    public async Task Bucket_tagging_should_get_200_only_for_minio_clients()
    {
        S3Call put = Setting("tagging", "<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>");
        Assert.Equal((204, 200), ((await put.SendAsync()).Status, (await AsMinioAsync(put)).Status));
    }

    [Fact]
    public async Task Repeated_bucket_in_another_region_should_get_409_only_for_minio_clients()
    {
        S3Call put = Call("PUT", "/two",
            "<CreateBucketConfiguration><LocationConstraint>eu-west-1</LocationConstraint></CreateBucketConfiguration>");
        Assert.Equal(200, (await AsMinioAsync(put)).Status);
        Assert.Equal((200, "BucketAlreadyOwnedByYou"), ((await put.SendAsync()).Status, (await AsMinioAsync(put)).Code));
        Assert.Equal(200, (await AsMinioAsync(Call("PUT", "/one"))).Status);
    }

    [Fact]
    public async Task Failed_head_should_name_its_error_only_to_minio_clients()
    {
        RawAnswer answer = await AsMinioAsync(Call("HEAD", "/none/k"));
        Assert.Equal("NoSuchBucket", answer.Headers["x-minio-error-code"]);
        Assert.Equal("\"The specified bucket does not exist\"", answer.Headers["x-minio-error-desc"]);
        Assert.False((await Call("HEAD", "/none/k").SendAsync()).Headers.ContainsKey("x-minio-error-code"));

        answer = await AsMinioAsync(Call("HEAD", "/one/k") with { Query = ["a%0A%E2%82%AC"] });
        Assert.Contains("'a??'", answer.Headers["x-minio-error-desc"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Refusal_of_the_default_key_should_name_the_variables()
    {
        var key = new AccessKey("minioadmin", "minioadmin", WireDoor.Main.Account);
        RawAnswer answer = await (Call("GET", "/") with { Key = key }).SendAsync();
        Assert.Equal("InvalidAccessKeyId", answer.Code);
        Assert.Contains("MINIO_ROOT_USER and MINIO_ROOT_PASSWORD", answer.Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("location=", "location", 200)]
    [InlineData("location=", "location=", 200)]
    [InlineData("location=x", "location", 403)]
    public async Task Signature_version_2_should_accept_an_empty_value_in_both_forms(string sent, string inSignature, int status)
    {
        string date = $"{DateTimeOffset.UtcNow:R}";
        string signature = SigV2.Sign(WireDoor.Main.Secret, $"GET\n\n\n{date}\n/one/?{inSignature}");
        string head = $"GET /one/?{sent} HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\nDate: {date}\r\n"
            + $"Authorization: AWS {WireDoor.Main.Id}:{signature}\r\n\r\n";
        Assert.Equal(status, (await RawHttp.SendAsync(_door.Plain, head, [])).Status);
    }

    [Fact]
    public async Task Copy_onto_itself_should_remove_sse_c_and_apply_a_new_default_encryption()
    {
        await (Call("PUT", "/one/k", "text") with { Headers = KeyHeaders("x-amz") }).SendAsync();
        S3Call copy = Call("PUT", "/one/k") with { Headers = [("x-amz-copy-source", "/one/k")] };
        Assert.Equal(400, (await copy.SendAsync()).Status);
        await (copy with { Headers = [.. copy.Headers, .. KeyHeaders("x-amz-copy-source")] }).SendAsync();
        Assert.Equal("text", (await Call("GET", "/one/k").SendAsync()).Body);
        Assert.Equal("InvalidRequest", (await copy.SendAsync()).Code);

        await Setting("encryption", "<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>"
            + "aws:kms</SSEAlgorithm></ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>")
            .SendAsync();
        Assert.Equal("aws:kms", (await copy.SendAsync()).Headers["x-amz-server-side-encryption"]);
        Assert.Equal("InvalidRequest", (await copy.SendAsync()).Code);

        static (string, string)[] KeyHeaders(string prefix) =>
        [
            ($"{prefix}-server-side-encryption-customer-algorithm", "AES256"),
            ($"{prefix}-server-side-encryption-customer-key", Convert.ToBase64String(new byte[32])),
            ($"{prefix}-server-side-encryption-customer-key-md5", Md5(new byte[32])),
        ];
    }

    private static string Md5(byte[] bytes) => Convert.ToBase64String(MD5.HashData(bytes));

    private static Task<RawAnswer> AsMinioAsync(S3Call call)
        => (call with { Unsigned = [("User-Agent", "MinIO (linux; x64) minio-js/8.0.0")] }).SendAsync();

    private S3Call Call(string method, string path, string body = "")
        => _door.Call(method, path, Encoding.UTF8.GetBytes(body)) with { Region = "us-east-1" };

    private S3Call Setting(string name, string xml)
        => Call("PUT", "/one", xml) with { Query = [name], Headers = [("Content-MD5", Md5(Encoding.UTF8.GetBytes(xml)))] };
}
