using System.Buffers.Binary;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Shards.Crypto;
using Predastore.Shards.Protocol;
using Predastore.Shards.Segments;
using Predastore.Simulation.Tests.Raft;

namespace Predastore.Simulation.Tests.Store.Recovery;

/// <summary>
/// Checks that the store never destroys the last copy of an acknowledged write. It looks only at the disks, so it also protects
/// writes that the current metadata has forgotten.
/// </summary>
internal sealed class LastCopyLedger(RecoverySimulation store)
{
    private static readonly KnownLimit RemovedDisk = new("removed-disk"), ReleasedShards = new("released-shards");
    private static readonly KnownLimit Reencoded = new("re-encoded-since-backup");

    private readonly Dictionary<uint, HashSet<(ShardKey Shard, UInt128 Digest)>> _disks = [];
    private readonly Dictionary<string, List<DataRow>> _byEtag = [];
    private readonly Dictionary<ByteString, List<DataRow>> _byDataId = [];
    private readonly List<AcknowledgedWrite> _writes = [];

    /// <summary>The writes that the current metadata must know.</summary>
    public List<AcknowledgedWrite> Known { get; set; } = [];

    public int Count => _writes.Count;

    public int ShardCount => _disks.Values.Sum(disk => disk.Count);

    public bool MustKeep(AcknowledgedWrite write) => store.TrueTimeMs < write.KeepUntilMs;

    public AcknowledgedWrite Acknowledge(string bucket, VersionRow version, long writtenMs)
    {
        var write = new AcknowledgedWrite(bucket, version, writtenMs) { Encodings = _byEtag.GetValueOrDefault(version.Etag, []) };
        _writes.Add(write);
        Known.Add(write);
        return write;
    }

    /// <summary>Learns from a successful command which shards hold a write.</summary>
    public void Observe(Command command)
    {
        if (command.PutVersion is { Data: { } data, Version.Etag: var etag } && _byEtag.TryAdd(etag, [data]))
            _byDataId.TryAdd(data.DataId, _byEtag[etag]);
        if (command.ReplaceData is { } replace && _byDataId.TryGetValue(replace.DataId, out List<DataRow>? encodings)
            && !encodings.Contains(replace.Data))
            encodings.Add(replace.Data);
    }

    /// <summary>A disk serves the newest shard of a name, so other bytes under that name would hide an object.</summary>
    public void AddShard(uint storageId, ShardKey shard, UInt128 digest)
    {
        if (_disks[storageId].Any(other => other.Shard == shard && other.Digest != digest))
            store.Fail(new InvariantException($"disk {storageId} got other bytes under the name of {shard.ObjectHash}"));
        _disks[storageId].Add((shard, digest));
    }

    /// <summary>Checks all writes after a disk was opened or has deleted shards.</summary>
    public void Check(uint storageId, SegmentStore disk)
    {
        _disks[storageId] = [.. ClusterSimulation.AllOf(disk).Select(row => (row.Key, row.Digest))];
        if (_writes.Find(write => MustKeep(write) && IsLost(write)) is { } lost)
            store.Fail(new InvariantException($"disk {storageId} has destroyed the last copy of {lost}"));
    }

    /// <summary>An operator takes a disk away, and with it the writes that had no redundancy left.</summary>
    public void RemoveDisk(uint storageId)
    {
        _disks.Remove(storageId);
        GiveUp(RemovedDisk, IsLost);
    }

    /// <summary>An administrator gives up the shards that the current metadata does not refer to.</summary>
    public void Release() => GiveUp(ReleasedShards, write => write.Encodings.Exists(
        encoding => encoding.ObjectHash != CurrentEncoding(write)?.ObjectHash && IsStored(encoding)));

    /// <summary>True if the write was re-encoded, and only other metadata than the current one knows the new shards.</summary>
    public bool NeedsOtherMetadata(AcknowledgedWrite write)
        => Reencoded.Allows(write.Encodings.Count > 1 && CurrentEncoding(write) is { } encoding && !IsStored(encoding));

    private DataRow? CurrentEncoding(AcknowledgedWrite write) => store.Peek(new Query { GetVersion = write.Request }).Data;

    private void GiveUp(KnownLimit limit, Predicate<AcknowledgedWrite> which)
        => _writes.FindAll(write => limit.Allows(MustKeep(write) && which(write))).ForEach(write => write.KeepUntilMs = 0);

    private bool IsLost(AcknowledgedWrite write) => write.Encodings.Count > 0 && !write.Encodings.Exists(IsStored);

    private bool IsStored(DataRow row) => row.Digests
        .Select((digest, shard) => (
            new ShardKey(new ObjectHash(row.ObjectHash.Span), (uint)shard), BinaryPrimitives.ReadUInt128BigEndian(digest.Span)))
        .Count(shard => _disks.Values.Any(disk => disk.Contains(shard))) >= row.DataShards;
}
