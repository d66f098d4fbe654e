using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.MetadataCopies;
using Predastore.Actors.Raft;
using Predastore.Actors.Stores;
using Predastore.Shards.Disk;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Nodes;

/// <summary>
/// Reads the metadata for backups and the copies on this node's disks, and serves it to nodes without a replica. Thread-safe.
/// </summary>
internal sealed class MetadataCopySource : IMetadataCopySource
{
    private const int RequestBytesMax = 1 << 10, BufferBytes = 64 << 10;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5), FollowedFor = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan HoldInterval = TimeSpan.FromSeconds(10);

    private readonly NodeReplica? _replica;
    private readonly NodePeers _peers;
    private readonly NodeAddresses _addresses;
    private readonly ShardClient _client;
    private long _askedAt;
    private ulong? _changes;
    private volatile uint _lastSource;

    public MetadataCopySource(
        NodeReplica? replica, NodePeers peers, NodeAddresses addresses, ShardClient client, ShardService service)
    {
        (_replica, _peers, _addresses, _client) = (replica, peers, addresses, client);
        peers.Serve(QuestionKinds.CopyTail, TailRequest.Parser, RequestBytesMax, (_, request) =>
        {
            _askedAt = TimeProvider.System.GetTimestamp();
            return IsLocal || request.All ? ReadOwnTail(request) : new TailReply();
        });
        service.Handle(QuestionKinds.CopySnapshot, async (_, output, _, cancel)
            => await ReadLocalAsync(rows => SendAsync(rows, output, cancel)).ConfigureAwait(false));
    }

    /// <summary>What this node's replica has applied.</summary>
    public RecentLog Recent { get; } = new();

    /// <summary>True if another node has read <see cref="Recent"/> lately.</summary>
    public bool IsFollowed => _askedAt != 0 && TimeProvider.System.GetElapsedTime(_askedAt) < FollowedFor;

    private bool IsLocal => _replica is { Answers: true };

    /// <inheritdoc cref="MetadataCopyServices.Replica"/>
    public ulong Incarnation() => _replica?.Raft.Self.Incarnation ?? 0;

    public bool IsOn(DataDisk disk) => _replica?.IsOn(disk.Directory) == true;

    /// <summary>Takes entries that the replica has just applied, on the applier's thread.</summary>
    public void Add(IReadOnlyList<Entry> entries)
    {
        ulong? changes = _replica!.Machine.News?.Changes;
        Recent.Add(entries, isChange: changes != _changes);
        _changes = changes;
    }

    public async Task<TailReply> ReadTailAsync(TailRequest request, CancellationToken cancel)
    {
        // What a replica has applied stays true after it has stopped, or has lost its leader.
        TailReply own = ReadOwnTail(request);
        if (_replica is { IsOutOfService: false, Status: { Phase: RaftPhase.Running, Readable: true, Outside: false } }
            || own.Entries.Count > 0 || (request.All && own.State == TailState.Complete))
            return own;
        return (await AskOthersAsync(request, cancel).ConfigureAwait(false))?.Reply ?? own;
    }

    public Task ReadSnapshotAsync(Func<Stream, Task> read, CancellationToken cancel)
        => IsLocal ? ReadLocalAsync(read) : ReadOtherAsync(index: 0, read, cancel);

    /// <summary>Reads a snapshot from another node, whose replica has applied at least the entry at an index.</summary>
    public async Task ReadOtherAsync(ulong index, Func<Stream, Task> read, CancellationToken cancel)
    {
        if (await AskOthersAsync(new TailRequest { Index = index }, cancel).ConfigureAwait(false) is not var (source, _))
            throw new StoreException(StoreFailure.Unavailable, "no metadata replica responds");
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(Timeout);
        await using MessageExchange message = await _client
            .OpenMessageAsync(_addresses.Peers[source], QuestionKinds.CopySnapshot, limit.Token).ConfigureAwait(false);
        await message.CompleteAsync(limit.Token).ConfigureAwait(false);
        Stream rows = await message.ReplyAsync(limit.Token).ConfigureAwait(false);
        limit.CancelAfter(System.Threading.Timeout.InfiniteTimeSpan);
        await read(rows).ConfigureAwait(false);
    }

    // A receiver that stands still must not pin the snapshot for ever.
    private static async Task SendAsync(Stream rows, Stream output, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        byte[] buffer = new byte[BufferBytes];
        for (int count; (count = await rows.ReadAsync(buffer, cancel).ConfigureAwait(false)) > 0;)
        {
            limit.CancelAfter(2 * DiskDeadlines.Hung);
            await output.WriteAsync(buffer.AsMemory(0, count), limit.Token).ConfigureAwait(false);
        }
    }

    private TailReply ReadOwnTail(TailRequest request)
    {
        TailReply reply = Recent.Read(request);
        return reply.State == TailState.Gap && _replica is { IsOutOfService: false, Raft.Group.History: { } history }
            ? HistoryTail.Read(history, request, _replica.Status.BaseIndex, Recent.IsOverflowing)
            : reply;
    }

    private async Task ReadLocalAsync(Func<Stream, Task> read)
    {
        using ISnapshotSource snapshot = _replica is { Status.Readable: true } replica ? replica.Machine.TakeSnapshot()
            : throw new IOException($"node {_peers.Self} has no readable metadata replica");
        await using var rows = new SnapshotStream(snapshot);

        // The copy will need the entries after it, and it may take hours.
        using ITimer hold = TimeProvider.System.CreateTimer(
            _ => _replica.Raft.Group.History?.Hold(snapshot.Position.Index), null, HoldInterval, HoldInterval);
        await read(rows).ConfigureAwait(false);
    }

    private async Task<(uint Node, TailReply Reply)?> AskOthersAsync(TailRequest request, CancellationToken cancel)
    {
        foreach (uint node in _addresses.DbNodes.Where(node => node != _peers.Self).OrderBy(node => node != _lastSource))
        {
            if (await _peers.AskAsync(node, QuestionKinds.CopyTail, request.ToByteArray(), TailReply.Parser, cancel)
                .ConfigureAwait(false) is not { State: not TailState.Unavailable } reply)
                continue;
            _lastSource = node;
            return (node, reply);
        }

        return null;
    }
}
