using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Shards.Codec;

namespace Predastore.Actors.Replication;

/// <summary>Offers due rows to another Predastore, and sends the bytes that it asks for. For one use.</summary>
internal sealed class PeerDelivery(IReplicationStore store, IReplicationPeer peer, IReplicationKeyring keys, ReplicationView view, CancellationToken cancel)
{
    private const int ReadsAtOnce = 8;

    private readonly List<AcknowledgedEntry> _settled = [];
    private PeerMark? _peer;

    public async Task<Delivered> RunAsync(IReadOnlyList<BacklogVersion> rows)
    {
        List<Item> items = [];
        foreach (BacklogVersion row in rows)
            await TryAsync(row, async () => items.Add(new Item(row, await OfferedAsync(row).ConfigureAwait(false))))
                .ConfigureAwait(false);

        // The target cannot have what was just written, so those bytes go with the first offer.
        List<Item> small = items.FindAll(item => item.Row.Version is not { } row || !PeerTarget.IsLarge(row));
        List<Item> wanted = await OfferAsync(
            small, item => item.Row.Version?.Inline is not null || item.Row.Backlog is { Again: 0, Tries: 0 } && IsNew(item.Row))
            .ConfigureAwait(false);
        await OfferAsync(wanted, _ => true).ConfigureAwait(false);
        foreach (Item item in items.Except(small))
            await TryAsync(item.Row, () => SendLargeAsync(item)).ConfigureAwait(false);
        return new Delivered(_settled, _peer);
    }

    private static bool IsNew(BacklogVersion row) => row.Backlog.SlotWasEmpty || row.Version is { Stamps: null, IsNull: true };

    private async Task<OfferedVersion> OfferedAsync(BacklogVersion due)
    {
        var item = new OfferedVersion { Key = due.Backlog.Key, Removed = due.Backlog.Removed };
        if (due.Version is null)
            return item;
        VersionRow row = item.Version = new VersionRow(due.Version) { BucketId = 0 };
        row.ClearData();
        due.Backlog.RaiseStamp(row);
        (item.ChecksumAlgorithm, item.ChecksumType) = (due.ChecksumAlgorithm, due.ChecksumType);
        ReplicationFilter? rule = view.RuleOf(row);
        if (rule is { StorageClass.Length: > 0 } && !row.DeleteMarker)
            (row.Attributes ??= new Attributes()).StorageClass = rule.StorageClass == "STANDARD" ? "" : rule.StorageClass;

        // Both sites have the same keyring.
        if (row.InnerSeal is not { Kind: InnerSealKind.InnerSealKms } || view.Link.Site)
            return item;
        row.InnerSeal = await keys.ExportAsync(row.InnerSeal, view.Remote, cancel).ConfigureAwait(false);
        row.InnerSeal.KeyId = rule is { KmsKey.Length: > 0 } ? rule.KmsKey : row.InnerSeal.KeyId;
        return item;
    }

    // Returns the items whose bytes the target asks for.
    private async Task<List<Item>> OfferAsync(List<Item> items, Func<Item, bool> withBytes)
    {
        (List<Item> wanted, List<Item> batch, long bytes) = ([], [], 0);
        foreach (Item[] some in items.Chunk(ReadsAtOnce))
        {
            bool[] read = await Task.WhenAll(
                some.Select(item => TryAsync(item.Row, () => withBytes(item) ? AddBodyAsync(item) : Task.CompletedTask)))
                .ConfigureAwait(false);
            batch.AddRange(some.Where((_, at) => read[at]));
            bytes += some.Sum(item => item.Offered.Body.Length);
            if (batch.Count == 0 || (bytes <= ReplicationLimits.BodiesBytesMax / 2 && some[^1] != items[^1]))
                continue;
            await view.PaceAsync(bytes, cancel).ConfigureAwait(false);
            var offer = new LinkOffer { Head = view.Head, Items = { batch.Select(item => item.Offered) } };
            ReplicationResponse answer = await CallAsync(new ReplicationRequest { Offer = offer }, null, batch.Count).ConfigureAwait(false);
            foreach ((Item item, MergeOutcome outcome) in batch.Zip(answer.Outcomes))
            {
                item.Offered.ClearBody();
                if (!Settle(item, outcome))
                    wanted.Add(item);
            }

            (batch, bytes) = ([], 0);
        }

        return wanted;
    }

