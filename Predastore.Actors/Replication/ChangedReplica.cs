using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Replication;

/// <summary>
/// At the target: prepares the repair of a replica that somebody has changed or overwritten there. The repair itself is an
/// ordinary offer, so it passes the same checks. It restores tags and weakened locks. ACLs and stronger locks stay.
/// </summary>
internal sealed class ChangedReplica(IReplicationStore store, ReplicationKeyRow key, BucketRow bucket, CancellationToken cancel)
{
    /// <summary>A finding that makes the source send the version again; or one that says why that would not help.</summary>
    public async Task<Finding> PlanAsync(Finding finding, VersionRow row, VersionRow holder)
    {
        if (!holder.Position.Equals(row.Position))
            return await DisplaceAsync(finding, holder).ConfigureAwait(false);
        if (!VersionMerge.IsSame(holder, row))
            return finding;
        if (!holder.Tags.Equals(row.Tags))
        {
            // The lowest stamp that wins, so that each later change at either end wins again.
            Position stamp = holder.Stamps?.Tags ?? holder.Position;
            return new Finding(finding) { Kind = FindingKind.FindingBehind, Outrank = new(stamp) { Place = stamp.Place + 1 } };
        }

        return (row.LegalHold && !holder.LegalHold) || VersionMerge.Order(row.Retention, holder.Retention) > 0
            ? new Finding(finding) { Kind = FindingKind.FindingBehind }
            : Left(finding, "A repair keeps the ACL and the locks that the target has set.");
    }

    private static Finding Left(Finding finding, string why) => new(finding) { Text = $"{finding.Text} {why}" };

    // The object that has taken the replica's place may exist nowhere else, so it gets a second key first.
    private async Task<Finding> DisplaceAsync(Finding finding, VersionRow holder)
    {
        if (!holder.IsNull || !key.Deletes || holder.LegalHold || holder.Retention is not null)
            return Left(finding, "That object is locked, or the key allows no deletions, so it stays.");
        var planned = new Finding(finding) { Kind = FindingKind.FindingMissing, Displaced = holder.Position };
        if (holder.DeleteMarker)
            return planned;

        // A policy may deny exactly this key or its suffix, and rules would send the new key on.
        if (bucket.Documents.ContainsKey(BucketRow.PolicyDocument) || bucket.Links.Any(link => !link.Site))
            return Left(finding, "The bucket has a policy or replicates onward. Move that object away, and verify again.");
        string name = $"{holder.Key}.displaced-{VersionId.Format(holder.Position)}";
        if (holder.InnerSeal is not null || !await SaveAsync(holder, name).ConfigureAwait(false))
            return Left(finding, "That object cannot be saved under another key. Move it away, and verify again.");
        planned.Text += $" That object is kept as {name}.";
        return planned;
    }

    private async Task<bool> SaveAsync(VersionRow holder, string name)
    {
        var query = new Query { GetVersion = new GetVersion { Bucket = bucket.Name, Key = name } };
        if ((await store.QueryAsync(query, cancel).ConfigureAwait(false)).Version is { DeleteMarker: false } saved)
            return (saved.Etag, saved.Size) == (holder.Etag, holder.Size);
        var put = new PutVersion
        {
            Bucket = bucket.Name,
            BucketId = bucket.Id,
            Version = new VersionRow(holder) { Key = name, Stamps = null, Replica = false },
            Source = new CopySource { BucketId = bucket.Id, Key = holder.Key, Position = holder.Position },
            Preconditions = new Preconditions { IfNoneMatchAny = true },
        };
        put.Version.ClearData();
        CommandResult result = await store.ExecuteAsync(new Command { PutVersion = put }, cancel).ConfigureAwait(false);
        await store.Audit.NoteAsync(key, VersionAction.VersionAdded, bucket, result.Version, result).ConfigureAwait(false);
        return result.Code == ResultCode.ResultOk;
    }
}
