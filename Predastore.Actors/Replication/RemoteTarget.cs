using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Replication;

/// <summary>A remote, with the bounds that all its links share. They outlive a change of its row.</summary>
internal sealed class RemoteTarget(RemoteRow row, IReplicationTarget target, RemoteTarget? former, TimeProvider time)
{
    private readonly TokenBucket _limit = former?._limit ?? new TokenBucket(time);

    public RemoteRow Row => row;

    public IReplicationTarget Target => target;

    /// <summary>Batches of small versions that are under way. Each holds its bytes in memory.</summary>
    public Permits Batches { get; } = former?.Batches ?? new Permits(8);

    /// <summary>Large versions that are under way.</summary>
    public Permits Streams { get; } = former?.Streams ?? new Permits(8);

    public Task PaceAsync(long bytes, CancellationToken cancel) => _limit.TakeAsync(bytes, row.BytesPerSecond, cancel);
}
