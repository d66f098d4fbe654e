namespace Predastore.Actors.Metadata;

/// <summary>
/// Reads all pages of a metadata query. One response has a bounded number of rows, and a filtered page may be empty, so a
/// list is complete only after a page that is not truncated. Each page is a separate read: the pages are no snapshot.
/// </summary>
public static class QueryPages
{
    /// <summary>The pages from the cursor of <paramref name="query"/> on, read on demand. A refusal is the last page.</summary>
    /// <param name="query">The first query. It is not changed.</param>
    /// <param name="read">Runs one query.</param>
    public static async IAsyncEnumerable<QueryResult> PagesAsync(this Query query, Func<Query, Task<QueryResult>> read)
    {
        for (Query? next = query; next is not null;)
        {
            QueryResult page = await read(next).ConfigureAwait(false);
            next = next.NextPage(page);
            yield return page;
        }
    }

    /// <summary>The same for a local replica. If it stops responding, the last page is null and the list is incomplete.</summary>
    public static IEnumerable<QueryResult?> Pages(this Query query, Func<Query, QueryResult?> read)
    {
        for (Query? next = query; next is not null;)
        {
            QueryResult? page = read(next);
            next = page is null ? null : next.NextPage(page);
            yield return page;
        }
    }

    /// <summary>The query for the page after <paramref name="page"/>; null if that was the last one.</summary>
    /// <exception cref="NotSupportedException">This kind of query has no cursor.</exception>
    public static Query? NextPage(this Query query, QueryResult page)
    {
        if (!page.Truncated)
            return null;
        Query next = query.Clone();
        switch (next)
        {
            case { ListBuckets: { } list }: list.After = page.NextAfter; break;
            case { ListUsage: { } list }: list.After = page.NextAfter; break;
            case { ListIdentities: { } list }: list.After = page.NextAfter; break;
            case { ListVersions: { } list }: (list.After, list.AfterVersion) = (page.NextAfter, page.NextAfterVersion); break;
            case { ListUploads: { } list }: (list.After, list.AfterUpload) = (page.NextAfter, page.NextCursor); break;
            case { ListParts: { } list }: list.After = page.Parts[^1].Row.Number; break;
            case { ListVersionParts: { } list }: list.After = page.Parts[^1].Row.Number; break;
            case { ListMoves: { } list }: list.After = page.NextCursor; break;
            case { ListMoveNotes: { } list }: list.After = page.NextCursor; break;
            case { ListPendingFetches: { } list }: list.After = page.NextCursor; break;
            case { ListLinks: { } list }: list.After = page.NextCursor; break;
            case { ListBacklog: { } list }: list.After = page.NextCursor; break;
            case { ListLinked: { } list }: list.After = page.NextCursor; break;
            case { ListLinkKeys: { } list }: list.After = page.NextCursor; break;
            case { ListFindings: { } list }: list.After = page.NextCursor; break;
            case { GetSite: { Notes: true } site }: site.NotesAfter = page.NextCursor; break;
            case { WalkData: { } scan }: scan.After = page.NextCursor; break;
            case { WalkHeals: { } scan }: scan.After = page.NextCursor; break;
            case { ListDamage: { } scan }: scan.After = page.NextCursor; break;
            case { WalkGarbage: { } scan }: scan.After = page.NextCursor; break;
            case { WalkUploads: { } scan }: scan.After = page.NextCursor; break;
            case { WalkWrapped: { } scan }: scan.After = page.NextCursor; break;
            default: throw new NotSupportedException($"{query.OpCase} has no cursor");
        }

        return next;
    }
}
