using System.Net;
using System.Security.Cryptography;
using Amazon.S3;
using Amazon.S3.Model;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Tests.Door;
using Predastore.Http.Tests.Wire;
using ChecksumAlgorithm = Amazon.S3.ChecksumAlgorithm;

namespace Predastore.Http.Tests.Encryption;

/// <summary>SSE-C as clients see it.</summary>
public sealed class CustomerKeySpecs : DoorSpecs
{
    private const string Own = "x-amz-server-side-encryption-customer-";

    private static readonly byte[] Secret = [.. Enumerable.Range(0, 32).Select(i => (byte)i)];
    private static readonly string Key = Convert.ToBase64String(Secret);
    private static readonly string OtherKey = Convert.ToBase64String(new byte[32]);
    private static readonly byte[] Body = [.. Enumerable.Range(0, 100_000).Select(i => (byte)(i % 251))];

    private string _bucket = "";

    private protected override Task<WireDoor> StartDoorAsync()
        => WireDoor.StartAsync(change: options => options with { AllowsKeysOverHttp = true });

    private protected override async Task SetUpAsync() => _bucket = await _door.BucketAsync();

    [Fact]
    public async Task Renamed_object_should_open_only_with_its_key()
    {
        await PutAsync("old", Key);
        await _s3.RenameObjectAsync(new() { BucketName = _bucket, Key = "new", RenameSource = "old" });

        using GetObjectResponse renamed = await _s3.GetObjectAsync(Get("new", Key));
        Assert.Equal(Body, await BytesAsync(renamed));
        await WireDoor.RefusedAsync(() => _s3.GetObjectAsync(_bucket, "new"));
    }

    [Fact]
    public async Task Object_should_open_with_its_key()
    {
        PutObjectResponse put = await PutAsync("k", Key);
        Assert.Equal((ServerSideEncryptionCustomerMethod.AES256, Md5(Key)), (put.ServerSideEncryptionCustomerMethod, put.ServerSideEncryptionCustomerProvidedKeyMD5));
        Assert.Null(put.ServerSideEncryptionMethod);

        using GetObjectResponse whole = await _s3.GetObjectAsync(Get("k", Key));
        Assert.Equal(Body, await BytesAsync(whole));
        Assert.Equal((Body.Length, put.ETag), ((int)whole.ContentLength, whole.ETag));
        using GetObjectResponse range = await _s3.GetObjectAsync(Get("k", Key, new ByteRange(32_760, 70_000)));
        Assert.Equal(Body[32_760..70_001], await BytesAsync(range));
        ListObjectsV2Response list = await _s3.ListObjectsV2Async(new ListObjectsV2Request { BucketName = _bucket });
        Assert.Equal((Body.Length, put.ETag), (list.S3Objects[0].Size, list.S3Objects[0].ETag));
    }

    [Fact]
    public async Task Nothing_that_is_stored_should_tell_the_key_the_bytes_or_their_digest()
    {
        PutObjectResponse put = await PutAsync("k", Key);
        byte[] stored = Assert.Single(_door.Store.Stored);
        Assert.Equal(-1, stored.AsSpan().IndexOf(Body.AsSpan(1000, 16)));
        QueryResult row = await _door.Store.QueryAsync(new Query { GetVersion = new GetVersion { Bucket = _bucket, Key = "k" } }, default);
        Assert.Equal(-1, row.ToByteArray().AsSpan().IndexOf(Secret.AsSpan(0, 16)));
        Assert.NotEqual(Convert.ToHexStringLower(MD5.HashData(Body)), put.ETag.Trim('"'));
    }

    [Theory]
    [InlineData(null, HttpStatusCode.BadRequest)]
    [InlineData("other", HttpStatusCode.BadRequest)]
    public async Task Object_should_be_refused_without_its_key(string? key, HttpStatusCode status)
    {
        await PutAsync("k", Key);
        string? sent = key is null ? null : OtherKey;
        Assert.Equal(status, (await WireDoor.RefusedAsync(() => _s3.GetObjectAsync(Get("k", sent)))).Status);
        Assert.Equal(status, (await WireDoor.RefusedAsync(() => _s3.GetObjectMetadataAsync(Head("k", sent)))).Status);
        Assert.Equal(status, (await WireDoor.RefusedAsync(() => _s3.GetObjectAttributesAsync(new GetObjectAttributesRequest
        {
            BucketName = _bucket,
            Key = "k",
            ObjectAttributes = [ObjectAttributes.ObjectSize],
            SSECustomerAlgorithm = sent is null ? null : "AES256",
            SSECustomerKey = sent,
            SSECustomerKeyMD5 = sent is null ? null : Md5(sent),
        }))).Status);
    }

