using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Replication;

/// <summary>
/// Finds the replication streams that may need a worker, at a cost that does not grow with the idle ones. Each poll reads all
/// busy streams, and the next page of a rotation through all. The rotation finds what only time makes due: heartbeats and
/// comparisons. Not thread-safe.
/// </summary>
internal sealed class StreamPoll(IObjectStore store)
{
    private const uint RotationRows = 100;

    private ByteString _cursor = ByteString.Empty;

    // As it was when a safety hold was last applied to all streams.
    private (string Hold, string Flag, ulong LastStream) _applied;

    /// <summary>True if the last poll has ended a rotation.</summary>
    public bool HasSeenAll => _cursor.IsEmpty;

    /// <summary>The streams of the next poll. Those that a safety hold covers are paused.</summary>
    public async Task<List<ReplicationStreamRow>> NextAsync(CancellationToken cancel)
    {
        var rotation = new Query { ListLinks = new ListLinks { Ended = true, After = _cursor, Limit = RotationRows } };
        QueryResult page = await store.QueryAsync(rotation, cancel).ConfigureAwait(false), last = page;
        List<ReplicationStreamRow> streams = [];
        if (page.Truncated || !_cursor.IsEmpty)
            (streams, last) = await ReplicationHolds.ListAsync(store, onlyBusy: true, cancel).ConfigureAwait(false);
        streams = [.. streams.UnionBy(page.Links?.Links ?? [], stream => stream.Id)];

        (string Hold, string Flag, ulong) holds =
            (ReplicationFlags.IdOfHold(last), last.Links?.ReplicationHolds ?? "", last.Counters?.LastLink ?? 0);
        if (holds is not { Hold: "", Flag: "" } && holds != _applied)
            (streams, _applied) = (await ReplicationHolds.PauseAndListAsync(store, cancel).ConfigureAwait(false), holds);
        _cursor = page.Truncated ? page.NextCursor : ByteString.Empty;
        return streams;
    }
}
