using System.Globalization;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Replication;

/// <summary>
/// Pauses each link of a bucket once during a safety hold. A restore pauses only the links that exist, but a promotion makes
/// new ones, and a hold at feature level 3 pauses none. <c>replication resume</c> ends the pause as any other.
/// </summary>
public static class HeldLinks
{
    /// <summary>Lists all links, after it has paused those that the hold has not reached yet.</summary>
    public static async Task<List<LinkRow>> PauseAndListAsync(IObjectStore store, CancellationToken cancel)
    {
        (List<LinkRow> links, QueryResult page) = await ListAsync(store, cancel).ConfigureAwait(false);
        (string hold, string flag) = (ReplicationFlags.IdOfHold(page), page.Links?.HeldLinks ?? "");
        ulong reached = flag.Split(' ', 2) is [var id, var of] && of == hold
            && ulong.TryParse(id, CultureInfo.InvariantCulture, out ulong last) ? last : 0;
        string next = hold.Length == 0 ? "" : flag;
        foreach (LinkRow link in links.Where(link => hold.Length > 0 && link.Id > reached && !link.Site))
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

    internal static async Task<(List<LinkRow> Links, QueryResult LastPage)> ListAsync(
        IObjectStore store, CancellationToken cancel)
    {
        List<LinkRow> links = [];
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
