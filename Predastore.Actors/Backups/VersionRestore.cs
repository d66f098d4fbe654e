using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Backups;

/// <summary>
/// Decides how one version of a backup comes back. It replaces and hides nothing that the bucket has, unless it is told to make
/// the version current. It repairs a version that is there and unreadable. A repeat changes nothing. For one use.
/// </summary>
internal sealed class VersionRestore(IReplicationStore store, KeyCache keys, RestoreHead head, RestoreFeed feed, TimeProvider time)
{
    private readonly VersionRow _version = head is { Bucket: not null, Version.Position: not null }
        ? head.Version : throw new InvalidDataException("the request is not that of a restore");

    public async Task<RestoreResponse> RunAsync()
    {
        QueryResult current = await FindAsync("").ConfigureAwait(false);
        BucketRow bucket = await CheckAsync(current).ConfigureAwait(false);
        if (bucket.RefusalOfKey(_version.Key) is { } why)
            return new RestoreResponse { Outcome = RestoreOutcome.Failed, Message = why };
        VersionRow? holder = (await FindAsync(VersionId.Format(_version)).ConfigureAwait(false)).Version;
        var writer = new VersionWriter(store, keys, head, feed, bucket);
        var answer = new RestoreResponse { Outcome = Plan(bucket, holder, current.Version) };

        // The state machine decides the same once the cluster has the feature level.
        VersionRow row = _version.Clone();
        row.Local = store.FeatureLevel < Feature.Admission ? null : row.Local;
        BucketAccess access = await store.AccessOfAsync(bucket, CancellationToken.None).ConfigureAwait(false);
        var admission = new Admission(bucket, access, WriteRoute.Restore);
        long nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        bool isClosed = admission.Admit(row, Math.Min(row.ModifiedMs, nowMs), nowMs) || head.Closed;
        if (answer.Outcome == RestoreOutcome.Merged)
        {
            answer.Unlocked = !bucket.ObjectLock && (row.LegalHold || row.Retention is not null);
            CommandResult merged = await writer.WriteAsync(bucket.ObjectLock ? row.Clone() : Unlocked(row), merge: true)
                .ConfigureAwait(false);
            answer.Closed = isClosed && merged.Code == ResultCode.ResultOk;
            if (merged.Code == ResultCode.ResultTaken)
                (answer.Outcome, answer.Unlocked) = (RestoreOutcome.WasThere, false);
            else if (merged.Code != ResultCode.ResultOk)
                return Failed(merged);
            current = head.WasCurrent ? await FindAsync("").ConfigureAwait(false) : current;
        }

        var repair = new VersionRepair(store, keys, head, feed, bucket);
        if (answer.Outcome == RestoreOutcome.WasThere && holder is not null)
            (answer.Repaired, answer.Verified) = (await repair.RunAsync(holder).ConfigureAwait(false), true);
        if (!head.WasCurrent)
            return answer;
        if (IsSame(current.Version))
        {
            if (current.Version.Position.Equals(_version.Position)
                || await repair.IsReadableAsync(current.Version).ConfigureAwait(false))
                return answer;
            if (!head.MakeCurrent)
                throw new InvalidDataException("the current version is a later copy of it, and unreadable; add --make-current");
        }

        (answer.OnTop, answer.Hidden) = (head.MakeCurrent, !head.MakeCurrent);
        if (!head.MakeCurrent)
            return answer;

        // The copy is a new write. It gets the default retention of the bucket, and no lock of the old version.
        VersionRow copy = Unlocked(row);
        bool isPrivateNow = answer.Outcome == RestoreOutcome.WasThere && holder is not null && !ObjectAcl.IsPublic(holder);
        answer.Closed = (isPrivateNow && ObjectAcl.Close(copy)) || isClosed;
        CommandResult put = await (answer.Outcome == RestoreOutcome.NoPlace
            ? writer.WriteAsync(copy, merge: false) : writer.CopyAsync(copy, holder?.Position ?? _version.Position))
                .ConfigureAwait(false);
        return put.Code == ResultCode.ResultOk ? answer : Failed(put);
    }

    private static VersionRow Unlocked(VersionRow row)
        => new(row) { Retention = null, LegalHold = false, LegalHoldKnown = false, Local = null };

    private static Attributes WithoutAcl(VersionRow row) => new(row.Attributes ?? new Attributes()) { Acl = "", Grants = null };

    private static RestoreResponse Failed(CommandResult result) => new()
    {
        Outcome = RestoreOutcome.Failed,
        Message = result.Message.Length > 0
            ? result.Message
            : $"the cluster answered {result.Code}",
    };

    private RestoreOutcome Plan(BucketRow bucket, VersionRow? holder, VersionRow? current) => holder switch
    {
        not null when !_version.IsNull || holder.Position.Equals(_version.Position) => RestoreOutcome.WasThere,
        not null => RestoreOutcome.NoPlace,
        _ when bucket.Versioning == Versioning.Off && (!_version.IsNull || _version.DeleteMarker) => RestoreOutcome.NoPlace,
        _ when _version.DeleteMarker && current is { DeleteMarker: false } && Stamp.IsBelow(current.Position, _version.Position)
            => RestoreOutcome.WouldHide,
        _ => RestoreOutcome.Merged,
    };

    // The version itself, or a copy of it. A copy that was made private since stays so.
    private bool IsSame(VersionRow? current) => current is { DeleteMarker: false } && (current.Position.Equals(_version.Position)
        || (current.Etag == _version.Etag && current.Size == _version.Size && (ObjectAcl.IsPublic(current)
            ? Equals(current.Attributes, _version.Attributes) : WithoutAcl(current).Equals(WithoutAcl(_version)))));

    private Task<QueryResult> FindAsync(string id) => store.QueryAsync(
        new Query { GetVersion = new GetVersion { Bucket = head.Target, Key = _version.Key, VersionId = id } },
            CancellationToken.None);

    private async Task<BucketRow> CheckAsync(QueryResult found)
    {
        if (store.FeatureLevel < Feature.Stamps)
            throw new RestoreRefusedException(
                "The cluster takes no single versions before 's3d admin upgrade finish'. Run that first.");
        ClusterRow cluster = (await store.QueryAsync(new Query { GetCluster = new GetCluster() }, CancellationToken.None)
            .ConfigureAwait(false)).Cluster;
        return Convert.ToHexStringLower(cluster.ClusterId.Span) != head.ClusterId
            ? throw new RestoreRefusedException(
                "The snapshot is of another cluster, whose version ids mean nothing here. Restore it whole.")
            : found.Bucket switch
            {
                null => throw new RestoreRefusedException(
                    $"There is no bucket {head.Target}. Make it first, or name another with --to."),
                { Move: not null } => throw new RestoreRefusedException(
                    $"The bucket {head.Target} is being moved in. Finish the move first, or name another bucket with --to."),
                var bucket => bucket,
            };
    }
}
