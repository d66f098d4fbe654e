using System.Security.Cryptography;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Foreign;

/// <summary>
/// Compares the versions of one key with what the store lists, and asks the store again before it names a loss.
/// </summary>
/// <param name="key">The key.</param>
/// <param name="rows">Its versions here, newest first.</param>
/// <param name="lines">Its versions there, newest first.</param>
/// <param name="isDeep">True to compare tags, locks and bytes too.</param>
internal sealed class KeyComparison(ForeignKey key, List<DueVersion> rows, List<ListedVersion> lines, bool isDeep)
{
    private const int BufferBytes = 64 << 10;

    // No slot would name the null version.
    private static readonly Position NoSlot = Stamp.At(ulong.MaxValue);

    private readonly ILookup<string, int> _places = lines.Index()
        .ToLookup(one => one.Item.Id, one => one.Index, StringComparer.Ordinal);

    private ForeignLink Link => key.Link;

    /// <summary>For rows that begin with the newest one.</summary>
    public async Task<List<Finding>> OfVersionsAsync()
    {
        List<Finding> findings = Link.State.HasVersions ? await OfOlderAsync().ConfigureAwait(false) : [];
        if (rows is [var newest, ..] && rows.TrueForAll(row => row.Due is null)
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
    public async Task<List<Finding>> OfOlderAsync()
    {
        List<Finding> findings = [];
        int above = -1;
        foreach (Slot slot in rows.Where(row => row.Due is null).Select(row => new Slot(row)))
        {
            // MinIO keeps one version of a key that ends with a slash.
            if (slot.Copy.Id == VersionId.Null && slot.HasCopy && !slot.Row.IsLatest)
                continue;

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
        await foreach ((DueVersion row, _) in key.CoveredAsync().ConfigureAwait(false))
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

    private async Task<Finding?> TryAsync(Slot slot, Func<Slot, Task<Finding?>> compare)
    {
        try
        {
            return await compare(slot).ConfigureAwait(false);
        }
        catch (ForeignRefusalException refusal)
        {
            return refusal.IsStale ? null : Found(slot, FindingKind.FindingDamaged, refusal.Error.Text);
        }
    }

    private async Task<Finding?> OfCurrentAsync(Slot slot)
    {
        (VersionRow version, ListedVersion? line) = (slot.Version!, lines.FirstOrDefault());
        if (version.DeleteMarker && line is not { DeleteMarker: false })
            return null;
        if (line is { DeleteMarker: false } && slot.HasCopy && slot.Ids.Contains(line.Id) && line.Etag == slot.Copy.Etag)
            return Link.State.HasVersions ? null : await OfCopyAsync(slot, line).ConfigureAwait(false);

        VersionRow? top = await key.HeadAsync().ConfigureAwait(false);
        CopyLabel? label = Link.LabelOf(top);
        if (top is null || (top.DeleteMarker && !Link.State.HasVersions))
            return version.DeleteMarker ? null : Found(slot, FindingKind.FindingMissing, "The target does not have it.");
        bool isOlder = label is null
            ? top.DeleteMarker && rows.Skip(1).Any(row => new Slot(row).Ids.Contains(top.ForeignId))
            : Stamp.IsBelow(label.Stamp, version.Position);
        if (isOlder)
            return Found(slot, FindingKind.FindingBehind, "An older version is the current one there.");
        if (version.Position.Equals(label?.Stamp) && slot.HasCopy && top.Etag == slot.Copy.Etag && isDeep
            && !Link.State.HasVersions)
            return await OfCopyAsync(slot, null).ConfigureAwait(false);
        if (version.Position.Equals(label?.Stamp) && slot.HasCopy && top.Etag != slot.Copy.Etag)
            return Found(slot, FindingKind.FindingChanged, "Its ETag has changed there.");

        // With versioning, what lies on top is named as an extra version.
        return label is null && !Link.State.HasVersions
            ? Found(slot, FindingKind.FindingChanged, "Somebody has written another object there.")
            : null;
    }

    private async Task<Finding?> OfCopyAsync(Slot slot, ListedVersion? line)
    {
        VersionRow version = slot.Version!;
        VersionRow? head = slot.HasCopy && (line is null || (isDeep && !version.DeleteMarker))
            ? await key.HeadAsync(line?.Id ?? slot.Copy.Id).ConfigureAwait(false)
            : null;
        if (head is null && (line is null || (isDeep && !version.DeleteMarker)))
            return Found(slot, FindingKind.FindingMissing, "The target does not have it.");
        if (version.DeleteMarker)
            return null;
        if (!Link.State.HasVersions && head is not null && !version.Position.Equals(Link.LabelOf(head)?.Stamp))
            return null;
        if ((head?.Size ?? line!.Size) != version.Size)
            return Found(slot, FindingKind.FindingChanged, "It has another size there.");
        if (!isDeep)
            return null;

        if (await DiffersAsync(version, head!).ConfigureAwait(false))
            return Found(slot, FindingKind.FindingDamaged, "Its bytes differ there.");
        bool isBehind = CopyFields.IsWeaker(head!.Retention, CopyFields.RunningOf(version, Link.NowMs))
            || (version.LegalHold && !head.LegalHold)
            || (Link.State.HasTags && !CopyFields.AreSame(
                await Link.Other.TagsAsync(key.Name(head.ForeignId), Link.Cancel).ConfigureAwait(false), version.Tags));
        return isBehind ? Found(slot, FindingKind.FindingBehind, "Its tags or locks differ there.") : null;
    }

    private async Task<bool> DiffersAsync(VersionRow version, VersionRow head)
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
        if (version.Size > 0)
        {
            await using Stream theirs = await Link.Other.ReadAsync(Link.View.Link.Target, head, Link.Cancel)
                .ConfigureAwait(false);
            await AppendAsync(theirs, isPaced: true).ConfigureAwait(false);
        }

        return !here.AsSpan().SequenceEqual(hash.GetHashAndReset());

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
