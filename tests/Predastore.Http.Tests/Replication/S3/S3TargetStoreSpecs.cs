using System.Text;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Http.Outbound;
using Predastore.Http.Remotes;
using Predastore.Http.Replication;
using Predastore.Http.Replication.S3;
using Predastore.Http.Tests.Wire;
using Attributes = Predastore.Actors.Metadata.Attributes;
using ChecksumAlgorithm = Amazon.S3.ChecksumAlgorithm;

namespace Predastore.Http.Tests.Replication.S3;

/// <summary>A stream over HTTP to a second gateway, which it enters with an ordinary key.</summary>
public sealed class S3TargetStoreSpecs : IAsyncLifetime, IDisposable
{
    private WireDoor _here = null!, _there = null!;
    private S3TargetSource _source = null!;
    private string _bucket = "", _target = "";

    public async Task InitializeAsync()
    {
        _here = await WireDoor.StartAsync(change: options => options with { AllowsKeysOverHttp = true });
        _there = await WireDoor.StartAsync();
        (_bucket, _target) = (await _here.BucketAsync(objectLock: true), await _there.BucketAsync(objectLock: true));
        _source = new S3TargetSource(_here.Store, _bucket);
        await _source.LinkAsync(deletes: true, _target);
        Connect(WireDoor.Main);
    }

    public void Dispose() => _source.Dispose();

    public async Task DisposeAsync()
    {
        await _here.DisposeAsync();
        await _there.DisposeAsync();
    }

    [Fact]
    public async Task Replicas_should_have_the_headers_tags_locks_checksums_and_encryption()
    {
        const string Key = "a b+c/../grün?&";
        AmazonS3Client here = _here.AsMain(), there = _there.AsMain();
        await _source.Target.TestAsync(await _source.ViewAsync(), default);
        var attributes = new Attributes
        {
            ContentType = "text/x-odd;  a=b",
            ContentEncoding = "gzip",
            Expires = "never",
            UserMetadata = { new Pair { Name = "name", Value = Encoding.Latin1.GetString("grün"u8) } },
        };
        var retention = new Retention { Mode = LockMode.LockGovernance, UntilMs = _source.NowMs + 3_600_123 };
        var tag = new Pair { Name = "a b", Value = "c+d=e" };
        string id = await _source.PutAsync(
            Key, ["1"], new VersionRow { Attributes = attributes, Retention = retention, LegalHold = true, Tags = { tag } });
        await _source.DeleteAsync(Key);
        await here.PutObjectAsync(
            new()
            {
                BucketName = _bucket,
                Key = "sealed",
                ContentBody = new string(
                'x', 100_000),
                ServerSideEncryptionMethod = ServerSideEncryptionMethod.AWSKMS
            });
        string upload = (await here.InitiateMultipartUploadAsync(
            new() { BucketName = _bucket, Key = "parts", ChecksumAlgorithm = ChecksumAlgorithm.SHA256 })).UploadId;
        var complete = new CompleteMultipartUploadRequest { BucketName = _bucket, Key = "parts", UploadId = upload };
        complete.AddPartETagsAndChecksums(await here.UploadPartAsync(new()
        {
            BucketName = _bucket,
            Key = "parts",
            UploadId = upload,
            PartNumber = 1,
            InputStream = new MemoryStream([1, 2, 3]),
            ChecksumAlgorithm = ChecksumAlgorithm.SHA256,
        }));
        await here.CompleteMultipartUploadAsync(complete);
        await _source.DrainAsync();

        using var copies = new S3TargetSource(_there.Store, _target);
        List<VersionRow> rows = await copies.VersionsAsync(Key);
        Assert.Equal(
            (2, true, tag, retention, true),
            (rows.Count, rows[1].DeleteMarker, rows[0].Tags[0], rows[0].Retention, rows[0].LegalHold));
        Assert.Equal(id, rows[0].Attributes.UserMetadata.Single(pair => pair.Name == "predastore-stamp").Value);
        Pair name = rows[0].Attributes.UserMetadata.Single(pair => pair.Name == "name");
        Assert.Equal(
            ("text/x-odd;  a=b", "never", attributes.UserMetadata[0]),
            (rows[0].Attributes.ContentType, rows[0].Attributes.Expires, name));
        (VersionRow own, VersionRow copy) = ((await _source.VersionsAsync("parts"))[0], (await copies.VersionsAsync("parts"))[0]);
        Assert.Equal((own.Etag, own.Checksum), (copy.Etag, copy.Checksum));
        Assert.Equal(InnerSealKind.InnerSealKms, (await copies.VersionsAsync("sealed"))[0].InnerSeal.Kind);
        Assert.Empty(await _source.CompareAsync(isDeep: true));
        Assert.Null((await there.ListMultipartUploadsAsync(_target)).MultipartUploads);

        await _source.UpdateAsync(Key, id, new UpdateVersion { SetTags = true });
        await _source.UpdateAsync(Key, id, new UpdateVersion { SetRetention = new Retention() });
        await _source.DrainAsync();
        Assert.True((await copies.VersionsAsync(Key))[0] is { Tags: [], Retention: null or { Mode: LockMode.LockNone } });

        await _source.UpdateAsync(Key, id, new UpdateVersion { LegalHold = false });
        foreach (VersionRow row in await _source.VersionsAsync(Key))
            await _source.DeleteAsync(Key, VersionId.Format(row));
        await _source.DrainAsync();
        Assert.Empty(await copies.VersionsAsync(Key));
    }

