using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards;
using static Predastore.Actors.Metadata.Apply.CommandResults;
using static Predastore.Actors.Metadata.Apply.RowRules;

namespace Predastore.Actors.Metadata.Apply;

/// <content>Data rows: new writes, references, placements and the heal queue.</content>
internal sealed partial class CommandApplier
{
    private const int HashBytes = 32;

    /// <summary>Null if the row may be committed as a new write; else why not.</summary>
    private CommandResult? CheckNewData(DataRow data)
    {
        uint shards = data.DataShards + data.ParityShards;
        if (data.ObjectHash.Length != HashBytes) return Refuse(ResultCode.ResultInvalidArgument, "an object hash has 32 bytes");
        if (data.DataShards == 0 || shards > ClusterCommands.ShardsMax) return Refuse(ResultCode.ResultInvalidArgument, "number of shards");
        if (data.Placement.Count != shards || data.Digests.Count != shards)
            return Refuse(ResultCode.ResultInvalidArgument, "placement and digests need one entry for each shard");
        if (!data.Shape.IsEmpty) return Refuse(ResultCode.ResultInvalidArgument, "a new write has no shape");
        if (data.IsCompressed != (data.StoredSize > 0))
            return Refuse(ResultCode.ResultInvalidArgument, "only compressed data has a stored size");
        if (HasRepeats(data.Placement))
            return Refuse(ResultCode.ResultInvalidArgument, "two shards on one storage id");

        // The orphan rule rests on this: below low or in a closed session nothing is committed any more.
        if (data.WriteId != _command.WriteId && Sessions.Refusal(data.WriteId) is { } refusal) return refusal;

        // The hash follows from the write id, and a command is applied only once under its write id.
        bool isFirstUse = data.WriteId != 0 && data.WriteId == _command.WriteId && _context.HasFeature(Feature.LeanRows);
        if (!isFirstUse && (_rows.DataByHash(data.ObjectHash) is not null || _rows.GarbageByHash(data.ObjectHash) is not null))
            return Refuse(ResultCode.ResultInvalidArgument, "this object hash was committed before");
        if (Unhealed(data) is { } unhealed && unhealed.Count > data.Missing.Count && unhealed.Count > data.ParityShards)
            return Refuse(ResultCode.ResultStalePlacement, "disks were replaced while the shards were written");
        return StalePlacement(data.Placement) ?? OutdatedRedundancy(data);
    }

    // The shards of a new write that need healing; null if there are none. One that went to a disk just before its replacement
    // is gone, and the scan that fills the new disk may have passed this row's place already. A draining disk keeps its shards.
    private List<uint>? Unhealed(DataRow data)
    {
        List<uint>? shards = null;
        for (int shard = 0; shard < data.Placement.Count; shard++)
        {
            if (data.Missing.Contains((uint)shard) || (data.HasRenewedSeen
                && _rows.StateOfDisk(data.Placement[shard]) is { State: not StorageState.StorageDraining } disk
                && disk.Renewed > data.RenewedSeen))
                (shards ??= []).Add((uint)shard);
        }

        return shards;
    }

    // Also counts the row under its shape.
    private HealRow? HealOfNew(DataRow data, string reason, bool narrow)
    {
        List<uint>? shards = Unhealed(data);
        data.ClearRenewedSeen();
        HealRow? heal = shards is null && !narrow
            ? null
            : new() { DataId = data.DataId, Reason = reason, QueuedMs = TimeMs, Rewrite = narrow, Shards = { shards ?? [] } };
        Assess(data, heal);
        return heal;
    }

    // The gateway has not learned the current ring, which may promise more than the one that it has used.
    private CommandResult? OutdatedRedundancy(DataRow data)
    {
        ulong epoch = _rows.SharedCluster!.Epoch;
        if (_command.Fence is null || data.Epoch >= epoch || _rows.Ring(epoch) is not { ParityShards: > 0 } ring)
            return null;
        long[] hosts =
            [.. data.Placement.Where((_, shard) => !data.Missing.Contains((uint)shard)).Select(id => _rows.Caches.Hosts.Of(_rows, id))];
        bool hasSeveralHosts = ring.Members.DistinctBy(disk => (disk.Zone, disk.Host)).Skip(1).Any();
        int lost = hasSeveralHosts ? hosts.CountBy(host => host).Select(host => host.Value).DefaultIfEmpty().Max() : 1;
        return hosts.Length - lost < data.DataShards
            ? Refuse(ResultCode.ResultStalePlacement, $"the shards of ring {data.Epoch} survive less than ring {epoch} promises")
            : null;
    }

