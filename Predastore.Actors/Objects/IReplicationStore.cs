using Predastore.Actors.Metadata;

namespace Predastore.Actors.Objects;

/// <summary>
/// The store, for links between clusters. They carry bytes as they are stored: without the cluster's seal, but under the inner
/// seal if there is one. Thread-safe.
/// </summary>
public interface IReplicationStore : IObjectStore
{
    /// <summary>Leads to the audit log of the node.</summary>
    VersionAudit Audit => new();

    /// <summary>
    /// As <see cref="IObjectStore.OpenAsync"/> for a version without parts, or for the part that the query names. The row of
    /// the reader has no inner seal, and its size is that of the stored bytes.
    /// </summary>
    Task<IObjectReader> OpenStoredAsync(GetVersion query, CancellationToken cancel);

    /// <summary>Reads and authenticates all bytes of an object or part. False if too few of its shards are intact.</summary>
    /// <exception cref="StoreException">Nobody can tell now.</exception>
    Task<bool> IsReadableAsync(BucketRow bucket, DataRow data, CancellationToken cancel);

    /// <summary>
    /// Repairs an object or part from another copy of its stored bytes. The caller makes sure that they are the same bytes.
    /// Every version that uses the data is repaired, and keeps its id and its lock.
    /// </summary>
    Task<CommandResult> ReplaceDataAsync(BucketRow bucket, DataRow damaged, Stream storedBytes, CancellationToken cancel);

    /// <summary>The stored bytes in a row.</summary>
    byte[] Open(BucketRow bucket, InlineData inline);

    /// <summary>Seals bytes for a row; null if they are too many, and must be staged.</summary>
    InlineData? TrySeal(BucketRow bucket, ReadOnlySpan<byte> body);
}
