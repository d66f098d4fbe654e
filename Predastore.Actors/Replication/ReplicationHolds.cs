using System.Globalization;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Replication;

/// <summary>
/// Pauses each link of a bucket once during a safety hold. A restore pauses only the links that exist, but a promotion makes
/// new ones, and a hold at feature level 3 pauses none. <c>replication resume</c> ends the pause as any other.
/// </summary>
public static class ReplicationHolds
{
    /// <summary>Lists all links, after it has paused those that the hold has not reached yet.</summary>
    public static async Task<List<ReplicationStreamRow>> PauseAndListAsync(IObjectStore store, CancellationToken cancel)
    {
        (List<ReplicationStreamRow> links, QueryResult page) = await ListAsync(store, cancel).ConfigureAwait(false);
        (string hold, string flag) = (ReplicationFlags.IdOfHold(page), page.Links?.ReplicationHolds ?? "");
        ulong reached = flag.Split(' ', 2) is [var id, var of] && of == hold
            && ulong.TryParse(id, CultureInfo.InvariantCulture, out ulong last) ? last : 0;
        string next = hold.Length == 0 ? "" : flag;
        foreach (ReplicationStreamRow link in links.Where(link => hold.Length > 0 && link.Id > reached && !link.Site))
        {
            var pause = new Command { ChangeLink = new ChangeLink { Link = link.Id, Paused = true } };
            if (!link.Paused)
                await store.ExecuteAsync(pause, cancel).ConfigureAwait(false);

            (link.Paused, next) = (true, FormattableString.Invariant($"{link.Id} {hold}"));
        }

        if (next != flag)
            await store.ExecuteAsync(ReplicationFlags.Set(ReplicationFlags.HeldLinksName, next), cancel).ConfigureAwait(false);

        return links;
    }

    internal static async Task<(List<ReplicationStreamRow> Links, QueryResult LastPage)> ListAsync(
        IObjectStore store, CancellationToken cancel)
    {
        List<ReplicationStreamRow> links = [];
        var page = new QueryResult { Truncated = true };
        while (page.Truncated)
        {
            ByteString after = page.NextCursor;
            page = await store.QueryAsync(new Query { ListLinks = new ListLinks { After = after, Ended = true } }, cancel)
                .ConfigureAwait(false);
            links.AddRange(page.Links?.Links ?? []);
        }

        return (links, page);
    }
}
