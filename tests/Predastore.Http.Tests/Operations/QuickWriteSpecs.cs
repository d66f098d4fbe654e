using System.Security.Cryptography;
using System.Text;
using Predastore.Http.Auth;
using Predastore.Http.Tests.Iam;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Operations;

/// <summary>PUTs and DELETEs that follow each other. The clock stands still, so the gate never forgets a row by itself.</summary>
public sealed class QuickWriteSpecs : IAsyncLifetime
{
    private const int Large = (1 << 20) + 1000;
    private const string DenyWrites = """{"Statement": [{"Effect": "Deny", "Principal": "*", "Action": "s3:PutObject", "Resource": "arn:aws:s3:::quick/*"}]}""";

    private static readonly string LargeBody = string.Concat(Enumerable.Range(0, Large / 8).Select(line => $"{line:x8}"));

    private readonly IamDoor _door = new() { Time = new StoppedWatch() };
    private AccessKey _ann = null!;

    public async Task InitializeAsync()
    {
        await _door.InitializeAsync();
        _ann = await _door.UserAsync("ann");
        await _door.DoneAsync("PutUserPolicy", ("UserName", "ann"), ("PolicyName", "p"), ("PolicyDocument", IamDoor.Policy("Allow", "s3:*", "*")));
        await ElsewhereAsync("PUT", "/quick");
        Assert.Equal("200", await PutAsync("first"));
    }

    public Task DisposeAsync() => _door.DisposeAsync();

    [Theory]
    [InlineData(2, 4096, 0)]
    [InlineData(2, 1 << 20, 0)]
    [InlineData(2, Large, 1)]
    [InlineData(1, Large, 1)]
    [InlineData(1, 4096, 1)]
    public async Task Only_a_put_of_an_upgraded_cluster_should_ask_nothing(uint level, int bytes, int queries)
    {
        int asked = 0;
        (_door.Door.Store.FeatureLevel, _door.Door.Store.Bend) = (level, (query, _) => asked += query.GetBucket is null ? 0 : 1);

        Assert.Equal("200", await _door.S3Async(WireDoor.Main, "PUT", "/quick/key", new string('x', bytes)));

        Assert.Equal(queries, asked);
        Assert.Equal(new string('x', bytes), await StoredAsync());
    }