    private static bool HasRepeats(IReadOnlyList<uint> placement)
    {
        Span<uint> seen = stackalloc uint[placement.Count];
        for (int shard = 0; shard < seen.Length; shard++)
        {
            if (seen[..shard].Contains(seen[shard] = placement[shard]))
                return true;
        }

        return false;
    }

    private CommandResult? StalePlacement(IReadOnlyList<uint> placement)
    {
        for (int shard = 0; shard < placement.Count; shard++)
        {
            if (_rows.IsRemoved(placement[shard]))
                return Refuse(ResultCode.ResultStalePlacement, $"storage id {placement[shard]} was removed");
        }

        return null;
    }

    /// <summary>Stores a checked new write with one reference and queues what is missing of it.</summary>
    private void AddData(DataRow data, IReadOnlyList<uint> missing, bool narrow)
    {
        data.DataId = data.ObjectHash;
        data.References = 1;
        data.Generation = 1;
        data.Staged = null;
        if (_context.HasFeature(Feature.Pins)) data.Written = _index;
        if (missing.Count + data.Missing.Count > 0)
            Assign(data.Missing, Indexes(missing.Concat(data.Missing), data.Placement.Count));
        HealRow? heal = HealOfNew(data, "write", narrow);
        _rows.PutData(data);
        _rows.CountUse(data.Placement, add: true);
        _rows.Counters().DataRows++;
        _rows.Counters().Bytes += data.Size;
        _rows.Counters().SavedBytes += data.SavedBytes;
        if (heal is not null) _rows.SetHeal(data.DataId, heal);
    }

    private static List<uint> Indexes(IEnumerable<uint> shards, int count) =>
        [.. shards.Where(s => s < count).Distinct().Order()];

    private void Reference(DataRow data)
    {
        if (!Planted.Has(PlantedBug.CopyNotCounted)) data.References++;
        _context.Rewind.OnSharingChanged(data.DataId);
        _rows.NoteReference(data.DataId);
        _rows.PutData(data);
    }

    /// <summary>Drops a reference; the last one turns the row into garbage of this log index.</summary>
    private void Dereference(ByteString dataId)
    {
        if (_rows.Data(dataId) is not { } data) return;
        if (data.References > 1)
        {
            data.References--;
            _rows.NoteReference(dataId);
            _context.Rewind.OnSharingChanged(dataId);
            _rows.PutData(data);
            return;
        }

        data.References = 0;
        _rows.SetShape(data, ByteString.Empty);
        _rows.Delete(KeySchema.Data(dataId.Span));
        if (data.ObjectHash != data.DataId) _rows.Delete(KeySchema.Alias(data.ObjectHash.Span));
        _rows.SetHeal(dataId, null);
        _rows.CountUse(data.Placement, add: false);
        _rows.Counters().DataRows--;
        _rows.Counters().Bytes -= data.Size;
        _rows.Counters().SavedBytes -= data.SavedBytes;
        _rows.AddGarbage(new GarbageRow { Index = _index, Id = dataId, Data = data });
    }

    private CommandResult Place(PlaceMany many)
    {
        var result = new CommandResult();
        foreach (PlaceShards place in many.Rows)
        {
            bool renewed = place.Places.Any(shard => _rows.Storage(shard.StorageId)?.Renewed > many.Since);
            result.Placed.Add(renewed ? ResultCode.ResultConflict : Place(place).Code);
        }

        return result;
    }

