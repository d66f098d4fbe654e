using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Replication;

/// <summary>
/// Below <see cref="Feature.Admission"/> the state machine takes ACLs and locks as they are offered. So the target edits the
/// offer. It misses a change that the target makes at the same moment. For one request.
/// </summary>
internal sealed class UpgradeGuard(
    IReplicationStore store, ReplicationHeader head, BucketRow bucket, uint origin, TimeProvider time, CancellationToken cancel)
{
    private BucketAccess? _access;

    /// <summary>Edits an offered version and its tombstone.</summary>
    public async Task EditAsync(OfferedVersion? item)
    {
        bool isInForce = store.FeatureLevel >= Feature.Admission;

        // Only the other site may say what the target set.
        if (!isInForce || !head.Site)
        {
            item?.Version?.Local = null;
            item?.Removed?.Local = null;
        }

        if (store.FeatureLevel < Feature.DegradedReplicas)
            item?.Version?.Attributes?.SseS3 = false;
        if (isInForce || head.Site || item is null)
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
