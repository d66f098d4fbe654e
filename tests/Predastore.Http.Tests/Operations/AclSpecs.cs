using System.Net;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Http.Tests.Door;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Operations;

public sealed class AclSpecs : DoorSpecs
{
    private static readonly (string, HttpStatusCode) Denied = ("AccessDenied", HttpStatusCode.Forbidden);

    private AmazonS3Client _alt = null!;
    private AmazonS3Client _nobody = null!;

    private protected override Task SetUpAsync()
    {
        (_alt, _nobody) = (_door.AsAlt(), _door.AsNobody());
        return Task.CompletedTask;
    }

    [Theory]
    [InlineData("private", false, false)]
    [InlineData("authenticated-read", true, false)]
    [InlineData("public-read", true, true)]
    [InlineData("public-read-write", true, true)]
    public async Task Canned_acl_of_an_object_should_let_others_read_it_and_no_more(string acl, bool alt, bool nobody)
    {
        string bucket = await _door.BucketAsync();
        await _s3.PutObjectAsync(new PutObjectRequest { BucketName = bucket, Key = "k", ContentBody = "x", CannedACL = new S3CannedACL(acl) });
        await CheckAsync(alt, () => _alt.GetObjectAsync(bucket, "k"));
        await CheckAsync(nobody, () => _nobody.GetObjectAsync(bucket, "k"));
        await CheckAsync(false, () => _alt.ListObjectsV2Async(new ListObjectsV2Request { BucketName = bucket }));
        await CheckAsync(false, () => _alt.PutObjectAsync(new PutObjectRequest { BucketName = bucket, Key = "k", ContentBody = "y" }));
        await CheckAsync(false, () => _alt.DeleteObjectAsync(bucket, "k"));
        await CheckAsync(false, () => _alt.GetObjectTaggingAsync(new GetObjectTaggingRequest { BucketName = bucket, Key = "k" }));
    }

    [Theory]
    [InlineData("private", false, false)]
    [InlineData("public-read", true, false)]
    [InlineData("public-read-write", true, true)]
    public async Task Canned_acl_of_a_bucket_should_let_others_list_and_write_as_it_says(string acl, bool read, bool write)
    {
        string bucket = await _door.BucketAsync();
        await _s3.PutBucketAclAsync(new PutBucketAclRequest { BucketName = bucket, ACL = new S3CannedACL(acl) });
        foreach (AmazonS3Client client in new[] { _alt, _nobody })
        {
            await CheckAsync(read, () => client.ListObjectsV2Async(new ListObjectsV2Request { BucketName = bucket }));
            await CheckAsync(write, () => client.PutObjectAsync(new PutObjectRequest { BucketName = bucket, Key = "k", ContentBody = "y" }));
            await CheckAsync(false, () => client.GetBucketAclAsync(new GetBucketAclRequest { BucketName = bucket }));
            await CheckAsync(false, () => client.DeleteBucketAsync(bucket));
        }
    }

    [Fact]
    public async Task Missing_key_should_be_told_only_to_whom_may_list()
    {
        string bucket = await _door.BucketAsync();
        Assert.Equal("NoSuchKey", (await WireDoor.RefusedAsync(() => _s3.GetObjectAsync(bucket, "none"))).Code);
        Assert.Equal(Denied, await WireDoor.RefusedAsync(() => _alt.GetObjectAsync(bucket, "none")));
        await _s3.PutBucketAclAsync(new PutBucketAclRequest { BucketName = bucket, ACL = S3CannedACL.PublicRead });
        Assert.Equal("NoSuchKey", (await WireDoor.RefusedAsync(() => _nobody.GetObjectAsync(bucket, "none"))).Code);
    }

