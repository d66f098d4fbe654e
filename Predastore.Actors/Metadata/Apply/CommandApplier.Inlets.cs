using Predastore.Actors.Metadata.Storage;
using Predastore.Shards;

namespace Predastore.Actors.Metadata.Apply;

/// <content>
/// Link keys, and what keeps a late request from undoing a newer one. A deletion leaves a grave with the sender's log index. The
/// grave goes once the floor has passed it, because all offers from before are refused then. No timer decides.
/// </content>
internal sealed partial class CommandApplier
{
    private const int LinkKeysMax = 256;
    private const int FormerOriginsMax = 8;
    private const int TombstonesSweptMax = 2000;

    private CommandResult Put(ReplicationKeyRow key)
    {
        if (!ReplicationKeyRow.IsId(key.Id) || key.Name.Length == 0)
            return Refuse(ResultCode.ResultInvalidArgument, "A link key needs an id and a name.");
        List<ReplicationKeyRow> others = _rows.ReplicationKeyring().FindAll(one => one.Id != key.Id);
        if (others.Exists(one => one.Name == key.Name))
            return Refuse(ResultCode.ResultTaken, $"Another key has the name {key.Name}.");
        if (others.Count >= LinkKeysMax)
            return Refuse(ResultCode.ResultInvalidState, $"A cluster has at most {LinkKeysMax} link keys. Revoke one first.");
        if (HeedWrapping([key.Secret]) is { } retired)
            return retired;
        key.CreatedMs = _rows.LinkKey(key.Id)?.CreatedMs ?? TimeMs;
        _rows.Put(KeySchema.LinkKey(key.Id), key);
        return Ok();
    }

    private CommandResult Remove(RemoveLinkKey remove)
    {
        if (_rows.LinkKey(remove.Id) is null)
            return Refuse(ResultCode.ResultNotFound);
        _rows.InboundStreams().FindAll(inlet => inlet.KeyId == remove.Id).ForEach(ForgetInlet);
        HistoryChain.ForgetSources(_rows, remove.Id);
        _rows.Delete(KeySchema.LinkKey(remove.Id));
        return Ok();
    }

    private void ForgetInlet(InboundStreamRow inlet)
    {
        SweepTombstones(inlet, ulong.MaxValue, int.MaxValue);
        _rows.Delete(KeySchema.Inlet(inlet.BucketId, inlet.KeyId, inlet.Source));
    }

    // The caller stores the inlet.
    private InboundStreamRow Hear(BucketRow bucket, ReplicationHeader head)
    {
        InboundStreamRow? inlet = _rows.Inlet(bucket.Id, head);
        if (inlet is null)
        {
            inlet = new InboundStreamRow { Id = ++_rows.Counters().LastLink, Bucket = bucket.Name, BucketId = bucket.Id };
            (inlet.KeyId, inlet.Source, inlet.Origin) = (head.KeyId, head.Source, head.Origin);
            if (!bucket.HasInboundStreams)
                ChangeBucket(bucket, () => bucket.HasInboundStreams = true);
        }
        else if (inlet.Origin != head.Origin)
        {
            // The sender was restored, and its log indexes are those of another history.
            Assign(inlet.FormerOrigins, [.. inlet.FormerOrigins.TakeLast(FormerOriginsMax - 1), inlet.Origin]);
            SweepTombstones(inlet, ulong.MaxValue, int.MaxValue);
            (inlet.Origin, inlet.LowWaterMark) = (head.Origin, 0);
        }

        if (head.ReadIndex < inlet.LowWaterMark)
            return inlet;
        (inlet.ClusterId, inlet.HeardMs, inlet.LowWaterMark) = (head.ClusterId, TimeMs, Math.Max(inlet.LowWaterMark, head.LowWaterMark));

        if (!head.Site && HasTargetClaims)
            inlet.SourceUid = head.Uid;

        // Only then does the sender know what this target has.
        if (_rows.MarkOf(bucket).Equals(head.Peer))
            inlet.UntilMs = head.UntilMs;
        SweepTombstones(inlet, inlet.LowWaterMark, TombstonesSweptMax);
        return inlet;
    }

    private bool IsStale(InboundStreamRow inlet, ReplicationHeader head, VersionRow row) => !Planted.Has(PlantedBug.NoFloor)
        && (head.ReadIndex < inlet.LowWaterMark || (inlet.InboundTombstones > 0 && head.ReadIndex < _rows.Grave(GraveOf(inlet, row))));

    // A version that comes back into its slot takes the grave along, so that a late copy of the deletion does not remove it.
    private void Mourn(InboundStreamRow inlet, ReplicationHeader head, VersionRow row, bool isDeletion)
    {
        byte[] key = GraveOf(inlet, row);
        ulong? before = inlet.InboundTombstones > 0 ? _rows.Grave(key) : null;
        if (before >= head.ReadIndex || (before is null && !isDeletion) || Planted.Has(PlantedBug.NoGrave))
            return;
        inlet.InboundTombstonesFrom = inlet.InboundTombstones > 0 ? Math.Min(inlet.InboundTombstonesFrom, head.ReadIndex) : head.ReadIndex;
        if (before is { } index)
            _rows.Delete(KeySchema.InboundTombstoneInOrder(inlet.Id, index, key));
        else
            inlet.InboundTombstones++;
        _rows.PutRaw(key, KeySchema.BytesOf(head.ReadIndex));
        _rows.PutRaw(KeySchema.InboundTombstoneInOrder(inlet.Id, head.ReadIndex, key), key);
    }

    private void SweepTombstones(InboundStreamRow inlet, ulong below, int limit)
    {
        if (inlet.InboundTombstones == 0 || inlet.InboundTombstonesFrom >= below || Planted.Has(PlantedBug.GravesKept))
            return;
        const byte Table = KeySchema.InboundTombstoneIndexTable;
        foreach ((byte[] key, byte[] grave) in _rows.Page(
            KeySchema.OfLink(Table, inlet.Id), KeySchema.Numbered(Table, inlet.Id, inlet.InboundTombstonesFrom), limit))
        {
            if ((inlet.InboundTombstonesFrom = KeySchema.NumberIn(key)) >= below && below != ulong.MaxValue)
                return;
            _rows.Delete(key);
            _rows.Delete(grave);
            inlet.InboundTombstones--;
        }
    }

    private static byte[] GraveOf(InboundStreamRow inlet, VersionRow row)
        => KeySchema.Slot(KeySchema.InboundTombstoneTable, inlet.Id, row.Key, row.Slot);
}
