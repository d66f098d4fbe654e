using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Shards.Crypto;
using Predastore.Simulation.Tests.Raft;

namespace Predastore.Simulation.Tests.Replication;

/// <summary>
/// The shards and the keyring of a cluster. A key is the name of the cluster, so one that was not rewrapped shows.
/// </summary>
internal sealed class MemoryBytes(string cluster) : IReplicationKeyring
{
    public const int InlineBytesMax = 40;

    private static readonly ByteString Exported = ByteString.CopyFromUtf8("exported");
    private static readonly ByteString ShardDigest = ByteString.CopyFrom(new byte[16]);

    private readonly Dictionary<ByteString, byte[]> _bodies = [];

    public ByteString Key { get; } = ByteString.CopyFromUtf8(cluster);

    /// <summary>Of the keyring. Two sites share it.</summary>
    public ByteString SealKey { get; set; } = ByteString.CopyFromUtf8(cluster);

    public bool KeyringIsAway { get; set; }

    public byte[] Of(InlineData? inline, ByteString dataId)
    {
        InvariantException.Check(
            inline is null ? dataId.IsEmpty || _bodies.ContainsKey(dataId) : inline.Key.Blob == Key,
            $"a row of {cluster} names bytes of another cluster");
        return inline?.Sealed.ToByteArray() ?? (dataId.IsEmpty ? [] : _bodies[dataId]);
    }

    public InlineData? TrySeal(BucketRow bucket, ReadOnlySpan<byte> body) => body.Length > InlineBytesMax
        ? null
        : new InlineData { Size = (ulong)body.Length, Sealed = ByteString.CopyFrom(body), Key = KeyFor(bucket) };

    /// <summary>The command that commits a body, as the real store fills it in.</summary>
    public Command With(PutVersion put, BucketRow bucket, byte[] body)
    {
        put.Version.Size = (ulong)body.Length;
        if (body.Length > InlineBytesMax)
            put.Version.DataId = (put.Data = Keep(bucket, body)).DataId;
        else if (body.Length > 0)
            put.Version.Inline = TrySeal(bucket, body);
        return new Command { PutVersion = put };
    }

    /// <summary>Likewise for a part.</summary>
    public Command With(PutPart put, BucketRow bucket, byte[] body)
    {
        put.Part.Size = (ulong)body.Length;
        if (body.Length > InlineBytesMax)
            put.Part.DataId = (put.Data = Keep(bucket, body)).DataId;
        else if (body.Length > 0)
            put.Part.Inline = TrySeal(bucket, body);
        return new Command { PutPart = put };
    }

    public Task<InnerSeal> ExportAsync(InnerSeal seal, RemoteRow remote, CancellationToken cancel)
        => Rewrap(seal, SealKey, Exported);

    public Task<InnerSeal> ImportAsync(InnerSeal seal, ReplicationKeyRow key, CancellationToken cancel)
        => Rewrap(seal, Exported, SealKey);

    public Task<InnerKey> OpenAsync(InnerSeal seal, CancellationToken cancel)
        => throw new InvariantException("a link between two Predastores has asked for an inner key");

    private Task<InnerSeal> Rewrap(InnerSeal seal, ByteString from, ByteString to) => KeyringIsAway
        ? Task.FromException<InnerSeal>(new ReplicationException(ReplicationFaultKind.Key, "The key is disabled."))
        : Task.FromResult(new InnerSeal(seal) { Key = seal.Key == from ? to : ByteString.Empty });

    private WrappedKey KeyFor(BucketRow bucket) => new() { BucketId = bucket.Id, Blob = Key };

    private DataRow Keep(BucketRow bucket, byte[] body)
    {
        ByteString id = ByteString.CopyFrom(SHA256.HashData(Encoding.UTF8.GetBytes($"{cluster} {_bodies.Count}")));
        _bodies[id] = body;
        return new DataRow
        {
            DataId = id,
            ObjectHash = id,
            Size = (ulong)body.Length,
            DataShards = 1,
            Placement = { 1 },
            Digests = { ShardDigest },
            Keys = { KeyFor(bucket) },
        };
    }
}