    [Fact]
    public async Task Document_should_grant_exactly_what_it_says()
    {
        string bucket = await _door.BucketAsync();
        await _s3.PutObjectAsync(new PutObjectRequest { BucketName = bucket, Key = "k", ContentBody = "x" });
        GetBucketAclResponse read = await _s3.GetBucketAclAsync(new GetBucketAclRequest { BucketName = bucket });
        var acl = new S3AccessControlList { Owner = read.Owner, Grants = read.Grants };
        Assert.Equal(WireDoor.Main.Account.CanonicalId, acl.Owner.Id);
        Assert.Equal("FULL_CONTROL", Assert.Single(acl.Grants).Permission.Value);
        acl.AddGrant(new S3Grantee { CanonicalUser = WireDoor.Other.Account.CanonicalId }, S3Permission.READ);
        await _s3.PutBucketAclAsync(new PutBucketAclRequest { BucketName = bucket, AccessControlPolicy = acl });
        await CheckAsync(true, () => _alt.ListObjectsV2Async(new ListObjectsV2Request { BucketName = bucket }));
        await CheckAsync(false, () => _nobody.ListObjectsV2Async(new ListObjectsV2Request { BucketName = bucket }));
        await CheckAsync(false, () => _alt.PutObjectAsync(new PutObjectRequest { BucketName = bucket, Key = "k", ContentBody = "y" }));
        await CheckAsync(false, () => _alt.GetObjectAsync(bucket, "k"));

        acl.Grants = [new S3Grant { Grantee = new S3Grantee { CanonicalUser = WireDoor.Other.Account.CanonicalId }, Permission = S3Permission.WRITE_ACP }];
        await _s3.PutObjectAclAsync(new PutObjectAclRequest { BucketName = bucket, Key = "k", AccessControlPolicy = acl });
        await CheckAsync(false, () => _alt.GetObjectAsync(bucket, "k"));
        acl.Grants[0].Permission = S3Permission.FULL_CONTROL;
        await _alt.PutObjectAclAsync(new PutObjectAclRequest { BucketName = bucket, Key = "k", AccessControlPolicy = acl });
        await CheckAsync(true, () => _alt.GetObjectAsync(bucket, "k"));

        // The owner needs no grant.
        await CheckAsync(true, () => _s3.GetObjectAsync(bucket, "k"));
    }

    [Fact]
    public async Task Document_with_another_owner_or_an_unknown_grantee_should_be_refused()
    {
        string bucket = await _door.BucketAsync();
        var acl = new S3AccessControlList { Owner = new Owner { Id = WireDoor.Other.Account.CanonicalId }, Grants = [] };
        Assert.Equal(Denied, await PutAsync());
        acl.Owner.Id = WireDoor.Main.Account.CanonicalId;
        acl.AddGrant(new S3Grantee { CanonicalUser = "_foo" }, S3Permission.READ);
        Assert.Equal(("InvalidArgument", HttpStatusCode.BadRequest), await PutAsync());
        acl.Grants = [new S3Grant { Grantee = new S3Grantee { EmailAddress = "none@example.com" }, Permission = S3Permission.READ }];
        Assert.Equal(("UnresolvableGrantByEmailAddress", HttpStatusCode.BadRequest), await PutAsync());
        acl.Grants = [new S3Grant { Grantee = new S3Grantee { EmailAddress = WireDoor.Other.Account.Email }, Permission = S3Permission.READ }];
        await _s3.PutBucketAclAsync(new PutBucketAclRequest { BucketName = bucket, AccessControlPolicy = acl });
        await CheckAsync(true, () => _alt.ListObjectsV2Async(new ListObjectsV2Request { BucketName = bucket }));

        Task<(string, HttpStatusCode)> PutAsync() => WireDoor.RefusedAsync(
            () => _s3.PutBucketAclAsync(new PutBucketAclRequest { BucketName = bucket, AccessControlPolicy = acl }));
    }

    [Fact]
    public async Task Grant_headers_should_make_the_list_and_exclude_a_canned_one()
    {
        string bucket = await _door.BucketAsync();
        var put = new PutObjectRequest { BucketName = bucket, Key = "k", ContentBody = "x" };
        put.Headers["x-amz-grant-read"] = $"id=\"{WireDoor.Other.Account.CanonicalId}\", emailAddress=\"{WireDoor.Main.Account.Email}\"";
        await _s3.PutObjectAsync(put);
        await CheckAsync(true, () => _alt.GetObjectAsync(bucket, "k"));
        await CheckAsync(false, () => _nobody.GetObjectAsync(bucket, "k"));
        put.CannedACL = S3CannedACL.Private;
        Assert.Equal("InvalidRequest", (await WireDoor.RefusedAsync(() => _s3.PutObjectAsync(put))).Code);
    }

    [Fact]
    public async Task Expected_owner_should_deny_where_it_is_another()
    {
        string bucket = await _door.BucketAsync();
        await _s3.PutObjectAsync(new PutObjectRequest { BucketName = bucket, Key = "k", ContentBody = "x" });
        var get = new GetObjectRequest { BucketName = bucket, Key = "k", ExpectedBucketOwner = WireDoor.Main.Account.Id };
        await CheckAsync(true, () => _s3.GetObjectAsync(get));
        get.ExpectedBucketOwner = WireDoor.Other.Account.Id;
        Assert.Equal(Denied, await WireDoor.RefusedAsync(() => _s3.GetObjectAsync(get)));
    }

    private static async Task CheckAsync(bool allowed, Func<Task> call)
    {
        if (allowed)
            await call();
        else
            Assert.Equal(Denied, await WireDoor.RefusedAsync(call));
    }
}
