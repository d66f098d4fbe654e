using System.Text;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Http.Tests.Door;
using Predastore.Http.Tests.Replication.S3;

namespace Predastore.Http.Tests.Replication;

/// <summary>A deep comparison of a replica whose bytes the target can read, but which differ from those of the source.</summary>
public sealed class DifferingBytesSpecs
{
    [Theory]
    [InlineData("right", "wrong", true, "right", FindingKind.FindingMissing)]
    [InlineData("right", "wrong", false, "wrong", FindingKind.FindingDamaged)]
    [InlineData("wrong", "right", true, "right", FindingKind.FindingDamaged)]
    [InlineData("other", "wrong", true, "wrong", FindingKind.FindingDamaged)]
    public async Task Repair_should_replace_only_wrong_bytes_with_those_of_the_etag(
        string here, string there, bool repairs, string after, FindingKind kind)
    {
        using ModelStore source = new(), target = new();
        var key = new ReplicationKeyRow { Id = "LINK-00000000000000000001", Name = "a", Buckets = { "*" }, Deletes = true };
        await target.ExecuteAsync(new Command { PutLinkKey = key }, default);
        var head =
            new ReplicationHeader { KeyId = key.Id, Source = "a", Target = "b", Origin = 77, ClusterId = ByteString.CopyFrom(1) };
        (BucketRow bucket, VersionRow row) = await PutAsync(source, here, null, null);
        await PutAsync(target, there, row, head);
        var receiving = new SendingStore(target)
        {
            Replace = async bytes =>
            {
                byte[] all = new byte[there.Length];
                await bytes.ReadExactlyAsync(all);
                all.CopyTo(target.Stored.Single(), 0);
                return new CommandResult();
            },
        };
        var peer = new PeerTarget(new SendingStore(source), new Peer(new ReplicationReceiver(receiving, null!), key), null!);
        var range = new ReplicatedRange(ByteString.Empty, ByteString.Empty, [new BacklogVersion { Version = row }], Deep: true);

        ComparisonResult compared = await peer.CompareAsync(
            new ReplicationView(new ReplicationStreamRow(), bucket, new RemoteRow(), head, 0), range with { Repair = repairs },
            default);

        Assert.Equal((after, kind), (Encoding.UTF8.GetString(target.Stored.Single()), Assert.Single(compared.Findings).Kind));
    }

    // The ETag is always that of the text "right". With a head, the version is a replica.
    private static async Task<(BucketRow, VersionRow)> PutAsync(
        ModelStore store, string text, VersionRow? row, ReplicationHeader? head)
    {
        var create = new Command { CreateBucket = new CreateBucket { Name = "b", Owner = "me" } };
        BucketRow bucket = (await store.ExecuteAsync(create, default)).Bucket;
        if (head is not null)
            await store.ExecuteAsync(new Command { MergeOffer = new LinkOffer { Head = head } }, default);
        var put = new PutVersion { Bucket = "b", BucketId = bucket.Id, Merge = head is not null, Link = head };
        put.Version = row?.Clone() ?? new VersionRow { Key = "k", Etag = ModelS3TargetStore.EtagOf("right"u8.ToArray()) };
        using var bytes = new MemoryStream(Encoding.UTF8.GetBytes(text));
        CommandResult result = await store.PutAsync(await store.StageAsync(bucket, bytes, text.Length, default), put, default);
        Assert.True(result.Code == ResultCode.ResultOk, $"{result}");
        return (bucket, result.Version);
    }

    private sealed class Peer(ReplicationReceiver receiver, ReplicationKeyRow key) : IReplicationPeer
    {
        public Task<ReplicationResponse> CallAsync(ReplicationRequest request, Stream? body, CancellationToken cancel)
            => receiver.HandleAsync(key, request.Clone(), body ?? Stream.Null, cancel);
    }
}
