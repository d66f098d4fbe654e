using Predastore.Actors.Metadata;
using Predastore.Actors.Sites;
using Predastore.Http.Admin.Replication;

namespace Predastore.Http.Replication;

/// <summary>
/// A snapshot of the replication metadata, for status and metrics. It yields its queries one by one (<see cref="Next"/>,
/// <see cref="Take"/>), so that both synchronous and asynchronous callers can run them.
/// </summary>
/// <param name="readMs">A time before the first query. Everything acknowledged earlier is in the snapshot.</param>
/// <param name="choice">The streams to keep.</param>
/// <param name="isSummary">True if <see cref="SiteTotals"/> may stand for the quiet streams between two sites.</param>
public sealed class ReplicationRows(long readMs, ReplicationChoice choice, bool isSummary = false)
{
    public long ReadMs { get; } = readMs;

    /// <summary>The next query; null when everything has been read.</summary>
    public Query? Next { get; private set; }
        = new() { ListLinks = new() { Bucket = choice.Bucket ?? "", WithRules = true, Summary = isSummary } };

    /// <summary>The outgoing streams. Except in a summary, they are ordered by id.</summary>
    public List<ReplicationStreamRow> Streams { get; } = [];

    /// <summary>The inbound streams, with their replication keys.</summary>
    public List<(InboundStreamRow Inbound, ReplicationKeyRow Key)> InboundStreams { get; } = [];

    /// <summary>The names of all remotes.</summary>
    public SortedSet<string> Remotes { get; } = new(StringComparer.Ordinal);

    /// <summary>In a summary, by remote: the totals of all streams to the other site, also of those that are listed.</summary>
    internal Dictionary<string, StreamTotals> SiteTotals { get; } = [];

    /// <summary>In a summary, by the id of a key of the other site: for how many inbound streams its listed one stands.</summary>
    internal Dictionary<string, long> SiteInbound { get; } = [];

    /// <summary>The selected streams, and those of other buckets that may share a target with them.</summary>
    internal List<ReplicationStreamRow> Namesakes { get; } = [];

    /// <summary>The ids of the streams that have no enabled rule.</summary>
    internal HashSet<ulong> Disabled { get; } = [];

    /// <summary>The ids of the streams whose rules leave out some keys.</summary>
    internal HashSet<ulong> Filtered { get; } = [];

    /// <summary>All remotes, by name.</summary>
    internal Dictionary<string, RemoteRow> RemoteRows { get; } = [];

    /// <summary>The replication keys of inbound streams, by id.</summary>
    public Dictionary<string, ReplicationKeyRow> Keys { get; } = [];

    /// <summary>Its role is none if the cluster has no second site.</summary>
    public SiteView Site { get; private set; } = SiteView.Of(new QueryResult(), readMs);

    /// <summary>When the cluster was restored; 0 if never.</summary>
    public long RestoredMs { get; private set; }

    /// <summary>Reads all pages.</summary>
    public async Task<ReplicationRows> ReadAsync(Func<Query, Task<QueryResult>> runQuery)
    {
        while (Next is { } query)
            Take(await runQuery(query));
        return this;
    }

    /// <summary>Accepts the result of <see cref="Next"/>.</summary>
    public void Take(QueryResult result)
    {
        ReplicationPage page = result.Links ?? new ReplicationPage();
        if (Next?.ListLinks is not null)
        {
            Streams.AddRange(page.Links.Where(stream => IsSelected(stream.Bucket, stream.Remote)));
            Remotes.UnionWith(page.Remotes.Select(remote => remote.Name));
            Namesakes.AddRange(
                page.Links.Concat(page.Namesakes)
                    .Where(stream => stream is { Site: false, State: ReplicationStreamState.Active }));
            foreach (RemoteRow remote in page.Remotes)
                RemoteRows[remote.Name] = remote;
            foreach ((string remote, StreamTotals totals) in page.SiteTotals.Where(one => IsSelected("", one.Key)))
                SiteTotals[remote] = totals;
            Disabled.UnionWith(page.Disabled);
            Filtered.UnionWith(page.Filtered);
            RestoredMs = result.Cluster?.RestoredMs ?? 0;
            Next = Next.NextPage(result) ?? new Query { GetSite = new GetSite { Progress = true } };
            return;
        }

        if (Next?.GetSite is not null)
        {
            (Site, Next) = (SiteView.Of(result, ReadMs), new Query { ListLinkKeys = new ListLinkKeys { Summary = isSummary } });
            return;
        }

        // Both sites have a key for the other, but only the standby receives anything.
        foreach (ReplicationKeyRow key in page.Keys.Where(key => !key.Site || Site.Row.Follows))
            Keys[key.Id] = key;
        foreach ((string keyId, long count) in page.SiteInbound.Where(one => one.Value > 0))
        {
            if (SiteInbound.TryAdd(keyId, count))
                page.InboundStreams.Add(new InboundStreamRow { KeyId = keyId });
        }

        InboundStreams.AddRange(
            from inbound in page.InboundStreams
            join key in Keys.Values on inbound.KeyId equals key.Id
            where IsSelected(inbound.Bucket, key.Name)
            select (inbound, key));
        Next = Next?.NextPage(result);
    }

    private bool IsSelected(string bucket, string peer) => (choice.Bucket ?? bucket) == bucket && (choice.Remote ?? peer) == peer;
}
