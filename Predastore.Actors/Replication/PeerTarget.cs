using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Replication;

/// <summary>Another Predastore. It takes versions with their stamps, so order and repeats do not matter.</summary>
public sealed class PeerTarget(IReplicationStore store, IReplicationPeer peer, IReplicationKeyring keys) : IReplicationTarget
{
    private enum Repairs
    {
        None,
        Unreadable,
        All,
    }

    public Task TestAsync(ReplicationView view, CancellationToken cancel)
        => CallAsync(peer, new ReplicationRequest { Test = view.Head }, null, cancel);

    public async Task<PeerMark?> GreetAsync(ReplicationView view, CancellationToken cancel)
        => (await CallAsync(peer, new ReplicationRequest { Offer = new LinkOffer { Head = view.Head } }, null, cancel)
            .ConfigureAwait(false)).Peer;

    public Task<Delivered> DeliverAsync(ReplicationView view, IReadOnlyList<BacklogVersion> rows, CancellationToken cancel)
        => new PeerDelivery(store, peer, keys, view, cancel).RunAsync(rows);

    public async Task<Compared> CompareAsync(ReplicationView view, ReplicatedRange range, CancellationToken cancel)
    {
        List<VersionRow> versions = [.. range.Versions.Select(one => one.Version)];
        var compare =
            new ReplicationCompare { Head = view.Head, After = range.After, Until = range.Until, Hash = RangeComparer.HashOf(versions) };
        ReplicationResponse answer = await CallAsync(peer, new ReplicationRequest { Compare = compare }, null, cancel).ConfigureAwait(false);
        if (!answer.Same)
        {
            compare = new ReplicationCompare(compare) { Hash = ByteString.Empty, Repair = range.Repair };
            compare.Items.AddRange(
                versions.Select(row => new OfferedVersion { Version = new VersionRow(row) { InnerSeal = null } }));
            answer = await CallAsync(peer, new ReplicationRequest { Compare = compare }, null, cancel).ConfigureAwait(false);
        }

        ByteString until = answer.Reached.IsEmpty ? range.Until : answer.Reached;
        var extras = new ExtraReplicas(range, answer, new Origins(answer.Peer?.Origin ?? 0, view.Head.Origin));
        HashSet<(string, Position?)> replicated = [.. extras.Replicated.Select(one => (one.Version.Key, one.Version.Slot))];
        List<Finding> findings = [.. answer.Findings.Where(one => !replicated.Contains((one.Key, one.Slot))), .. extras.Findings];
        if (range.Deep)
        {
            HashSet<(string, Position?)> found = [.. findings.Select(one => (one.Key, one.Slot))];
            Repairs repairs = range.Repair ? Repairs.All : Repairs.Unreadable;
            await CompareBytesAsync(view, versions.Where(IsOpen), repairs, findings, cancel).ConfigureAwait(false);
            IEnumerable<VersionRow> uncovered = extras.Replicated.Select(one => one.Version);
            await CompareBytesAsync(view, uncovered.Where(IsOpen), Repairs.None, findings, cancel).ConfigureAwait(false);

            bool IsOpen(VersionRow row) => ComparisonWorker.IsWithin(row, until) && !found.Contains((row.Key, row.Slot));
        }

        // A repaired part makes its version due, and a later finding about another part would then be dropped.
        findings = [.. findings.OrderBy(one => one.Kind != FindingKind.FindingDamaged)];
        return new Compared([.. findings.DistinctBy(one => (one.Key, one.Slot, one.Kind))], until)
        {
            Skipped = [.. Enumerable.Repeat(SkipReason.SkipTargetClients, (int)Math.Min(answer.OwnVersions, ushort.MaxValue))],
            Replicated = extras.Replicated,
        };
    }

    /// <summary>True if the bytes of a version need requests of their own.</summary>
    internal static bool IsLarge(VersionRow row) => row.Parts > 0 || row.Size > ReplicationLimits.SmallBytesMax;

    internal static async Task<ReplicationResponse> CallAsync(IReplicationPeer peer, ReplicationRequest request, Stream? body, CancellationToken cancel)
        => await peer.CallAsync(request, body, cancel).ConfigureAwait(false) is var answer && answer.Error is { } error
            ? throw new ReplicationException(error)
            : answer;

    // Only a second comparison proves a repair.
    private async Task<IEnumerable<Finding>> ComparePiecesAsync(
        ReplicationView view, List<ReplicationPiece> pieces, Repairs repairs, CancellationToken cancel)
    {
        var request = new ReplicationRequest { Compare = new ReplicationCompare { Head = view.Head, Pieces = { pieces } } };
        ReplicationResponse first = await CallAsync(peer, request, null, cancel).ConfigureAwait(false);
        bool isRepaired = false;
        IEnumerable<ReplicationPiece> damaged = repairs == Repairs.None ? []
            : repairs == Repairs.All ? first.Unreadable.Concat(first.Differing) : first.Unreadable;
        foreach (ReplicationPiece piece in pieces.Intersect(damaged).DistinctBy(piece => (piece.Version, piece.Part)))
        {
            var repair = new ReplicationRepair { Head = view.Head, Piece = piece, Differs = first.Differing.Contains(piece) };
            isRepaired |= await ReplicaRepair.SendAsync(store, peer, view, repair, cancel).ConfigureAwait(false);
        }

        if (!isRepaired)
            return first.Findings;

        string text = first.Differing.Count == 0
            ? "The target could not read its bytes, and they were repaired."
            : "Its bytes were damaged at the target, and were repaired.";
        IList<Finding> left = (await CallAsync(peer, request, null, cancel).ConfigureAwait(false)).Findings;
        return left.Concat(first.Findings.ExceptBy(left.Select(one => (one.Key, one.Slot)), one => (one.Key, one.Slot))
            .Select(one => new Finding(one) { Kind = FindingKind.FindingMissing, Text = text }));
    }

    private async Task CompareBytesAsync(
        ReplicationView view, IEnumerable<VersionRow> versions, Repairs repairs, List<Finding> findings, CancellationToken cancel)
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
                findings.Add(RangeComparer.FindingOf(FindingKind.FindingDamaged, row, "The source cannot read its bytes."));
            }
            catch (VersionGoneException)
            {
                // Its deletion is due, or stays local.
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
                findings.AddRange(await ComparePiecesAsync(view, pieces, repairs, cancel).ConfigureAwait(false));
            (pieces, bytes) = ([], 0);
        }
    }
}
