namespace Predastore.Actors.Metadata.Queries;

/// <summary>Collects one page of a listing, up to a count and up to <see cref="RowMemory.PageBytesMax"/>.</summary>
/// <param name="result">Gets the entries.</param>
/// <param name="limit">The count.</param>
/// <param name="isBrief">True to drop the tags and attributes that an S3 listing does not show.</param>
internal sealed class EntryPage(QueryResult result, int limit, bool isBrief)
{
    private long _bytes;

    public bool IsFull => result.Entries.Count == limit || _bytes >= RowMemory.PageBytesMax;

    public void Add(ListEntry entry)
    {
        // The scan of a migration must see which versions to ask the source about again.
        if (entry.Version is not { Remote.IsDoubtful: true })
            entry.Version?.ClearData();
        if (isBrief)
        {
            entry.Version?.Tags.Clear();
            entry.Version?.Attributes = Brief(entry.Version.Attributes);
            entry.Upload?.Tags.Clear();
            entry.Upload?.Attributes = Brief(entry.Upload.Attributes);
        }

        result.Entries.Add(entry);
        _bytes += RowMemory.Of(entry);
    }

    private static Attributes? Brief(Attributes? all)
        => all is { StorageClass.Length: > 0 } ? new Attributes { StorageClass = all.StorageClass } : null;
}
