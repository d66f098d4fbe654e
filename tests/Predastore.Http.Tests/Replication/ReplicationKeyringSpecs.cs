using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Http.Replication;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Tests.Replication;

public sealed class ReplicationKeyringSpecs
{
    [Fact]
    public async Task Inner_key_should_reach_another_keyring_and_only_with_the_secret_of_the_replication_key()
    {
        await using ReplicationGateway source = await ReplicationGateway.StartAsync(),
        target = await ReplicationGateway.StartAsync();
        ReplicationKeyring here = new(source.Door.Gate.Keyring, source.Door.Gate.Masters);
        ReplicationKeyring there = new(target.Door.Gate.Keyring, target.Door.Gate.Masters);
        using var inner = InnerKey.Generate();
        var seal = new InnerSeal { Kind = InnerSealKind.InnerSealKms, KeyId = "alias/aws/s3" };
        seal.Context = ByteString.CopyFromUtf8("{}");
        seal.Key = ByteString.CopyFrom(await source.Door.Gate.Keyring.WrapAsync("aws/s3", inner, seal.Context.Memory, default));
        var key = new ReplicationKeyRow { Secret = target.Wrap(ReplicationGateway.Buckets.Secret) };

        InnerSeal sent = await here.ExportAsync(seal, source.Remote(ReplicationGateway.Buckets), default);
        using InnerKey arrived = await there.OpenAsync(await there.ImportAsync(sent, key, default), default);
        Assert.Equal(inner.ETagOf(new byte[16]), arrived.ETagOf(new byte[16]));

        (InnerSeal Seal, ReplicationKeyRow Key)[] refused =
        [
            (sent, new ReplicationKeyRow { Secret = target.Wrap(ReplicationGateway.Site.Secret) }),
            (new InnerSeal(sent) { Context = ByteString.Empty }, key),
            (new InnerSeal(sent) { Key = ByteString.Empty }, key),
            (new InnerSeal(sent) { KeyId = "missing" }, key),
        ];
        foreach ((InnerSeal bad, ReplicationKeyRow with) in refused)
        {
            ReplicationException error = await Assert.ThrowsAsync<ReplicationException>(
                () => there.ImportAsync(bad, with, default));
            Assert.Equal(ReplicationFaultKind.Key, error.Error.Fault);
        }
    }
}
