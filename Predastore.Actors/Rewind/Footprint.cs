using Predastore.Actors.Metadata;

namespace Predastore.Actors.Rewind;

/// <summary>An estimate of the space that some history takes.</summary>
/// <param name="DataBytes">Object bytes that are stored in shards, before erasure coding.</param>
/// <param name="MetadataBytes">Rows and inline objects, on each metadata replica.</param>
internal readonly record struct Footprint(double DataBytes, double MetadataBytes)
{
    private const long InlineBytesMax = 4096;

    /// <summary>The metadata does not count the inline bytes of a history, but the totals of the cluster limit them.</summary>
    /// <param name="history">Its rows and bytes.</param>
    /// <param name="stored">The result of <see cref="Stored"/>.</param>
    public static Footprint Of(RewindRow history, Footprint stored) => new(
        Math.Min(history.Bytes, stored.DataBytes),
        history.Weight - history.Bytes + Math.Min(Math.Min(history.Bytes, history.Rows * InlineBytesMax), stored.MetadataBytes));

    /// <summary>The object bytes of the whole cluster, from the response to <see cref="GetCluster"/>.</summary>
    public static Footprint Stored(QueryResult cluster)
    {
        double all = cluster.Counters.Bytes, inShards = cluster.Shapes.Sum(shape => (double)shape.Bytes);
        return cluster.Counters.HasAllShapes ? new(inShards, Math.Max(0, all - inShards)) : new(all, all);
    }

    /// <summary>An estimate of all metadata of the cluster, on each replica.</summary>
    public static double AllMetadataBytes(QueryResult cluster) => Stored(cluster).MetadataBytes
        + RewindRow.WeightOf(0, (long)cluster.Counters.Versions + (cluster.Counters.Rewind?.Rows ?? 0));

    public Footprint Plus(Footprint other) => new(DataBytes + other.DataBytes, MetadataBytes + other.MetadataBytes);

    public Footprint Times(double factor) => new(DataBytes * factor, MetadataBytes * factor);
}
