using System.Security.Cryptography;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Replication.S3;

/// <summary>
/// Compares the versions of one key with what the store lists, and asks the store again before it names a loss.
/// </summary>
/// <param name="key">The key.</param>
/// <param name="rows">Its versions here, newest first.</param>
/// <param name="lines">Its versions there, newest first.</param>
/// <param name="range">Says whether to compare tags, locks and bytes too, and whether to repair.</param>
internal sealed class KeyComparison(S3TargetKey key, List<BacklogVersion> rows, List<ListedVersion> lines, ReplicatedRange range)
{
    private const int BufferBytes = 64 << 10;

    // No slot would name the null version.
    private static readonly Position NoSlot = Stamp.At(ulong.MaxValue);

    private readonly ILookup<string, int> _places = lines.Index()
        .ToLookup(one => one.Item.Id, one => one.Index, StringComparer.Ordinal);

    private readonly KeyAliases _aliases = new(key);

    /// <summary>One entry for each covered version that has arrived, and was not compared.</summary>
    public List<SkipReason> Skipped { get; } = [];

    private S3TargetPair Link => key.Link;

    /// <summary>For rows that begin with the newest one.</summary>
    public async Task<List<Finding>> OfVersionsAsync()
    {
        // Release 0.3.0 has sent keys that the target stores under other ones. Sent again, they fail with that reason.
        List<Slot> arrived = [.. rows.Take(Link.State.HasVersions ? rows.Count : 1).Select(row => new Slot(row))
            .Where(slot => slot is { Row.Backlog: null, HasCopy: true })];
        if (lines.Count == 0 && arrived.Count > 0 && await _aliases.RenamingAsync().ConfigureAwait(false) is { } renaming)
            return arrived.ConvertAll(slot => Found(slot, FindingKind.FindingBehind, renaming.Error.Text));

        List<Finding> findings = await OfOlderAsync(beginsKey: true).ConfigureAwait(false);
        if (rows is [var newest, ..] && rows.TrueForAll(row => row.Backlog is null)
            && !findings.Exists(
                one => one.VersionId == VersionId.Format(newest.Version) && one.Kind != FindingKind.FindingChanged)
            && await TryAsync(new Slot(newest), OfCurrentAsync).ConfigureAwait(false) is { } finding)
        {
            findings.RemoveAll(one => one.VersionId == finding.VersionId);
            findings.Add(finding);
        }

        return findings;
    }

    /// <summary>For any rows.</summary>
    /// <param name="beginsKey">False if the newest version belongs to an earlier range.</param>
    public async Task<List<Finding>> OfOlderAsync(bool beginsKey)
    {
        List<Finding> findings = [];
        if (!Link.State.HasVersions)
        {
            // Only the current version is there. It is compared apart, unless another version of the key waits.
            bool waits = rows.Exists(row => row.Backlog is not null);
            foreach (BacklogVersion row in rows.Skip(beginsKey && !waits ? 1 : 0).Where(row => row.Backlog is null))
                Skip(row, beginsKey && row == rows[0] ? SkipReason.SkipWaiting : SkipReason.SkipNotCurrent);
            return findings;
        }

        int above = -1;
        foreach (Slot slot in rows.Where(row => row.Backlog is null).Select(row => new Slot(row)))
        {
            // MinIO keeps one version of a key that ends with a slash.
            if (slot.Copy.Id == VersionId.Null && slot.HasCopy && !slot.Row.IsLatest)
            {
                Skip(slot.Row, SkipReason.SkipNotCurrent);
                continue;
            }

            // MinIO makes no marker for a key that it does not have.
            if (slot is { Version.DeleteMarker: true, Copy.Id: "", WasSent: true })
                continue;
            int[] places = slot.HasCopy ? [.. slot.Ids.SelectMany(id => _places[id]).Order()] : [];
            Finding? finding = await TryAsync(slot, one => OfCopyAsync(one, places.Length > 0 ? lines[places[0]] : null))
                .ConfigureAwait(false);
            if (finding is null && places.Length > 0 && places[0] < above)
                finding = Found(slot, FindingKind.FindingChanged, "It came late, so it lies above a newer version there.");
            above = Math.Max(above, places.FirstOrDefault(-1));
            if (finding is not null)
                findings.Add(finding);
        }

        return findings;
    }

