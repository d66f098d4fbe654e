using Predastore.Actors.Metadata;
using Predastore.Actors.Transfers;

namespace Predastore.Actors.Replication;

/// <summary>A replication stream as of one metadata read.</summary>
/// <param name="Stream">The stream's row.</param>
/// <param name="Bucket">The source bucket; null if it was deleted, and only deletions are left to send.</param>
/// <param name="Remote">The remote that holds the target bucket.</param>
/// <param name="Head">The header of each request to a Predastore target.</param>
/// <param name="ReadMs">The time just before the read.</param>
public sealed record ReplicationView(
    ReplicationStreamRow Stream, BucketRow? Bucket, RemoteRow Remote, ReplicationHeader Head, long ReadMs)
{
    /// <summary>Waits until the bandwidth limit of the remote allows that many bytes to be sent.</summary>
    public Func<long, CancellationToken, Task> ThrottleAsync { get; init; } = static (_, _) => Task.CompletedTask;

    /// <summary>Spreads the data over the storage nodes; null if this node sends all of it.</summary>
    public TransferDispatcher? Transfers { get; init; }

    /// <summary>True once the worker starts no more batches, because another stream is waiting.</summary>
    public Func<bool> IsYielding { get; init; } = static () => false;

    /// <summary>The history token that was created at the log index of the header; null if none was.</summary>
    public HistoryRow? History { get; init; }

    /// <summary>The view of a stream that does not exist yet, for <see cref="IReplicationTarget.TestAsync"/>.</summary>
    /// <param name="page">The result of <see cref="ListLinks"/> for the bucket.</param>
    /// <param name="wanted">The stream to create. Its remote is on the page.</param>
    public static ReplicationView OfWanted(QueryResult page, BucketLink wanted)
    {
        BucketRow bucket = page.Bucket.Clone();
        bucket.Links.Clear();
        bucket.Links.Add(new BucketLink(wanted) { Id = 0 });
        var stream = new ReplicationStreamRow
        {
            Bucket = bucket.Name,
            Owner = bucket.Owner,
            Remote = wanted.Remote,
            Target = wanted.Target,
        };
        return Of(page, stream, bucket, 0);
    }

    /// <summary>The rule that applies to a version; null for the stream of a site, or if no rule matches any more.</summary>
    public ReplicationFilter? RuleOf(VersionRow row)
        => Bucket?.Links.FirstOrDefault(stream => stream.Id == Stream.Id)?.RuleOf(row);

    /// <summary>Records that a backlog entry was replicated, or why it failed.</summary>
    public AcknowledgedEntry Acknowledge(BacklogVersion row, ReplicationError? error = null)
    {
        // An entry that changes on its way sends its tombstone again. If rewind has put a null version back, that deletes its
        // replica before the data of the next version arrives. So the recovery point must not pass the deletion yet.
        BacklogEntry entry = row.Backlog;
        bool mayBeDeletedAgain = entry.Removed is { } tombstone && row.Version is { } version
            && !Stamp.IsBelow(tombstone.Position, version.Position);
        long untilMs = mayBeDeletedAgain ? Math.Min(entry.SinceMs, ReadMs) : ReadMs;
        return new() { Key = entry.Key, Slot = entry.Slot, Last = entry.Last, ReadMs = untilMs, Error = error };
    }

    /// <summary>Returns null if this node sends the bytes itself.</summary>
    internal Transfer? AssignTransfer(long bytes)
        => Bucket is null ? null : Transfers?.Assign(bytes, ThrottleAsync, Transfer.AheadBytesOf(Remote.BytesPerSecond));

    /// <summary>What another node needs of the source bucket to read its data.</summary>
    internal BucketRow BucketForWorker() => new() { Name = Bucket!.Name, Id = Bucket.Id, Keys = { Bucket.Keys } };

    internal static ReplicationView Of(QueryResult page, ReplicationStreamRow stream, BucketRow? bucket, long readMs)
    {
        RemoteRow remote = page.Links.Remotes.First(one => one.Name == stream.Remote);
        var head = new ReplicationHeader
        {
            Target = stream.Target,
            Source = stream.Bucket,
            ClusterId = page.Cluster.ClusterId,
            Origin = page.Counters.Origin,
            ReadIndex = page.ReadIndex,
            UntilMs = stream.CompleteUntilMs(readMs) ?? 0,
            Peer = stream.Peer,
            Versioned = bucket is { Versioning: not Versioning.Off },
            ObjectLock = bucket is { ObjectLock: true },
            Drains = bucket is null,
            Site = stream.Site,
            Uid = bucket?.Uid,
            ChecksSources = !stream.Site && page.Cluster.FeatureLevel >= Feature.TargetClaims,
        };
        return new ReplicationView(stream, bucket, remote, head, readMs);
    }
}
