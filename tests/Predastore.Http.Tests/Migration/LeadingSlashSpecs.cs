using System.Text;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Migration;
using Predastore.Http.Tests.Admin;
using Predastore.Http.Tests.Door;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Migration;

/// <summary>A bucket that drops the leading slashes of keys, as MinIO does.</summary>
public sealed class LeadingSlashSpecs : DoorSpecs
{
    private string _bucket = "";

    private protected override async Task SetUpAsync() => _bucket = await _door.BucketAsync();

    [Fact]
    public async Task Every_operation_should_reach_the_key_without_its_slashes_until_that_is_switched_off()
    {
        await SetAsync(drop: true);
        await _door.AsMain().PutBucketPolicyAsync(_bucket, $$"""
            {"Statement": [{"Effect": "Allow", "Principal": "*", "Action": "s3:PutObject",
                "Resource": "arn:aws:s3:::{{_bucket}}/form"}]}
            """);
        await Call("PUT", "/put", "1").SendAsync();
        await Copy("/copy", "//put").SendAsync();
        await Form("/form").SendAsync();
        string id = (await (Call("POST", "/parts") with { Query = ["uploads="] }).SendAsync()).Element("UploadId");
        RawAnswer part = await (Call("PUT", "//parts", "2") with { Query = ["partNumber=1", $"uploadId={id}"] }).SendAsync();
        string parts = $"<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{part.Headers["ETag"]}</ETag></Part>"
            + "</CompleteMultipartUpload>";
        await (Call("POST", "/parts", parts) with { Query = [$"uploadId={id}"] }).SendAsync();
        Assert.Equal("copy form parts put", await KeysAsync());
        Assert.Equal(("1", 200), ((await Call("GET", "/copy").SendAsync()).Body,
            (await Call("HEAD", "/put").SendAsync()).Status));

        await Call("DELETE", "/copy").SendAsync();
        Assert.Equal(["/form", "parts"], (await DeleteAsync("/form", "parts")).DeletedObjects.Select(one => one.Key));
        Assert.Equal("put", await KeysAsync());

        await SetAsync(drop: false);
        Assert.Equal(404, (await Call("GET", "/put").SendAsync()).Status);
    }

    [Fact]
    public async Task Slash_should_bypass_no_policy()
    {
        await Call("PUT", "secret/k", "1").SendAsync();
        await Call("PUT", "original", "1").SendAsync();
        await SetAsync(drop: true);
        await _door.AsMain().PutBucketPolicyAsync(_bucket, $$$"""
            {"Statement": [
              {"Effect": "Allow", "Principal": "*", "Action": "s3:*", "Resource": "arn:aws:s3:::{{{_bucket}}}/*"},
              {"Effect": "Deny", "Principal": "*", "Action": "s3:*", "Resource": "arn:aws:s3:::{{{_bucket}}}/secret/*"},
              {"Effect": "Deny", "Principal": "*", "Action": "s3:PutObject", "Resource": "arn:aws:s3:::{{{_bucket}}}/*",
                "Condition": {"StringEquals": {"s3:x-amz-copy-source": "{{{_bucket}}}/original"} } }]}
            """);

        S3Call[] calls =
        [
            Call("GET", "/secret/k"), Call("HEAD", "/secret/k"), Call("PUT", "/secret/k", "2"), Call("DELETE", "/secret/k"),
            Call("POST", "/secret/k") with { Query = ["uploads="] }, Copy("copy", "/secret/k"), Copy("copy", "/original"),
            Form("/secret/k"),
        ];
        foreach (S3Call call in calls)
            Assert.Equal((call.Method, call.Path, 403), (call.Method, call.Path, (await call.SendAsync()).Status));
        DeleteObjectsException refusal = await Assert.ThrowsAsync<DeleteObjectsException>(() => DeleteAsync("/secret/k"));
        Assert.Equal([("/secret/k", "AccessDenied")], refusal.Response.DeleteErrors.Select(one => (one.Key, one.Code)));
        Assert.Equal("original secret/k", await KeysAsync());
    }

    [Fact]
    public async Task Other_bucket_should_keep_slashes_and_refuse_to_hide_such_keys()
    {
        await Call("PUT", "/k", "1").SendAsync();
        Assert.Equal("/k", await KeysAsync());
        AdminException refusal = await Assert.ThrowsAsync<AdminException>(() => SetAsync(drop: true));
        Assert.Contains("'/k'", refusal.Message, StringComparison.Ordinal);
    }

    private Task<SlashSetting> SetAsync(bool drop) => MigrationAdmins.Of(_door.Gate, WireDoor.Main.Account.Id)
        .AskAsync(MigrationActions.Slashes, new SlashChange(_bucket, drop));

    private S3Call Call(string method, string key, string body = "")
        => _door.Call(method, $"/{_bucket}/{key}", Encoding.UTF8.GetBytes(body));

    private S3Call Copy(string key, string source)
        => Call("PUT", key) with { Headers = [("x-amz-copy-source", $"/{_bucket}/{source}")] };

    // Unsigned, so the bucket must allow it.
    private S3Call Form(string key) => Call("POST", "", "--b\r\nContent-Disposition: form-data; name=\"key\"\r\n\r\n" + key
        + "\r\n--b\r\nContent-Disposition: form-data; name=\"file\"; filename=\"f\"\r\n\r\n3\r\n--b--\r\n") with
    {
        Key = null,
        Payload = "UNSIGNED-PAYLOAD",
        Headers = [("content-type", "multipart/form-data; boundary=b")],
    };

    private Task<DeleteObjectsResponse> DeleteAsync(params string[] keys) => _door.AsMain().DeleteObjectsAsync(
        new DeleteObjectsRequest { BucketName = _bucket, Objects = [.. keys.Select(key => new KeyVersion { Key = key })] });

    private async Task<string> KeysAsync()
        => string.Join(' ', (await _door.AsMain().ListObjectsAsync(_bucket)).S3Objects.Select(one => one.Key));
}
