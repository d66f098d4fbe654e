using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Storage;

/// <summary>The writes of one batch of a <see cref="KvOverlay"/>. Once it is sealed, any thread may read them.</summary>
internal sealed class PendingBatch
{
    /// <summary>Each key once.</summary>
    public List<PendingRow> Rows { get; } = [];

    /// <summary>The log index of its last entry.</summary>
    public ulong Index { get; set; }

    /// <summary>The writes in key order, in which the database inserts them fastest.</summary>
    public KvBatch Sorted()
    {
        PendingRow[] rows = [.. Rows];
        Array.Sort(rows, PendingRow.Compare);
        var batch = new KvBatch(rows.Length);
        foreach (PendingRow row in rows)
            batch.Take(row.Key, row.Value);
        return batch;
    }
}

/// <summary>A write that the database may not have yet.</summary>
internal sealed class PendingRow(byte[] key, PendingBatch batch)
{
    public byte[] Key => key;

    public PendingBatch Batch => batch;

    /// <summary>Null deletes the row.</summary>
    public byte[]? Value { get; set; }

    /// <summary>True once a later batch has written the same key.</summary>
    public bool IsReplaced { get; set; }

    public static int Compare(PendingRow one, PendingRow other) => one.Key.AsSpan().SequenceCompareTo(other.Key);
}
