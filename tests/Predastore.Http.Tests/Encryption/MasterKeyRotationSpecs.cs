using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Tests.Iam;
using Predastore.Http.Tests.Wire;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Tests.Encryption;

/// <summary>What two nodes have cached before a master key rotation that removes the old key from their processes.</summary>
public sealed class MasterKeyRotationSpecs : IAsyncLifetime
{
    private readonly IamDoor _door = new();

    private WireDoor[] Nodes => [_door.Door, _door.Other];

    public Task InitializeAsync() => _door.InitializeAsync();

    public Task DisposeAsync() => _door.DisposeAsync();

    [Fact]
    public async Task Kms_objects_should_stay_readable_and_writable_on_every_node()
    {
        string path = $"/{await _door.Door.BucketAsync()}/k";
        await UseAsync("before");
        await RotateAsync(IdentityType.IdentityEncryptionKey, "aws/s3");
        Assert.Equal("before", (await _door.Other.Call("GET", path).SendAsync()).Body);
        await UseAsync("after");

        async Task UseAsync(string text)
        {
            foreach (WireDoor node in Nodes)
            {
                S3Call put = node.Call("PUT", path, System.Text.Encoding.UTF8.GetBytes(text));
                put = put with { Headers = [("x-amz-server-side-encryption", "aws:kms")] };
                Assert.Equal(200, (await put.SendAsync()).Status);
                Assert.Equal(text, (await node.Call("GET", path).SendAsync()).Body);
            }
        }
    }

    [Fact]
    public async Task Session_should_end_also_on_a_node_that_has_cached_it()
    {
        (_, AccessKey user) = await _door.UserWithAsync(IamCast.Statement("Allow", "*"));
        AccessKey session = await _door.SessionAsync(user, "GetSessionToken");
        Assert.Equal("200", await _door.S3Async(session, "GET", "/"));
        await RotateAsync(IdentityType.IdentityKey, user.Id);
        foreach (WireDoor node in Nodes)
        {
            Assert.Equal("400 InvalidToken", await _door.S3Async(session, "GET", "/", at: node));
            Assert.Equal("200", await _door.S3Async(user, "GET", "/", at: node));
        }

        Assert.Equal("200", await _door.ListAsync(await _door.SessionAsync(user, "GetSessionToken")));
    }

    private static MasterKey KeyOf(byte fill) => new([.. Enumerable.Repeat(fill, MasterKey.SizeBytes)]);

    // Rewraps a secret, as the leader does. That is no change of an identity, so no node reads the row again.
    private async Task RotateAsync(IdentityType kind, string id)
    {
        using var both = new MasterKeys(KeyOf(1), KeyOf(0));
        var find = new Query { FindIdentities = new() { Names = { new IdentityName { Kind = kind, Id = id } } } };
        ByteString old = (await _door.Door.Store.QueryAsync(find, default)).Identities[0].Secret;
        var secret = new WrappedSecret { Kind = kind, Identity = id, Blob = old };
        secret.Renewed = ByteString.CopyFrom(both.WrapAnew(old.Span));
        var wrap = new WrapAnew { Items = { secret } };
        await _door.Door.Store.ExecuteAsync(new Command { WrapAnew = wrap }, default);
        foreach (WireDoor node in Nodes)
            node.Gate.Masters.Renew(new MasterKeys(KeyOf(1)));
    }
}
