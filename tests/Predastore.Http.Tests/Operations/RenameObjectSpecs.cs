using Predastore.Http.Auth;
using Predastore.Http.Protocol;
using Predastore.Http.Tests.Aliases;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Operations;

/// <summary>RenameObject as clients see it. <c>DrawnRightsSpecs</c> compares its permissions with a model.</summary>
public sealed class RenameObjectSpecs : HistoryGateway
{
    private const string Early = "Sat, 01 Jan 2000 00:00:00 GMT", Late = "Thu, 01 Jan 2099 00:00:00 GMT";
    private const string Failed = "412 PreconditionFailed", Invalid = "400 InvalidArgument";

    [Fact]
    public async Task Rename_should_keep_data_metadata_tags_and_encryption_but_no_acl()
    {
        await Iam.AdminAsync("CreateEncryptionKey", ("KeyName", "kms"));
        (string, string)[] kept =
        [
            ("x-amz-meta-a", "b"), ("x-amz-storage-class", "STANDARD_IA"), ("x-amz-server-side-encryption", "aws:kms"),
            ("x-amz-server-side-encryption-aws-kms-key-id", "kms"),
        ];
        foreach (string source in (string[])["d/a%20b", "/d/a%20b", "photos/d/a%20b", "/photos/d%2Fa%20b"])
        {
            await OkAsync("PUT photos/d/a%20b", source, [.. kept, ("x-amz-tagging", "a=b"), ("x-amz-acl", "public-read")]);
            (int bodies, int commands) = (Store.Bodies, Store.Commands);

            Assert.Equal(("200", bodies, commands + 1), (await RenameAsync(source), Store.Bodies, Store.Commands));

            RawAnswer renamed = await OkAsync("GET photos/new");
            Assert.Equal((source, "1"), (renamed.Body, renamed.Headers["x-amz-tagging-count"]));
            Assert.All(kept, header => Assert.Equal(header.Item2, renamed.Headers[header.Item1]));
            Assert.Equal((Denied, "404 NoSuchKey"), (await AskAsync(null, "GET photos/new"), await RenameAsync(source)));
        }
    }

    [Theory]
    [InlineData("x-amz-rename-source-", "old")]
    [InlineData("", "new")]
    public async Task Conditions_should_decide(string prefix, string key)
    {
        string etag = (await OkAsync("PUT photos/any", key)).Headers["ETag"];
        (string, string, string)[] cases =
        [
            ("if-match", "\"other\"", etag), ("if-none-match", etag, "\"other\""), ("if-none-match", "*", "\"other\""),
            ("if-modified-since", Late, Early), ("if-unmodified-since", Early, Late),
        ];
        foreach ((string name, string fails, string holds) in cases)
        {
            await OkAsync("PUT photos/old", "old");
            await OkAsync("PUT photos/new", "new");
            Assert.Equal(Failed, await RenameAsync("old", (prefix + name, fails)));
            Assert.Equal("200", await RenameAsync("old", (prefix + name, holds)));
        }
    }

    [Fact]
    public async Task Wrong_request_should_change_nothing()
    {
        await OkAsync("PUT photos/old", "outer");
        await OkAsync("PUT photos/photos/old", "inner");
        foreach (string source in (string[])["/", "d/", "%ff", "old?versionId=null", "photos/old"])
            Assert.Equal(Invalid, await RenameAsync(source));
        Assert.Equal(Invalid, await RenameAsync("old", ("If-Unmodified-Since", "yesterday")));
        Assert.Equal(Failed, await RenameAsync("old", ("If-Match", "*")));
        Assert.Equal(Failed, await RenameAsync("old", ("If-Modified-Since", Early)));
        Assert.Equal("501 NotImplemented", await RenameAsync("old", ("x-amz-acl", "public-read")));
        Assert.Empty(await LogAsync());

        Assert.Equal(("200", "400 InvalidRequest"), (await RenameAsync("/photos/photos/old"), await RenameAsync("new")));
        Assert.Equal("inner", (await OkAsync("GET photos/new")).Body);
    }

    [Fact]
    public async Task Repetition_with_the_same_token_should_succeed_and_change_nothing()
    {
        (string, string)[] headers = [("x-amz-client-token", "once"), ("If-None-Match", "*"), (RenameSource.Header, "old")];
        AccessKey user = await UserAsync(Statement("Allow", "s3:GetObject s3:PutObject s3:DeleteObject"));
        await OkAsync("PUT photos/old", "first");
        Assert.Equal(("200", "200"), (await SendAsync(user, "new"), await SendAsync(user, "new")));
        Assert.Equal("400 IdempotencyParameterMismatch", await SendAsync(user, "other"));
        Assert.Equal(Denied, await SendAsync(WireDoor.Other, "new"));

        await OkAsync("PUT photos/old", "second");
        Assert.Equal(("200", "400 IdempotencyParameterMismatch"), (await SendAsync(user, "new"), await SendAsync(user, "other")));
        Assert.Equal(("first", "second"), ((await OkAsync("GET photos/new")).Body, (await OkAsync("GET photos/old")).Body));

        Task<string> SendAsync(AccessKey caller, string key) => AskAsync(caller, $"PUT photos/{key}?renameObject", headers);
    }

    [Fact]
    public async Task Each_permission_should_be_needed()
    {
        await OkAsync("PUT photos/old", "1", ("x-amz-tagging", "class=open"));
        string[] denies =
        [
            Statement("Deny", "s3:GetObject", "photos/old"), Statement("Deny", "s3:DeleteObject", "photos/old"),
            Statement("Deny", "s3:GetObjectTagging", "photos/old"), Statement("Deny", "s3:PutObjectTagging", "photos/new"),
            Statement("Deny", "s3:PutObject", "photos/new", If("s3:RequestObjectTag/class", "open")),
        ];
        foreach (string deny in denies)
        {
            AccessKey user = await UserAsync(Statement("Allow", "s3:*"), deny);
            Assert.Equal(Denied, await AskAsync(user, "PUT photos/new?renameObject", (RenameSource.Header, "old")));
        }
    }

    [Theory]
    [InlineData("secret", Denied)]
    [InlineData("open", "200")]
    public async Task Source_that_changes_after_the_decision_should_be_authorized_again(string tag, string expected)
    {
        await OkAsync("PUT photos/old", "1");
        AccessKey user = await UserAsync(
            Statement("Allow", "s3:*"), Statement("Deny", "s3:GetObject", more: If("s3:ExistingObjectTag/class", "secret")));
        Store.BeforeCommand = () => TagAsync("photos/old", tag);

        Assert.Equal(expected, await AskAsync(user, "PUT photos/new?renameObject", (RenameSource.Header, "old")));
    }

    private Task<string> RenameAsync(string source, params (string, string)[] headers)
        => AskAsync(WireDoor.Main, "PUT photos/new?renameObject", [(RenameSource.Header, source), .. headers]);
}
