using System.Collections.Immutable;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Disk;
using Predastore.Simulation.Tests.Raft;

namespace Predastore.Simulation.Tests.Replication;

/// <summary>The place of a version: its id, or "null".</summary>
internal readonly record struct Slot(string Bucket, string Key, string Id)
{
    public override string ToString() => $"{Bucket}/{Key} {Id}";
}

/// <summary>What a slot has held since a command.</summary>
/// <param name="Row">The version, or the one that was removed.</param>
/// <param name="Print">All of it that a copy must share, with its bytes; null if it was removed.</param>
/// <param name="Cause">Who did it.</param>
/// <param name="AckedMs">The latest time that a clock of the cluster had shown by then.</param>
/// <param name="Index">Log index of the command.</param>
internal sealed record SlotState(VersionRow Row, string? Print, Cause Cause, long AckedMs, ulong Index)
{
    /// <summary>An undeleted bucket keeps its id, but for replication it is a new bucket.</summary>
    public Position? BucketUid { get; init; }

    public bool IsLive => Print is not null;

    /// <summary>The part of the print that never changes.</summary>
    public string? Core => Print?[..Print.IndexOf('|', StringComparison.Ordinal)];

    private string? WithoutRetention => Print?[..Print.LastIndexOf(" retention ", StringComparison.Ordinal)];

    /// <summary>
    /// True if this copy equals one of the states, except for the compliance retention of an earlier one. A target whose clock is
    /// behind keeps that retention for now, and takes the other fields.
    /// </summary>
    public bool AwaitsRetentionOf(ImmutableArray<SlotState> states)
        => IsLive && Row.Retention is { Mode: LockMode.LockCompliance }
            && states.SkipWhile(state => !Row.Retention.Equals(state.Row.Retention))
                .Any(state => state.WithoutRetention == WithoutRetention);

    public override string ToString() => $"{Print ?? "removed"} ({Cause}, #{Index}, at {AckedMs})";
}

internal sealed record SlotChange(Slot Slot, SlotState? Before, SlotState After);

/// <summary>
/// All that the versions of a cluster have been. It reads the batches of the database, and asks no code of streams.
/// </summary>
internal sealed class Ledger(SimCluster cluster)
{
    /// <summary>The states of each slot, oldest first. A restore takes them back too.</summary>
    public Dictionary<Slot, ImmutableArray<SlotState>> Slots { get; private set; } = [];

    /// <summary>Slots of which a restore has lost a state.</summary>
    public HashSet<Slot> Forked { get; } = [];

    /// <summary>Also the states that a restore has lost.</summary>
    public List<SlotChange> Ever { get; } = [];

    public SlotState? Last(Slot slot) => Slots.TryGetValue(slot, out ImmutableArray<SlotState> states) ? states[^1] : null;

    public List<SlotState> Live(BucketRow bucket)
        => [.. Slots.Values.Select(states => states[^1]).Where(state => state.IsLive && state.Row.BucketId == bucket.Id)];

    public List<SlotChange> Record(KvBatch batch, Cause cause)
    {
        List<SlotChange> changes = [];
        MetadataReader rows = cluster.Rows;

        // Writes come first, because a null version that was replaced is no removal.
        foreach ((byte[] key, byte[]? value) in batch.Operations.Where(op => op.Key[0] == KeySchema.VersionTable)
            .OrderBy(op => op.Value is null))
        {
            (Slot slot, VersionRow? row) = value is null ? Removed(key) : Written(rows, VersionRow.Parser.ParseFrom(value));
            if (row is null)
                continue;
            var state = new SlotState(
                row, value is null ? null : Print(rows, slot, row), cause, cluster.LatestMs, rows.Applied().Index)
            {
                BucketUid = rows.Bucket(row.BucketId)?.Uid,
            };
            changes.Add(new SlotChange(slot, Last(slot), state));
            Slots[slot] = Slots.GetValueOrDefault(slot, []).Add(state);
        }

        Ever.AddRange(changes);
        return changes;
    }

    /// <summary>Returns what goes back to the present states.</summary>
    public Action Backup()
    {
        (Dictionary<Slot, ImmutableArray<SlotState>> slots, int known) = (new(Slots), Ever.Count);
        return () =>
        {
            Forked.UnionWith(Ever.Skip(known).Select(change => change.Slot));
            Slots = slots;
        };
    }

    private static (Slot, VersionRow?) Written(MetadataReader rows, VersionRow row)
        => (new Slot(rows.Bucket(row.BucketId)!.Name, row.Key, VersionId.Format(row)), row);

    private (Slot, VersionRow?) Removed(byte[] key)
    {
        string name = KeySchema.Unescape(KeySchema.EscapedKeyOfVersion(key));
        return Slots.Where(slot => slot.Key.Key == name && slot.Value[^1].IsLive).Select(slot => (slot.Key, slot.Value[^1].Row))
            .FirstOrDefault(live => KeySchema.VersionAt(live.Row.BucketId, name, live.Row.Position).AsSpan().SequenceEqual(key));
    }

    private string Print(MetadataReader rows, Slot slot, VersionRow row)
    {
        InvariantException.Check(
            row.InnerSeal is null || row.InnerSeal.Key == cluster.Bytes.SealKey, $"{cluster.Name} cannot open the key of {slot}");
        IEnumerable<string> parts = row.UploadId.IsEmpty
            ? [$"{Crc32C.Of(cluster.Bytes.Of(row.Inline, row.DataId)):x}"]
            : Enumerable.Range(1, SimClient.PartNumberMax).Select(number => rows.Part(row.UploadId, (uint)number))
                .OfType<PartRow>()
                .Select(part
                    => $"{part.Number}:{part.Size}:{part.Etag}:{part.Checksum?.Value.ToBase64()}:{part.InnerSalt.ToBase64()}:"
                    + $"{Crc32C.Of(cluster.Bytes.Of(part.Inline, part.DataId)):x}");
        return $"{VersionId.Format(row.Position)} {(row.DeleteMarker ? "marker" : row.Etag)} at {row.ModifiedMs}, "
            + $"{row.Size} bytes {string.Join(' ', parts)} {row.Checksum?.Value.ToBase64()} {row.InnerSeal?.Salt.ToBase64()} "
            + $"{row.Attributes?.ContentType} | {row.Attributes?.Acl} {row.Attributes?.StorageClass} "
            + $"tags {string.Join(',', row.Tags.Select(tag => tag.Value))} hold {row.LegalHold} "
            + $"retention {row.Retention?.Mode} {row.Retention?.UntilMs}";
    }
}
