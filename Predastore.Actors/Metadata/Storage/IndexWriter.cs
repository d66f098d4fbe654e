namespace Predastore.Actors.Metadata.Storage;

/// <summary>Keeps the <see cref="RowIndex"/> in step with the rows. The writer calls it for each write.</summary>
internal readonly struct IndexWriter(MetadataWriter rows)
{
    /// <summary>Call it before a row is written, or with a value of null deleted.</summary>
    public void OnWriting(byte[] key, byte[]? value)
    {
        if (IndexEntries.Covers(key[0]) && rows.SharedCluster?.FeatureLevel >= Feature.RowIndex
            && (rows.Counters().UnindexedFrom is not { IsEmpty: false } mark || key.AsSpan().SequenceCompareTo(mark.Span) < 0))
            Replace(key, IndexEntries.Of(key, rows.View.Get(key)), IndexEntries.Of(key, value));
    }

    /// <summary>Adds a stored row that the index lacks.</summary>
    public void Add(byte[] key, byte[] value) => Replace(key, new IndexEntries(), IndexEntries.Of(key, value));

    private void Replace(byte[] key, IndexEntries before, IndexEntries after)
    {
        if (!before.Keys.SequenceEqual(after.Keys, ByteOrder.Instance))
        {
            foreach (byte[] entry in before.Keys.Except(after.Keys, ByteOrder.Instance))
                rows.Delete(entry);
            foreach (byte[] entry in after.Keys.Except(before.Keys, ByteOrder.Instance))
                rows.PutRaw(entry, key);
        }

        if (before.Share is { } old && after.Share is { } now && old.Key.SequenceEqual(now.Key) && old.Sums.Equals(now.Sums))
            return;
        AddShare(before, -1);
        AddShare(after, 1);
    }

    private void AddShare(IndexEntries entries, int sign)
    {
        if (entries.Share is not var (key, share))
            return;
        if (rows.Index.SumsAt(key).Add(share, sign) is { Values.Count: > 0 } sums)
            rows.Put(key, sums);
        else
            rows.Delete(key);
    }
}
