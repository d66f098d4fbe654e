using Predastore.Actors.Metadata;

namespace Predastore.Actors.Replication;

/// <summary>A link as one read of the metadata has shown it.</summary>
/// <param name="Link">Its row.</param>
/// <param name="Bucket">Null if it was deleted, and only deletions are left to send.</param>
/// <param name="Remote">Where it sends.</param>
/// <param name="Head">What a Predastore is told with each request.</param>
/// <param name="ReadMs">The time just before the read.</param>
public sealed record ReplicationView(ReplicationStreamRow Link, BucketRow? Bucket, RemoteRow Remote, ReplicationHeader Head, long ReadMs)
{
    /// <summary>Call it before that many bytes are sent. It waits for the limit of the remote.</summary>
    public Func<long, CancellationToken, Task> PaceAsync { get; init; } = static (_, _) => Task.CompletedTask;

    /// <summary>The view of a link that is not made yet, for <see cref="IReplicationTarget.TestAsync"/>.</summary>
    /// <param name="page">The answer to <see cref="ListLinks"/> for the bucket.</param>
    /// <param name="wanted">The link. Its remote is on the page.</param>
    public static ReplicationView OfWanted(QueryResult page, BucketLink wanted)
    {
        BucketRow bucket = page.Bucket.Clone();
        bucket.Links.Clear();
        bucket.Links.Add(new BucketLink(wanted) { Id = 0 });
        var link = new ReplicationStreamRow { Bucket = bucket.Name, Owner = bucket.Owner, Remote = wanted.Remote, Target = wanted.Target };
        return Of(page, link, bucket, 0);
    }

    /// <summary>The rule that decides for a version; null for the link of a site, or if no rule fits any more.</summary>
    public ReplicationFilter? RuleOf(VersionRow row) => Bucket?.Links.FirstOrDefault(link => link.Id == Link.Id)?.RuleOf(row);

    /// <summary>Says that a row has arrived, or why it has not.</summary>
    public AcknowledgedEntry Settle(BacklogVersion row, ReplicationError? error = null)
        => new() { Key = row.Backlog.Key, Slot = row.Backlog.Slot, Last = row.Backlog.Last, ReadMs = ReadMs, Error = error };

    internal static ReplicationView Of(QueryResult page, ReplicationStreamRow link, BucketRow? bucket, long readMs)
    {
        RemoteRow remote = page.Links.Remotes.First(one => one.Name == link.Remote);
        var head = new ReplicationHeader
        {
            Target = link.Target,
            Source = link.Bucket,
            ClusterId = page.Cluster.ClusterId,
            Origin = page.Counters.Origin,
            ReadIndex = page.ReadIndex,
            UntilMs = link.CompleteUntilMs(readMs) ?? 0,
            Peer = link.Peer,
            Versioned = bucket is { Versioning: not Versioning.Off },
            ObjectLock = bucket is { ObjectLock: true },
            Drains = bucket is null,
            Site = link.Site,
            Uid = bucket?.Uid,
            ChecksSources = !link.Site && page.Cluster.FeatureLevel >= Feature.TargetClaims,
        };
        return new ReplicationView(link, bucket, remote, head, readMs);
    }
}
