using Predastore.Actors.Metadata.Storage;
using Predastore.Shards;
using static Predastore.Actors.Metadata.Apply.CommandResults;

namespace Predastore.Actors.Metadata.Apply;

/// <summary>Registers disks, and changes their states. Foreign, cloned and outdated ones are refused with the reason.</summary>
internal readonly struct DiskCommands(ApplyContext context)
{
    private const int UuidBytes = 16;

    private readonly MetadataWriter _rows = context.Rows;

    public CommandResult Register(RegisterStorage register)
    {
        if (register.DiskUuid.Length != UuidBytes) return Refuse(ResultCode.ResultInvalidArgument, "a disk uuid has 16 bytes");
        string uuid = Convert.ToHexStringLower(register.DiskUuid.Span);
        foreach (StorageRow other in _rows.Storages())
        {
            if (other.Id == register.Id) continue;
            if (other.DiskUuid == register.DiskUuid || other.FormerUuids.Contains(register.DiskUuid))
            {
                return Refuse(ResultCode.ResultRefused,
                    $"disk {uuid} is registered as storage id {other.Id}: the disk of storage id {register.Id} is a copy of it");
            }
        }

        StorageRow? row = _rows.Storage(register.Id);
        if (row is null)
        {
            if (!register.Empty && _rows.Cluster()!.RestoredMs == 0)
                return Refuse(ResultCode.ResultRefused, $"disk {uuid} holds data that storage id {register.Id} never wrote");
            row = new StorageRow
            {
                Id = register.Id,
                Node = register.Node,
                DiskUuid = register.DiskUuid,
                Boots = register.Boots,
                Nonce = register.Nonce,
                Space = register.Space,
            };
            _rows.PutStorage(row);
            return new CommandResult { Storage = row };
        }

        if (row.State == StorageState.StorageRemoved)
            return Refuse(ResultCode.ResultRefused, $"storage id {register.Id} was removed from the cluster: use a new id");
        if (row.DiskUuid.IsEmpty && !row.FormerUuids.Contains(register.DiskUuid)) row.DiskUuid = register.DiskUuid;
        if (row.DiskUuid == register.DiskUuid) return Return(row, register);

        if (row.FormerUuids.Contains(register.DiskUuid))
        {
            // After a restore the row waits for its restored disk. A former one must not take that place.
            if (_rows.FeatureLevel >= Feature.DiskReturns && register.Node == row.Node && !row.DiskUuid.IsEmpty)
                return TakeBack(row, register);
            return Refuse(ResultCode.ResultRefused,
                $"disk {uuid} was replaced as storage id {register.Id}: the node started with an empty disk in its place, "
                + "which has its shards by now or gets them; "
                + "to use this one, move its files aside until all objects are healed");
        }

        if (!register.Empty)
        {
            // A restore forgets the disks, and takes an empty one for each. The real one must still be able to return.
            if (_rows.FeatureLevel >= Feature.Recoveries && register.Node == row.Node
                && HoldRows.Read(_rows).Shards == HoldRows.Restored)
                return TakeBack(row, register);
            return Refuse(ResultCode.ResultRefused,
                $"disk {uuid} is not the disk of storage id {register.Id} and is not empty: "
                + "mount the right disk, or move these files aside and keep them until all objects are healed");
        }

        if (!register.Replaces && ReplacementRefusal(row) is { } refusal) return refusal;
        row.FormerUuids.Add(row.DiskUuid);
        row.DiskUuid = register.DiskUuid;
        row.Space = register.Space;
        row.Node = register.Node;
        (row.Boots, row.Nonce) = (register.Boots, register.Nonce);

        // A draining id stays so: what it held is rebuilt elsewhere, not here.
        Renew(row, row.State == StorageState.StorageNormal ? StorageState.StorageHealing : row.State);
        _rows.PutStorage(row);
        return new CommandResult { Storage = row };
    }

    // A replaced disk lacks what was written since, like an older copy. The disk that stood in for it counts as replaced from now
    // on.
    private CommandResult TakeBack(StorageRow row, RegisterStorage register)
    {
        if (register.Empty && !register.Replaces && ReplacementRefusal(row) is { } refusal) return refusal;
        row.FormerUuids.Remove(register.DiskUuid);
        row.FormerUuids.Add(row.DiskUuid);
        (row.DiskUuid, row.Boots, row.Nonce) = (register.DiskUuid, register.Boots, register.Nonce);
        if (!Planted.Has(PlantedBug.ReturnedDiskNotHealed))
            Renew(row, row.State == StorageState.StorageNormal ? StorageState.StorageHealing : row.State);
        _rows.PutStorage(row);
        string message = $"the replaced disk of storage id {row.Id} is back: what it lacks is rebuilt";
        return new CommandResult { Storage = row, Message = message };
    }

    // The disk it was: with what it held, without it, or with what it held some time ago.
    private CommandResult Return(StorageRow row, RegisterStorage register)
    {
        bool older = register.Boots < row.Boots || (register.Boots == row.Boots && register.Nonce != row.Nonce);
        string message = older
            ? $"the disk of storage id {row.Id} is an older copy, {register.Boots} where {row.Boots} is recorded: "
                + "what it lacks is rebuilt"
            : "";
        bool lacking = (register.Empty || older)
            && row.State is StorageState.StorageNormal or StorageState.StorageHealing && _rows.StorageUse(row.Id) > 0;
        if (lacking) Renew(row, StorageState.StorageHealing);
        row.Node = register.Node;
        row.Space = register.Space ?? row.Space;
        // Continue the copy's count above the recorded one. From now on the original disk counts as the older one.
        (row.Boots, row.Nonce) = (older ? row.Boots + 1 : register.Boots, register.Nonce);
        _rows.PutStorage(row);
        return new CommandResult { Storage = row, Message = message };
    }

    // Forget which partitions were complete, because the disk may lack shards in all of them now.
    private void Renew(StorageRow row, StorageState state) => (row.State, row.Healed, row.Renewed) = (state, 0, context.Index);

    // The empty mount point of an unmounted disk looks like a new disk. Up to M of them only cost a heal. With one more, objects
    // could not be read any more, although no byte is lost.
    private CommandResult? ReplacementRefusal(StorageRow row)
    {
        uint parity = _rows.Ring(_rows.Cluster()!.Epoch)!.ParityShards;
        int healing = _rows.Storages().Count(other => other.Id != row.Id && other.State == StorageState.StorageHealing);
        return healing < parity || _rows.StorageUse(row.Id) == 0
            ? null
            : Refuse(ResultCode.ResultRefused,
                $"it is empty, storage id {row.Id} holds shards on another disk, and parity cannot make up for one more: "
                + $"mount the disk, or start the node with --new-disk {row.Id} if it is lost. "
                + $"A node that runs takes it after 's3d admin storage renew --id {row.Id}'");
    }

    /// <summary>Changes the states with the ring. A disk that is in it and leaving would keep others from leaving.</summary>
    public void Follow(RingRow before, RingRow ring)
    {
        foreach (StorageRow row in _rows.Storages())
        {
            bool isMember = ring.Members.Any(member => member.StorageId == row.Id);
            bool wasMember = before.Members.Any(member => member.StorageId == row.Id);
            if (isMember && row.State == StorageState.StorageDraining)
                Renew(row, StorageState.StorageHealing);
            else if (!isMember && wasMember && row.State is StorageState.StorageNormal or StorageState.StorageHealing)
                Renew(row, StorageState.StorageDraining);
            else
                continue;
            _rows.PutStorage(row);
        }
    }

    public CommandResult Remove(RemoveStorage remove)
    {
        StorageRow? row = _rows.Storage(remove.Id);
        if (row is null) return Refuse(ResultCode.ResultNotFound, $"storage id {remove.Id} is not registered");
        if (row.DiskUuid != remove.DiskUuid)
            return Refuse(ResultCode.ResultConflict, $"storage id {remove.Id} has another disk by now");
        if (row.State == StorageState.StorageRemoved) return new CommandResult { Storage = row };
        if (RemovalRefusal(row) is { } refusal) return refusal;
        Renew(row, StorageState.StorageRemoved);
        _rows.PutStorage(row);
        return new CommandResult { Storage = row };
    }

    public CommandResult Set(SetMaintenance set)
    {
        List<StorageRow> disks = _rows.Storages()
            .FindAll(row => row.Node == set.Node && row.State != StorageState.StorageRemoved);
        if (disks.Count == 0) return Refuse(ResultCode.ResultNotFound, $"node {set.Node} has no disks");
        foreach (StorageRow row in disks)
        {
            row.MaintenanceUntilMs = set.UntilMs;
            _rows.PutStorage(row);
        }

        return Ok();
    }

    public CommandResult Healed(HealedPartition healed)
    {
        StorageRow? row = _rows.Storage(healed.StorageId);
        if (row is null || healed.Partition >= KeySchema.Partitions) return Refuse(ResultCode.ResultNotFound);
        if (row.Renewed != healed.Renewed || row.State != StorageState.StorageHealing)
            return Refuse(ResultCode.ResultConflict, $"storage id {row.Id} was renewed meanwhile, or is not healing");
        row.Healed |= 1UL << (int)healed.Partition;
        if (row.Healed == ulong.MaxValue) row.State = StorageState.StorageNormal;
        _rows.PutStorage(row);
        return new CommandResult { Storage = row };
    }

    // A gate with an older ring could still choose this disk, and its data would lose a shard without anybody noticing.
    private CommandResult? RemovalRefusal(StorageRow row)
    {
        ClusterRow cluster = _rows.Cluster()!;
        if (_rows.Ring(cluster.Epoch)!.Members.Any(m => m.StorageId == row.Id))
            return Refuse(ResultCode.ResultConflict, $"storage id {row.Id} is in the ring");
        if (_rows.StorageUse(row.Id) is var use and > 0)
            return Refuse(ResultCode.ResultConflict, $"{use} data rows still name storage id {row.Id}");
        SessionRow? behind = _rows.Sessions().Find(s => !s.Closed && s.Epoch < cluster.Epoch);
        return behind is null ? null : Refuse(ResultCode.ResultConflict,
            $"session {behind.Id} of node {behind.Node} still places by ring epoch {behind.Epoch}");
    }
}
