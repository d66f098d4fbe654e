using System.Globalization;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Replication;

/// <summary>
/// Pauses each bucket replication stream exactly once during a safety hold, so that a restored cluster cannot overwrite newer
/// replicas.
/// <para>
/// A restore pauses only the streams that exist. A failover creates new ones, and a hold at feature level 3 pauses none. A flag
/// ("STREAM_ID HOLD_ID") records the last stream that the hold has paused, so <c>replication resume</c> is not undone.
/// </para>
/// </summary>
public static class ReplicationHolds
{
    /// <summary>Pauses the streams that the hold has not reached yet, and lists all streams.</summary>
    public static async Task<List<ReplicationStreamRow>> PauseAndListAsync(IObjectStore store, CancellationToken cancel)
    {
        (List<ReplicationStreamRow> streams, QueryResult page) =
            await ListAsync(store, onlyBusy: false, cancel).ConfigureAwait(false);
        (string hold, string flag) = (ReplicationFlags.IdOfHold(page), page.Links?.ReplicationHolds ?? "");
        ulong lastPausedId = flag.Split(' ', 2) is [var id, var flagHold] && flagHold == hold
            && ulong.TryParse(id, CultureInfo.InvariantCulture, out ulong last) ? last : 0;
        string nextFlag = hold.Length == 0 ? "" : flag;
        foreach (ReplicationStreamRow stream in streams.Where(
            stream => hold.Length > 0 && stream.Id > lastPausedId && !stream.Site))
        {
            var pause = new Command { ChangeLink = new ChangeLink { Link = stream.Id, Paused = true } };
            if (!stream.Paused)
                await store.ExecuteAsync(pause, cancel).ConfigureAwait(false);

            (stream.Paused, nextFlag) = (true, FormattableString.Invariant($"{stream.Id} {hold}"));
        }

        if (nextFlag != flag)
            await store.ExecuteAsync(ReplicationFlags.Set(ReplicationFlags.HeldLinksName, nextFlag), cancel)
                .ConfigureAwait(false);

        return streams;
    }

    internal static async Task<(List<ReplicationStreamRow> Streams, QueryResult LastPage)> ListAsync(
        IObjectStore store, bool onlyBusy, CancellationToken cancel)
    {
        List<ReplicationStreamRow> streams = [];
        var last = new QueryResult();
        var query = new Query { ListLinks = new ListLinks { Ended = true, Busy = onlyBusy } };
        await foreach (QueryResult page in store.PagesAsync(query, cancel).ConfigureAwait(false))
        {
            streams.AddRange(page.Links?.Links ?? []);
            last = page;
        }

        return (streams, last);
    }
}
