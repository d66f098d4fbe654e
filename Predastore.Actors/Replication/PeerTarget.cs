using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Replication;

/// <summary>
/// Another Predastore as the target. It merges versions by their hybrid timestamps, so the order of requests does not matter and
/// repeating one is harmless.
/// </summary>
public sealed class PeerTarget(IReplicationStore store, IReplicationPeer peer, IReplicationKeyring keys) : IReplicationTarget
{
    private enum RepairScope
    {
        None,
        Unreadable,
        All,
    }

    public Task TestAsync(ReplicationView view, CancellationToken cancel)
        => CallAsync(peer, new ReplicationRequest { Test = view.Head }, null, cancel);

    public async Task<PeerMark?> HeartbeatAsync(ReplicationView view, CancellationToken cancel)
        => (await CallAsync(peer, new ReplicationRequest { Offer = new LinkOffer { Head = view.Head } }, null, cancel)
            .ConfigureAwait(false)).Peer;

    public Task<DeliveryResult> DeliverAsync(ReplicationView view, IReadOnlyList<BacklogVersion> rows, CancellationToken cancel)
        => new PeerDelivery(store, peer, keys, view, cancel).RunAsync(rows);

    public async Task<ComparisonResult> CompareAsync(ReplicationView view, ReplicatedRange range, CancellationToken cancel)
    {
        List<VersionRow> versions = [.. range.Versions.Select(one => one.Version)];
        ReplicationResponse response = await CompareMetadataAsync(view, range, versions, cancel).ConfigureAwait(false);
        ByteString until = response.Reached.IsEmpty ? range.Until : response.Reached;
        var extras = new ExtraReplicas(range, response, new Origins(response.Peer?.Origin ?? 0, view.Head.Origin));
        HashSet<(string, Position?)> replicated = [.. extras.Replicated.Select(one => (one.Version.Key, one.Version.Slot))];
        List<Finding> findings =
            [.. response.Findings.Where(one => !replicated.Contains((one.Key, one.Slot))), .. extras.Findings];
        if (range.Deep)
        {
            HashSet<(string, Position?)> found = [.. findings.Select(one => (one.Key, one.Slot))];
            RepairScope scope = range.Repair ? RepairScope.All : RepairScope.Unreadable;
            await CompareDataAsync(view, versions.Where(NeedsDataCheck), scope, findings, cancel).ConfigureAwait(false);
            IEnumerable<VersionRow> uncovered = extras.Replicated.Select(one => one.Version);
            await CompareDataAsync(view, uncovered.Where(NeedsDataCheck), RepairScope.None, findings, cancel)
                .ConfigureAwait(false);

            bool NeedsDataCheck(VersionRow row) => ComparisonWorker.IsWithin(row, until) && !found.Contains((row.Key, row.Slot));
        }

        // Damage comes first: a repaired part enqueues its version, and a later finding about another part would be dropped.
        findings = [.. findings.OrderBy(one => one.Kind != FindingKind.FindingDamaged)];
        return new ComparisonResult([.. findings.DistinctBy(one => (one.Key, one.Slot, one.Kind))], until)
        {
            Skipped = [.. Enumerable.Repeat(SkipReason.SkipTargetClients, (int)Math.Min(response.OwnVersions, ushort.MaxValue))],
            Replicated = extras.Replicated,
        };
    }

    /// <summary>True if the data of a version is too large for a batch, and needs requests of its own.</summary>
    internal static bool IsLarge(VersionRow row) => row.Parts > 0 || row.Size > ReplicationLimits.SmallBytesMax;

    /// <summary>Sends a request, and throws if the target refuses it.</summary>
    internal static async Task<ReplicationResponse> CallAsync(
        IReplicationPeer peer, ReplicationRequest request, Stream? body, CancellationToken cancel)
    {
        ReplicationResponse response = await peer.CallAsync(request, body, cancel).ConfigureAwait(false);
        return response.Error is null ? response : throw new ReplicationException(response.Error);
    }

