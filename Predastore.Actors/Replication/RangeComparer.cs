using System.Security.Cryptography;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Replication;

/// <summary>
/// The target's half of a comparison, for one request. It reports only versions that arrived by replication, so a replication key
/// reveals nothing that the target's own clients have written.
/// </summary>
internal sealed class RangeComparer(
    IReplicationStore store, ReplicationKeyRow key, BucketRow bucket, ReplicationCompare compare, CancellationToken cancel)
{
    // Clients cannot change anything at a standby.
    private bool MayRepair => compare.Repair && !key.Site && store.FeatureLevel >= Feature.FullComparisons;

    /// <summary>Hashes the fields that are identical at both ends of every stream.</summary>
    public static ByteString HashOf(IEnumerable<VersionRow> versions)
    {
        using var sha = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (VersionRow row in versions)
        {
            var shared = new VersionRow(row.Name())
            {
                DeleteMarker = row.DeleteMarker,
                Size = row.Size,
                Etag = row.Etag,
                ModifiedMs = row.ModifiedMs,
                Tags = { row.Tags },
                Retention = row.Retention,
                LegalHold = row.LegalHold,
                Stamps = row.Stamps,

                // Blocking public access at the source changes the ACL without a new hybrid timestamp.
                Attributes = ObjectAcl.IsPublic(row) ? new Attributes() : null,
            };
            sha.AppendData(new ListEntry { Version = shared }.ToByteArray());
        }

        return ByteString.CopyFrom(sha.GetHashAndReset());
    }

    public static Finding FindingOf(FindingKind kind, VersionRow row, string text)
        => new() { Kind = kind, Key = row.Key, Slot = row.Slot, VersionId = VersionId.Format(row), Text = text };

    public async Task<ReplicationResponse> RunAsync()
    {
        if (compare.Items.Select(item => item.Version).Concat(compare.Pieces.Select(piece => piece.Version))
            .Any(row => row?.Position is null))
            throw ReplicationReceiver.Malformed("it names no version");
        if (compare.Pieces.Count > 0)
            return await CompareDataAsync().ConfigureAwait(false);
        var query = new ListLinked
        {
            Head = compare.Head,
            After = compare.After,
            Until = compare.Until,
            Limit = 2 * ReplicationLimits.ItemsMax,
        };
        QueryResult page = await store.QueryAsync(new Query { ListLinked = query }, cancel).ConfigureAwait(false);
        if (page.Links.Error is { } error)
            throw new ReplicationException(error);
        List<VersionRow> replicas = [.. page.Links.Versions.Select(one => one.Version)];
        if (!compare.Hash.IsEmpty)
            return new ReplicationResponse
            {
                Same = !page.Truncated
                && HashOf(replicas) == compare.Hash,
                OwnVersions = page.Links.OwnVersions
            };
        return await CompareVersionsAsync(page, replicas).ConfigureAwait(false);
    }

    private async Task<ReplicationResponse> CompareVersionsAsync(QueryResult page, List<VersionRow> replicas)
    {
        var response = new ReplicationResponse { Reached = page.Truncated ? page.NextCursor : ByteString.Empty };
        (response.OwnVersions, response.OtherSources) = (page.Links.OwnVersions, page.Links.OtherSources);
        var origins = new Origins(page.Links.Peer.Origin, compare.Head.Origin);
        Dictionary<(string, Position), VersionRow> unmatched = replicas.ToDictionary(row => (row.Key, row.Position));
        foreach (VersionRow row in compare.Items.Select(item => item.Version)
            .Where(row => ComparisonWorker.IsWithin(row, response.Reached)))
        {
            if (!unmatched.Remove((row.Key, row.Position), out VersionRow? replica))
                replica = await FindAsync(row).ConfigureAwait(false);
            if (Judge(row, replica, compare.Head.Site, origins, store.FeatureLevel) is not { } finding)
                continue;
            if (finding.Kind == FindingKind.FindingChanged && MayRepair)
            {
                finding = await new ChangedReplica(store, key, bucket, cancel).PlanAsync(finding, row, replica!)
                    .ConfigureAwait(false);
            }

            response.Findings.Add(finding);
        }

        response.Extras.AddRange(replicas.Where(row => unmatched.ContainsKey((row.Key, row.Position)))
            .Select(ExtraReplicas.Outline));
        response.Findings.AddRange(
            response.Extras.Select(row => FindingOf(FindingKind.FindingExtra, row, "Only the target has it.")));
        return response;
    }

    /// <summary>How a replica differs from its version; null if it does not.</summary>
    public static Finding? Judge(VersionRow row, VersionRow? replica, bool isSite, Origins origins, uint level)
    {
        if (replica is null || Stamp.IsBelow(replica.Position, row.Position))
            return FindingOf(FindingKind.FindingMissing, row, "It is missing at the target.");
        if (!replica.Position.Equals(row.Position) || !VersionMerge.IsSame(replica, row))
            return FindingOf(FindingKind.FindingChanged, row, "It was replaced at the target.");
        ReplicaFit fit = isSite ? FitAtStandby(row, replica) : ReplicaMerge.Compare(replica, row, origins, level);
        if (fit == ReplicaFit.Behind || VersionMerge.Order(row.Stamps?.Tags, replica.Stamps?.Tags) > 0)
            return FindingOf(FindingKind.FindingBehind, row, "Its tags, ACL or locks are older at the target.");
        return fit == ReplicaFit.Changed || !replica.Tags.Equals(row.Tags)
            ? FindingOf(FindingKind.FindingChanged, row, "Its tags, ACL or locks were changed at the target.")
            : null;
    }

    private static ReplicaFit FitAtStandby(VersionRow row, VersionRow replica)
    {
        VersionRow merged = replica.Clone();
        VersionMerge.TakeFields(merged, row, nowMs: long.MaxValue / 2, isSite: true);
        if (!Equals(merged.Stamps, replica.Stamps) || !Equals(merged.Retention, replica.Retention))
            return ReplicaFit.Behind;
        bool isWeaker = row.Retention is not null && !(replica.Retention?.UntilMs >= row.Retention.UntilMs);
        return isWeaker || replica.LegalHold != row.LegalHold || !Equals(replica.Stamps?.Acl, row.Stamps?.Acl)
            ? ReplicaFit.Changed
            : ReplicaFit.Satisfied;
    }

    private async Task<ReplicationResponse> CompareDataAsync()
    {
        var response = new ReplicationResponse();
        foreach (ReplicationPiece piece in compare.Pieces)
        {
            string? damage = null;
            try
            {
                if (await FindAsync(piece.Version).ConfigureAwait(false) is { } row && (row.Replica || compare.Head.Site)
                    && await new StoredVersion(store, bucket, piece.Version).CrcAsync(piece.Part, piece.Number, cancel)
                        .ConfigureAwait(false) != piece.Crc)
                {
                    damage = "Its data differs at the target.";
                    if (store.FeatureLevel >= Feature.FullComparisons)
                        response.Differing.Add(piece);
                }
            }
            catch (StoreException error) when (error.Failure == StoreFailure.Damaged)
            {
                damage = "The target cannot read its data.";
                if (store.FeatureLevel >= Feature.DataRepair)
                    response.Unreadable.Add(piece);
            }
            catch (VersionGoneException)
            {
                // The next comparison finds it missing.
            }

            if (damage is not null)
                response.Findings.Add(FindingOf(FindingKind.FindingDamaged, piece.Version, damage));
        }

        return response;
    }

    private async Task<VersionRow?> FindAsync(VersionRow row)
    {
        var query = new GetVersion { Bucket = bucket.Name, Key = row.Key, VersionId = VersionId.Format(row) };
        return (await store.QueryAsync(new Query { GetVersion = query }, cancel).ConfigureAwait(false)).Version;
    }
}