    private CommandResult Place(PlaceShards place)
    {
        if (_rows.Data(place.DataId) is not { } data) return Refuse(ResultCode.ResultNotFound);
        if (data.Generation != place.Generation && !Planted.Has(PlantedBug.GenerationIgnored)) return Refuse(ResultCode.ResultConflict);
        uint[] placement = [.. data.Placement];
        foreach (ShardPlace shard in place.Places)
        {
            if (shard.Shard >= placement.Length) return Refuse(ResultCode.ResultInvalidArgument, "shard index");
            placement[shard.Shard] = shard.StorageId;
        }

        if (HasRepeats(placement))
            return Refuse(ResultCode.ResultInvalidArgument, "two shards on one storage id");
        if (StalePlacement([.. place.Places.Select(p => p.StorageId)]) is { } stale) return stale;

        if (!data.Placement.SequenceEqual(placement)) data.Placed = _index;
        if (place.Epoch > data.Epoch) data.Epoch = place.Epoch;
        _rows.CountUse(data.Placement, add: false);
        _rows.CountUse(placement, add: true);
        Assign(data.Placement, placement);
        HashSet<uint> placed = [.. place.Places.Select(p => p.Shard)];
        Assign(data.Missing, data.Missing.Where(s => !placed.Contains(s)).ToList());
        data.Generation++;
        HealRow? heal = _rows.Heal(place.DataId);
        if (heal is not null)
        {
            Assign(heal.Shards, heal.Shards.Where(s => !placed.Contains(s)).ToList());
            if (heal.Shards.Count <= data.ParityShards) (heal.LostIndex, heal.GivenUp) = (0, false);
            _rows.SetHeal(place.DataId, heal.Shards.Count == 0 && !heal.Rewrite ? null : heal);
        }

        Assess(data, heal);
        _rows.PutData(data);
        return new CommandResult { Data = data };
    }

    private CommandResult Replace(ReplaceData replace)
    {
        if (_rows.Data(replace.DataId) is not { } old) return Refuse(ResultCode.ResultNotFound);
        if (old.Generation != replace.Generation) return Refuse(ResultCode.ResultConflict);
        if (replace.Data is not { } data || data.Size != old.Size) return Refuse(ResultCode.ResultInvalidArgument, "data");
        if (CheckNewData(data) is { } wrong) return wrong;

        // A copy into another bucket since the rewrite began would be left without a key. A bucket that is gone needs none.
        if (!DataKeys.TryComplete(_rows, old, data))
            return Refuse(ResultCode.ResultConflict, "a bucket refers to the data whose key does not wrap the new data key");
        if (replace.Conversion != 0 && CompressionCommands.Admit(_rows, replace, old) is { } refusal) return refusal;

        // The mark also protects SSE-KMS data from conversions, and may be newer than the row that the writer has read.
        if (old.Codec == DataCodec.CodecIncompressible && !data.IsCompressed) data.Codec = old.Codec;

        if (old.ObjectHash != old.DataId) _rows.Delete(KeySchema.Alias(old.ObjectHash.Span));
        _rows.SetShape(old, ByteString.Empty);
        (old.Staged, data.Staged) = (null, null);
        _rows.AddGarbage(new GarbageRow { Index = _index, Id = old.DataId, Data = old });
        _rows.CountUse(old.Placement, add: false);
        data.DataId = old.DataId;
        data.References = old.References;
        data.Generation = old.Generation + 1;
        if (_context.HasFeature(Feature.Pins)) data.Written = _index;
        Assign(data.Missing, Indexes([.. data.Missing], data.Placement.Count));
        HealRow? heal = HealOfNew(data, "rewrite", narrow: false);
        _rows.PutData(data);
        _rows.PutRaw(KeySchema.Alias(data.ObjectHash.Span), data.DataId.ToByteArray());
        _rows.CountUse(data.Placement, add: true);
        _rows.Counters().SavedBytes += data.SavedBytes - old.SavedBytes;
        if (data.SavedBytes != old.SavedBytes) _context.Rewind.OnSharingChanged(data.DataId);
        _rows.SetHeal(data.DataId, heal);
        return new CommandResult { Data = data };
    }

    private CommandResult Queue(QueueHeal queue)
    {
        if (_rows.Data(queue.DataId) is not { } data) return Refuse(ResultCode.ResultNotFound);
        List<uint> wanted = [];
        foreach (ShardPlace place in queue.Places)
        {
            bool named = place.Shard < data.Placement.Count && data.Placement[(int)place.Shard] == place.StorageId;
            if (named || data.Missing.Contains(place.Shard)) wanted.Add(place.Shard);
        }

        if (wanted.Count == 0) return Refuse(ResultCode.ResultConflict, "the row does not name these places any more");
        HealRow heal = _rows.Heal(queue.DataId)
            ?? new HealRow { DataId = queue.DataId, Reason = queue.Reason, QueuedMs = TimeMs };
        Assign(heal.Shards, Indexes([.. heal.Shards, .. wanted], data.Placement.Count));
        StoreHeal(data, heal);
        return Ok();
    }

    public void StoreHeal(DataRow data, HealRow heal)
    {
        _rows.SetHeal(data.DataId, heal);
        if (Assess(data, heal)) _rows.PutData(data);
    }
}
