using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Backups;

/// <summary>
/// Restores one object version from a backup into a live bucket, which may have changed since the backup. Invariants:
/// <list type="bullet">
/// <item>nothing in the bucket is replaced or hidden, unless the request sets <see cref="RestoreHead.MakeCurrent"/>;</item>
/// <item>a version that the bucket still has is verified, and repaired if it is unreadable;</item>
/// <item>repeating a request changes nothing.</item>
/// </list>
/// Single use.
/// </summary>
internal sealed class VersionRestore(
    IReplicationStore store, KeyCache keys, RestoreHead head, RestoreStream stream, TimeProvider time)
{
    private const string CurrentVersion = "";

    private readonly VersionRow _version = head is { Bucket: not null, Version.Position: not null }
        ? head.Version : throw new InvalidDataException("the restore request is malformed");

    private readonly RestoreResponse _response = new();

    public async Task<RestoreResponse> RunAsync()
    {
        QueryResult found = await FindAsync(CurrentVersion).ConfigureAwait(false);
        QueryResult cluster = await store.QueryAsync(new Query { GetCluster = new GetCluster() }, CancellationToken.None)
            .ConfigureAwait(false);
        BucketRow bucket = RequireTarget(found, cluster.Cluster);

        // A migration may have brought a retention that ended before 1970.
        if (_version.Retention is { Mode: LockMode.LockNone } or { UntilMs: < 0 })
            _version.Retention = null;
        if ((VersionRules.DefectOfRestored(_version, time.GetUtcNow().ToUnixTimeMilliseconds(), cluster.Counters)
            ?? VersionRules.DefectOf(head.ChecksumAlgorithm)) is { } defect)
            return Failed($"it {defect}");
        if (bucket.RefusalOfKey(_version.Key) is { } reason)
            return Failed(reason);
        VersionRow? current = found.Version;
        VersionRow? existing = (await FindAsync(VersionId.Format(_version)).ConfigureAwait(false)).Version;
        _response.Outcome = Plan(bucket, existing, current);
        AdmittedVersion admitted = await AdmitAsync(bucket).ConfigureAwait(false);
        var writer = new VersionWriter(store, keys, head, stream, bucket);
        if (_response.Outcome == RestoreOutcome.Merged)
        {
            CommandResult merged = await MergeAsync(writer, bucket, admitted).ConfigureAwait(false);
            if (merged.Code is not (ResultCode.ResultOk or ResultCode.ResultTaken))
                return Failed(merged);
            if (head.WasCurrent)
                current = (await FindAsync(CurrentVersion).ConfigureAwait(false)).Version;
        }

        var repair = new VersionRepair(store, keys, head, stream, bucket);
        if (_response.Outcome == RestoreOutcome.AlreadyPresent && existing is not null)
            (_response.Repaired, _response.Verified) = (await repair.RunAsync(existing).ConfigureAwait(false), true);
        if (!head.WasCurrent || await IsStillCurrentAsync(current, repair).ConfigureAwait(false))
            return _response;
        if (head.MakeCurrent)
            return await MakeCurrentAsync(writer, admitted, existing).ConfigureAwait(false);
        _response.NotCurrent = true;
        return _response;
    }

    private static VersionRow WithoutLock(VersionRow row)
        => new(row) { Retention = null, LegalHold = false, LegalHoldKnown = false, Local = null };

    private static Attributes WithoutAcl(VersionRow row) => new(row.Attributes ?? new Attributes()) { Acl = "", Grants = null };

    private static RestoreResponse Failed(string reason) => new() { Outcome = RestoreOutcome.Failed, Message = reason };

    private static RestoreResponse Failed(CommandResult result)
        => Failed(result.Message.Length > 0 ? result.Message : $"the cluster responded with {result.Code}");

    // "existing" is the bucket's version with the same id. All null versions share one id, so it may be another write.
    private RestoreOutcome Plan(BucketRow bucket, VersionRow? existing, VersionRow? current)
    {
        if (existing is not null)
        {
            bool isSameWrite = !_version.IsNull || existing.Position.Equals(_version.Position);
            return isSameWrite ? RestoreOutcome.AlreadyPresent : RestoreOutcome.Conflict;
        }

        if (bucket.Versioning == Versioning.Off && (!_version.IsNull || _version.DeleteMarker))
            return RestoreOutcome.Conflict;
        if (_version.DeleteMarker && current is { DeleteMarker: false } && Stamp.IsBelow(current.Position, _version.Position))
            return RestoreOutcome.WouldHide;
        return RestoreOutcome.Merged;
    }

    // Applies the bucket's ACL and retention rules. The state machine does the same once the cluster has the feature level.
    private async Task<AdmittedVersion> AdmitAsync(BucketRow bucket)
    {
        var row = new VersionRow(_version) { Since = 0 };
        if (store.FeatureLevel < Feature.Admission)
            row.Local = null;
        BucketAccess access = await store.AccessOfAsync(bucket, CancellationToken.None).ConfigureAwait(false);
        var admission = new Admission(bucket, access, WriteRoute.Restore);
        long nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        bool aclDropped = admission.Admit(row, Math.Min(row.ModifiedMs, nowMs), nowMs) || head.AclDropped;
        return new AdmittedVersion(row, aclDropped);
    }

    // Adds the version with its original id and time.
    private async Task<CommandResult> MergeAsync(VersionWriter writer, BucketRow bucket, AdmittedVersion admitted)
    {
        VersionRow row = admitted.Row;
        CommandResult result = await writer.WriteAsync(bucket.ObjectLock ? row.Clone() : WithoutLock(row), merge: true)
            .ConfigureAwait(false);
        if (result.Code == ResultCode.ResultTaken)
        {
            _response.Outcome = RestoreOutcome.AlreadyPresent;
        }
        else if (result.Code == ResultCode.ResultOk)
        {
            _response.LockDropped = !bucket.ObjectLock && (row.LegalHold || row.Retention is not null);
            _response.AclDropped = admitted.AclDropped;
        }

        return result;
    }

    // True if the current version is the restored one, or a readable copy of it.
    private async Task<bool> IsStillCurrentAsync(VersionRow? current, VersionRepair repair)
    {
        if (current is not { DeleteMarker: false })
            return false;
        if (current.Position.Equals(_version.Position))
            return true;
        if (!IsCopy(current))
            return false;
        if (await repair.IsReadableAsync(current).ConfigureAwait(false))
            return true;
        if (!head.MakeCurrent)
            throw new InvalidDataException("the current version is an unreadable copy of it; add --make-current");
        return false;
    }

    // The ACL of a private version is not compared, so that a copy that was made private stays private.
    private bool IsCopy(VersionRow other)
    {
        bool hasSameAttributes = ObjectAcl.IsPublic(other)
            ? Equals(other.Attributes, _version.Attributes)
            : WithoutAcl(other).Equals(WithoutAcl(_version));
        return other.Etag == _version.Etag && other.Size == _version.Size && hasSameAttributes;
    }

    // The copy is a new write. It gets the default retention of the bucket, and no lock of the old version.
    private async Task<RestoreResponse> MakeCurrentAsync(VersionWriter writer, AdmittedVersion admitted, VersionRow? existing)
    {
        VersionRow copy = WithoutLock(admitted.Row);
        bool isPrivateNow = _response.Outcome == RestoreOutcome.AlreadyPresent
            && existing is not null && !ObjectAcl.IsPublic(existing);
        _response.AclDropped = (isPrivateNow && ObjectAcl.Close(copy)) || admitted.AclDropped;
        _response.MadeCurrent = true;

        // After a conflict the bucket does not have the data, so it must come from the backup.
        CommandResult result = _response.Outcome == RestoreOutcome.Conflict
            ? await writer.WriteAsync(copy, merge: false).ConfigureAwait(false)
            : await writer.CopyAsync(copy, existing?.Position ?? _version.Position).ConfigureAwait(false);
        return result.Code == ResultCode.ResultOk ? _response : Failed(result);
    }

    private Task<QueryResult> FindAsync(string versionId)
    {
        var query = new GetVersion { Bucket = head.Target, Key = _version.Key, VersionId = versionId };
        return store.QueryAsync(new Query { GetVersion = query }, CancellationToken.None);
    }

    private BucketRow RequireTarget(QueryResult found, ClusterRow cluster)
    {
        if (store.FeatureLevel < Feature.Stamps)
            throw new RestoreRefusedException("Objects cannot be restored during an upgrade. Run 's3d admin upgrade finish'.");
        if (Convert.ToHexStringLower(cluster.ClusterId.Span) != head.ClusterId)
        {
            throw new RestoreRefusedException("The snapshot belongs to another cluster, so its version IDs are not valid in "
                + "this one. Restore the whole snapshot with 's3d recover'.");
        }

        return found.Bucket switch
        {
            null => throw new RestoreRefusedException(
                $"Bucket {head.Target} does not exist. Add --create-bucket, or choose another bucket with --to."),
            { Move: not null } => throw new RestoreRefusedException(
                $"Bucket {head.Target} is being migrated. Finish the migration first, or choose another bucket with --to."),
            var bucket => bucket,
        };
    }

    private readonly record struct AdmittedVersion(VersionRow Row, bool AclDropped);
}
