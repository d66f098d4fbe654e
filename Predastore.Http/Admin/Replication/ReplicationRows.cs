using Predastore.Actors.Metadata;
using Predastore.Actors.Sites;

namespace Predastore.Http.Admin.Replication;

/// <summary>The rows of replication. It names the queries, so that callers with and without tasks can read them.</summary>
/// <param name="readMs">A time before the first query. What was acknowledged earlier is in the rows.</param>
/// <param name="choice">Which rows it keeps.</param>
public sealed class ReplicationRows(long readMs, ReplicationChoice choice)
{
    public long ReadMs { get; } = readMs;

    /// <summary>What to ask now; null when all is read.</summary>
    public Query? Next { get; private set; } = new() { ListLinks = new() { Bucket = choice.Bucket ?? "", WithRules = true } };

    /// <summary>Those that send, by id.</summary>
    public List<ReplicationStreamRow> Links { get; } = [];

    /// <summary>Those that receive, with their keys.</summary>
    public List<(InboundStreamRow Inlet, ReplicationKeyRow Key)> InboundStreams { get; } = [];

    /// <summary>The names of all remotes.</summary>
    public SortedSet<string> Remotes { get; } = new(StringComparer.Ordinal);

    /// <summary>The links of buckets that may share a target with the chosen ones, and those themselves.</summary>
    internal List<ReplicationStreamRow> Namesakes { get; } = [];

    /// <summary>The ids of the links that have no enabled rule.</summary>
    internal HashSet<ulong> Disabled { get; } = [];

    /// <summary>All remotes, by name.</summary>
    internal Dictionary<string, RemoteRow> RemoteRows { get; } = [];

    /// <summary>All keys that let others send, by id.</summary>
    public Dictionary<string, ReplicationKeyRow> Keys { get; } = [];

    /// <summary>Its role is none if the cluster has no second site.</summary>
    public SiteView Site { get; private set; } = SiteView.Of(new QueryResult(), readMs);

    /// <summary>When the cluster was restored; 0 if never.</summary>
    public long RestoredMs { get; private set; }

    /// <summary>Reads all pages.</summary>
    public async Task<ReplicationRows> ReadAsync(Func<Query, Task<QueryResult>> ask)
    {
        while (Next is { } query)
            Take(await ask(query));
        return this;
    }

    /// <summary>Takes the answer to <see cref="Next"/>.</summary>
    public void Take(QueryResult answer)
    {
        ReplicationPage page = answer.Links ?? new ReplicationPage();
        if (Next?.ListLinks is { } asked)
        {
            Links.AddRange(page.Links.Where(link => IsChosen(link.Bucket, link.Remote)));
            Remotes.UnionWith(page.Remotes.Select(remote => remote.Name));
            Namesakes.AddRange(
                page.Links.Concat(page.Namesakes).Where(link => link is { Site: false, State: ReplicationStreamState.Active }));
            foreach (RemoteRow remote in page.Remotes)
                RemoteRows[remote.Name] = remote;
            Disabled.UnionWith(page.Disabled);
            RestoredMs = answer.Cluster?.RestoredMs ?? 0;
            Next = answer.Truncated
                ? new Query { ListLinks = new ListLinks(asked) { After = answer.NextCursor } }
                : new Query { GetSite = new GetSite { Progress = true } };
            return;
        }

        if (Next?.GetSite is not null)
        {
            (Site, Next) = (SiteView.Of(answer, ReadMs), new Query { ListLinkKeys = new ListLinkKeys() });
            return;
        }

        // Both sites have a key for the other, but only the standby gets anything.
        foreach (ReplicationKeyRow key in page.Keys.Where(key => !key.Site || Site.Row.Follows))
            Keys[key.Id] = key;
        InboundStreams.AddRange(
            from inlet in page.InboundStreams
            join key in Keys.Values on inlet.KeyId equals key.Id
            where IsChosen(inlet.Bucket, key.Name)
            select (inlet, key));
        Next = answer.Truncated ? new Query { ListLinkKeys = new ListLinkKeys { After = answer.NextCursor } } : null;
    }

    private bool IsChosen(string bucket, string peer) => (choice.Bucket ?? bucket) == bucket && (choice.Remote ?? peer) == peer;
}