    [Fact]
    public async Task Key_for_an_object_without_one_should_be_refused()
    {
        await PutAsync("k", null);
        Assert.Equal(("InvalidRequest", HttpStatusCode.BadRequest), await WireDoor.RefusedAsync(() => _s3.GetObjectAsync(Get("k", Key))));
    }

    [Theory]
    [InlineData("algorithm,key", "InvalidArgument")]
    [InlineData("algorithm,key-MD5", "InvalidArgument")]
    [InlineData("key,key-MD5", "InvalidArgument")]
    [InlineData("algorithm=AES128,key,key-MD5", "InvalidEncryptionAlgorithmError")]
    [InlineData("algorithm,key=AAAA,key-MD5", "InvalidArgument")]
    [InlineData("algorithm,key=none,key-MD5", "InvalidArgument")]
    [InlineData("algorithm,key,key-MD5=1B2M2Y8AsgTpgAmY7PhCfg==", "InvalidArgument")]
    [InlineData("algorithm,key,key-MD5=none", "InvalidArgument")]
    [InlineData("algorithm,key,key-MD5", null)]
    public async Task Headers_that_do_not_fit_should_be_refused(string headers, string? code)
    {
        await _s3.PutBucketAclAsync(new PutBucketAclRequest { BucketName = _bucket, ACL = S3CannedACL.PublicReadWrite });
        using var put = new HttpRequestMessage(HttpMethod.Put, $"/{_bucket}/k") { Content = new ByteArrayContent(Body) };
        foreach (string[] header in headers.Split(',').Select(text => text.Split('=', 2)))
        {
            string right = header[0] switch { "algorithm" => "AES256", "key" => Key, _ => Md5(Key) };
            put.Headers.Add(Own + header[0], header.ElementAtOrDefault(1) ?? right);
        }

        using HttpResponseMessage answer = await _door.Http().SendAsync(put);
        Assert.Equal(code is null ? HttpStatusCode.OK : HttpStatusCode.BadRequest, answer.StatusCode);
        Assert.Contains(code is null ? "" : $"<Code>{code}</Code>", await answer.Content.ReadAsStringAsync());
        Assert.Equal(code is null ? 1 : 0, _door.Store.Bodies);
    }

    [Fact]
    public async Task Key_should_need_an_encrypted_connection()
    {
        await using WireDoor door = await WireDoor.StartAsync();
        string bucket = await door.BucketAsync();
        Assert.Equal(("InvalidRequest", HttpStatusCode.BadRequest), await WireDoor.RefusedAsync(() => door.AsMain().PutObjectAsync(Put(bucket, "k", Key))));
    }

    [Fact]
    public async Task Key_should_be_refused_while_older_nodes_could_not_read_the_object()
    {
        _door.Store.FeatureLevel = 1;
        Assert.Equal(("NotImplemented", HttpStatusCode.NotImplemented), await WireDoor.RefusedAsync(() => PutAsync("k", Key)));
        _door.Store.FeatureLevel = 2;
        await PutAsync("k", Key);
    }

    [Theory]
    [InlineData("SSE-C", 403)]
    [InlineData("NONE", 200)]
    public async Task Bucket_that_blocks_keys_of_clients_should_take_none(string blocked, int status)
    {
        await _s3.PutBucketAclAsync(new PutBucketAclRequest { BucketName = _bucket, ACL = S3CannedACL.PublicReadWrite });
        string document = $"<ServerSideEncryptionConfiguration><Rule><BlockedEncryptionTypes><EncryptionType>{blocked}</EncryptionType>"
            + "</BlockedEncryptionTypes></Rule></ServerSideEncryptionConfiguration>";
        BucketRow bucket = (await _door.Store.QueryAsync(new Query { GetBucket = new GetBucket { Name = _bucket } }, default)).Bucket;
        var update = new UpdateBucket { Name = bucket.Name, BucketId = bucket.Id };
        update.PutDocuments.Add("encryption", ByteString.CopyFromUtf8(document));
        Assert.Equal(ResultCode.ResultOk, (await _door.Store.ExecuteAsync(new Command { UpdateBucket = update }, default)).Code);
        if (status == 200)
            await PutAsync("k", Key);
        else
            Assert.Equal(("AccessDenied", HttpStatusCode.Forbidden), await WireDoor.RefusedAsync(() => PutAsync("k", Key)));
    }

