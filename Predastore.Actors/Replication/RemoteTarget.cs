using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Transfers;
using Predastore.Shards;

namespace Predastore.Actors.Replication;

/// <summary>
/// A remote, with the concurrency and bandwidth limits that all its streams share. The limits survive a change of its row.
/// </summary>
internal sealed class RemoteTarget(
    RemoteRow row, IReplicationTarget target, RemoteTarget? previous, ITransferNodes? nodes, TimeProvider time)
{
    private readonly TokenBucket _bandwidth = previous?._bandwidth ?? new TokenBucket(time);

    public RemoteRow Row => row;

    /// <summary>The round of the sender in which it was created.</summary>
    public long Round { get; init; }

    public IReplicationTarget Target => target;

    /// <summary>Limits the batches of small versions in flight. Each holds its data in memory.</summary>
    public Permits Batches { get; } = previous?.Batches ?? new Permits(8);

    /// <summary>Limits the keys in flight whose versions need requests of their own.</summary>
    public Permits LargeTransfers { get; } = previous?.LargeTransfers ?? new Permits(8);

    /// <summary>Limits the MiB in flight of keys with few such bytes. A distant link needs many of them to be full.</summary>
    public Permits ShortTransfers { get; }
        = previous?.ShortTransfers ?? new Permits(MachineLimits.Current.Scaled(128, least: 16));

    /// <summary>A change of the row ends the suspensions of nodes, because it may have removed their cause.</summary>
    public TransferDispatcher? Transfers { get; } = nodes is null ? null : new TransferDispatcher(nodes, row.Name, time);

    public Task ThrottleAsync(long bytes, CancellationToken cancel) => _bandwidth.TakeAsync(bytes, row.BytesPerSecond, cancel);
}
