using Predastore.Actors.Metadata;

namespace Predastore.Actors.Objects;

/// <summary>
/// The store, for links between clusters. They carry bytes as they are stored: without the cluster's seal, but under the inner
/// seal if there is one. Thread-safe.
/// </summary>
public interface ILinkStore : IObjectStore
{
    /// <summary>
    /// As <see cref="IObjectStore.OpenAsync"/> for a version without parts, or for the part that the query names. The row of
    /// the reader has no inner seal, and its size is that of the stored bytes.
    /// </summary>
    Task<IObjectReader> OpenStoredAsync(GetVersion query, CancellationToken cancel);

    /// <summary>The stored bytes in a row.</summary>
    byte[] Open(BucketRow bucket, InlineData inline);

    /// <summary>Seals bytes for a row; null if they are too many, and must be staged.</summary>
    InlineData? TrySeal(BucketRow bucket, ReadOnlySpan<byte> body);
}