    /// <summary>What only the store has.</summary>
    public async Task<List<Finding>> OfExtrasAsync(int countMax)
    {
        BucketLink? rules = Link.View.Bucket?.Links.FirstOrDefault(one => one.Id == Link.View.Link.Id);
        List<ListedVersion> extras = Link.State.HasVersions ? [.. lines]
            : [.. lines.Take(rows.Count == 0 ? 1 : 0).Where(line => !line.DeleteMarker)];
        HashSet<string> known = [.. rows.SelectMany(row => new Slot(row).Ids)];
        if (extras.TrueForAll(line => known.Contains(line.Id)) || rules is not { SkipsImported: false }
            || !rules.Rules.Any(rule => key.Key.StartsWith(rule.Prefix, StringComparison.Ordinal)))
            return [];

        // The range may lack some rows of the key, and the link may have sent more since it was read.
        if (await key.DueAsync().AnyAsync(Link.Cancel).ConfigureAwait(false))
            return [];
        await foreach ((BacklogVersion row, _) in key.CoveredAsync().ConfigureAwait(false))
            known.UnionWith(Link.State.HasVersions ? new Slot(row).Ids : [extras[0].Id]);
        return
        [
            .. extras.Where(line => !known.Contains(line.Id)).Take(countMax).Select(line => new Finding
            {
                Kind = FindingKind.FindingExtra,
                Key = key.Key,
                Slot = NoSlot,
                VersionId = line.Id,
                Text = $"Only the target has this {(line.DeleteMarker ? "delete marker" : "version")}.",
            }),
        ];
    }

    private Finding Found(Slot slot, FindingKind kind, string text)
        => new() { Kind = kind, Key = key.Key, Slot = slot.Name, VersionId = VersionId.Format(slot.Version!), Text = text };

    // A repair writes the version again. With versioning the faulty replica stays below the new one.
    private Finding Faulty(Slot slot, FindingKind kind, string text)
        => range.Repair && slot is { Row.IsCovered: true, Version.DeleteMarker: false }
            ? new Finding(Found(slot, FindingKind.FindingBehind, $"{text} It is written again.")) { Rewrite = true }
            : Found(slot, kind, text);

    private void Skip(BacklogVersion row, SkipReason reason)
    {
        if (row.IsCovered)
            Skipped.Add(reason);
    }

    private async Task<Finding?> TryAsync(Slot slot, Func<Slot, Task<Finding?>> compare)
    {
        try
        {
            return await compare(slot).ConfigureAwait(false);
        }
        catch (S3TargetRefusalException refusal)
        {
            return refusal.IsStale ? null : Found(slot, FindingKind.FindingDamaged, refusal.Error.Text);
        }
    }

    private async Task<Finding?> OfCurrentAsync(Slot slot)
    {
        (VersionRow version, ListedVersion? line) = (slot.Version!, lines.FirstOrDefault());
        if (version.DeleteMarker && line is not { DeleteMarker: false })
            return null;
        if (line is { DeleteMarker: false } && slot.HasCopy && slot.Ids.Contains(line.Id) && line.Etag == slot.Copy.Etag
            && (Link.State.HasVersions || !range.Deep))
            return Link.State.HasVersions ? null : await OfCopyAsync(slot, line).ConfigureAwait(false);

        VersionRow? top = await key.HeadAsync().ConfigureAwait(false);
        if (await _aliases.CollisionAsync(top, [slot]).ConfigureAwait(false) is not null)
        {
            return version.DeleteMarker
                ? null
                : Found(slot, FindingKind.FindingBehind, "The target holds the replica of another key in its place.");
        }

        CopyLabel? label = key.LabelOf(top);
        if (top is null || (top.DeleteMarker && !Link.State.HasVersions))
            return version.DeleteMarker ? null : Found(slot, FindingKind.FindingMissing, "The target does not have it.");
        bool isOlder = label is null
            ? top.DeleteMarker && rows.Skip(1).Any(row => new Slot(row).Ids.Contains(top.ForeignId))
            : Stamp.IsBelow(label.Stamp, version.Position);
        if (isOlder)
            return Found(slot, FindingKind.FindingBehind, "An older version is the current one there.");
        if (version.Position.Equals(label?.Stamp) && slot.HasCopy && top.Etag == slot.Copy.Etag && range.Deep
            && !Link.State.HasVersions)
            return await OfHeadAsync(slot, top).ConfigureAwait(false);
        if (version.Position.Equals(label?.Stamp) && slot.HasCopy && top.Etag != slot.Copy.Etag)
            return Faulty(slot, FindingKind.FindingChanged, "Its ETag has changed there.");

        // Sending again would only start a race between the two sources, so it is not repaired.
        if (Link.State.HasVersions && CopyLabel.Of(top) is { } other && other.Source != Link.Source)
            return Found(slot, FindingKind.FindingChanged, $"The version {top.ForeignId} of another source hides it there.");

        // With versioning, what lies on top is named as an extra version.
        if (Link.State.HasVersions || version.Position.Equals(label?.Stamp))
            return null;
        if (label is null)
            return Faulty(slot, FindingKind.FindingChanged, "Somebody has written another object there.");
        if (label.KeyHash is null)
        {
            return Faulty(
                slot, FindingKind.FindingChanged,
                "The target holds a newer version that was deleted here, or the replica of a key that it takes for this one.");
        }

        // The deletion of a newer version was not meant to go there.
        Skip(slot.Row, SkipReason.SkipNotCurrent);
        return null;
    }

