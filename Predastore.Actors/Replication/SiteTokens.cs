using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Replication;

/// <summary>
/// A rollback may leave no trace in the chain that is in use, because the roles or the key have changed since. So two sites also
/// compare their other chains, in each request of <see cref="HistorySource"/> and in its response.
/// </summary>
internal static class SiteTokens
{
    /// <summary>The last tokens that this site has sent to the other site, and received from it.</summary>
    public static HistoryCall Of(QueryResult page, uint peerOrigin)
    {
        SitePage site = page.Site;
        IEnumerable<HistoryRow> former = HistoryRows.Retired(site.History, inbound: false)
            .Where(row => row.Token.TargetOrigin != 0).Take(HistoryRows.RetiredSentMax);
        return new HistoryCall
        {
            Sent =
            {
                from row in site.History.Where(row => !row.Inbound && row.Token.KeyId == site.Remote?.KeyId).Union(former)
                where row.Token.Origin == page.Counters.Origin
                select row.Token,
            },
            Received =
            {
                from row in site.History
                where row.Inbound && row.Token.Origin == peerOrigin && (row.Retired || site.SiteKeys.Contains(row.Token.KeyId))
                select row.Token,
            },
        };
    }

    /// <summary>True if this site has forgotten a token. Read the page after the other site's tokens have arrived.</summary>
    public static bool ProveRollback(HistoryCall other, QueryResult page)
    {
        uint origin = page.Counters.Origin;
        return page.Site.Remote is not null
            && (other.Received.Any(token => Own(token, origin, inbound: false).ProvesSourceForked(token))
                || other.Sent.Any(token => token.ProvesTargetBehind(Own(token, token.Origin, inbound: true), origin)));

        HistoryToken Own(HistoryToken token, uint source, bool inbound)
            => HistoryRows.Find(page.Site.History, token.KeyId, source, inbound).Token;
    }
}