    [Theory]
    [InlineData(null, "own", false)]
    [InlineData("own", null, false)]
    [InlineData("own", "other", false)]
    [InlineData("own", "own", false)]
    [InlineData(null, "own", true)]
    [InlineData("own", null, true)]
    [InlineData("own", "other", true)]
    public async Task Copy_should_open_with_the_key_of_the_copy(string? from, string? to, bool elsewhere)
    {
        string? source = KeyOf(from), target = KeyOf(to);
        await PutAsync("k", source);
        string bucket = elsewhere ? await _door.BucketAsync() : _bucket;
        CopyObjectRequest copy = Copy(source, target);
        copy.DestinationBucket = bucket;
        CopyObjectResponse copied = await _s3.CopyObjectAsync(copy);

        GetObjectRequest get = Get("copy", target);
        get.BucketName = bucket;
        using GetObjectResponse read = await _s3.GetObjectAsync(get);
        Assert.Equal(Body, await BytesAsync(read));
        Assert.Equal(copied.ETag, read.ETag);
        Assert.Equal(to is null, read.ETag == $"\"{Convert.ToHexStringLower(MD5.HashData(Body))}\"");
        if (source is not null)
            Assert.Equal(HttpStatusCode.BadRequest, (await WireDoor.RefusedAsync(() => _s3.CopyObjectAsync(Copy(null, target)))).Status);
    }

    [Fact]
    public async Task Copy_under_another_key_in_the_same_bucket_should_move_no_bytes()
    {
        await PutAsync("k", Key);
        await _s3.CopyObjectAsync(Copy(Key, OtherKey));
        Assert.Equal(1, _door.Store.Bodies);
    }

    [Fact]
    public async Task Parts_should_need_the_key_of_their_upload()
    {
        string upload = (await _s3.InitiateMultipartUploadAsync(new InitiateMultipartUploadRequest
        {
            BucketName = _bucket,
            Key = "k",
            ChecksumAlgorithm = ChecksumAlgorithm.CRC32,
            ServerSideEncryptionCustomerMethod = ServerSideEncryptionCustomerMethod.AES256,
            ServerSideEncryptionCustomerProvidedKey = Key,
        })).UploadId;
        Assert.Equal(HttpStatusCode.BadRequest, (await WireDoor.RefusedAsync(() => PartAsync(upload, 1, null))).Status);
        Assert.Equal(HttpStatusCode.BadRequest, (await WireDoor.RefusedAsync(() => PartAsync(upload, 1, OtherKey))).Status);
        await PutAsync("source", OtherKey);
        CopyPartResponse first = await _s3.CopyPartAsync(new CopyPartRequest
        {
            SourceBucket = _bucket,
            SourceKey = "source",
            DestinationBucket = _bucket,
            DestinationKey = "k",
            UploadId = upload,
            PartNumber = 1,
            CopySourceServerSideEncryptionCustomerMethod = ServerSideEncryptionCustomerMethod.AES256,
            CopySourceServerSideEncryptionCustomerProvidedKey = OtherKey,
            ServerSideEncryptionCustomerMethod = ServerSideEncryptionCustomerMethod.AES256,
            ServerSideEncryptionCustomerProvidedKey = Key,
        });
        var complete = new CompleteMultipartUploadRequest
        {
            BucketName = _bucket,
            Key = "k",
            UploadId = upload,
            PartETags = [new PartETag { PartNumber = 1, ETag = first.ETag, ChecksumCRC32 = first.ChecksumCRC32 }],
        };
        Assert.Equal(("InvalidRequest", HttpStatusCode.BadRequest), await WireDoor.RefusedAsync(() => _s3.CompleteMultipartUploadAsync(complete)));
        (complete.SSECustomerAlgorithm, complete.SSECustomerKey, complete.SSECustomerKeyMD5) = ("AES256", Key, Md5(Key));
        CompleteMultipartUploadResponse completed = await _s3.CompleteMultipartUploadAsync(complete);

        using GetObjectResponse read = await _s3.GetObjectAsync(Get("k", Key));
        Assert.Equal(Body, await BytesAsync(read));
        Assert.Equal(completed.ETag, read.ETag);
        Assert.Equal(HttpStatusCode.BadRequest, (await WireDoor.RefusedAsync(() => _s3.GetObjectAsync(Get("k", OtherKey)))).Status);
    }