    // Sends a hash of the range first, and the versions themselves only if it differs.
    private async Task<ReplicationResponse> CompareMetadataAsync(
        ReplicationView view, ReplicatedRange range, List<VersionRow> versions, CancellationToken cancel)
    {
        var bounds = new ReplicationCompare { Head = view.Head, After = range.After, Until = range.Until };
        var byHash =
            new ReplicationRequest { Compare = new ReplicationCompare(bounds) { Hash = RangeComparer.HashOf(versions) } };
        ReplicationResponse response = await CallAsync(peer, byHash, null, cancel).ConfigureAwait(false);
        if (response.Same)
            return response;

        var byVersion = new ReplicationCompare(bounds) { Repair = range.Repair };
        byVersion.Items.AddRange(
            versions.Select(row => new OfferedVersion { Version = new VersionRow(row) { InnerSeal = null } }));
        return await CallAsync(peer, new ReplicationRequest { Compare = byVersion }, null, cancel).ConfigureAwait(false);
    }

    // Compares checksums of the data, and repairs damaged replicas. Only a second comparison proves a repair.
    private async Task<IEnumerable<Finding>> ComparePiecesAsync(
        ReplicationView view, List<ReplicationPiece> pieces, RepairScope scope, CancellationToken cancel)
    {
        var request = new ReplicationRequest { Compare = new ReplicationCompare { Head = view.Head, Pieces = { pieces } } };
        ReplicationResponse first = await CallAsync(peer, request, null, cancel).ConfigureAwait(false);
        bool isRepaired = false;
        IEnumerable<ReplicationPiece> damaged = scope switch
        {
            RepairScope.All => first.Unreadable.Concat(first.Differing),
            RepairScope.Unreadable => first.Unreadable,
            _ => [],
        };
        foreach (ReplicationPiece piece in pieces.Intersect(damaged).DistinctBy(piece => (piece.Version, piece.Part)))
        {
            var repair = new ReplicationRepair { Head = view.Head, Piece = piece, Differs = first.Differing.Contains(piece) };
            isRepaired |= await TargetRepair.SendAsync(store, peer, view, repair, cancel).ConfigureAwait(false);
        }

        if (!isRepaired)
            return first.Findings;

        string text = first.Differing.Count == 0
            ? "The target could not read its data, which has been repaired."
            : "Its data was corrupt at the target, and has been repaired.";
        IList<Finding> remaining = (await CallAsync(peer, request, null, cancel).ConfigureAwait(false)).Findings;
        return remaining.Concat(first.Findings.ExceptBy(remaining.Select(one => (one.Key, one.Slot)), one => (one.Key, one.Slot))
            .Select(one => new Finding(one) { Kind = FindingKind.FindingMissing, Text = text }));
    }

    private async Task CompareDataAsync(
        ReplicationView view, IEnumerable<VersionRow> versions, RepairScope scope, List<Finding> findings,
        CancellationToken cancel)
    {
        (List<ReplicationPiece> pieces, long bytes) = ([], 0);
        foreach (VersionRow row in versions.Where(one => one.Size > 0))
        {
            var stored = new StoredVersion(store, view.Bucket!, row);
            try
            {
                if (row.Parts == 0)
                    await AddAsync(stored, row, null).ConfigureAwait(false);
                else
                    await foreach (PartRow part in stored.PartsAsync(cancel).ConfigureAwait(false))
                        await AddAsync(stored, row, part).ConfigureAwait(false);
            }
            catch (StoreException error) when (error.Failure == StoreFailure.Damaged)
            {
                findings.Add(RangeComparer.FindingOf(FindingKind.FindingDamaged, row, "The source cannot read its data."));
            }
            catch (VersionGoneException)
            {
                // Its deletion is in the backlog, or is not replicated.
            }
        }

        await SendAsync().ConfigureAwait(false);

        async Task AddAsync(StoredVersion stored, VersionRow row, PartRow? part)
        {
            long size = StoredBytes.CountOf(row, part);
            for (uint number = 0; number * StoredVersion.PieceBytes < size; number++)
            {
                ulong crc = await stored.CrcAsync(part?.Number ?? 0, number, cancel).ConfigureAwait(false);
                pieces.Add(new ReplicationPiece { Version = row.Name(), Part = part?.Number ?? 0, Number = number, Crc = crc });
                if ((bytes += size) >= StoredVersion.PieceBytes || pieces.Count == ReplicationLimits.ItemsMax)
                    await SendAsync().ConfigureAwait(false);
            }
        }

        async Task SendAsync()
        {
            if (pieces.Count > 0)
                findings.AddRange(await ComparePiecesAsync(view, pieces, scope, cancel).ConfigureAwait(false));
            (pieces, bytes) = ([], 0);
        }
    }
}
