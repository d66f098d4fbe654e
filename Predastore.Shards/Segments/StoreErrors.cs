namespace Predastore.Shards.Segments;

/// <summary>A failure of a <see cref="SegmentStore"/>.</summary>
public class SegmentStoreException : IOException
{
    /// <summary>Makes the error.</summary>
    public SegmentStoreException(string message, Exception? inner = null) : base(message, inner)
    {
    }
}

/// <summary>The disk has no room for new shards; deletes and compaction still run.</summary>
public sealed class StoreFullException(string message, Exception? inner = null) : SegmentStoreException(message, inner);

/// <summary>Too many shards are being written at once.</summary>
public sealed class StoreBusyException(string message) : SegmentStoreException(message);

/// <summary>
/// A sync of a segment failed, so what was written to it and not yet committed is lost. The shard has to be written anew.
/// </summary>
public sealed class SegmentFencedException(string message, Exception? inner = null) : SegmentStoreException(message, inner);

/// <summary>
/// A committed extent is not as it was written: its header is damaged, the medium does not give it back, or its segment ends before
/// it does.
/// </summary>
public sealed class ExtentDamagedException(string message, Exception? inner = null) : SegmentStoreException(message, inner);

/// <summary>The index failed; the store takes no writes until it is opened anew.</summary>
public sealed class StoreFailedException(string message, Exception? inner = null) : SegmentStoreException(message, inner)
{
    /// <summary>True if the index only lacked space. The disk is then full, and not broken.</summary>
    public bool NoSpace { get; init; }
}

/// <summary>The index is missing or damaged while segments are there: a rebuild makes a new one.</summary>
public sealed class IndexLostException(string message, Exception? inner = null) : SegmentStoreException(message, inner);
