using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Rights;

/// <summary>Object ownership and the public access block: how they switch access control lists and policies.</summary>
public sealed class OwnershipSpecs : IAsyncLifetime
{
    private readonly PolicyDoor _door = new();

    public Task InitializeAsync() => _door.InitializeAsync();

    public Task DisposeAsync() => _door.DisposeAsync();

    [Theory]
    [InlineData("", "", "222222222222", 200)]
    [InlineData("ObjectWriter", "", "222222222222", 403)]
    [InlineData("ObjectWriter", "bucket-owner-full-control", "222222222222", 200)]
    [InlineData("BucketOwnerPreferred", "", "222222222222", 403)]
    [InlineData("BucketOwnerPreferred", "bucket-owner-full-control", "111111111111", 200)]
    [InlineData("BucketOwnerEnforced", "", "111111111111", 200)]
    [InlineData("BucketOwnerEnforced", "bucket-owner-full-control", "111111111111", 200)]
    public async Task Ownership_should_say_whose_a_guests_object_is(string ownership, string acl, string owner, int bucketOwner)
    {
        await SetAsync(ownership);
        await _door.SetPolicyAsync(PolicyDoor.Statement("Allow", "s3:PutObject"));
        (string, string)[] headers = acl.Length == 0 ? [] : [("x-amz-acl", acl)];
        Assert.Equal(200, (await _door.AskAsync(WireDoor.Other, "PUT", "k", body: "x", headers: headers)).Status);
        Assert.Equal(bucketOwner, (await _door.AskAsync(WireDoor.Main, "GET", "k")).Status);
        Assert.Equal(owner == "222222222222" ? 200 : 403, (await _door.AskAsync(WireDoor.Other, "GET", "k")).Status);
        await _door.DoneAsync("DELETE", "k");
    }

    [Fact]
    public async Task Enforced_owner_should_make_lists_count_for_nothing_until_it_is_gone()
    {
        await _door.DoneAsync("PUT", "k", body: "x", headers: ("x-amz-acl", "public-read"));
        Assert.Equal(200, (await _door.AskAsync(null, "GET", "k")).Status);
        await SetAsync("BucketOwnerEnforced");
        Assert.Equal(403, (await _door.AskAsync(null, "GET", "k")).Status);
        Assert.Equal((400, "AccessControlListNotSupported"), await _door.AskAsync(WireDoor.Main, "PUT", "k", body: "x", headers: ("x-amz-acl", "private")));
        Assert.Equal((400, "AccessControlListNotSupported"), await _door.AskAsync(WireDoor.Main, "PUT", "k", "acl", headers: ("x-amz-acl", "private")));
        Assert.Equal((400, "AccessControlListNotSupported"), await _door.AskAsync(WireDoor.Main, "PUT", "", "acl", headers: ("x-amz-acl", "private")));
        Assert.DoesNotContain("AllUsers", (await _door.DoneAsync("GET", "k", "acl")).Body, StringComparison.Ordinal);
        await _door.DoneAsync("DELETE", query: "ownershipControls");
        Assert.Equal(200, (await _door.AskAsync(null, "GET", "k")).Status);
    }

    [Fact]
    public async Task Multipart_upload_should_end_private_if_public_acls_were_blocked_meanwhile()
    {
        const string Block =
            "<PublicAccessBlockConfiguration><BlockPublicAcls>true</BlockPublicAcls></PublicAccessBlockConfiguration>";
        string id = (await _door.DoneAsync("POST", "k", "uploads", headers: ("x-amz-acl", "public-read"))).Element("UploadId")!;
        await _door.DoneAsync("PUT", "k", $"partNumber=1&uploadId={id}", body: "x");
        await _door.DoneAsync("PUT", query: "publicAccessBlock", body: Block);
        string part = "<Part><PartNumber>1</PartNumber><ETag>9dd4e461268c8034f5c8564e155c67a6</ETag></Part>";
        await _door.DoneAsync("POST", "k", $"uploadId={id}", body: $"<CompleteMultipartUpload>{part}</CompleteMultipartUpload>");

        Assert.Equal("x", (await _door.DoneAsync("GET", "k")).Body);
        Assert.Equal(403, (await _door.AskAsync(null, "GET", "k")).Status);
    }

