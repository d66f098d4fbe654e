using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Apply.Replication;

/// <summary>
/// The stream rows that one command works on. A command may change a stream for each of a thousand versions, so the rows are
/// changed in place and stored once, if the command succeeds.
/// </summary>
internal sealed class StreamCache(MetadataWriter rows)
{
    private readonly Dictionary<ulong, ReplicationStreamRow> _streams = [];

    /// <summary>The row of a stream that exists, to be changed in place.</summary>
    public ReplicationStreamRow Get(ulong id)
        => _streams.TryGetValue(id, out ReplicationStreamRow? stream) ? stream : _streams[id] = rows.Stream(id)!;

    /// <summary>The stream of a bucket to the other site; null if it has none.</summary>
    public ReplicationStreamRow? SiteStreamOf(BucketRow? bucket)
        => bucket?.Links.FirstOrDefault(link => link.Site) is { } link ? Get(link.Id) : null;

    public void Add(ReplicationStreamRow stream) => _streams[stream.Id] = stream;

    public void Delete(ReplicationStreamRow stream)
    {
        _streams.Remove(stream.Id);
        rows.Delete(KeySchema.Stream(stream.Id));
    }

    // The order of the dictionary does not matter, because the overlay sorts, and the index only sums.
    public void Flush()
    {
        foreach (ReplicationStreamRow stream in _streams.Values)
            rows.PutStream(stream);
    }
}
