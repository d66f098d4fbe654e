using Predastore.Actors.Metadata;

namespace Predastore.Actors.Rewind;

/// <summary>An estimate of the space that some history takes.</summary>
/// <param name="DataBytes">Object bytes that are stored in shards, after compression and before erasure coding.</param>
/// <param name="MetadataBytes">Rows and inline objects, on each metadata replica.</param>
/// <param name="SavedBytes">By compression.</param>
internal readonly record struct Footprint(double DataBytes, double MetadataBytes, double SavedBytes = 0)
{
    private const long InlineBytesMax = 4096;

    /// <summary><see cref="DataBytes"/> before compression.</summary>
    public double LogicalBytes => DataBytes + SavedBytes;

    /// <summary>The metadata does not count the inline bytes of a history, but the totals of the cluster limit them.</summary>
    /// <param name="history">Its rows and bytes.</param>
    /// <param name="stored">The result of <see cref="Stored"/>.</param>
    public static Footprint Of(RewindRow history, Footprint stored)
    {
        // The history still counts the saving of parts that were decompressed since.
        double bytes = history.Bytes - Math.Min(history.SavedBytes, stored.SavedBytes);
        double data = Math.Min(bytes, stored.DataBytes);
        double inline = Math.Min(Math.Min(bytes, history.Rows * InlineBytesMax), stored.MetadataBytes);
        return new(data, history.Weight - history.Bytes + inline, Math.Min(history.Bytes, stored.LogicalBytes) - data);
    }

    /// <summary>The object bytes of the whole cluster, from the response to <see cref="GetCluster"/>.</summary>
    public static Footprint Stored(QueryResult cluster)
    {
        double all = cluster.Counters.StoredBytes, inShards = cluster.Shapes.Sum(shape => (double)shape.Bytes);
        long saved = cluster.Counters.SavedBytes;
        return cluster.Counters.HasAllShapes ? new(inShards, Math.Max(0, all - inShards), saved) : new(all, all, saved);
    }

    /// <summary>An estimate of all metadata of the cluster, on each replica.</summary>
    public static double AllMetadataBytes(QueryResult cluster) => Stored(cluster).MetadataBytes
        + RewindRow.WeightOf(0, (long)cluster.Counters.Versions + (cluster.Counters.Rewind?.Rows ?? 0));

    public Footprint Plus(Footprint other)
        => new(DataBytes + other.DataBytes, MetadataBytes + other.MetadataBytes, SavedBytes + other.SavedBytes);

    public Footprint Times(double factor) => new(DataBytes * factor, MetadataBytes * factor, SavedBytes * factor);
}
