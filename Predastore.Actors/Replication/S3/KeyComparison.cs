using System.Security.Cryptography;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Replication.S3;

/// <summary>
/// Compares the versions of one key with the target's listing. A listing may be stale, so a version is reported as missing only
/// after a HEAD request has confirmed it.
/// </summary>
/// <param name="key">The key.</param>
/// <param name="rows">Its versions at the source, newest first.</param>
/// <param name="listed">Its versions at the target, newest first.</param>
/// <param name="range">Says whether to compare tags, locks and bytes too, and whether to repair.</param>
internal sealed class KeyComparison(S3TargetKey key, List<BacklogVersion> rows, List<ListedVersion> listed, ReplicatedRange range)
{
    private const int BufferBytes = 64 << 10;

    // For extra versions. A finding without a slot would refer to the null version.
    private static readonly Position NoSlot = Stamp.At(ulong.MaxValue);

    private readonly ILookup<string, int> _listingIndexes = listed.Index()
        .ToLookup(one => one.Item.Id, one => one.Index, StringComparer.Ordinal);

    private readonly KeyAliases _aliases = new(key);

    /// <summary>One item for each covered version that was replicated, but not compared.</summary>
    public List<SkipReason> Skipped { get; } = [];

    private S3TargetContext Context => key.Context;

    /// <summary>Compares the history and the current version. The rows must begin with the newest version.</summary>
    public async Task<List<Finding>> CompareAllAsync()
    {
        // Release 0.3.0 sent keys that the target stores under other names. When resent, they fail with that reason.
        List<VersionSlot> replicated =
            [.. rows.Take(Context.TargetBucket.HasVersions ? rows.Count : 1).Select(row => new VersionSlot(row))
            .Where(slot => slot is { Row.Backlog: null, HasReplica: true })];
        if (listed.Count == 0 && replicated.Count > 0 && await _aliases.RenamingAsync().ConfigureAwait(false) is { } renaming)
            return replicated.ConvertAll(slot => FindingOf(slot, FindingKind.FindingBehind, renaming.Error.Text));

        List<Finding> findings = await CompareHistoryAsync(beginsKey: true).ConfigureAwait(false);
        if (rows is [var newest, ..] && rows.TrueForAll(row => row.Backlog is null)
            && !findings.Exists(
                one => one.VersionId == VersionId.Format(newest.Version) && one.Kind != FindingKind.FindingChanged)
            && await CatchRefusalAsync(new VersionSlot(newest), CompareCurrentAsync).ConfigureAwait(false) is { } finding)
        {
            findings.RemoveAll(one => one.VersionId == finding.VersionId);
            findings.Add(finding);
        }

        return findings;
    }

    /// <summary>Compares each version with its replica, and checks their order.</summary>
    /// <param name="beginsKey">False if the newest version belongs to an earlier range.</param>
    public async Task<List<Finding>> CompareHistoryAsync(bool beginsKey)
    {
        List<Finding> findings = [];
        if (!Context.TargetBucket.HasVersions)
        {
            // The target has only the current version. It is compared separately, unless the key has a backlog entry.
            bool hasBacklog = rows.Exists(row => row.Backlog is not null);
            foreach (BacklogVersion row in rows.Skip(beginsKey && !hasBacklog ? 1 : 0).Where(row => row.Backlog is null))
                Skip(row, beginsKey && row == rows[0] ? SkipReason.SkipWaiting : SkipReason.SkipNotCurrent);
            return findings;
        }

        int highestIndex = -1;
        foreach (VersionSlot slot in rows.Where(row => row.Backlog is null).Select(row => new VersionSlot(row)))
        {
            // MinIO keeps one version of a key that ends with a slash.
            if (slot.Replica.Id == VersionId.Null && slot.HasReplica && !slot.Row.IsLatest)
            {
                Skip(slot.Row, SkipReason.SkipNotCurrent);
                continue;
            }

            // MinIO creates no delete marker for a key that it does not have.
            if (slot is { Version.DeleteMarker: true, Replica.Id: "", WasSent: true })
                continue;
            int[] indexes = slot.HasReplica ? [.. slot.Ids.SelectMany(id => _listingIndexes[id]).Order()] : [];
            Finding? finding = await CatchRefusalAsync(
                slot, one => CompareReplicaAsync(one, indexes.Length > 0 ? listed[indexes[0]] : null))
                .ConfigureAwait(false);
            if (finding is null && indexes.Length > 0 && indexes[0] < highestIndex)
                finding = FindingOf(
                    slot, FindingKind.FindingChanged, "It was replicated late, so it lies above a newer version at the target.");
            highestIndex = Math.Max(highestIndex, indexes.FirstOrDefault(-1));
            if (finding is not null)
                findings.Add(finding);
        }

        return findings;
    }

