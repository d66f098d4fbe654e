using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Remotes;

namespace Predastore.Actors.Replication.S3;

/// <summary>Reads the versions of one key, here and in the foreign store.</summary>
internal sealed record S3TargetKey(S3TargetPair Link, string Key)
{
    /// <summary>Of one key, so that a very long history cannot hold up a link.</summary>
    public const int VersionsMax = 100_000;

    private const uint FirstPageRows = 4, PageRows = 256;

    /// <summary>The place behind all versions of the key.</summary>
    public ByteString End => ByteString.CopyFrom(KeySchema.PlaceOf(new VersionRow { Key = Key, Position = new Position() }));

    /// <summary>The key of a place; empty for none.</summary>
    public static string KeyAt(ByteString place) => place.IsEmpty ? "" : KeySchema.KeyAt(place.Span);

    /// <param name="id">Null for the current version. A bucket without versioning has no other, and may refuse ids.</param>
    public S3TargetObjectName Name(string? id = null) => new(Link.View.Link.Target, Key, Link.State.HasVersions ? id : null);

    public Task<VersionRow?> HeadAsync(string? id = null) => Link.Other.HeadAsync(Name(id), Link.Cancel);

    /// <summary>Null for a delete marker, and for what was written by somebody else or for another key.</summary>
    public CopyLabel? LabelOf(VersionRow? copy)
        => CopyLabel.Of(copy) is { } label && label.Source == Link.Source && !label.IsOfOtherKey(Key) ? label : null;

    /// <summary>The due rows, lowest position first, each with the link as it was read.</summary>
    public async IAsyncEnumerable<(BacklogVersion Row, ReplicationStreamRow Link)> DueAsync()
    {
        for (var page = new QueryResult { Truncated = true }; page.Truncated;)
        {
            var list = new ListBacklog { Link = Link.View.Link.Id, Key = Key, After = page.NextCursor, Limit = PageRows };
            page = await Link.QueryAsync(new Query { ListBacklog = list }).ConfigureAwait(false);
            foreach (BacklogVersion row in page.Links.Versions)
                yield return (row, page.Links.Links[0]);
        }
    }

    /// <summary>The versions that the link covers, newest first, each with the link as it was read.</summary>
    public async IAsyncEnumerable<(BacklogVersion Row, ReplicationStreamRow Link)> CoveredAsync()
    {
        ByteString after = ByteString.CopyFrom(KeySchema.PlaceBefore(Key));
        if (Link.View.Bucket is null)
            yield break;
        for (uint read = 0, limit = FirstPageRows; read < VersionsMax; read += limit, limit = PageRows)
        {
            var list = new ListLinked { Link = Link.View.Link.Id, After = after, Until = End, Limit = limit };
            QueryResult page = await Link.QueryAsync(new Query { ListLinked = list }).ConfigureAwait(false);
            foreach (BacklogVersion row in page.Links.Versions)
                yield return (row, page.Links.Links[0]);
            if (!page.Truncated)
                break;
            after = page.NextCursor;
        }
    }

    /// <summary>The versions and markers of the foreign store, newest first.</summary>
    public async Task<List<ListedVersion>> ListedAsync()
    {
        List<ListedVersion> lines = [];
        SourcePage? page = null;
        do
        {
            page = await Link.Other.ListAsync(Link.View.Link.Target, Key, "", page?.Next, Link.Cancel).ConfigureAwait(false);
            lines.AddRange(page.Versions.Where(line => line.Key == Key));
        }
        while (page.Next is not null && page.Versions.All(line => line.Key == Key) && lines.Count < VersionsMax);
        return lines;
    }
}