    [Fact]
    public async Task Enforced_owner_should_be_refused_for_a_bucket_that_others_may_use()
    {
        await _door.DoneAsync("PUT", query: "acl", headers: ("x-amz-acl", "public-read"));
        Assert.Equal((400, "InvalidBucketAclWithObjectOwnership"), await _door.AskAsync(WireDoor.Main, "PUT", query: "ownershipControls", body: Controls("BucketOwnerEnforced")));
        await _door.DoneAsync("PUT", query: "acl", headers: ("x-amz-acl", "private"));
        await SetAsync("BucketOwnerEnforced");
        Assert.Equal("BucketOwnerEnforced", (await _door.DoneAsync("GET", query: "ownershipControls")).Element("ObjectOwnership"));
    }

    [Fact]
    public async Task New_bucket_should_have_the_ownership_that_was_asked_for()
    {
        S3Call create = _door.Door.Call("PUT", "/owned") with { Headers = [("x-amz-object-ownership", "BucketOwnerPreferred")] };
        Assert.Equal(200, (await create.SendAsync()).Status);
        Assert.Equal("BucketOwnerPreferred", (await (_door.Door.Call("GET", "/owned") with { Query = ["ownershipControls"] }).SendAsync()).Element("ObjectOwnership"));
    }

    [Fact]
    public async Task Public_access_block_should_do_what_each_of_its_settings_says()
    {
        string everybody = $$"""{"Statement": [{{PolicyDoor.Statement("Allow", "s3:GetObject")}}]}""";
        string fixedAccount = everybody.Replace("\"Principal\": \"*\"", "\"Principal\": {\"AWS\": \"222222222222\"}", StringComparison.Ordinal);
        await _door.DoneAsync("PUT", "listed", body: "x", headers: ("x-amz-acl", "public-read"));
        await _door.DoneAsync("PUT", "k", body: "x");
        Assert.Equal((404, "NoSuchPublicAccessBlockConfiguration"), await _door.AskAsync(WireDoor.Main, "GET", query: "publicAccessBlock"));

        await BlockAsync("BlockPublicAcls");
        Assert.Equal(403, (await _door.AskAsync(WireDoor.Main, "PUT", "new", body: "x", headers: ("x-amz-acl", "public-read"))).Status);
        Assert.Equal(403, (await _door.AskAsync(WireDoor.Main, "PUT", query: "acl", headers: ("x-amz-acl", "authenticated-read"))).Status);
        Assert.Equal(200, (await _door.AskAsync(WireDoor.Main, "PUT", "new", body: "x", headers: ("x-amz-acl", "private"))).Status);
        Assert.Equal(200, (await _door.AskAsync(null, "GET", "listed")).Status);

        await BlockAsync("IgnorePublicAcls");
        Assert.Equal(403, (await _door.AskAsync(null, "GET", "listed")).Status);
        Assert.Equal(200, (await _door.AskAsync(WireDoor.Main, "PUT", "new", body: "x", headers: ("x-amz-acl", "public-read"))).Status);

        await BlockAsync("BlockPublicPolicy");
        Assert.Equal(403, (await _door.AskAsync(WireDoor.Main, "PUT", query: "policy", body: everybody)).Status);
        await _door.DoneAsync("PUT", query: "policy", body: fixedAccount);

        await BlockAsync("RestrictPublicBuckets");
        Assert.Equal(200, (await _door.AskAsync(WireDoor.Other, "GET", "k")).Status);
        await _door.DoneAsync("PUT", query: "policy", body: everybody);
        Assert.Equal(403, (await _door.AskAsync(WireDoor.Other, "GET", "k")).Status);
        Assert.Equal(200, (await _door.AskAsync(WireDoor.Main, "GET", "k")).Status);
        await _door.DoneAsync("DELETE", query: "publicAccessBlock");
        Assert.Equal(200, (await _door.AskAsync(WireDoor.Other, "GET", "k")).Status);

        async Task BlockAsync(string setting)
        {
            await _door.DoneAsync("PUT", query: "publicAccessBlock", body: $"<PublicAccessBlockConfiguration><{setting}>true</{setting}></PublicAccessBlockConfiguration>");
            Assert.Equal("true", (await _door.DoneAsync("GET", query: "publicAccessBlock")).Element(setting));
        }
    }

    private static string Controls(string ownership) => $"<OwnershipControls><Rule><ObjectOwnership>{ownership}</ObjectOwnership></Rule></OwnershipControls>";

    private Task SetAsync(string ownership)
        => ownership.Length == 0 ? Task.CompletedTask : _door.DoneAsync("PUT", query: "ownershipControls", body: Controls(ownership));
}