    /// <summary>Finds the versions that only the target has.</summary>
    public async Task<List<Finding>> FindExtrasAsync(int countMax)
    {
        BucketLink? rules = Context.View.Bucket?.Links.FirstOrDefault(one => one.Id == Context.View.Stream.Id);
        List<ListedVersion> extras = Context.TargetBucket.HasVersions ? [.. listed]
            : [.. listed.Take(rows.Count == 0 ? 1 : 0).Where(listedVersion => !listedVersion.DeleteMarker)];
        HashSet<string> known = [.. rows.SelectMany(row => new VersionSlot(row).Ids)];
        if (extras.TrueForAll(listedVersion => known.Contains(listedVersion.Id)) || rules is not { SkipsImported: false }
            || !rules.Rules.Any(rule => key.Key.StartsWith(rule.Prefix, StringComparison.Ordinal)))
            return [];

        // The range may lack some rows of the key, and the stream may have sent more since it was read.
        if (await key.BacklogAsync().AnyAsync(Context.Cancel).ConfigureAwait(false))
            return [];
        await foreach ((BacklogVersion row, _) in key.CoveredAsync().ConfigureAwait(false))
            known.UnionWith(Context.TargetBucket.HasVersions ? new VersionSlot(row).Ids : [extras[0].Id]);
        return
        [
            .. extras.Where(listedVersion => !known.Contains(listedVersion.Id)).Take(countMax).Select(listedVersion => new Finding
            {
                Kind = FindingKind.FindingExtra,
                Key = key.Key,
                Slot = NoSlot,
                VersionId = listedVersion.Id,
                Text = $"Only the target has this {(listedVersion.DeleteMarker ? "delete marker" : "version")}.",
            }),
        ];
    }

    private Finding FindingOf(VersionSlot slot, FindingKind kind, string text)
        => new() { Kind = kind, Key = key.Key, Slot = slot.Name, VersionId = VersionId.Format(slot.Version!), Text = text };

    // A repair writes the version again. With versioning, the faulty replica stays below the new one.
    private Finding RepairableFindingOf(VersionSlot slot, FindingKind kind, string text)
        => range.Repair && slot is { Row.IsCovered: true, Version.DeleteMarker: false }
            ? new Finding(FindingOf(slot, FindingKind.FindingBehind, $"{text} It is written again.")) { Rewrite = true }
            : FindingOf(slot, kind, text);

    private void Skip(BacklogVersion row, SkipReason reason)
    {
        if (row.IsCovered)
            Skipped.Add(reason);
    }

    private async Task<Finding?> CatchRefusalAsync(VersionSlot slot, Func<VersionSlot, Task<Finding?>> compare)
    {
        try
        {
            return await compare(slot).ConfigureAwait(false);
        }
        catch (S3TargetRefusalException refusal)
        {
            return refusal.IsStale ? null : FindingOf(slot, FindingKind.FindingDamaged, refusal.Error.Text);
        }
    }

    private async Task<Finding?> CompareCurrentAsync(VersionSlot slot)
    {
        (VersionRow version, ListedVersion? listedVersion) = (slot.Version!, listed.FirstOrDefault());
        if (version.DeleteMarker && listedVersion is not { DeleteMarker: false })
            return null;
        if (listedVersion is { DeleteMarker: false } && slot.HasReplica && slot.Ids.Contains(listedVersion.Id)
            && listedVersion.Etag == slot.Replica.Etag
            && (Context.TargetBucket.HasVersions || !range.Deep))
            return Context.TargetBucket.HasVersions ? null : await CompareReplicaAsync(slot, listedVersion).ConfigureAwait(false);

        return await CompareCurrentByHeadAsync(slot).ConfigureAwait(false);
    }

    private async Task<Finding?> CompareCurrentByHeadAsync(VersionSlot slot)
    {
        VersionRow version = slot.Version!;
        VersionRow? current = await key.HeadAsync().ConfigureAwait(false);
        if (await _aliases.CollisionAsync(current, [slot]).ConfigureAwait(false) is not null)
        {
            return version.DeleteMarker
                ? null
                : FindingOf(slot, FindingKind.FindingBehind, "The target holds the replica of another key in its place.");
        }

        ReplicaLabel? label = key.LabelOf(current);
        if (current is null || (current.DeleteMarker && !Context.TargetBucket.HasVersions))
            return version.DeleteMarker ? null : FindingOf(slot, FindingKind.FindingMissing, "It is missing at the target.");
        bool isOlder = label is null
            ? current.DeleteMarker && rows.Skip(1).Any(row => new VersionSlot(row).Ids.Contains(current.ForeignId))
            : Stamp.IsBelow(label.Stamp, version.Position);
        if (isOlder)
            return FindingOf(slot, FindingKind.FindingBehind, "An older version is current at the target.");
        if (version.Position.Equals(label?.Stamp) && slot.HasReplica && current.Etag == slot.Replica.Etag && range.Deep
            && !Context.TargetBucket.HasVersions)
            return await CompareHeadAsync(slot, current).ConfigureAwait(false);
        if (version.Position.Equals(label?.Stamp) && slot.HasReplica && current.Etag != slot.Replica.Etag)
            return RepairableFindingOf(slot, FindingKind.FindingChanged, "Its ETag has changed at the target.");

        // Resending would only start a race between the two sources, so this is not repaired.
        if (Context.TargetBucket.HasVersions && ReplicaLabel.Of(current) is { } other && other.Source != Context.SourceId)
            return FindingOf(
                slot, FindingKind.FindingChanged, $"The version {current.ForeignId} of another source hides it at the target.");

        // With versioning, whatever lies on top is reported as an extra version.
        if (Context.TargetBucket.HasVersions || version.Position.Equals(label?.Stamp))
            return null;
        if (label is null)
            return RepairableFindingOf(slot, FindingKind.FindingChanged, "It was overwritten at the target.");
        if (label.KeyHash is null)
        {
            return RepairableFindingOf(
                slot, FindingKind.FindingChanged,
                "The target holds a newer version that was deleted at the source, "
                + "or the replica of a key that it confuses with this one.");
        }

        // The deletion of a newer version was not meant to be replicated.
        Skip(slot.Row, SkipReason.SkipNotCurrent);
        return null;
    }

