using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Tests.Iam;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Encryption;

/// <summary>SSE-KMS as clients and administrators see it, on two nodes of a cluster.</summary>
public sealed class KeyringSpecs(IamDoor door) : IClassFixture<IamDoor>
{
    private const string Method = "x-amz-server-side-encryption";
    private const string KeyId = "x-amz-server-side-encryption-aws-kms-key-id";
    private const string Context = "x-amz-server-side-encryption-context";
    private const string BucketKey = "x-amz-server-side-encryption-bucket-key-enabled";

    private static readonly byte[] Body = Encoding.ASCII.GetBytes(string.Concat(Enumerable.Range(0, 20_000).Select(i => i.ToString(CultureInfo.InvariantCulture))));
    private static int _count;

    [Fact]
    public async Task Object_should_open_on_every_node_and_not_be_stored_in_the_clear()
    {
        (string key, string bucket) = await MakeAsync();
        RawAnswer put = await PutAsync($"/{bucket}/k", (Method, "aws:kms"), (KeyId, key), (BucketKey, "true"), (Context, Convert.ToBase64String("""{"a": "b"}"""u8)));
        Assert.Equal(("aws:kms", key, "true"), (put.Headers[Method], put.Headers[KeyId], put.Headers[BucketKey]));
        Assert.Equal("""{"a": "b"}""", Encoding.UTF8.GetString(Convert.FromBase64String(put.Headers[Context])));
        Assert.Equal($"\"{Convert.ToHexStringLower(MD5.HashData(Body))}\"", put.Headers["ETag"]);
        Assert.DoesNotContain(door.Door.Store.Stored, bytes => bytes.AsSpan().IndexOf(Body.AsSpan(5000, 32)) >= 0);

        foreach (WireDoor node in (WireDoor[])[door.Door, door.Other])
        {
            RawAnswer get = await node.Call("GET", $"/{bucket}/k").SendAsync();
            Assert.Equal((200, Encoding.ASCII.GetString(Body)), (get.Status, get.Body));
            Assert.Equal(("aws:kms", key), (get.Headers[Method], get.Headers[KeyId]));
            Assert.DoesNotContain(Context, get.Headers.Keys);
        }
    }

