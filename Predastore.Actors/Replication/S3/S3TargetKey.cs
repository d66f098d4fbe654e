using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Remotes;

namespace Predastore.Actors.Replication.S3;

/// <summary>Reads the versions of one key, at the source and at the third-party S3 target.</summary>
internal sealed record S3TargetKey(S3TargetContext Context, string Key)
{
    /// <summary>The limit for one key, so that a very long history cannot hold up a stream.</summary>
    public const int VersionsMax = 100_000;

    private const uint FirstPageRows = 4, PageRows = 256;

    /// <summary>The cursor after all versions of the key.</summary>
    public ByteString End => ByteString.CopyFrom(KeySchema.PlaceOf(new VersionRow { Key = Key, Position = new Position() }));

    /// <summary>The key of a cursor; empty for an empty cursor.</summary>
    public static string KeyAt(ByteString cursor) => cursor.IsEmpty ? "" : KeySchema.KeyAt(cursor.Span);

    /// <param name="id">Null for the current version. A bucket without versioning has no other, and may refuse ids.</param>
    public S3TargetObjectName Name(string? id = null)
        => new(Context.View.Stream.Target, Key, Context.TargetBucket.HasVersions ? id : null);

    public Task<VersionRow?> HeadAsync(string? id = null) => Context.Client.HeadAsync(Name(id), Context.Cancel);

    /// <summary>Null for a delete marker, and for an object written by another writer or for another key.</summary>
    public ReplicaLabel? LabelOf(VersionRow? replica)
        => ReplicaLabel.Of(replica) is { } label && label.Source == Context.SourceId && !label.IsOfOtherKey(Key) ? label : null;

    /// <summary>The backlog entries, lowest position first, each with the stream's row from the same read.</summary>
    public async IAsyncEnumerable<(BacklogVersion Row, ReplicationStreamRow Stream)> BacklogAsync()
    {
        var query = new Query { ListBacklog = new ListBacklog { Link = Context.View.Stream.Id, Key = Key, Limit = PageRows } };
        await foreach (QueryResult page in query.PagesAsync(Context.QueryAsync).ConfigureAwait(false))
        {
            foreach (BacklogVersion row in page.Links.Versions)
                yield return (row, page.Links.Links[0]);
        }
    }

    /// <summary>The versions that the stream covers, newest first, each with the stream's row from the same read.</summary>
    public async IAsyncEnumerable<(BacklogVersion Row, ReplicationStreamRow Stream)> CoveredAsync()
    {
        ByteString after = ByteString.CopyFrom(KeySchema.PlaceBefore(Key));
        if (Context.View.Bucket is null)
            yield break;
        for (uint read = 0, limit = FirstPageRows; read < VersionsMax; read += limit, limit = PageRows)
        {
            var list = new ListLinked { Link = Context.View.Stream.Id, After = after, Until = End, Limit = limit };
            QueryResult page = await Context.QueryAsync(new Query { ListLinked = list }).ConfigureAwait(false);
            foreach (BacklogVersion row in page.Links.Versions)
                yield return (row, page.Links.Links[0]);
            if (!page.Truncated)
                break;
            after = page.NextCursor;
        }
    }

    /// <summary>The versions and delete markers at the target, newest first.</summary>
    public async Task<List<ListedVersion>> ListedAsync()
    {
        List<ListedVersion> listed = [];
        RemotePage? page = null;
        do
        {
            page = await Context.Client.ListAsync(Context.View.Stream.Target, Key, "", page?.Next, Context.Cancel)
                .ConfigureAwait(false);
            listed.AddRange(page.Versions.Where(listedVersion => listedVersion.Key == Key));
        }
        while (page.Next is not null && page.Versions.All(listedVersion => listedVersion.Key == Key)
            && listed.Count < VersionsMax);
        return listed;
    }
}
