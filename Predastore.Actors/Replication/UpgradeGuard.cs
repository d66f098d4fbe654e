using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Replication;

/// <summary>
/// Below <see cref="Feature.Admission"/> the state machine accepts ACLs and locks as they are offered, so the target edits the
/// offer before proposing it. Unlike the state machine, this can miss a concurrent change at the target. For one request.
/// </summary>
internal sealed class UpgradeGuard(
    IReplicationStore store, ReplicationHeader head, BucketRow bucket, uint origin, TimeProvider time, CancellationToken cancel)
{
    private BucketAccess? _access;

    /// <summary>Edits an offered version and its tombstone.</summary>
    public async Task EditAsync(OfferedVersion? item)
    {
        bool hasAdmission = store.FeatureLevel >= Feature.Admission;

        // Only the other site may send the locks that the target has set itself.
        if (!hasAdmission || !head.Site)
        {
            item?.Version?.Local = null;
            item?.Removed?.Local = null;
        }

        if (store.FeatureLevel < Feature.DegradedReplicas)
            item?.Version?.Attributes?.SseS3 = false;
        if (hasAdmission || head.Site || item is null)
            return;
        long nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        if (item.Version is { } version)
        {
            _access ??= await store.AccessOfAsync(bucket, cancel).ConfigureAwait(false);
            new Admission(bucket, _access.Value, WriteRoute.Replication).Admit(version, version.ModifiedMs, nowMs);
        }

        foreach (VersionRow? row in (VersionRow?[])[item.Version, item.Removed])
        {
            if (row is not { Position: not null, Stamps: not null })
                continue;
            var query = new GetVersion { Bucket = bucket.Name, Key = row.Key, VersionId = VersionId.Format(row) };
            QueryResult found = await store.QueryAsync(new Query { GetVersion = query }, cancel).ConfigureAwait(false);
            if (row.Position.Equals(found.Version?.Position))
                ReplicaMerge.Disarm(row, found.Version!, new Origins(origin, head.Origin), nowMs);
        }
    }
}