    [Fact]
    public async Task Upload_without_an_algorithm_should_complete_without_the_key_though_its_parts_have_checksums()
    {
        string upload = (await _s3.InitiateMultipartUploadAsync(new InitiateMultipartUploadRequest
        {
            BucketName = _bucket,
            Key = "k",
            ServerSideEncryptionCustomerMethod = ServerSideEncryptionCustomerMethod.AES256,
            ServerSideEncryptionCustomerProvidedKey = Key,
        })).UploadId;
        UploadPartResponse part = await PartAsync(upload, 1, Key, ChecksumAlgorithm.CRC32);
        Assert.NotNull(part.ChecksumCRC32);

        CompleteMultipartUploadResponse completed = await _s3.CompleteMultipartUploadAsync(new CompleteMultipartUploadRequest
        {
            BucketName = _bucket, Key = "k", UploadId = upload, PartETags = [new PartETag { PartNumber = 1, ETag = part.ETag }],
        });

        Assert.Null(completed.ChecksumCRC32);
        using GetObjectResponse read = await _s3.GetObjectAsync(Get("k", Key));
        Assert.Equal(Body, await BytesAsync(read));
    }

    private static string? KeyOf(string? name) => name switch { null => null, "own" => Key, _ => OtherKey };

    private static string Md5(string key) => Convert.ToBase64String(MD5.HashData(Convert.FromBase64String(key)));

    private static async Task<byte[]> BytesAsync(GetObjectResponse answer)
    {
        using var bytes = new MemoryStream();
        await answer.ResponseStream.CopyToAsync(bytes);
        return bytes.ToArray();
    }

    private static PutObjectRequest Put(string bucket, string name, string? key) => new()
    {
        BucketName = bucket,
        Key = name,
        InputStream = new MemoryStream(Body),
        ServerSideEncryptionCustomerMethod = key is null ? ServerSideEncryptionCustomerMethod.None : ServerSideEncryptionCustomerMethod.AES256,
        ServerSideEncryptionCustomerProvidedKey = key,
    };

    private Task<PutObjectResponse> PutAsync(string name, string? key) => _s3.PutObjectAsync(Put(_bucket, name, key));

    private Task<UploadPartResponse> PartAsync(string upload, int number, string? key, ChecksumAlgorithm? checksum = null)
        => _s3.UploadPartAsync(new()
    {
        ChecksumAlgorithm = checksum,
        BucketName = _bucket,
        Key = "k",
        UploadId = upload,
        PartNumber = number,
        InputStream = new MemoryStream(Body),
        ServerSideEncryptionCustomerMethod = key is null ? ServerSideEncryptionCustomerMethod.None : ServerSideEncryptionCustomerMethod.AES256,
        ServerSideEncryptionCustomerProvidedKey = key,
    });

    private GetObjectRequest Get(string name, string? key, ByteRange? range = null) => new()
    {
        BucketName = _bucket,
        Key = name,
        ByteRange = range,
        ServerSideEncryptionCustomerMethod = key is null ? ServerSideEncryptionCustomerMethod.None : ServerSideEncryptionCustomerMethod.AES256,
        ServerSideEncryptionCustomerProvidedKey = key,
    };

    private GetObjectMetadataRequest Head(string name, string? key) => new()
    {
        BucketName = _bucket,
        Key = name,
        ServerSideEncryptionCustomerMethod = key is null ? ServerSideEncryptionCustomerMethod.None : ServerSideEncryptionCustomerMethod.AES256,
        ServerSideEncryptionCustomerProvidedKey = key,
    };

    private CopyObjectRequest Copy(string? from, string? to) => new()
    {
        SourceBucket = _bucket,
        SourceKey = "k",
        DestinationBucket = _bucket,
        DestinationKey = "copy",
        CopySourceServerSideEncryptionCustomerMethod = from is null ? ServerSideEncryptionCustomerMethod.None : ServerSideEncryptionCustomerMethod.AES256,
        CopySourceServerSideEncryptionCustomerProvidedKey = from,
        ServerSideEncryptionCustomerMethod = to is null ? ServerSideEncryptionCustomerMethod.None : ServerSideEncryptionCustomerMethod.AES256,
        ServerSideEncryptionCustomerProvidedKey = to,
    };
}