    [Fact]
    public async Task Change_of_the_bucket_policy_should_hold_for_the_next_put()
    {
        await ElsewhereAsync("PUT", "/quick?policy", DenyWrites);
        Assert.Equal("403 AccessDenied", await PutAsync("denied"));
        Assert.Equal("first", await StoredAsync());

        await ElsewhereAsync("DELETE", "/quick?policy");
        Assert.Equal("200", await PutAsync("allowed"));
        Assert.Single(_door.Door.News, line => line.Contains("s3:PutObject", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Put_should_keep_its_body_when_it_starts_again()
    {
        await _door.UserAsync("bob");

        Assert.Equal("200", await PutAsync("second"));
        Assert.Equal("second", await StoredAsync());
    }

    [Fact]
    public async Task Put_should_reach_a_bucket_that_was_made_again()
    {
        await ElsewhereAsync("DELETE", "/quick/key");
        await ElsewhereAsync("DELETE", "/quick");
        Assert.Equal("404 NoSuchBucket", await PutAsync("lost"));

        await ElsewhereAsync("PUT", "/quick");
        Assert.Equal("200", await PutAsync("again"));
        Assert.Equal("again", await StoredAsync());
    }

    [Theory]
    [InlineData(2, 0)]
    [InlineData(1, 1)]
    public async Task Only_a_delete_of_an_upgraded_cluster_should_ask_nothing(uint level, int queries)
    {
        int asked = 0;
        (_door.Door.Store.FeatureLevel, _door.Door.Store.Bend) = (level, (query, _) => asked += query.GetBucket is null ? 0 : 1);

        Assert.Equal("204", await _door.S3Async(WireDoor.Main, "DELETE", "/quick/key"));

        Assert.Equal(queries, asked);
        Assert.Contains("NoSuchKey", await StoredAsync());
    }

    [Theory]
    [InlineData("policy", "403 AccessDenied", "first")]
    [InlineData("key", "403 InvalidAccessKeyId", "first")]
    [InlineData("other user", "204", "NoSuchKey")]
    public async Task Change_of_rights_should_hold_for_the_next_delete(string changed, string answer, string stored)
    {
        await (changed switch
        {
            "policy" => ElsewhereAsync("PUT", "/quick?policy", DenyWrites.Replace("PutObject", "DeleteObject", StringComparison.Ordinal)),
            "key" => _door.DoneAsync("DeleteAccessKey", ("UserName", "ann"), ("AccessKeyId", _ann.Id)),
            _ => _door.UserAsync("bob"),
        });

        Assert.Equal(answer, await _door.S3Async(_ann, "DELETE", "/quick/key"));
        Assert.Contains(stored, await StoredAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Large_put_should_cost_one_command_and_one_query(bool signedChunks)
    {
        (int queries, int commands) = (0, _door.Door.Store.Commands);
        _door.Door.Store.Bend = (query, _) => queries += query is { GetBucket: null, CheckQuota: null, GetVersion: null } ? 0 : 1;

        Assert.Equal(200, (await PutLargeAsync(signedChunks)).Status);

        Assert.Equal((1, 1), (queries, _door.Door.Store.Commands - commands));
    }

    [Fact]
    public async Task Large_put_should_be_denied_before_its_body_is_read()
    {
        await ElsewhereAsync("PUT", "/quick?policy", DenyWrites);
        int bodies = _door.Door.Store.Bodies;
        S3Call put = _door.Door.Call("PUT", "/quick/key") with { Length = Large, Unsigned = [("Expect", "100-continue")] };

        Assert.Equal(403, (await (put with { Key = _ann }).SendAsync()).Status);
        Assert.Equal(bodies, _door.Door.Store.Bodies);
    }

    [Theory]
    [InlineData("policy", "403 AccessDenied", true)]
    [InlineData("key", "403 InvalidAccessKeyId", true)]
    [InlineData("key", "403 InvalidAccessKeyId", false)]
    public async Task Lost_right_should_hold_for_the_next_put(string changed, string answer, bool isLarge)
    {
        await (changed == "policy"
            ? ElsewhereAsync("PUT", "/quick?policy", DenyWrites)
            : _door.DoneAsync("DeleteAccessKey", ("UserName", "ann"), ("AccessKeyId", _ann.Id)));

        Assert.Equal(answer, await PutAsync(isLarge ? LargeBody : "small"));
        Assert.Equal("first", await StoredAsync());
    }

    [Fact]
    public async Task Regained_right_should_hold_for_the_next_large_put()
    {
        await ElsewhereAsync("PUT", "/quick?policy", DenyWrites);
        Assert.Equal("403 AccessDenied", await PutAsync("denied"));
        await ElsewhereAsync("DELETE", "/quick?policy");

        Assert.Equal("200", await PutAsync(LargeBody));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Large_put_should_reach_a_bucket_that_was_made_again(bool signedChunks)
    {
        await ElsewhereAsync("DELETE", "/quick/key");
        await ElsewhereAsync("DELETE", "/quick");
        await ElsewhereAsync("PUT", "/quick");

        RawAnswer put = await PutLargeAsync(signedChunks);

        Assert.Equal($"\"{Convert.ToHexStringLower(MD5.HashData(Encoding.ASCII.GetBytes(LargeBody)))}\"", put.Headers["ETag"]);
        Assert.Equal(LargeBody, await StoredAsync());
    }

    [Fact]
    public async Task Large_put_should_get_the_current_default_encryption()
    {
        foreach (string method in (string[])["aws:kms", "AES256"])
        {
            await ElsewhereAsync("PUT", "/quick?encryption", "<ServerSideEncryptionConfiguration><Rule>"
                + $"<ApplyServerSideEncryptionByDefault><SSEAlgorithm>{method}</SSEAlgorithm>"
                + "</ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>");

            Assert.Equal("200", await PutAsync(LargeBody));

            RawAnswer stored = await _door.Other.Call("GET", "/quick/key").SendAsync();
            Assert.Equal(method, stored.Headers["x-amz-server-side-encryption"]);
            Assert.Equal(LargeBody, stored.Body);
        }
    }

    private Task<RawAnswer> PutLargeAsync(bool signedChunks)
    {
        S3Call put = _door.Door.Call("PUT", "/quick/key", Encoding.ASCII.GetBytes(LargeBody));
        return (signedChunks ? ChunkedBody.Signed(put, [.. put.Body.Chunk(64 << 10)]) : put).SendAsync();
    }

    private Task<string> PutAsync(string text) => _door.S3Async(_ann, "PUT", "/quick/key", text);

    private async Task<string> StoredAsync() => (await _door.Other.Call("GET", "/quick/key").SendAsync()).Body;

    private async Task ElsewhereAsync(string method, string path, string body = "")
        => Assert.InRange((await (_door.Other.Call(method, path.Split('?')[0], Encoding.UTF8.GetBytes(body)) with { Query = path.Split('?')[1..] }).SendAsync()).Status, 200, 204);

    private sealed class StoppedWatch : TimeProvider
    {
        public override long GetTimestamp() => 1;
    }
}
