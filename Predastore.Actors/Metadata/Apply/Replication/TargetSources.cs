using Predastore.Actors.Metadata.Storage;
using static Predastore.Actors.Metadata.Apply.CommandResults;

namespace Predastore.Actors.Metadata.Apply.Replication;

/// <summary>
/// Keeps a second bucket from replicating into a target bucket, where it would overwrite and delete the replicas of the first.
/// The replicas outlast their rule and their bucket, so its <b>claim</b> on the target does too.
/// </summary>
internal sealed class TargetSources(MetadataWriter rows)
{
    private const int ClaimsMax = 256;

    /// <summary>Why a bucket may not replicate to a destination; null if it may.</summary>
    public string? Refusal(BucketRow bucket, BucketLink wanted)
    {
        if (bucket.Links.Any(link => !link.Site && link.Remote == wanted.Remote && link.Target == wanted.Target))
            return null;
        RemoteRow remote = rows.Remote(wanted.Remote)!;
        List<ReplicationStreamRow> draining = [.. rows.Index.StreamsTo(wanted.Target)
            .Where(stream => stream.State == ReplicationStreamState.Draining && IsRival(stream.Remote, stream.Target))];

        // Rewind has brought the bucket back. Its old stream would delete the replicas that a new one sends.
        if (draining.Find(stream => stream.BucketId == bucket.Id) is { } old)
        {
            return $"Deletions from before the bucket was restored are still being sent to {old.Remote}/{old.Target}. Wait for "
                + $"them, or discard them with 's3d admin replication remove --bucket {old.Bucket} --remote {old.Remote}'.";
        }

        List<TargetClaim> claims = [.. rows.ClaimsOn(wanted.Target).Items.Where(claim => IsOnSameStore(remote, claim))];
        if (claims.Exists(claim => claim.BucketId == bucket.Id))
            return null;

        // A standby gets the buckets of its primary, but not the claims. A deleted bucket has only a claim or a draining stream.
        bool isTaken = claims.Count > 0
            || rows.Index.BucketsTo(wanted.Target).Any(other => other.Id != bucket.Id
                && other.Links.Concat(other.FormerLinks).Any(link => !link.Site && IsRival(link.Remote, link.Target)))
            || draining.Count > 0;
        if (!isTaken)
            return null;
        return $"Another bucket replicates to {wanted.Remote}/{wanted.Target}, or did. A second source could "
            + "overwrite and delete its replicas. Choose another destination, or ask an administrator to run 's3d admin "
            + $"replication share --bucket {bucket.Name} --remote {wanted.Remote} --target {wanted.Target}'.";

        bool IsRival(string name, string target)
            => target == wanted.Target && IsOnSameStore(remote, new TargetClaim { Remote = name });
    }

    /// <summary>Records that a bucket replicates to a destination, or did.</summary>
    /// <returns>True if an administrator has given consent.</returns>
    public bool Claim(ulong bucketId, string remote, string target, bool shares = false)
    {
        TargetClaims claims = rows.ClaimsOn(target);
        TargetClaim? claim = claims.Items.FirstOrDefault(one => one.BucketId == bucketId && one.Remote == remote);
        if (claim is null)
        {
            // Claims on other stores are the last to go, because one of them may be all that protects its target.
            if (claims.Items.Count == ClaimsMax)
                claims.Items.Remove(claims.Items.GroupBy(one => one.Remote).MaxBy(group => group.Count())!.First());
            claims.Items.Add(claim = new TargetClaim { BucketId = bucketId, Remote = remote });
        }

        RemoteRow row = rows.Remote(remote)!;
        (claim.Address, claim.KeyId, claim.Shared) = (row.Address, row.KeyId, claim.Shared || shares);
        rows.Put(KeySchema.TargetClaims(target), claims);
        return claim.Shared;
    }

    /// <summary>Gives or revokes the consent of an administrator.</summary>
    public CommandResult Apply(ShareTarget share, StreamCache streams)
    {
        if (rows.Bucket(share.Bucket) is not { } bucket)
            return Refuse(ResultCode.ResultNoSuchBucket);
        if (rows.Remote(share.Remote) is not { } remote || !(share.Revoke || remote.Permits(bucket.Owner, share.Target)))
        {
            return InvalidState($"The owner of the bucket may not replicate to {share.Remote}/{share.Target}. "
                + "Check the names, or allow it with 's3d admin remote set --allow'.");
        }

        BucketLink? link = bucket.Links.FirstOrDefault(
            one => !one.Site && one.Remote == share.Remote && one.Target == share.Target);
        if (share.Revoke && link is not null)
            return InvalidState("The bucket still replicates there. End that first, with 's3d admin replication remove'.");
        if (share.Revoke)
            return Revoke(bucket, remote, share.Target);
        Claim(bucket.Id, share.Remote, share.Target, shares: true);
        if (link is not null)
            streams.Get(link.Id).Shared = true;
        return Ok();
    }

    // The claim stays without its bucket, because the replicas do.
    private CommandResult Revoke(BucketRow bucket, RemoteRow remote, string target)
    {
        TargetClaims claims = rows.ClaimsOn(target);
        List<TargetClaim> own = [.. claims.Items.Where(claim => claim.BucketId == bucket.Id && IsOnSameStore(remote, claim))];
        if (own.Count == 0)
            return InvalidState($"The bucket has no consent for {remote.Name}/{target}.");
        own.ForEach(claim => (claim.BucketId, claim.Shared) = (0, false));
        rows.Put(KeySchema.TargetClaims(target), claims);
        return Ok();
    }

    // A remote may have been renamed or changed since the claim, so its former and its present address both count.
    private bool IsOnSameStore(RemoteRow remote, TargetClaim claim)
        => remote.IsSameStore(claim.Remote, claim.Address, claim.KeyId)
        || (rows.Remote(claim.Remote) is { } now && remote.IsSameStore(now.Name, now.Address, now.KeyId));
}
