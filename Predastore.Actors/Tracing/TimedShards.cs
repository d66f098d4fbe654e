using Predastore.Shards.Protocol;
using Predastore.Shards.Transport;

namespace Predastore.Actors.Tracing;

/// <summary>A shard that is written to a disk of this node while somebody traces.</summary>
internal sealed class TimedSink(IShardSink inner, RequestTrace trace, uint storageId) : IShardSink
{
    public async ValueTask WriteAsync(ReadOnlyMemory<byte> sealedBytes, CancellationToken cancel)
    {
        using Phase phase = trace.Time("disk append", storageId);
        await inner.WriteAsync(sealedBytes, cancel).ConfigureAwait(false);
    }

    public async ValueTask CommitAsync(long length, UInt128 digest, CancellationToken cancel)
    {
        using Phase phase = trace.Time("disk sync", storageId);
        await inner.CommitAsync(length, digest, cancel).ConfigureAwait(false);
    }

    public ValueTask DisposeAsync() => inner.DisposeAsync();
}

/// <summary>A shard that is read from a disk of this node while somebody traces.</summary>
internal sealed class TimedSource(IShardSource inner, RequestTrace trace, uint storageId) : IShardSource
{
    public Guid AttemptId => inner.AttemptId;

    public long Length => inner.Length;

    public IReadOnlyList<FilePlace>? PlacesOf(long offset, long length) => inner.PlacesOf(offset, length);

    public static async ValueTask<IShardSource?> OpenAsync(IShardService disks, GetShardRequest request, PeerIdentity peer, RequestTrace trace, CancellationToken cancel)
    {
        using Phase phase = trace.Time("disk open", request.StorageId);
        return await disks.OpenShardAsync(request, peer, cancel).ConfigureAwait(false) is { } source ? new TimedSource(source, trace, request.StorageId) : null;
    }

    public async ValueTask<int> ReadAsync(long offset, Memory<byte> buffer, CancellationToken cancel)
    {
        using Phase phase = trace.Time("disk read", storageId);
        return await inner.ReadAsync(offset, buffer, cancel).ConfigureAwait(false);
    }

    public ValueTask DisposeAsync() => inner.DisposeAsync();
}
