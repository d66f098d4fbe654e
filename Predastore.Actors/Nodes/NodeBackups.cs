using System.Diagnostics;
using Predastore.Actors.Backups;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Recovery;
using Predastore.Actors.Metadata.Replica;
using Predastore.Actors.Objects;
using Predastore.Actors.Raft;
using Predastore.Shards;
using Predastore.Shards.Crypto;
using Predastore.Shards.Disk;
using Predastore.Shards.Protocol;
using Predastore.Shards.Striping;

namespace Predastore.Actors.Nodes;

/// <summary>Gives metadata and data to a backup. Thread-safe.</summary>
public sealed class NodeBackups
{
    private const int BackupBufferBytes = 256 << 10;
    private static readonly TimeSpan BackupReadTimeout = TimeSpan.FromSeconds(10), RetryPause = TimeSpan.FromMilliseconds(100);

    private readonly BackupHolds _holds;
    private readonly uint _node;
    private readonly NodeReplica? _replica;
    private readonly MetadataCopySource _others;
    private readonly ObjectLayer _objects;
    private readonly MasterKeys _masters;
    private int _backingUp;

    internal NodeBackups(uint node, NodeReplica? replica, MetadataCopySource others, ObjectLayer objects, MasterKeys masters)
    {
        (_node, _replica, _others, _objects, _masters) = (node, replica, others, objects, masters);
        _holds = new BackupHolds(objects.Sessions, TimeProvider.System);
    }

    /// <summary>
    /// Writes all rows of the metadata as they are now, while the cluster serves: whatever was acknowledged before the call is in them. One backup at a
    /// time on a node, because each keeps old rows on the disk until it ends.
    /// </summary>
    /// <exception cref="StoreException">No metadata replica can be read, or this node runs a backup already.</exception>
    public async Task WriteRowsAsync(Stream output, CancellationToken cancel)
    {
        if (Interlocked.Exchange(ref _backingUp, 1) != 0)
            throw new StoreException(StoreFailure.Busy,
                $"Node {_node} is already writing a backup: ask another node, or try again later.");
        try
        {
            if (_replica is not { IsOutOfService: false })
            {
                await RelayRowsAsync(output, cancel).ConfigureAwait(false);
                return;
            }

            using ISnapshotSource rows = await TakeRowsAsync(_replica, cancel).ConfigureAwait(false);
            byte[] buffer = new byte[BackupBufferBytes];
            for (int count; (count = rows.Read(buffer)) > 0;)
                await output.WriteAsync(buffer.AsMemory(0, count), cancel).ConfigureAwait(false);
        }
        finally
        {
            Volatile.Write(ref _backingUp, 0);
        }
    }

    /// <summary>Begins, renews or ends a hold: while it lasts, data that is deleted stays on the disks.</summary>
    /// <exception cref="StoreException">This node cannot hold now.</exception>
    public void Hold(Guid id, bool release, ulong? snapshotIndex)
    {
        if (release)
            _holds.Release(id);
        else
            _holds.Renew(id, snapshotIndex);
    }

    /// <summary>Writes one piece of data. It is verified, and computed from parity where a shard is missing.</summary>
    /// <exception cref="StoreException">Fewer than K shards can be read. Nothing was written.</exception>
    /// <remarks>A disk is blamed for a mismatch only if <paramref name="isOwnRow"/>: a client can make up a row.</remarks>
    public async Task WritePieceAsync(BackupItem item, int piece, bool isOwnRow, Stream output, CancellationToken cancel)
    {
        Action<ShardFault> onFault = isOwnRow ? _objects.Reads.OnFault : _ => { };

        // The rows come from the caller, so their keys stay out of the node's cache.
        using var keys = new KeyCache(_masters);
        DataKey key = keys.Unwrap(item.Bucket, item.Row.Keys);
        using var reader = new DataReader(_objects.Reads.Shards, item.Row, key, _objects.Reads.Hedge, onFault, async token
            => (await _objects.Maintenance.QueryAsync(new Query { GetData = new GetData { DataId = item.Row.DataId } }, token).ConfigureAwait(false)).Data);
        reader.DistrustsRow = true;
        using var sealer = new FragmentSealer(key, item.Hash, item.Row.WriteId);
        IndexRange fragments = item.FragmentsOf(piece);
        Dictionary<int, ShardRun> runs = await reader.ReadShardsAsync(
            Enumerable.Range(0, item.Layout.Geometry.K).ToDictionary(shard => shard, _ => fragments), cancel).ConfigureAwait(false);
        byte[] bytes = TransferArrays.Pool.Rent(item.ShardBytesOf(piece));
        try
        {
            for (int shard = 0; shard < item.Layout.Geometry.K; shard++)
            {
                int length = sealer.SealShardRun((uint)shard, (ulong)fragments.First, piece == item.Pieces - 1, runs[shard].Slice(fragments, item.Layout.ShardBytes).Span, bytes);
                await output.WriteAsync(bytes.AsMemory(0, length), cancel).ConfigureAwait(false);
            }
        }
        finally
        {
            TransferArrays.Pool.Return(bytes);
            foreach (ShardRun run in runs.Values)
                run.Dispose();
        }
    }

