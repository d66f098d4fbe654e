using System.Security.Cryptography;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Replication;

/// <summary>
/// The target's half of a comparison. It tells only of versions that a link has brought. For one use.
/// </summary>
internal sealed class RangeComparer(
    IReplicationStore store, ReplicationKeyRow key, BucketRow bucket, ReplicationCompare compare, CancellationToken cancel)
{
    // No client changes anything at a standby.
    private bool Repairs => compare.Repair && !key.Site && store.FeatureLevel >= Feature.FullComparisons;

    /// <summary>Covers what is the same at both ends of every link.</summary>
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

                // A closed source bucket changes the ACL without a stamp.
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
            return await ReadAsync().ConfigureAwait(false);
        var query =
            new ListLinked { Head = compare.Head, After = compare.After, Until = compare.Until, Limit = 2 * ReplicationLimits.ItemsMax };
        QueryResult page = await store.QueryAsync(new Query { ListLinked = query }, cancel).ConfigureAwait(false);
        if (page.Links.Error is { } error)
            throw new ReplicationException(error);
        List<VersionRow> own = [.. page.Links.Versions.Select(one => one.Version)];
        if (!compare.Hash.IsEmpty)
            return new ReplicationResponse { Same = !page.Truncated && HashOf(own) == compare.Hash, OwnVersions = page.Links.OwnVersions };
        var answer = new ReplicationResponse { Reached = page.Truncated ? page.NextCursor : ByteString.Empty };
        (answer.OwnVersions, answer.OtherSources) = (page.Links.OwnVersions, page.Links.OtherSources);
        var origins = new Origins(page.Links.Peer.Origin, compare.Head.Origin);
        Dictionary<(string, Position), VersionRow> holders = own.ToDictionary(row => (row.Key, row.Position));
        foreach (VersionRow row in compare.Items.Select(item => item.Version)
            .Where(row => ComparisonWorker.IsWithin(row, answer.Reached)))
        {
            if (!holders.Remove((row.Key, row.Position), out VersionRow? holder))
                holder = await FindAsync(row).ConfigureAwait(false);
            if (Judge(row, holder, compare.Head.Site, origins, store.FeatureLevel) is not { } finding)
                continue;
            if (finding.Kind == FindingKind.FindingChanged && Repairs)
            {
                finding = await new ChangedReplica(store, key, bucket, cancel).PlanAsync(finding, row, holder!)
                    .ConfigureAwait(false);
            }

            answer.Findings.Add(finding);
        }

        answer.Extras.AddRange(own.Where(row => holders.ContainsKey((row.Key, row.Position))).Select(ExtraReplicas.Outline));
        answer.Findings.AddRange(
            answer.Extras.Select(row => FindingOf(FindingKind.FindingExtra, row, "Only the target has it.")));
        return answer;
    }

    /// <summary>How a replica differs from its version; null if it does not.</summary>
    public static Finding? Judge(VersionRow row, VersionRow? holder, bool isSite, Origins origins, uint level)
    {
        if (holder is null || Stamp.IsBelow(holder.Position, row.Position))
            return FindingOf(FindingKind.FindingMissing, row, "The target lacks it.");
        if (!holder.Position.Equals(row.Position) || !VersionMerge.IsSame(holder, row))
            return FindingOf(FindingKind.FindingChanged, row, "Somebody has replaced it at the target.");
        ReplicaFit fit = isSite ? FitAtStandby(row, holder) : ReplicaMerge.Compare(holder, row, origins, level);
        if (fit == ReplicaFit.Behind || VersionMerge.Order(row.Stamps?.Tags, holder.Stamps?.Tags) > 0)
            return FindingOf(FindingKind.FindingBehind, row, "Its tags, ACL or locks are older at the target.");
        return fit == ReplicaFit.Changed || !holder.Tags.Equals(row.Tags)
            ? FindingOf(FindingKind.FindingChanged, row, "Somebody has changed its tags, ACL or locks at the target.")
            : null;
    }

    private static ReplicaFit FitAtStandby(VersionRow row, VersionRow holder)
    {
        VersionRow merged = holder.Clone();
        VersionMerge.TakeFields(merged, row, nowMs: long.MaxValue / 2, isSite: true);
        if (!Equals(merged.Stamps, holder.Stamps) || !Equals(merged.Retention, holder.Retention))
            return ReplicaFit.Behind;
        bool isWeaker = row.Retention is not null && !(holder.Retention?.UntilMs >= row.Retention.UntilMs);
        return isWeaker || holder.LegalHold != row.LegalHold || !Equals(holder.Stamps?.Acl, row.Stamps?.Acl)
            ? ReplicaFit.Changed
            : ReplicaFit.Satisfied;
    }

    private async Task<ReplicationResponse> ReadAsync()
    {
        var answer = new ReplicationResponse();
        foreach (ReplicationPiece piece in compare.Pieces)
        {
            string? fault = null;
            try
            {
                if (await FindAsync(piece.Version).ConfigureAwait(false) is { } row && (row.Replica || compare.Head.Site)
                    && await new StoredVersion(store, bucket, piece.Version).CrcAsync(piece.Part, piece.Number, cancel)
                        .ConfigureAwait(false) != piece.Crc)
                {
                    fault = "Its bytes differ at the target.";
                    if (store.FeatureLevel >= Feature.FullComparisons)
                        answer.Differing.Add(piece);
                }
            }
            catch (StoreException error) when (error.Failure == StoreFailure.Damaged)
            {
                fault = "The target cannot read its bytes.";
                if (store.FeatureLevel >= Feature.DataRepair)
                    answer.Unreadable.Add(piece);
            }
            catch (VersionGoneException)
            {
                // The next comparison finds it missing.
            }

            if (fault is not null)
                answer.Findings.Add(FindingOf(FindingKind.FindingDamaged, piece.Version, fault));
        }

        return answer;
    }

    private async Task<VersionRow?> FindAsync(VersionRow row) => (await store.QueryAsync(
        new Query { GetVersion = new GetVersion { Bucket = bucket.Name, Key = row.Key, VersionId = VersionId.Format(row) } },
            cancel)
        .ConfigureAwait(false)).Version;
}
