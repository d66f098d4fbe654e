using System.Collections.Concurrent;
using Predastore.Actors.Topology;
using Predastore.Shards.Protocol;
using Predastore.Shards.Transport;

namespace Predastore.Actors.Stores;

/// <summary>
/// Finds a storage id: disks of this process are called directly, others over the data plane. A node that fails or stays silent
/// becomes suspect, and so does a disk that refuses, on this node too. Thread-safe.
/// </summary>
/// <param name="self">This node.</param>
/// <param name="local">What this node does for its peers; null on a node without storage.</param>
/// <param name="client">Client of the data plane.</param>
/// <param name="topology">Where storage ids are.</param>
/// <param name="peers">Address of every node's data plane.</param>
/// <param name="time">Clock of the probes of lost nodes.</param>
public sealed class ShardAccess(
    uint self, IShardService? local, ShardClient client, ITopology topology, IReadOnlyDictionary<uint, Peer> peers,
    TimeProvider? time = null) : IShardAccess
{
    // A write that returns proves nothing while it may still lie in the buffers of the connection.
    private const int BufferedBytesMax = 4 << 20;

    private static readonly TimeSpan PingMax = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<uint, bool> _pinged = [];
    private readonly PeerIdentity _self = new(self, TransportKind.InProcess, null);
    private readonly PeerContact _contact = new(time ?? TimeProvider.System);

    /// <summary>Gives the client for plain connections, or null while this node reads over none.</summary>
    public Func<PlainClient?> Plain { get; init; } = static () => null;

    /// <inheritdoc/>
    public bool IsLocal(uint storageId) => local is not null && topology.TryNodeOf(storageId, out uint node) && node == self;

    /// <inheritdoc/>
    public uint NodeOf(uint storageId) => topology.TryNodeOf(storageId, out uint node) ? node : 0;

    /// <inheritdoc/>
    public bool IsLeaving(uint storageId) => topology.TryNodeOf(storageId, out uint node) && node != self && topology.IsLeaving(node);

    /// <inheritdoc/>
    public bool IsUsable(uint storageId) => topology.IsStorageUsable(storageId);

    /// <inheritdoc/>
    public bool IsSlow(uint storageId) => topology.Slow is { IsEmpty: false } slow && (slow.Disks.Contains(storageId)
        || (topology.TryNodeOf(storageId, out uint node) && node != self && slow.Nodes.Contains(node)));

    /// <inheritdoc/>
    public bool CheckLink(uint storageId)
    {
        if (!topology.TryNodeOf(storageId, out uint node) || node == self)
            return true;
        topology.Links.Doubt(node);
        return topology.View.IsAlive(node) && !topology.Links.IsAvoided(node);
    }

    /// <inheritdoc/>
    public void Suspect(uint storageId)
    {
        topology.SuspectStorage(storageId);
        if (!topology.TryNodeOf(storageId, out uint node) || node == self)
            return;

        // Suspect the node at once, because it may be the silent one. If it answers a ping, only the disk is slow.
        topology.SuspectNode(node);
        if (peers.TryGetValue(node, out Peer? peer) && _pinged.TryAdd(node, true))
            _ = AcquitAsync(node, peer);
    }

    /// <inheritdoc/>
    public ValueTask<IShardSink> BeginPutAsync(PutShardRequest request, CancellationToken cancel)
        => BeginPutAsync(request, whole: null, cancel);

    /// <inheritdoc/>
    public async ValueTask<IShardSink> BeginPutAsync(PutShardRequest request, WholeShard? whole, CancellationToken cancel)
    {
        if (IsLocal(request.StorageId))
        {
            return await AskLocalAsync(request.StorageId, async disks => (IShardSink)new LocalSink(
                this, request.StorageId, await disks.BeginPutAsync(request, _self, cancel).ConfigureAwait(false))).ConfigureAwait(false);
        }

        return await AskAsync(request.StorageId, async peer =>
        {
            ShardUpload upload = await client.PutShardAsync(peer, request, cancel).ConfigureAwait(false);
            try
            {
                if (whole is { } shard)
                    await upload.SendWholeAsync(shard, cancel).ConfigureAwait(false);
                else
                    await upload.WaitAcceptedAsync(cancel).ConfigureAwait(false);
                return (IShardSink)new RemoteSink(this, request.StorageId, upload, isWhole: whole is not null);
            }
            catch
            {
                await upload.DisposeAsync().ConfigureAwait(false);
                throw;
            }
        }, cancel).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public async ValueTask ReadAsync(
        uint storageId, ShardKey shard, long offset, Memory<byte> destination, CancellationToken cancel)
    {
        await using IShardRange range = await OpenAsync(storageId, shard, offset, destination.Length, cancel).ConfigureAwait(false);
        await range.ReadAsync(destination, cancel).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public ValueTask<IShardRange> OpenAsync(uint storageId, ShardKey shard, long offset, long length, CancellationToken cancel)
    {
        var request = new GetShardRequest(shard.ObjectHash, shard.ShardIndex, storageId, offset, length);
        if (IsLocal(storageId))
        {
            return AskLocalAsync<IShardRange>(storageId, async disks => new LocalRange(
                this, request, await disks.OpenShardAsync(request, _self, cancel).ConfigureAwait(false) ?? throw Missing(storageId, shard)));
        }

        return AskAsync<IShardRange>(storageId, async peer =>
        {
            ShardDownload download = await client.GetShardAsync(peer, request, cancel).ConfigureAwait(false)
                ?? throw Missing(storageId, shard);
            if (download.Length >= length)
                return new RemoteRange(this, storageId, download);
            await download.DisposeAsync().ConfigureAwait(false);
            throw Short(storageId, shard);
        }, cancel);
    }

    /// <inheritdoc/>
    public ValueTask<IPlainRange?> TryOpenPlainAsync(GetShardRequest request, CancellationToken cancel)
        => Plain() is { } plain && IsUsable(request.StorageId) && topology.TryNodeOf(request.StorageId, out uint node) && node != self
            && peers.TryGetValue(node, out Peer? peer) ? plain.TryOpenAsync(peer, request, cancel) : default;

    /// <inheritdoc/>
    public async ValueTask<IReadOnlyList<DeleteOutcome>> DeleteAsync(DeleteShardsRequest request, CancellationToken cancel)
        => IsLocal(request.StorageId)
            ? await AskLocalAsync(request.StorageId, disks => disks.DeleteAsync(request, _self, cancel)).ConfigureAwait(false)
            : await AskAsync<IReadOnlyList<DeleteOutcome>>(
                request.StorageId,
                async peer => await client.DeleteAsync(peer, request, cancel).ConfigureAwait(false), cancel).ConfigureAwait(false);

    /// <inheritdoc/>
    public async ValueTask<IReadOnlyList<ShardRow?>> StatAsync(StatShardsRequest request, CancellationToken cancel)
        => IsLocal(request.StorageId)
            ? await AskLocalAsync(request.StorageId, disks => disks.StatAsync(request, _self, cancel)).ConfigureAwait(false)
            : await AskAsync<IReadOnlyList<ShardRow?>>(
                request.StorageId,
                async peer => await client.StatAsync(peer, request, cancel).ConfigureAwait(false), cancel).ConfigureAwait(false);

    /// <inheritdoc/>
    public ValueTask<ShardPage> ListAsync(ListShardsRequest request, CancellationToken cancel)
    {
        return IsLocal(request.StorageId)
            ? AskLocalAsync(request.StorageId, disks => ListOpenAsync(() => disks.ListAsync(request, _self, cancel)))
            : AskAsync(
                request.StorageId,
                peer => ListOpenAsync(async () => await client.ListAsync(peer, request, cancel).ConfigureAwait(false)), cancel);

        // Maintenance probes the disks of a node as soon as it is a member. If a disk that opens a moment later became suspect,
        // the first uploads after a start would get fewer shards.
        async ValueTask<ShardPage> ListOpenAsync(Func<ValueTask<ShardPage>> list)
        {
            try
            {
                return await list().ConfigureAwait(false);
            }
            catch (ShardException error) when (error.Error == ShardError.WrongStorage
                && topology.TryNodeOf(request.StorageId, out uint node) && topology.IsStarting(node))
            {
                throw new ShardException(ShardError.Busy, error.Message, error);
            }
        }
    }

    private async Task AcquitAsync(uint node, Peer peer)
    {
        try
        {
            using var limit = new Deadline(PingMax, time ?? TimeProvider.System, CancellationToken.None);
            await client.PingAsync(peer, limit.Token).ConfigureAwait(false);
            topology.AcquitNode(node);
        }
        catch (Exception e) when (e is ShardException or IOException or OperationCanceledException or ObjectDisposedException)
        {
            // The node stays suspect.
        }
        finally
        {
            _pinged.TryRemove(node, out _);
        }
    }

    private async ValueTask<T> AskLocalAsync<T>(uint storageId, Func<IShardService, ValueTask<T>> ask)
    {
        try
        {
            return await ask(local!).ConfigureAwait(false);
        }
        catch (ShardException error)
        {
            SuspectIfRefused(storageId, error);
            throw;
        }
    }

    private async ValueTask<T> AskAsync<T>(uint storageId, Func<Peer, ValueTask<T>> ask, CancellationToken cancel)
    {
        if (!topology.TryNodeOf(storageId, out uint node) || !peers.TryGetValue(node, out Peer? peer))
            throw new ShardException(ShardError.WrongStorage, $"no known node has disk {storageId}");

        // Callers avoid a suspect node if they have a choice. A caller that names its storage id may have none, so try it.
        bool alive = topology.View.IsAlive(node);
        if (!alive && !_contact.MayTry(node))
            throw new ShardException(ShardError.Unavailable, $"node {node}, which has disk {storageId}, is down");
        try
        {
            T answer = await ask(peer).ConfigureAwait(false);
            _contact.Note(node, answered: true);
            return answer;
        }
        catch (Exception error)
        {
            // If a caller gave up, that says nothing about a node that is a member. If membership has lost the node, it counts as silent.
            if (error is ShardException)
                _contact.Note(node, answered: true);
            else if (error is not TransportException { Busy: true } && (!alive || error is not OperationCanceledException))
                _contact.Note(node, answered: false);
            throw Judge(storageId, error, cancel);
        }
    }

    private void NoteTransfer(uint storageId, long bytes) => topology.Links.NoteTransfer(NodeOf(storageId), bytes);

    // A broken connection makes the node suspect, and a refusing disk only that disk. If the caller gave up, or this node was too busy, nobody
    // becomes suspect.
    private Exception Judge(uint storageId, Exception error, CancellationToken cancel)
    {
        switch (error)
        {
            case ShardException refused:
                SuspectIfRefused(storageId, refused);
                return error;
            case TransportException { Busy: true }:
                return new ShardException(ShardError.Busy, error.Message, error);
            case IOException when topology.TryNodeOf(storageId, out uint node):
                topology.SuspectNode(node);
                return new ShardException(ShardError.Unavailable, $"disk {storageId}: {error.Message}", error);
            case OperationCanceledException when cancel.IsCancellationRequested:
                return error;
            default:
                return new ShardException(ShardError.Failed, $"disk {storageId}: {error.Message}", error);
        }
    }

    // Otherwise a gate would go on choosing a disk that is full or has failed, and every write would fail. A full disk is not
    // suspect, because a disk that stays suspect is taken for lost.
    private void SuspectIfRefused(uint storageId, ShardException error)
    {
        if (error.Error is ShardError.Full)
            topology.NoteStorageFull(storageId);
        else if (error.Error is ShardError.WrongStorage or ShardError.Unavailable)
            topology.SuspectStorage(storageId);
    }

    private static ShardException Missing(uint storageId, ShardKey shard)
        => new(ShardError.NotFound, $"disk {storageId} does not have shard {shard.ShardIndex} of {shard.ObjectHash}");

    private static ShardException Short(uint storageId, ShardKey shard)
        => new(ShardError.Mismatch, $"shard {shard.ShardIndex} of {shard.ObjectHash} on disk {storageId} is too short");

    private sealed class LocalRange(ShardAccess owner, GetShardRequest request, IShardSource source) : IShardRange
    {
        private long _offset = request.Offset;

        public async ValueTask ReadAsync(Memory<byte> destination, CancellationToken cancel)
        {
            int read = await owner.AskLocalAsync(request.StorageId, _ => source.ReadAsync(_offset, destination, cancel)).ConfigureAwait(false);
            if (read < destination.Length)
                throw Short(request.StorageId, request.Key);
            _offset += read;
        }

        public ValueTask DisposeAsync() => source.DisposeAsync();
    }

    private sealed class RemoteRange(ShardAccess owner, uint storageId, ShardDownload download) : IShardRange
    {
        public async ValueTask ReadAsync(Memory<byte> destination, CancellationToken cancel)
        {
            try
            {
                await download.ReadExactlyAsync(destination, cancel).ConfigureAwait(false);
                owner.NoteTransfer(storageId, destination.Length);
            }
            catch (Exception error)
            {
                throw owner.Judge(storageId, error, cancel);
            }
        }

        public ValueTask DisposeAsync() => download.DisposeAsync();
    }

    private sealed class LocalSink(ShardAccess owner, uint storageId, IShardSink sink) : IShardSink
    {
        public async ValueTask WriteAsync(ReadOnlyMemory<byte> sealedBytes, CancellationToken cancel)
            => await owner.AskLocalAsync(storageId, async _ =>
            {
                await sink.WriteAsync(sealedBytes, cancel).ConfigureAwait(false);
                return true;
            }).ConfigureAwait(false);

        public async ValueTask CommitAsync(long length, UInt128 digest, CancellationToken cancel)
            => await owner.AskLocalAsync(storageId, async _ =>
            {
                await sink.CommitAsync(length, digest, cancel).ConfigureAwait(false);
                return true;
            }).ConfigureAwait(false);

        public ValueTask DisposeAsync() => sink.DisposeAsync();
    }

    private sealed class RemoteSink(ShardAccess owner, uint storageId, ShardUpload upload, bool isWhole) : IShardSink
    {
        public async ValueTask WriteAsync(ReadOnlyMemory<byte> sealedBytes, CancellationToken cancel)
        {
            try
            {
                if (isWhole)
                    await upload.WaitSentAsync(cancel).ConfigureAwait(false);
                else
                    await upload.WriteAsync(sealedBytes, cancel).ConfigureAwait(false);
                owner.NoteTransfer(storageId, upload.Written - BufferedBytesMax);
            }
            catch (Exception error)
            {
                throw owner.Judge(storageId, error, cancel);
            }
        }

        public async ValueTask CommitAsync(long length, UInt128 digest, CancellationToken cancel)
        {
            if (length != upload.Written)
                throw new ShardException(ShardError.Mismatch, $"{upload.Written} bytes were written, not {length}");
            try
            {
                if (isWhole)
                    await upload.WaitCommittedAsync(cancel).ConfigureAwait(false);
                else
                    await upload.CommitAsync(digest, cancel).ConfigureAwait(false);
                owner.NoteTransfer(storageId, length);
            }
            catch (Exception error)
            {
                throw owner.Judge(storageId, error, cancel);
            }
        }

        public ValueTask DisposeAsync() => upload.DisposeAsync();
    }
}