    [Fact]
    public async Task Disabled_key_should_seal_nothing_on_any_node_and_still_open()
    {
        (string key, string bucket) = await MakeAsync();
        S3Call put = door.Other.Call("PUT", $"/{bucket}/k", Body) with { Headers = [(Method, "aws:kms"), (KeyId, key)] };
        Assert.Equal(200, (await put.SendAsync()).Status);
        await door.AdminAsync("SetEncryptionKeyStatus", ("KeyName", key), ("Status", "Disabled"));
        Assert.Equal("400 KMS.DisabledException", (await put.SendAsync()).ToString());
        Assert.Equal(200, (await door.Other.Call("GET", $"/{bucket}/k").SendAsync()).Status);
        await door.AdminAsync("SetEncryptionKeyStatus", ("KeyName", key), ("Status", "Enabled"));
        Assert.Equal(200, (await put.SendAsync()).Status);
        Assert.Contains(key, (await door.AdminAsync("ListEncryptionKeys")).ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("no-such-key", "400 KMS.NotFoundException")]
    [InlineData("no such key", "400 InvalidArgument")]
    [InlineData("", "200 ")]
    [InlineData("arn:aws:kms:us-east-1:111111111111:alias/aws/s3", "200 ")]
    public async Task Key_should_be_known_or_the_default(string key, string expected)
    {
        (_, string bucket) = await MakeAsync();
        S3Call put = door.Door.Call("PUT", $"/{bucket}/k", Body) with { Headers = [(Method, "aws:kms"), .. Header(KeyId, key)] };
        RawAnswer answer = await put.SendAsync();
        Assert.Equal(expected.Trim(), $"{answer.Status} {(answer.Status == 200 ? "" : answer.Code)}".Trim());
        if (answer.Status == 200)
            Assert.Equal(key.Length == 0 ? "aws/s3" : key, answer.Headers[KeyId]);
    }

    [Fact]
    public async Task Default_of_the_bucket_should_seal_what_names_no_encryption()
    {
        (string key, string bucket) = await MakeAsync();
        byte[] document = Encoding.UTF8.GetBytes("<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>aws:kms</SSEAlgorithm>"
            + $"<KMSMasterKeyID>{key}</KMSMasterKeyID></ApplyServerSideEncryptionByDefault><BucketKeyEnabled>true</BucketKeyEnabled></Rule></ServerSideEncryptionConfiguration>");
        Assert.Equal(200, (await (door.Door.Call("PUT", $"/{bucket}", document) with { Query = ["encryption"], Headers = [("Content-MD5", Convert.ToBase64String(MD5.HashData(document)))] }).SendAsync()).Status);
        Assert.Equal((key, "true"), Of(await PutAsync($"/{bucket}/k")));
        Assert.Equal((key, "true"), Of(await PutAsync($"/{bucket}/copy", body: [], ("x-amz-copy-source", $"/{bucket}/k"))));
        Assert.Equal((key, "true"), Of(await PutAsync($"/{bucket}/named", [1], (Method, "aws:kms"), (KeyId, key))));
        RawAnswer plain = await PutAsync($"/{bucket}/plain", [1], (Method, "AES256"));
        Assert.Equal("AES256", plain.Headers[Method]);
        Assert.DoesNotContain(KeyId, plain.Headers.Keys);

        string upload = (await (door.Door.Call("POST", $"/{bucket}/parts") with { Query = ["uploads"] }).SendAsync()).Element("UploadId");
        RawAnswer part = await (door.Door.Call("PUT", $"/{bucket}/parts", Body) with
        {
            Query = ["partNumber=1", $"uploadId={upload}"],
            Headers = [(Method, "aws:kms"), (KeyId, "no-such-key")],
        }).SendAsync();
        Assert.Equal((key, "true"), Of(part));
        byte[] complete = Encoding.UTF8.GetBytes(
            $"<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{part.Headers["ETag"]}</ETag></Part></CompleteMultipartUpload>");
        Assert.Equal((key, "true"), Of(await (door.Door.Call("POST", $"/{bucket}/parts", complete) with { Query = [$"uploadId={upload}"] }).SendAsync()));
        Assert.Equal(Encoding.ASCII.GetString(Body), (await door.Other.Call("GET", $"/{bucket}/parts").SendAsync()).Body);

        static (string, string) Of(RawAnswer answer) => (answer.Headers.GetValueOrDefault(KeyId, $"{answer}"), answer.Headers.GetValueOrDefault(BucketKey, ""));
    }

    [Theory]
    [InlineData(Method, "aws:kms", "GET")]
    [InlineData(Context, "bm8ganNvbg==", "PUT")]
    [InlineData(Context, "eyJhIjogMX0=", "PUT")]
    [InlineData(Context, "%", "PUT")]
    [InlineData(BucketKey, "maybe", "PUT")]
    public async Task Headers_that_make_no_sense_should_be_refused(string name, string value, string verb)
    {
        (_, string bucket) = await MakeAsync();
        await PutAsync($"/{bucket}/k", [1]);
        S3Call call = door.Door.Call(verb, $"/{bucket}/k") with { Headers = [.. Header(Method, name == Method ? "" : "aws:kms"), (name, value)] };
        Assert.Equal("400 InvalidArgument", (await call.SendAsync()).ToString());
    }

    [Fact]
    public async Task Names_of_keys_should_be_taken_once_and_be_valid()
    {
        (string key, _) = await MakeAsync();
        QueryResult audit = await door.Door.Store.QueryAsync(new Query { ListAudit = new ListAudit { Limit = 2 } }, default);
        Assert.Equal(("CreateEncryptionKey", key), (audit.Audit[1].Action, audit.Audit[1].Target));
        Assert.Equal(AdminFault.Refused, (await Assert.ThrowsAsync<AdminException>(() => door.AdminAsync("CreateEncryptionKey", ("KeyName", key)))).Fault);
        foreach (string wrong in (string[])["a b", "alias/a", "arn:aws:kms:a", new string('a', 129)])
            Assert.Equal(AdminFault.Invalid, (await Assert.ThrowsAsync<AdminException>(() => door.AdminAsync("CreateEncryptionKey", ("KeyName", wrong)))).Fault);
    }

    [Fact]
    public async Task Stored_row_should_not_hold_the_key_of_the_object()
    {
        (string key, string bucket) = await MakeAsync();
        await PutAsync($"/{bucket}/k", (Method, "aws:kms"), (KeyId, key));
        QueryResult found = await door.Door.Store.QueryAsync(new Query { GetVersion = new GetVersion { Bucket = bucket, Key = "k" } }, default);
        Assert.Equal((InnerSealKind.InnerSealKms, key, 49), (found.Version.InnerSeal.Kind, found.Version.InnerSeal.KeyId, found.Version.InnerSeal.Key.Length));
    }

    [Fact]
    public async Task Default_key_should_be_refused_unless_uploads_work_with_it()
    {
        (string disabled, string bucket) = await MakeAsync();
        await door.AdminAsync("SetEncryptionKeyStatus", ("KeyName", disabled), ("Status", "Disabled"));
        await using WireDoor named =
            await WireDoor.StartAsync(beside: door.Door, change: options => options with { ImplicitKmsKey = "app-key" });

        Assert.Equal("KMS.NotFoundException", (await SetAsync("app-kye")).Code);
        Assert.Equal("KMS.NotFoundException", (await SetAsync("vault/none")).Code);
        Assert.Equal("KMS.DisabledException", (await SetAsync(disabled)).Code);
        Assert.DoesNotContain(KeyId, (await PutAsync($"/{bucket}/k")).Headers.Keys);

        Assert.Equal(200, (await SetAsync("app-key")).Status);
        Assert.Equal("app-key", (await PutAsync($"/{bucket}/k")).Headers[KeyId]);

        Task<RawAnswer> SetAsync(string key)
        {
            byte[] document = Encoding.UTF8.GetBytes("<ServerSideEncryptionConfiguration><Rule>"
                + $"<ApplyServerSideEncryptionByDefault><SSEAlgorithm>aws:kms</SSEAlgorithm><KMSMasterKeyID>{key}"
                + "</KMSMasterKeyID></ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>");
            return (named.Call("PUT", $"/{bucket}", document) with
            {
                Query = ["encryption"], Headers = [("Content-MD5", Convert.ToBase64String(MD5.HashData(document)))],
            }).SendAsync();
        }
    }

    private static (string Name, string Value)[] Header(string name, string value) => value.Length == 0 ? [] : [(name, value)];

    private async Task<(string Key, string Bucket)> MakeAsync()
    {
        int number = Interlocked.Increment(ref _count);
        await door.AdminAsync("CreateEncryptionKey", ("KeyName", $"key-{number}"));
        Assert.Equal(200, (await door.Door.Call("PUT", $"/keyring-{number}").SendAsync()).Status);
        return ($"key-{number}", $"keyring-{number}");
    }

    private Task<RawAnswer> PutAsync(string path, params (string Name, string Value)[] headers) => PutAsync(path, Body, headers);

    private async Task<RawAnswer> PutAsync(string path, byte[] body, params (string Name, string Value)[] headers)
    {
        RawAnswer answer = await (door.Door.Call("PUT", path, body) with { Headers = headers }).SendAsync();
        Assert.True(answer.Status == 200, $"{answer} {answer.Body}");
        return answer;
    }
}
