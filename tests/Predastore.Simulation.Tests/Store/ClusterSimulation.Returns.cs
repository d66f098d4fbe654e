using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Shards.Protocol;
using Predastore.Simulation.Tests.Raft;
using Predastore.Testing.Disk;

namespace Predastore.Simulation.Tests.Store;

/// <content>
/// A replaced disk returns to its node. It holds shards that nobody needs any more, and lacks those that were written since.
/// </content>
internal sealed partial class ClusterSimulation
{
    // The disk of each storage id, and all disks that the cluster ever took, as the log has it.
    private readonly Dictionary<uint, ByteString> _registered = [];
    private readonly HashSet<ByteString> _knownDisks = [];

    // The disk that stood in for it may be whole by now, or half filled.
    private void ReturnDisk(SimHost host, uint id, RemovedDisk old)
    {
        if (TakeOut(host, id) is null)
        {
            if (!_healed)
                Clock.After(500, () => ReturnDisk(host, id, old));
            return;
        }

        Note($"the replaced disk of storage id {id} returns");
        Mend(old.Disk);
        host.Insert(id, old.Disk, old.Uuid);
        foreach ((var kept, byte[] hash) in old.Kept)
            _kept[kept] = hash;
    }

    // From its feature level on, a replaced disk is taken back and healed from the start. Below that level it is refused.
    private void CheckRegistered(RegisterStorage disk, CommandResult result, ulong index)
    {
        bool returns = !_knownDisks.Add(disk.DiskUuid) && _registered[disk.Id] != disk.DiskUuid;
        ResultCode expected = returns && _level < Feature.DiskReturns ? ResultCode.ResultRefused : ResultCode.ResultOk;
        InvariantException.Check(
            result.Code == expected, $"a disk of storage id {disk.Id} got {result.Code} at level {_level}: {result.Message}");
        if (result.Code != ResultCode.ResultOk)
            return;
        StorageRow row = result.Storage;
        InvariantException.Check(
            !returns || (row is { State: not StorageState.StorageNormal, Healed: 0 } && row.Renewed == index),
            $"the replaced disk of storage id {disk.Id} is back and is not healed from the start: {row}");
        InvariantException.Check(
            row.DiskUuid == disk.DiskUuid && !row.FormerUuids.Contains(disk.DiskUuid)
            && (!returns || row.FormerUuids.Contains(_registered[disk.Id])),
            $"storage id {disk.Id} confuses its disk with a former one: {row}");
        _registered[disk.Id] = disk.DiskUuid;
    }

    /// <summary>A disk outside its machine, with the shards that it has acknowledged.</summary>
    private sealed record RemovedDisk(
        MemoryDisk Disk, Guid Uuid, Dictionary<(uint StorageId, ShardKey Shard, Guid Attempt), byte[]> Kept);
}
