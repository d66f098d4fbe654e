using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Queries;

/// <summary>
/// One page of the replication streams of all buckets. Each bucket has a stream between two sites, so a summary has only the
/// totals of those, and the busy ones.
/// </summary>
/// <param name="rows">What is read.</param>
/// <param name="result">Has the remotes or the replication keys already. It gets the cursor and the totals.</param>
internal sealed class StreamListing(MetadataReader rows, QueryResult result)
{
    public IEnumerable<ReplicationStreamRow> Streams(ListLinks query, int limit)
    {
        byte[] from = [.. query.After.Span, 0];
        if (query is { Busy: false, Summary: false } || !rows.Index.Serves(query.After.Span))
            return Page(rows.Walk([KeySchema.StreamTable], from)).Select(row => row.Stream);
        var busy = rows.Index.Walk(IndexEntries.KeyOf(IndexKind.BusyStream), from);
        if (!query.Summary)
            return Page(busy).Select(row => row.Stream);

        foreach (RemoteRow remote in result.Links.Remotes)
        {
            if (rows.Index.SiteTotals(remote.Name) is { } totals)
                result.Links.SiteTotals[remote.Name] = totals;
        }

        // The index has the busy streams before those of rules, so one cursor serves both.
        return Page(busy.Concat(rows.Index.Walk([KeySchema.IndexTable, (byte)IndexKind.StreamByTarget], from)))
            .Where(row => row.Stream.Site || row.Key[1] != (byte)IndexKind.BusyStream).Select(row => row.Stream);

        IEnumerable<(byte[] Key, ReplicationStreamRow Stream)> Page(IEnumerable<(byte[], byte[])> stored)
            => result.TakePage(stored, limit).Select(row => (row.Key, ReplicationStreamRow.Parser.ParseFrom(row.Value)));
    }

    public IEnumerable<InboundStreamRow> InboundStreams(ListLinkKeys query, int limit)
    {
        byte[] from = [.. query.After.Span, 0];
        var stored = rows.Walk([KeySchema.InboundStreamTable], from);
        if (query.Summary && rows.Index.Serves(query.After.Span))
        {
            foreach (ReplicationKeyRow key in result.Links.Keys.Where(key => key.Site))
                result.Links.SiteInbound[key.Id] = rows.Index.CountInboundStreams(key.Id);
            stored = result.Links.Keys.Where(key => !key.Site)
                .SelectMany(key => rows.Index.Walk(IndexEntries.KeyOf(IndexKind.InboundByKey, key.Id), from));
        }

        return result.TakePage(stored, limit).Select(row => InboundStreamRow.Parser.ParseFrom(row.Value));
    }
}
