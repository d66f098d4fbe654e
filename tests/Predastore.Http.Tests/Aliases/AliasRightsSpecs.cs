using Predastore.Http.Auth;
using Predastore.Http.Routing;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Aliases;

/// <summary>Who may read through a bucket alias.</summary>
public sealed class AliasRightsSpecs : HistoryGateway
{
    private const string Both = "s3:* rewind:Read";
    private const string ForAll = ", \"Principal\": \"*\"";
    private const string Class = "s3:ExistingObjectTag/class";

    [Fact]
    public async Task Caller_without_the_rewind_action_should_learn_nothing_and_propose_nothing()
    {
        await OkAsync("PUT photos/k", "1", ("x-amz-acl", "public-read"));
        await OkAsync("PUT photos?acl", "", ("x-amz-acl", "public-read"));
        await OkAsync("PUT photos?policy", Policy(Statement("Allow", "*", more: ForAll)));
        string allBut = Statement("Allow", "s3:PutBucketAcl").Replace("Action", "NotAction", StringComparison.Ordinal);
        AccessKey?[] callers = [null, WireDoor.Other, await UserAsync(Statement("Allow", "s3:*", "*")), await UserAsync(allBut)];
        string marked = Snapshot();
        await OkAsync($"GET {marked}/k");
        (string unmarked, int commands) = (Snapshot(byId: true), Store.Commands);

        foreach (AccessKey? caller in callers)
        {
            Assert.Equal("200", await AskAsync(caller, "GET photos/k"));
            foreach (string alias in (string[])[marked, unmarked, "photos-20200101t000000z-s3alias"])
                await RequireDeniedAsync(caller, alias);
        }

        Assert.Equal(commands, Store.Commands);
    }

    [Fact]
    public async Task Next_owner_of_the_name_should_read_nothing_of_the_deleted_bucket()
    {
        await OkAsync("PUT photos/k", "1");
        (string byName, string byId) = (Snapshot(), Snapshot(byId: true));
        await OkAsync("DELETE photos/k");
        await OkAsync("DELETE photos");
        string ofName = Statement("Allow", Both, "*");
        foreach (AccessKey next in (AccessKey[])[WireDoor.Other, await UserAsync(ofName)])
        {
            Assert.Equal("200", await AskAsync(next, "PUT photos"));
            Assert.Equal("400 OutsideRewindWindow", await AskAsync(next, $"GET {byName}/k"));
            Assert.Equal("404 NoSuchBucket", await AskAsync(next, $"GET deleted%2Fphotos%2F{BucketId}"));
            await RequireDeniedAsync(next, byId);
            Assert.Equal("204", await AskAsync(next, "DELETE photos"));
        }

        string arn = $"arn:aws:rewind:::deleted/photos/{byId.Split('-')[0]}";
        Assert.Equal("200", await AskAsync(await UserAsync(ofName, Statement("Allow", "rewind:Read", arn)), $"GET {byId}/k"));
        Assert.Equal("1", (await OkAsync($"GET {byId}/k")).Body);
    }

    [Theory]
    [InlineData("s3:GetObject")]
    [InlineData("rewind:Read")]
    public async Task Deny_of_today_should_close_the_history(string action)
    {
        await OkAsync("PUT photos/k", "1");
        (AccessKey user, string alias) = (await UserAsync(Statement("Allow", Both)), Snapshot());
        Assert.Equal("200", await AskAsync(user, $"GET {alias}/k"));

        await OkAsync("PUT photos?policy", Policy(Statement("Deny", action, "photos/*", ForAll)));

        Assert.Equal((Denied, Denied), (await AskAsync(user, $"GET {alias}/k"), await AskAsync(user, $"GET {alias}/absent")));
    }

    [Fact]
    public async Task Rewind_action_should_be_limited_to_a_prefix_like_a_read()
    {
        await OkAsync("PUT photos/a1");
        await OkAsync("PUT photos/b1");
        AccessKey user = await UserAsync(Statement("Allow", "s3:*"),
            Statement("Allow", "rewind:Read", "photos/a*"), Statement("Allow", "rewind:Read", "photos", If("s3:prefix", "a*")));
        string alias = Snapshot();

        string[] reads = ["/a1", "/a2", "?prefix=a", "/b1", "/b2", ""];
        string[] answers = await Task.WhenAll(reads.Select(read => AskAsync(user, $"GET {alias}{read}")));
        Assert.Equal(["200", "404 NoSuchKey", "200", Denied, Denied, Denied], answers);
    }

    [Fact]
    public async Task Old_acl_should_grant_nothing()
    {
        await OkAsync("PUT photos/k", "1", ("x-amz-acl", "public-read"));
        AccessKey user = await UserAsync(Statement("Allow", "rewind:Read"));
        Assert.Equal("200", await AskAsync(user, "GET photos/k"));
        string alias = Snapshot();

        await OkAsync("PUT photos/k?acl", "", ("x-amz-acl", "private"));

        Assert.Equal(Denied, await AskAsync(user, $"GET {alias}/k"));
    }

