namespace Predastore.Shards;

/// <summary>
/// Counts one kind of work of the whole process. Unlike times, counts are the same on every machine, so a test can fail when a
/// request gets more expensive. Thread-safe.
/// </summary>
public sealed class WorkCounter
{
    private long _total;

    private WorkCounter(string name) => Name = name;

    /// <summary>Linearizable queries that a replica has answered.</summary>
    public static WorkCounter MetadataQueries { get; } = new("metadata_queries");

    /// <summary>Lookups and scans in the metadata database. The cache of hot rows answers the others.</summary>
    public static WorkCounter MetadataReads { get; } = new("metadata_reads");

    /// <summary>Rows that were written to the metadata database, or deleted from it.</summary>
    public static WorkCounter MetadataWrites { get; } = new("metadata_writes");

    /// <summary>Bytes that were appended to the Raft journal.</summary>
    public static WorkCounter LogBytes { get; } = new("log_bytes");

    /// <summary>Bytes that were sent to other nodes, without those of TLS or QUIC.</summary>
    public static WorkCounter PeerBytes { get; } = new("peer_bytes");

    /// <summary>Syncs of files and of write-ahead logs.</summary>
    public static WorkCounter Syncs { get; } = new("syncs");

    public static IReadOnlyList<WorkCounter> All { get; } =
        [MetadataQueries, MetadataReads, MetadataWrites, LogBytes, PeerBytes, Syncs];

    /// <summary>The value of its metric label.</summary>
    public string Name { get; }

    public long Total => Interlocked.Read(ref _total);

    public void Add(long count = 1) => Interlocked.Add(ref _total, count);
}