    private async Task AddBodyAsync(Item item)
    {
        if (item.Row.Version is not { Size: > 0 } row)
            return;
        byte[] body = await new StoredVersion(store, view.Bucket!, row).ReadAsync(cancel).ConfigureAwait(false);
        (item.Offered.Body, item.Offered.Crc) = (
            UnsafeByteOperations.UnsafeWrap(body), Checksums.Compute(CrcKind.Crc64Nvme, body));
    }

    private async Task SendLargeAsync(Item item)
    {
        var offer = new LinkOffer { Head = view.Head, Items = { item.Offered } };
        ReplicationResponse wants = await CallAsync(new ReplicationRequest { Offer = offer }, null, 1).ConfigureAwait(false);
        if (Settle(item, wants.Outcomes[0]))
            return;
        var stored = new StoredVersion(store, view.Bucket!, item.Row.Version);
        var bytes = new ReplicationBytes { Head = view.Head, Item = item.Offered, UploadId = wants.Outcomes[0].UploadId };
        if (bytes.UploadId.IsEmpty)
        {
            Settle(item, await StreamAsync(stored, bytes).ConfigureAwait(false));
            return;
        }

        HashSet<uint> there = [.. wants.Parts];
        await foreach (PartRow part in stored.PartsAsync(cancel).ConfigureAwait(false))
        {
            if (!there.Contains(part.Number) && await StreamAsync(stored, new ReplicationBytes(bytes) { Part = part })
                .ConfigureAwait(false) is { Merged: not Merged.WantsBytes } not)
            {
                Settle(item, not);
                return;
            }
        }

        Settle(item, (await CallAsync(new ReplicationRequest { Bytes = bytes }, null, 1).ConfigureAwait(false)).Outcomes[0]);
    }

    private Task<MergeOutcome> StreamAsync(StoredVersion stored, ReplicationBytes bytes) => stored.UseAsync(
        bytes.Part?.Number ?? 0, 0, long.MaxValue,
        async (stream, length, _) =>
        {
            using var body = new ReplicationBody(stream, view.PaceAsync);
            var request = new ReplicationRequest { Bytes = bytes, BodyBytes = (ulong)length + ReplicationBody.TrailerBytes };
            return (await CallAsync(request, body, 1).ConfigureAwait(false)).Outcomes[0];
        },
        cancel);

    private async Task<ReplicationResponse> CallAsync(ReplicationRequest request, Stream? body, int outcomes)
    {
        ReplicationResponse answer = await PeerTarget.CallAsync(peer, request, body, cancel).ConfigureAwait(false);

        // What an earlier answer has confirmed counts only for the target that gave it.
        if (answer.Outcomes.Count != outcomes || answer.Peer is null || !answer.Peer.Equals(_peer ??= answer.Peer))
            throw new ReplicationException(ReplicationFaultKind.Unreachable, "The answers of the target do not fit together. Check its address.");
        return answer;
    }

    // False if the target asks for bytes. A stale row is not named, so it is read again.
    private bool Settle(Item item, MergeOutcome outcome)
    {
        if (outcome.Merged is Merged.Done or Merged.Kept or Merged.Refused)
        {
            ReplicationError? error = outcome.Merged != Merged.Refused ? null : ReplicationError.Of(
                outcome.Error?.Fault ?? ReplicationFaultKind.Unsupported, outcome.Error?.Text ?? "");
            Add(new AcknowledgedEntry(view.Settle(item.Row, error)) { Kept = outcome.Merged == Merged.Kept });
        }

        return outcome.Merged != Merged.WantsBytes;
    }

    // A row that cannot be read fails alone.
    private async Task<bool> TryAsync(BacklogVersion row, Func<Task> work)
    {
        try
        {
            await work().ConfigureAwait(false);
            return true;
        }
        catch (ReplicationException fault) when (fault.Error.Fault == ReplicationFaultKind.Key)
        {
            Add(view.Settle(row, fault.Error));
        }
        catch (StoreException fault)
        {
            Add(view.Settle(row, ReplicationError.Of(ReplicationFaultKind.Unreadable, $"The source cannot read the version: {fault.Message}")));
        }
        catch (VersionGoneException)
        {
            // That change has marked the row again.
        }

        return false;
    }

    private void Add(AcknowledgedEntry row)
    {
        lock (_settled)
            _settled.Add(row);
    }

    private sealed class Item(BacklogVersion row, OfferedVersion offered)
    {
        public BacklogVersion Row => row;

        public OfferedVersion Offered => offered;
    }
}
