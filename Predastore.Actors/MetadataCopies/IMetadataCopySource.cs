using Predastore.Actors.Raft;
using Predastore.Shards;

namespace Predastore.Actors.MetadataCopies;

/// <summary>Where a node gets the metadata for its copies: from its own replica, or from that of another node.</summary>
internal interface IMetadataCopySource
{
    /// <summary>The entries after the end of a copy. It returns in bounded time, and reports a failure as a state.</summary>
    Task<TailReply> ReadTailAsync(TailRequest request, CancellationToken cancel);

    /// <summary>Lets a reader consume a snapshot of the current state.</summary>
    Task ReadSnapshotAsync(Func<Stream, Task> read, CancellationToken cancel);

    /// <summary>True if the node's replica, or a mirror of it, would be lost together with this disk.</summary>
    bool IsOn(DataDisk disk) => false;
}

/// <summary>A snapshot as a stream. It does not own the source.</summary>
internal sealed class SnapshotStream(ISnapshotSource source) : ForwardStream
{
    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return ValueTask.FromResult(source.Read(buffer.Span));
    }
}
