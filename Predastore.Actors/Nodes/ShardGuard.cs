using Predastore.Actors.Tracing;
using Predastore.Shards.Protocol;
using Predastore.Shards.Transport;

namespace Predastore.Actors.Nodes;

/// <summary>
/// Counts the shards that are being written to this node's disks, for its own gate and for others, so that a stop can wait for them: a
/// write needs nearly all of its shards. Once the node is about to end it refuses new ones; their gates then choose other disks.
/// While somebody traces, it also times the disks. Thread-safe.
/// </summary>
internal sealed class ShardGuard(IShardService inner, Tracer? tracer = null) : IShardService
{
    private int _writing;
    private volatile bool _refusing;

    /// <summary>Shards that are being written.</summary>
    public int Writing => Volatile.Read(ref _writing);

    /// <summary>Refuses new shards from now on.</summary>
    public void Refuse() => _refusing = true;

    /// <inheritdoc/>
    public async ValueTask<IShardSink> BeginPutAsync(PutShardRequest request, PeerIdentity peer, CancellationToken cancel)
    {
        // Counted before the look: whoever sees no shard after Refuse sees none later.
        Interlocked.Increment(ref _writing);
        try
        {
            if (_refusing)
                throw new ShardException(ShardError.Unavailable, "the node stops");
            RequestTrace? trace = tracer is { IsOn: true } ? tracer.Disks.Begin(peer.Node, request.Key, DiskTraces.Write) : null;
            using Phase? phase = trace?.Time("disk reserve", request.StorageId);
            IShardSink sink = await inner.BeginPutAsync(request, peer, cancel).ConfigureAwait(false);
            return new Sink(this, trace is null ? sink : new TimedSink(sink, trace, request.StorageId));
        }
        catch
        {
            Interlocked.Decrement(ref _writing);
            throw;
        }
    }

    /// <inheritdoc/>
    public ValueTask<IShardSource?> OpenShardAsync(GetShardRequest request, PeerIdentity peer, CancellationToken cancel)
        => tracer is { IsOn: true }
            ? TimedSource.OpenAsync(inner, request, peer, tracer.Disks.Begin(peer.Node, request.Key, request.Offset), cancel)
            : inner.OpenShardAsync(request, peer, cancel);

    /// <inheritdoc/>
    public ValueTask<IReadOnlyList<DeleteOutcome>> DeleteAsync(DeleteShardsRequest request, PeerIdentity peer, CancellationToken cancel)
        => inner.DeleteAsync(request, peer, cancel);

    /// <inheritdoc/>
    public ValueTask<IReadOnlyList<ShardRow?>> StatAsync(StatShardsRequest request, PeerIdentity peer, CancellationToken cancel)
        => inner.StatAsync(request, peer, cancel);

    /// <inheritdoc/>
    public ValueTask<ShardPage> ListAsync(ListShardsRequest request, PeerIdentity peer, CancellationToken cancel)
        => inner.ListAsync(request, peer, cancel);

    /// <inheritdoc/>
    public ValueTask HandleMessageAsync(uint kind, Stream input, Stream output, PeerIdentity peer, CancellationToken cancel)
        => inner.HandleMessageAsync(kind, input, output, peer, cancel);

    private sealed class Sink(ShardGuard guard, IShardSink inner) : IShardSink
    {
        private int _ended;

        public Memory<byte> GetBuffer() => inner.GetBuffer();

        public ValueTask WriteAsync(ReadOnlyMemory<byte> sealedBytes, CancellationToken cancel) => inner.WriteAsync(sealedBytes, cancel);

        public ValueTask CommitAsync(long length, UInt128 digest, CancellationToken cancel) => inner.CommitAsync(length, digest, cancel);

        public async ValueTask DisposeAsync()
        {
            try
            {
                await inner.DisposeAsync().ConfigureAwait(false);
            }
            finally
            {
                if (Interlocked.Exchange(ref _ended, 1) == 0)
                    Interlocked.Decrement(ref guard._writing);
            }
        }
    }
}
