using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Transfers;
using Predastore.Shards;

namespace Predastore.Actors.Replication;

/// <summary>
/// Delivers one batch of backlog entries to another Predastore. It first offers the metadata, and then sends the data that the
/// target asks for, so resending a version that the target already has is cheap. Single use.
/// </summary>
internal sealed class PeerDelivery(
    IReplicationStore store, IReplicationPeer peer, IReplicationKeyring keys, ReplicationView view, CancellationToken cancel)
{
    public const int ConcurrentReads = 8;

    // A worker sends a batch in one offer. A larger batch, which has many versions of one key, stays with this node.
    private const int WorkerOfferBytesMax = ReplicationLimits.BodiesBytesMax / 4 * 3;

    private readonly List<AcknowledgedEntry> _acknowledged = [];
    private PeerMark? _peer;

    /// <summary>The short versions that one delivery sends at the same time.</summary>
    public static int ShortAtOnce => MachineLimits.Current.Scaled(ConcurrentReads);

    public TokenCarrier? Carrier { get; init; }

    public async Task<DeliveryResult> RunAsync(IReadOnlyList<BacklogVersion> rows)
    {
        List<Item> items = [];
        foreach (BacklogVersion row in rows)
            await IsolateAsync(row, async () => items.Add(new Item(row, await CreateOfferAsync(row).ConfigureAwait(false))))
                .ConfigureAwait(false);

        // The target cannot have a version that was just written, so its data goes with the first offer.
        List<Item> wanted = await OfferAsync(
            items.FindAll(item => !item.HasParts),
            item => !item.IsLarge && (item.Row.Version?.Inline is not null || IsNew(item.Row))).ConfigureAwait(false);
        await OfferAsync(wanted.FindAll(item => !item.IsLarge), _ => true).ConfigureAwait(false);

        // The first request goes alone, because it carries the token. Then short versions share their round trips.
        List<Item> large = [.. wanted.Where(item => item.IsLarge), .. items.Where(item => item.HasParts)];
        bool areShort = large.TrueForAll(item => item.Row.Version.Size <= ReplicationLimits.ShortBytesMax);
        int alone = _peer is null ? 1 : 0, atOnce = areShort ? ShortAtOnce : 1;
        foreach (Item[] group in large.Take(alone).Chunk(1).Concat(large.Skip(alone).Chunk(atOnce)))
        {
            await Task.WhenAll(group.Select(
                item => IsolateAsync(item.Row, () => item.HasParts ? SendPartsAsync(item) : SendWholeAsync(item))))
                .ConfigureAwait(false);
        }

        return new DeliveryResult(_acknowledged, _peer);
    }

    private static bool IsNew(BacklogVersion row) => row.Backlog is { IsRequeued: false, HasFailed: false }
        && (row.Backlog.SlotWasEmpty || row.Version is { Stamps: null, IsNull: true });

    private async Task<OfferedVersion> CreateOfferAsync(BacklogVersion entry)
    {
        var item = new OfferedVersion { Key = entry.Backlog.Key, Removed = entry.Backlog.Removed };
        if (entry.Version is null)
            return item;
        VersionRow row = item.Version = new VersionRow(entry.Version) { BucketId = 0 };
        row.ClearData();
        entry.Backlog.RaiseStamp(row);
        (item.ChecksumAlgorithm, item.ChecksumType) = (entry.ChecksumAlgorithm, entry.ChecksumType);
        ReplicationFilter? rule = view.RuleOf(row);
        if (rule is { StorageClass.Length: > 0 } && !row.DeleteMarker)
            (row.Attributes ??= new Attributes()).StorageClass = rule.StorageClass == "STANDARD" ? "" : rule.StorageClass;

        // Both sites have the same keyring.
        if (row.InnerSeal is not { Kind: InnerSealKind.InnerSealKms } || view.Stream.Site)
            return item;
        row.InnerSeal = await keys.ExportAsync(row.InnerSeal, view.Remote, cancel).ConfigureAwait(false);
        row.InnerSeal.KeyId = rule is { KmsKey.Length: > 0 } ? rule.KmsKey : row.InnerSeal.KeyId;
        return item;
    }

    // Returns the items whose data the target asks for.
    private async Task<List<Item>> OfferAsync(List<Item> items, Func<Item, bool> includesData)
    {
        if (await TryOfferOnWorkerAsync(items, includesData).ConfigureAwait(false) is { } wantedOfWorker)
            return wantedOfWorker;
        (List<Item> wanted, List<Item> batch, long bytes) = ([], [], 0);
        foreach (Item[] group in items.Chunk(ConcurrentReads))
        {
            bool[] read = await Task.WhenAll(
                group.Select(item => IsolateAsync(item.Row, () => includesData(item) ? AddBodyAsync(item) : Task.CompletedTask)))
                .ConfigureAwait(false);
            batch.AddRange(group.Where((_, at) => read[at]));
            bytes += group.Sum(item => item.Offered.Body.Length);
            if (batch.Count == 0 || (bytes <= ReplicationLimits.BodiesBytesMax / 2 && group[^1] != items[^1]))
                continue;
            await view.ThrottleAsync(bytes, cancel).ConfigureAwait(false);
            wanted.AddRange(await SendOfferAsync(batch, SendAsync).ConfigureAwait(false));
            (batch, bytes) = ([], 0);
        }

        return wanted;
    }

    // Returns null if this node must send the items itself. Only then can a version that is unreadable fail alone.
    private async Task<List<Item>?> TryOfferOnWorkerAsync(List<Item> items, Func<Item, bool> includesData)
    {
        Dictionary<int, VersionRow> versions = items.Index()
            .Where(one => one.Item.Row.Version is { Size: > 0 } && includesData(one.Item))
            .ToDictionary(one => one.Index, one => one.Item.Row.Version);
        long bytes = versions.Values.Sum(row => StoredBytes.CountOf(row));

        // Inline data is part of the metadata, and would only take a detour.
        long storedBytes = versions.Values.Where(row => row.Inline is null).Sum(row => StoredBytes.CountOf(row));
        if (bytes > WorkerOfferBytesMax || view.AssignTransfer(storedBytes) is not { } transfer)
            return null;
        await view.ThrottleAsync(bytes, cancel).ConfigureAwait(false);
        try
        {
            return await SendOfferAsync(items, request => PeerTransfers.CallAsync(transfer, view, request, versions, cancel))
                .ConfigureAwait(false);
        }
        catch (TransferException)
        {
            return null;
        }
    }

    // Returns the items whose data the target asks for.
    private async Task<List<Item>> SendOfferAsync(List<Item> batch, Func<ReplicationRequest, Task<ReplicationResponse>> send)
    {
        var offer = new LinkOffer { Head = view.Head, Items = { batch.Select(item => item.Offered) } };
        ReplicationResponse response = await CallAsync(new ReplicationRequest { Offer = offer }, batch.Count, send)
            .ConfigureAwait(false);
        List<Item> wanted = [];
        foreach ((Item item, MergeOutcome outcome) in batch.Zip(response.Outcomes))
        {
            item.Offered.ClearBody();
            if (!TryAcknowledge(item, outcome))
                wanted.Add(item);
        }

        return wanted;
    }

    private Task AddBodyAsync(Item item) => item.Row.Version is { Size: > 0 } row
        ? new StoredVersion(store, view.Bucket!, row).AddBodyAsync(item.Offered, cancel)
        : Task.CompletedTask;

    private async Task SendWholeAsync(Item item)
    {
        var bytes = new ReplicationBytes { Head = view.Head, Item = item.Offered };
        TryAcknowledge(item, await StreamAsync(item.Row.Version, bytes).ConfigureAwait(false));
    }

    // The target lists the parts that it already has only for an offer of one version.
    private async Task SendPartsAsync(Item item)
    {
        var offer = new LinkOffer { Head = view.Head, Items = { item.Offered } };
        ReplicationResponse reply = await CallAsync(new() { Offer = offer }, 1, SendAsync).ConfigureAwait(false);
        if (TryAcknowledge(item, reply.Outcomes[0]))
            return;
        var stored = new StoredVersion(store, view.Bucket!, item.Row.Version);
        var bytes = new ReplicationBytes { Head = view.Head, Item = item.Offered, UploadId = reply.Outcomes[0].UploadId };
        HashSet<uint> uploaded = [.. reply.Parts];
        await foreach (PartRow part in stored.PartsAsync(cancel).ConfigureAwait(false))
        {
            if (uploaded.Contains(part.Number))
                continue;
            MergeOutcome outcome = await StreamAsync(item.Row.Version, new ReplicationBytes(bytes) { Part = part })
                .ConfigureAwait(false);
            if (outcome.Merged != Merged.WantsBytes)
            {
                TryAcknowledge(item, outcome);
                return;
            }
        }

        // A request with an upload and no part completes the upload.
        ReplicationResponse completed = await CallAsync(new() { Bytes = bytes }, 1, SendAsync).ConfigureAwait(false);
        TryAcknowledge(item, completed.Outcomes[0]);
    }

    private async Task<MergeOutcome> StreamAsync(VersionRow row, ReplicationBytes bytes)
    {
        ReplicationResponse response = await CallAsync(new() { Bytes = bytes }, 1, SendWithDataAsync).ConfigureAwait(false);
        return response.Outcomes[0];

        async Task<ReplicationResponse> SendWithDataAsync(ReplicationRequest request)
        {
            try
            {
                if (view.AssignTransfer(StoredBytes.CountOf(row, bytes.Part)) is { } transfer)
                {
                    return await PeerTransfers.CallAsync(transfer, view, request, new() { [0] = row }, cancel)
                        .ConfigureAwait(false);
                }
            }
            catch (TransferException)
            {
                // The target tolerates a repeated request.
            }

            return await new StoredVersion(store, view.Bucket!, row).SendAsync(peer, request, view.ThrottleAsync, cancel)
                .ConfigureAwait(false);
        }
    }

    private Task<ReplicationResponse> SendAsync(ReplicationRequest request) => peer.CallAsync(request, null, cancel);

    private async Task<ReplicationResponse> CallAsync(
        ReplicationRequest request, int outcomes, Func<ReplicationRequest, Task<ReplicationResponse>> send)
    {
        ReplicationResponse response = await (Carrier?.CallAsync(request, send, cancel) ?? send(request)).ConfigureAwait(false);
        if (response.Error is { } error)
            throw new ReplicationException(error);

        // What an earlier response has confirmed is valid only for the target that sent it.
        if (response.Outcomes.Count != outcomes || response.Peer is null || !response.Peer.Equals(_peer ??= response.Peer))
            throw new ReplicationException(
                ReplicationFaultKind.Unreachable, "The target sends inconsistent responses. Check its address.");
        return response;
    }

    // False if the target asks for the data. A stale entry is not acknowledged, so it is read again.
    private bool TryAcknowledge(Item item, MergeOutcome outcome)
    {
        if (outcome.Merged is Merged.Done or Merged.Kept or Merged.Refused)
        {
            ReplicationError? error = outcome.Merged != Merged.Refused ? null : ReplicationError.Of(
                outcome.Error?.Fault ?? ReplicationFaultKind.Unsupported, outcome.Error?.Text ?? "");
            Add(new AcknowledgedEntry(view.Acknowledge(item.Row, error)) { Kept = outcome.Merged == Merged.Kept });
        }

        return outcome.Merged != Merged.WantsBytes;
    }

    // A version that cannot be read fails alone, and not with its whole batch.
    private async Task<bool> IsolateAsync(BacklogVersion row, Func<Task> work)
    {
        try
        {
            await work().ConfigureAwait(false);
            return true;
        }
        catch (ReplicationException failure) when (failure.Error.Fault == ReplicationFaultKind.Key)
        {
            Add(view.Acknowledge(row, failure.Error));
        }
        catch (StoreException failure)
        {
            Add(view.Acknowledge(row, ReplicationError.Of(
                ReplicationFaultKind.Unreadable, $"The source cannot read the version: {failure.Message}")));
        }
        catch (VersionGoneException)
        {
            // The deletion or overwrite has updated the backlog entry, so it is read again.
        }

        return false;
    }

    private void Add(AcknowledgedEntry row)
    {
        lock (_acknowledged)
            _acknowledged.Add(row);
    }

    private sealed class Item(BacklogVersion row, OfferedVersion offered)
    {
        public BacklogVersion Row => row;

        public OfferedVersion Offered => offered;

        public bool IsLarge => row.Version is { } version && PeerTarget.IsLarge(version);

        public bool HasParts => row.Version is { Parts: > 0 };
    }
}
