using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Replication;

/// <summary>
/// At the target: plans the repair of a replica that a client of the target has changed or overwritten. The repair itself is an
/// ordinary offer, so it passes the same checks. It restores tags and weakened locks. ACLs and stronger locks are kept.
/// </summary>
internal sealed class ChangedReplica(IReplicationStore store, ReplicationKeyRow key, BucketRow bucket, CancellationToken cancel)
{
    /// <summary>
    /// Returns a finding that makes the source resend the version, or one that explains why that would not help.
    /// </summary>
    public async Task<Finding> PlanAsync(Finding finding, VersionRow row, VersionRow replica)
    {
        if (!replica.Position.Equals(row.Position))
            return await DisplaceAsync(finding, replica).ConfigureAwait(false);
        if (!VersionMerge.IsSame(replica, row))
            return finding;
        if (!replica.Tags.Equals(row.Tags))
        {
            // The lowest hybrid timestamp that wins, so that any later change at either end still overrides the repair.
            Position stamp = replica.Stamps?.Tags ?? replica.Position;
            return new Finding(finding) { Kind = FindingKind.FindingBehind, Outrank = new(stamp) { Place = stamp.Place + 1 } };
        }

        return (row.LegalHold && !replica.LegalHold) || VersionMerge.Order(row.Retention, replica.Retention) > 0
            ? new Finding(finding) { Kind = FindingKind.FindingBehind }
            : Unrepaired(finding, "A repair keeps the ACL and the locks that the target has set.");
    }

    private static Finding Unrepaired(Finding finding, string reason) => new(finding) { Text = $"{finding.Text} {reason}" };

    // The object that has replaced the replica may be the only copy, so it is first saved under another key.
    private async Task<Finding> DisplaceAsync(Finding finding, VersionRow replica)
    {
        if (!replica.IsNull || !key.Deletes || replica.LegalHold || replica.Retention is not null)
            return Unrepaired(
                finding, "The replacing object is kept, because it is locked or the replication key does not allow deletions.");
        var planned = new Finding(finding) { Kind = FindingKind.FindingMissing, Displaced = replica.Position };
        if (replica.DeleteMarker)
            return planned;

        // A policy may deny exactly this key or its suffix, and replication rules would forward the new key.
        if (bucket.Documents.ContainsKey(BucketRow.PolicyDocument) || bucket.Links.Any(stream => !stream.Site))
            return Unrepaired(
                finding, "The target bucket has a policy or replicates onward. Move the replacing object, and verify again.");
        string name = $"{replica.Key}.displaced-{VersionId.Format(replica.Position)}";
        if (replica.InnerSeal is not null || !await SaveAsync(replica, name).ConfigureAwait(false))
            return Unrepaired(finding, "The replacing object cannot be saved under another key. Move it, and verify again.");
        planned.Text += $" The replacing object is kept as {name}.";
        return planned;
    }

    private async Task<bool> SaveAsync(VersionRow replica, string name)
    {
        var query = new Query { GetVersion = new GetVersion { Bucket = bucket.Name, Key = name } };
        if ((await store.QueryAsync(query, cancel).ConfigureAwait(false)).Version is { DeleteMarker: false } saved)
            return (saved.Etag, saved.Size) == (replica.Etag, replica.Size);
        var put = new PutVersion
        {
            Bucket = bucket.Name,
            BucketId = bucket.Id,
            Version = new VersionRow(replica) { Key = name, Stamps = null, Replica = false, Since = 0 },
            Source = new CopySource { BucketId = bucket.Id, Key = replica.Key, Position = replica.Position },
            Preconditions = new Preconditions { IfNoneMatchAny = true },
        };
        put.Version.ClearData();
        CommandResult result = await store.ExecuteAsync(new Command { PutVersion = put }, cancel).ConfigureAwait(false);
        await store.Audit.NoteAsync(key, VersionAction.VersionAdded, bucket, result.Version, result).ConfigureAwait(false);
        return result.Code == ResultCode.ResultOk;
    }
}