    private async Task<Finding?> OfCopyAsync(Slot slot, ListedVersion? line)
    {
        VersionRow version = slot.Version!;
        VersionRow? head = slot.HasCopy && (line is null || (range.Deep && !version.DeleteMarker))
            ? await key.HeadAsync(line?.Id ?? slot.Copy.Id).ConfigureAwait(false)
            : null;
        if (head is null && (line is null || (range.Deep && !version.DeleteMarker)))
            return Found(slot, FindingKind.FindingMissing, "The target does not have it.");
        if (version.DeleteMarker)
            return null;
        return head is not null ? await OfHeadAsync(slot, head).ConfigureAwait(false) : OfSize(slot, line!.Size);
    }

    private Finding? OfSize(Slot slot, ulong size)
        => size == slot.Version!.Size ? null : Faulty(slot, FindingKind.FindingChanged, "It has another size there.");

    private async Task<Finding?> OfHeadAsync(Slot slot, VersionRow head)
    {
        VersionRow version = slot.Version!;
        if (OfSize(slot, head.Size) is var finding && (finding is not null || !range.Deep))
            return finding;
        if (await DamageAsync(version, head).ConfigureAwait(false) is { } damage)
            return Faulty(slot, FindingKind.FindingDamaged, damage);
        bool isBehind = CopyFields.IsWeaker(head.Retention, CopyFields.RunningOf(version, Link.NowMs))
            || (version.LegalHold && !head.LegalHold)
            || await new ReplicaTags(Link, key.Name(head.ForeignId)).AreBehindAsync(slot).ConfigureAwait(false);
        if (isBehind)
            return Found(slot, FindingKind.FindingBehind, "Its tags or locks differ there.");
        return ReplicaEncryption.IsMissing(Link, version, head)
            ? Faulty(slot, FindingKind.FindingChanged, "It is not encrypted there.")
            : null;
    }

    // It throws if the bytes here cannot be read, so that a repair never replaces the only good copy.
    private async Task<string?> DamageAsync(VersionRow version, VersionRow head)
    {
        const ulong ReadBytesMax = 256 << 20;
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        for (ulong offset = 0; offset < version.Size; offset += ReadBytesMax)
        {
            await using Stream own = await PlainBytes.OpenAsync(
                Link, version, offset, Math.Min(ReadBytesMax, version.Size - offset), isPaced: false)
                .ConfigureAwait(false);
            await AppendAsync(own, isPaced: false).ConfigureAwait(false);
        }

        byte[] here = hash.GetHashAndReset();
        try
        {
            await using Stream theirs = version.Size == 0
                ? Stream.Null
                : await Link.Other.ReadAsync(Link.View.Link.Target, head, Link.Cancel).ConfigureAwait(false);
            await AppendAsync(theirs, isPaced: true).ConfigureAwait(false);
        }
        catch (S3TargetRefusalException refusal) when (head.Attributes?.StorageClass is not ("GLACIER" or "DEEP_ARCHIVE"))
        {
            return refusal.Error.Text;
        }

        return here.AsSpan().SequenceEqual(hash.GetHashAndReset()) ? null : "Its bytes differ there.";

        async Task AppendAsync(Stream from, bool isPaced)
        {
            byte[] buffer = new byte[Math.Min(BufferBytes, version.Size)];
            for (int count; (count = await from.ReadAsync(buffer, Link.Cancel).ConfigureAwait(false)) > 0;)
            {
                hash.AppendData(buffer, 0, count);
                if (isPaced)
                    await Link.View.PaceAsync(count, Link.Cancel).ConfigureAwait(false);
            }
        }
    }
}