    private async Task<Finding?> CompareReplicaAsync(VersionSlot slot, ListedVersion? listedVersion)
    {
        VersionRow version = slot.Version!;
        bool needsHead = listedVersion is null || (range.Deep && !version.DeleteMarker);
        VersionRow? head = needsHead && slot.HasReplica
            ? await key.HeadAsync(listedVersion?.Id ?? slot.Replica.Id).ConfigureAwait(false)
            : null;
        if (needsHead && head is null)
            return FindingOf(slot, FindingKind.FindingMissing, "It is missing at the target.");
        if (version.DeleteMarker)
            return null;
        return head is not null
            ? await CompareHeadAsync(slot, head).ConfigureAwait(false)
            : CompareSize(slot, listedVersion!.Size);
    }

    private Finding? CompareSize(VersionSlot slot, ulong size)
        => size == slot.Version!.Size
            ? null
            : RepairableFindingOf(slot, FindingKind.FindingChanged, "Its size differs at the target.");

    private async Task<Finding?> CompareHeadAsync(VersionSlot slot, VersionRow head)
    {
        VersionRow version = slot.Version!;
        if (CompareSize(slot, head.Size) is var finding && (finding is not null || !range.Deep))
            return finding;
        if (await CompareDataAsync(version, head).ConfigureAwait(false) is { } damage)
            return RepairableFindingOf(slot, FindingKind.FindingDamaged, damage);
        bool isBehind = ReplicaFields.IsWeaker(head.Retention, ReplicaFields.ActiveRetentionOf(version, Context.NowMs))
            || (version.LegalHold && !head.LegalHold)
            || await new ReplicaTags(Context, key.Name(head.ForeignId)).AreBehindAsync(slot).ConfigureAwait(false);
        if (isBehind)
            return FindingOf(slot, FindingKind.FindingBehind, "Its tags or locks differ at the target.");
        return ReplicaEncryption.IsMissing(Context, version, head)
            ? RepairableFindingOf(slot, FindingKind.FindingChanged, "It is not encrypted at the target.")
            : null;
    }

    // Returns a description of the damage, or null. It throws if the source's data cannot be read, so that a repair never
    // replaces the only good copy.
    private async Task<string?> CompareDataAsync(VersionRow version, VersionRow head)
    {
        const ulong ReadBytesMax = 256 << 20;
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        for (ulong offset = 0; offset < version.Size; offset += ReadBytesMax)
        {
            await using Stream source = await PlaintextStream.OpenAsync(
                Context.Source, version, offset, Math.Min(ReadBytesMax, version.Size - offset), isThrottled: false)
                .ConfigureAwait(false);
            await AppendAsync(source, isThrottled: false).ConfigureAwait(false);
        }

        byte[] sourceHash = hash.GetHashAndReset();
        try
        {
            await using Stream replica = version.Size == 0
                ? Stream.Null
                : await Context.Client.ReadAsync(Context.View.Stream.Target, head, null, Context.Cancel).ConfigureAwait(false);
            await AppendAsync(replica, isThrottled: true).ConfigureAwait(false);
        }
        catch (S3TargetRefusalException refusal) when (head.Attributes?.StorageClass is not ("GLACIER" or "DEEP_ARCHIVE"))
        {
            return refusal.Error.Text;
        }

        return sourceHash.AsSpan().SequenceEqual(hash.GetHashAndReset()) ? null : "Its data differs at the target.";

        async Task AppendAsync(Stream from, bool isThrottled)
        {
            byte[] buffer = new byte[Math.Min(BufferBytes, version.Size)];
            for (int count; (count = await from.ReadAsync(buffer, Context.Cancel).ConfigureAwait(false)) > 0;)
            {
                hash.AppendData(buffer, 0, count);
                if (isThrottled)
                    await Context.View.ThrottleAsync(count, Context.Cancel).ConfigureAwait(false);
            }
        }
    }
}
