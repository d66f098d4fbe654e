using Predastore.Shards.Disk;
using Predastore.Shards.Protocol;
using Predastore.Shards.Segments;

namespace Predastore.Actors.Stores;

/// <summary>Turns the errors of a local disk into those that its callers and other nodes understand.</summary>
internal static class ShardErrors
{
    /// <summary>Null if the error does not come from the disk.</summary>
    public static ShardException? Of(Exception error, StoreHandle store) => error switch
    {
        DiskTimeoutException or TimeoutException
            => new(ShardError.Unavailable, $"disk {store.StorageId} does not respond", error),
        ObjectDisposedException => new(ShardError.Unavailable, $"disk {store.StorageId} is closing", error),
        StoreFullException => new ShardException(ShardError.Full, error.Message, error),
        StoreFailedException { NoSpace: true } => new(ShardError.Full, "the disk is full", error),
        StoreBusyException => new(ShardError.Busy, "too many shards are being written to this disk", error),
        SegmentFencedException => new(ShardError.Failed, "a sync of the segment failed", error),

        // If the whole disk fails, the shard may be intact.
        ExtentDamagedException when store.Store.Health.Failure is null or { Kind: DiskFailureKind.Damage }
            => new(ShardError.Mismatch, "the extent of the shard is damaged", error),
        SegmentStoreException => new(ShardError.Unavailable, "the disk has failed", error),
        IOException or UnauthorizedAccessException => new(ShardError.Failed, $"disk {store.StorageId} has an I/O error", error),
        _ => null,
    };
}