    [Fact]
    public async Task Version_that_cannot_go_should_fail_alone_with_its_reason()
    {
        await _here.AsMain().PutObjectAsync(new()
        {
            BucketName = _bucket,
            Key = "k",
            ContentBody = "secret",
            ServerSideEncryptionCustomerMethod = ServerSideEncryptionCustomerMethod.AES256,
            ServerSideEncryptionCustomerProvidedKey = Convert.ToBase64String(new byte[32]),
        });
        await _source.PutAsync("k", ["newer"]);
        await _source.PutAsync("denied", ["1"]);
        await _there.AsMain().PutBucketPolicyAsync(_target, $$"""
            {"Statement":{"Effect":"Deny","Principal":"*","Action":"s3:PutObject","Resource":"arn:aws:s3:::{{_target}}/denied"} }
            """);
        await _source.PassAsync();

        List<BacklogEntry> failed = await _source.FailedAsync();
        Assert.Equal([ReplicationFaultKind.Unsupported, ReplicationFaultKind.Denied], failed.Select(row => row.Error.Fault));
        Assert.Contains("SSE-C", failed[0].Error.Text, StringComparison.Ordinal);
        Assert.Equal(5, (await _there.AsMain().GetObjectMetadataAsync(_target, "k")).ContentLength);
    }

    [Theory]
    [InlineData("s3:ListBucket", ReplicationFaultKind.Denied, "permission to list the bucket")]
    [InlineData("s3:GetBucketVersioning", ReplicationFaultKind.Denied, "s3:GetBucketVersioning")]
    [InlineData("s3:PutObject", ReplicationFaultKind.Denied, "permission to write an object")]
    [InlineData("s3:GetObject", ReplicationFaultKind.Denied, "permission to read an object")]
    [InlineData("s3:GetReplicationConfiguration", ReplicationFaultKind.TwoWay, "back and forth")]
    public async Task Test_should_name_the_permission_that_the_key_lacks(string action, ReplicationFaultKind fault, string words)
    {
        string resources = $"""["arn:aws:s3:::{_target}","arn:aws:s3:::{_target}/*"]""";
        await _there.AsMain().PutBucketPolicyAsync(_target, $$"""
            {"Statement":{"Effect":"Allow","Principal":{"AWS":"{{WireDoor.Other.Account.Id}}"},"NotAction":"{{action}}",
             "Resource":{{resources}} } }
            """);
        await _source.PutAsync("predastore-probe", ["1"]);
        await _source.DrainAsync();
        Connect(WireDoor.Other);
        await RequireRefusalAsync(fault, words);
    }

    [Theory]
    [InlineData("arn:aws:s3:::far/source")]
    [InlineData("arn:minio:replication::far:source")]
    public async Task Test_should_refuse_a_missing_bucket_and_one_that_replicates_too(string destination)
    {
        using var back = new S3TargetSource(_there.Store, _target);
        await back.LinkAsync(deletes: true, "source");
        var update = new UpdateBucket { Name = _target };
        update.PutDocuments["replication"] = Google.Protobuf.ByteString.CopyFromUtf8(
            "<ReplicationConfiguration><Role>r</Role><Rule><Status>Enabled</Status><Prefix></Prefix>"
            + $"<Destination><Bucket>{destination}</Bucket></Destination></Rule></ReplicationConfiguration>");
        await _there.Store.ExecuteAsync(new Command { UpdateBucket = update }, default);
        await RequireRefusalAsync(ReplicationFaultKind.TwoWay, "s3d admin remote accept");

        await _source.LinkAsync(deletes: true, "absent");
        await RequireRefusalAsync(ReplicationFaultKind.NoBucket, "Create the target bucket");
    }

    private async Task RequireRefusalAsync(ReplicationFaultKind fault, string words)
    {
        ReplicationView view = await _source.ViewAsync();
        ReplicationException error = await Assert.ThrowsAsync<ReplicationException>(
            () => _source.Target.TestAsync(view, default));
        Assert.Contains(words, error.Message, StringComparison.Ordinal);
        Assert.Equal(fault, error.Error.Fault);
    }

    private void Connect(Predastore.Http.Auth.AccessKey key)
    {
        var row = new RemoteRow { Name = "far", Address = $"http://{_there.Plain}", Region = WireDoor.Region, KeyId = key.Id };
        var line = new RemoteConnection(row, key.Secret, TimeProvider.System, AddressFilter.IsLinkLocal);
        _source.Dispose();
        _source.Connect(
            new S3TargetStore(
                row, key.Secret, line, AddressFilter.IsLinkLocal), new ReplicationKeyring(
                    _here.Gate.Keyring, _here.Gate.Masters));
    }
}