    [Fact]
    public async Task Acl_that_another_account_has_revoked_should_close_the_history()
    {
        await OkAsync("PUT photos?ownershipControls",
            "<OwnershipControls><Rule><ObjectOwnership>ObjectWriter</ObjectOwnership></Rule></OwnershipControls>");
        await OkAsync("PUT photos?acl", "", ("x-amz-acl", "public-read-write"));
        AccessKey user = await UserAsync(Statement("Allow", Both));
        string[] keys = ["granted", "revoked", "revoked-deleted"];
        foreach (string key in keys)
            Assert.Equal("200", await AskAsync(WireDoor.Other, $"PUT photos/{key}", ("x-amz-acl", "bucket-owner-read")));
        string alias = Snapshot();

        foreach (string key in keys[1..])
            Assert.Equal("200", await AskAsync(WireDoor.Other, $"PUT photos/{key}?acl", ("x-amz-acl", "private")));
        await OkAsync("DELETE photos/revoked-deleted");

        Assert.Equal(["200", Denied, Denied], await Task.WhenAll(keys.Select(key => AskAsync(user, $"GET {alias}/{key}"))));
    }

    [Theory]
    [InlineData("s3:GetObjectVersion", "")]
    [InlineData("s3:GetObjectVersionTagging", "?tagging")]
    [InlineData("s3:GetObjectVersionAttributes", "?attributes")]
    public async Task Deny_of_a_version_should_close_it_in_an_alias(string action, string query)
    {
        await EnableVersioningAsync();
        string closed = (await OkAsync("PUT photos/k", "1")).Headers["x-amz-version-id"];
        (AccessKey user, string first) = (await UserAsync(Statement("Allow", Both)), Snapshot());
        await OkAsync("PUT photos/k", "2");
        string second = Snapshot();

        await OkAsync("PUT photos?policy", Policy(Statement("Deny", action, "photos/*", ForAll + If("s3:VersionId", closed))));

        (string, string) wanted = ("x-amz-object-attributes", "ETag");
        Assert.Equal(Denied, await AskAsync(user, $"GET {first}/k{query}", wanted));
        Assert.Equal("200", await AskAsync(user, $"GET {second}/k{query}", wanted));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public async Task Old_tag_should_not_open_what_a_later_tag_has_closed(bool isVersioned, bool isDeny)
    {
        if (isVersioned)
            await EnableVersioningAsync();
        AccessKey user = await UserAsync(
            Statement("Allow", isDeny ? Both : "rewind:Read s3:ListBucket"),
            Statement(isDeny ? "Deny" : "Allow", "s3:GetObject", more: If(Class, isDeny ? "secret" : "open")));
        string[] keys = ["retagged", "replaced", "retagged-deleted", "deleted", "kept"];
        foreach (string key in keys)
            await OkAsync($"PUT photos/{key}", "1", ("x-amz-tagging", "class=open"), ("x-amz-meta-note", "private"));
        string alias = Snapshot();

        await TagAsync("photos/retagged", "secret");
        await OkAsync("PUT photos/replaced", "2", ("x-amz-tagging", "class=secret"));
        await TagAsync("photos/retagged-deleted", "secret");
        await OkAsync("DELETE photos/retagged-deleted");
        await TagAsync("photos/deleted", "open");
        await OkAsync("DELETE photos/deleted");

        string[] answers = await Task.WhenAll(keys.Select(key => AskAsync(user, $"GET {alias}/{key}")));
        Assert.Equal([Denied, Denied, Denied, "200", "200"], answers);
        RawAnswer list = await (Call($"GET {alias}?metadata=true") with { Key = user }).SendAsync();
        Assert.Equal((200, ""), (list.Status, list.Element("UserMetadata")));
    }

    [Fact]
    public async Task Condition_on_the_copy_source_should_see_the_real_bucket()
    {
        await OkAsync("PUT photos/k");
        AccessKey user = await UserAsync(
            Statement("Allow", Both), Statement("Deny", "s3:PutObject", "photos/closed", If("s3:x-amz-copy-source", "photos/*")));
        (string, string) source = (Routes.CopySource, $"{Snapshot(byId: true)}/k");

        Assert.Equal("200", await AskAsync(user, "PUT photos/open", source));
        Assert.Equal(Denied, await AskAsync(user, "PUT photos/closed", source, ("x-amz-tagging-directive", "REPLACE")));
    }

    [Fact]
    public async Task Bucket_policy_that_allows_the_rewind_action_should_be_refused()
    {
        RawAnswer answer = await Call("PUT photos?policy", Policy(Statement("Allow", "rewind:Read", more: ForAll))).SendAsync();

        Assert.Contains("can only deny rewind:Read", answer.Element("Message"), StringComparison.Ordinal);
    }

    private async Task RequireDeniedAsync(AccessKey? caller, string alias)
    {
        foreach (string read in (string[])["/k", "/absent", "/k?tagging", "/k?attributes", "", "?list-type=2", "?location"])
            Assert.Equal(Denied, await AskAsync(caller, $"GET {alias}{read}", ("x-amz-object-attributes", "ETag")));
        Assert.Equal("403", await AskAsync(caller, $"HEAD {alias}"));
        foreach (string key in (string[])["k", "absent"])
            Assert.Equal(Denied, await AskAsync(caller, "PUT photos/copy", (Routes.CopySource, $"{alias}/{key}")));
    }
}