    /// <summary>
    /// A follower that lags refuses reads, but a backup cannot use another replica, so it tries again. False if the replica
    /// still cannot be read.
    /// </summary>
    internal static async Task<bool> WaitUntilCurrentAsync(IRaftGroup group, CancellationToken cancel)
    {
        long started = Stopwatch.GetTimestamp();
        for (TimeSpan left = BackupReadTimeout; ; left = TimeSpan.FromTicks(Math.Max(Left().Ticks, RetryPause.Ticks)))
        {
            try
            {
                await group.ReadIndex(left).WaitAsync(cancel).ConfigureAwait(false);
                bool isReadable = group.Status.Readable;
                if (isReadable || !MayRetry())
                    return isReadable;
            }
            catch (TimeoutException) when (MayRetry())
            {
                // It is tried again after the pause.
            }

            await Task.Delay(RetryPause, cancel).ConfigureAwait(false);
        }

        TimeSpan Left() => BackupReadTimeout - Stopwatch.GetElapsedTime(started);

        bool MayRetry() => group.Status is { Leader: not null, Outside: false } && Left() > TimeSpan.Zero;
    }

    // A client behind a load balancer cannot choose a node that has a replica.
    private async Task RelayRowsAsync(Stream output, CancellationToken cancel)
    {
        QueryResult now = await _objects.Store.QueryAsync(new Query { GetCluster = new() }, cancel).ConfigureAwait(false);
        try
        {
            await _others.ReadOtherAsync(now.ReadIndex, CopyAsync, cancel).ConfigureAwait(false);
        }
        catch (Exception error) when (error is IOException or InvalidDataException or ShardException or OperationCanceledException
            && !cancel.IsCancellationRequested)
        {
            throw new StoreException(
                StoreFailure.Unavailable, $"Node {_node} cannot relay the metadata of another node now: {error.Message}", error);
        }

        async Task CopyAsync(Stream rows)
        {
            // The other node may have restarted with an older state since it was chosen.
            byte[] header = new byte[SnapshotFormat.HeaderBytes];
            await rows.ReadExactlyAsync(header, cancel).ConfigureAwait(false);
            using (var start = new SnapshotFile(new MemoryStream(header)))
            {
                if (start.Position.Index < now.ReadIndex)
                    throw new IOException("its replica is still catching up");
            }

            await output.WriteAsync(header, cancel).ConfigureAwait(false);
            await rows.CopyToAsync(output, cancel).ConfigureAwait(false);
        }
    }

    private async Task<ISnapshotSource> TakeRowsAsync(NodeReplica replica, CancellationToken cancel)
    {
        try
        {
            if (await WaitUntilCurrentAsync(replica.Raft.Group, cancel).ConfigureAwait(false))
                return replica.Machine.TakeSnapshot();
        }
        catch (Exception error) when (error is TimeoutException or InvalidOperationException or KvException)
        {
            throw new StoreException(StoreFailure.Unavailable, $"The metadata replica of node {_node} cannot be read now: {error.Message}", error);
        }

        throw new StoreException(StoreFailure.Unavailable, $"The metadata replica of node {_node} is still catching up: ask another node.");
    }
}
