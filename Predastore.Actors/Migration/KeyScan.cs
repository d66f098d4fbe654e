using Predastore.Actors.Metadata;
using Predastore.Actors.Remotes;

namespace Predastore.Actors.Migration;

/// <summary>
/// <para>One step of the scan: compares a page of the source's listing with the local metadata, and merges the difference.</para>
/// <para>
/// The source keeps changing, its listings may omit keys, and any number of steps may run at once on any nodes. The invariant is
/// that a version is removed only if the source really lacks it: the local rows are read before the listing, and a removal is
/// confirmed by a request for that key alone. Nothing is merged unless <see cref="SourceGuard"/> recognizes the source. The state
/// machine refuses a merge whose rows or phase have changed, and the caller then repeats the step. Thread-safe.
/// </para>
/// </summary>
internal sealed class KeyScan(MigrationMetadata metadata)
{
    /// <summary>Versions per page.</summary>
    public const int PageRows = 1000;

    /// <summary>Keeps a command below the 256 KiB that a Raft log entry holds.</summary>
    public const int CommandBytesMax = 192 << 10;

    /// <summary>How many single keys are requested from the source concurrently.</summary>
    public const int KeysAtOnce = 8;

    /// <summary>Versions in the first page when only one key is of interest.</summary>
    public const int KeyPageRows = 100;

    public SourceGuard Guard { get; } = new(metadata);

    /// <summary>Compares the first page of keys that have a prefix and follow a marker.</summary>
    /// <returns>The range that was compared; null if a concurrent step won, and this one must be repeated.</returns>
    public async Task<KeyRange?> StepAsync(BucketSource source, ScanPage page, CancellationToken cancel)
    {
        // The rows are read first. So a row that the listing lacks is really gone, and was not added by a later listing.
        WholeKeys<VersionRow> local = await metadata.ReadRowsAsync(source, page.Prefix, page.After, page.Limit, cancel)
            .ConfigureAwait(false);
        WholeKeys<ListedVersion> remote = page.IsForOneKey
            && await source.Client.ReadKeyAsync(source.Bucket.Name, page.Prefix, cancel).ConfigureAwait(false) is { } one
            ? new([.. one], page.Prefix)
            : await SourceListing.ReadAsync(source, page.Prefix, page.After, page.Limit, cancel).ConfigureAwait(false);

        // Only the range that both pages cover can be compared.
        string? lastKey = SourceListing.LowerEnd(local.Last, remote.Last);

        MergeListing merge = NewMerge(source, ModeOf(source, page));
        ILookup<string, ListedVersion> listed = remote.Versions.ToLookup(version => version.Key);
        ILookup<string, VersionRow> imported = local.Versions.Where(row => Stamp.IsImported(row.Position))
            .ToLookup(row => row.Key);
        foreach (string[] keys in listed.Select(version => version.Key).Union(imported.Select(version => version.Key))
            .Where(key => lastKey is null || KeyRange.Compare(key, lastKey) <= 0).Chunk(KeysAtOnce))
        {
            MergeListing[] changes = await Task.WhenAll(
                keys.Select(key => CompareAsync(source, merge.Mode, [.. listed[key]], [.. imported[key]], cancel)))
                .ConfigureAwait(false);
            merge.Found.AddRange(changes.SelectMany(change => change.Found));
            merge.Gone.AddRange(changes.SelectMany(change => change.Gone));

            // An unlisted key that was imported before the cutover may have changed since, and no listing would show that.
            foreach (string key in keys)
            {
                if (merge.Mode == MergeMode.MergeSettle && !listed.Contains(key) && imported[key].Any(row => row.Unlisted)
                    && !await ProbeAsync(source, key, recordsAbsence: true, cancel).ConfigureAwait(false))
                    return null;
            }
        }

        if (!await Guard.AdmitRemovalsAsync(source, merge, local.Versions, remote.Versions, cancel).ConfigureAwait(false))
            return null;
        KeyRange range = KeyRange.Of(
            KeyRange.StartOf(page.Prefix, page.After),
            lastKey is null ? KeyRange.BehindAll(page.Prefix) : KeyRange.Behind(lastKey));
        merge.Settles = merge.Mode == MergeMode.MergeSettle ? range : null;
        merge.Step = page.AdvancesCursor ? new ScanStep { From = page.After, To = lastKey ?? "" } : null;
        bool isKnown = Guard.Recognizes(source, local.Versions, remote.Versions);
        return await ProposeAsync(source, merge, isKnown, cancel).ConfigureAwait(false) ? range : null;
    }

    /// <summary>Looks up a key that no listing shows. Returns false if the lookup must be repeated.</summary>
    /// <param name="source">The bucket.</param>
    /// <param name="key">The key.</param>
    /// <param name="recordsAbsence">
    /// True to also record that the key does not exist. A mere read must not leave a row behind.
    /// </param>
    /// <param name="cancel">Cancels the lookup.</param>
    public async Task<bool> ProbeAsync(BucketSource source, string key, bool recordsAbsence, CancellationToken cancel)
    {
        WholeKeys<VersionRow> local = await metadata.ReadRowsAsync(source, key, "", KeyPageRows, cancel).ConfigureAwait(false);
        ListedVersion? current = await source.Client.FindAsync(source.Bucket.Name, key, cancel).ConfigureAwait(false);
        MergeListing merge = NewMerge(source, MergeMode.MergeProbe);
        VersionOrder.CompareCurrent(
            current, local.Versions.FindAll(row => row.Key == key && Stamp.IsImported(row.Position)), merge);
        if (source.IsCutOver && (recordsAbsence || current is not null || merge.Gone.Count > 0))
            merge.Probed = key;
        return await ProposeAsync(source, merge, isKnown: false, cancel).ConfigureAwait(false);
    }

    /// <summary>
    /// Imports the missing versions of one key, and removes only those that were in doubt. Returns false if this must be
    /// repeated.
    /// </summary>
    /// <param name="source">The bucket. After the cutover, all its keys must be reconciled.</param>
    /// <param name="seen">The key, as a verification listing showed it.</param>
    /// <param name="cancel">Cancels the import.</param>
    public async Task<bool> ImportKeyAsync(BucketSource source, ListedVersion seen, CancellationToken cancel)
    {
        WholeKeys<VersionRow> local = await metadata.ReadRowsAsync(source, seen.Key, "", KeyPageRows, cancel)
            .ConfigureAwait(false);
        List<VersionRow> imported = local.Versions.FindAll(row => row.Key == seen.Key && Stamp.IsImported(row.Position));
        List<ListedVersion> listed = await SourceListing.ReadKeyAsync(source, seen.Key, cancel).ConfigureAwait(false);
        if (listed.Count == 0 && imported.Count == 0
            && await source.Client.FindAsync(source.Bucket.Name, seen.Key, cancel).ConfigureAwait(false) is { } current)
        {
            // A HEAD response has only whole seconds, so the time of the listing is better.
            current.ModifiedMs = current.HasSameContent(seen) ? seen.ModifiedMs : current.ModifiedMs;
            listed.Add(current);
        }

        MergeListing merge = NewMerge(source, source.IsCutOver ? MergeMode.MergeVerify : MergeMode.MergeFollow);
        VersionOrder.Compare(listed, imported, merge);
        merge.Gone.Clear();
        merge.Gone.AddRange(imported.Where(row => row.Remote is { IsDoubtful: true }).Select(ListedVersion.Of)
            .Where(row => !listed.Exists(version => version.Id == row.Id)));
        return await ProposeAsync(source, merge, Guard.Recognizes(source, imported, listed), cancel).ConfigureAwait(false);
    }

    private static MergeMode ModeOf(BucketSource source, ScanPage page)
    {
        if (!source.IsCutOver)
            return MergeMode.MergeFollow;
        return page.FindsLateWrites ? MergeMode.MergeCheck : MergeMode.MergeSettle;
    }

    // Some stores omit keys at a page boundary, so a row is removed only if a request for its key alone confirms it.
    private static async Task<MergeListing> CompareAsync(
        BucketSource source, MergeMode mode, List<ListedVersion> listed, List<VersionRow> imported, CancellationToken cancel)
    {
        var change = new MergeListing { Mode = mode };
        VersionOrder.Compare(listed, imported, change);
        if (change.Gone.Count == 0)
            return change;
        ListedVersion newest = ListedVersion.Of(imported[0]);
        List<ListedVersion> confirmed = await SourceListing.ReadKeyAsync(source, newest.Key, cancel).ConfigureAwait(false);
        change = new MergeListing { Mode = mode };
        if (confirmed.Count + listed.Count > 0 || !await MayBeCurrentAsync(source, newest, cancel).ConfigureAwait(false))
            VersionOrder.Compare(confirmed.Count > 0 ? confirmed : listed, imported, change);
        return change;
    }

    private static async Task<bool> MayBeCurrentAsync(BucketSource source, ListedVersion version, CancellationToken cancel)
    {
        try
        {
            return await source.Client.FindAsync(source.Bucket.Name, version.Key, cancel).ConfigureAwait(false) is { } current
                && current.Id == version.Id && current.HasSameContent(version);
        }
        catch (RemoteStoreException error) when (error.Fault != RemoteStoreFault.Unusable)
        {
            // The source has not confirmed that it is gone. The verification reports the key.
            return true;
        }
    }

    private static void RemoveNewFields(MergeListing merge)
    {
        foreach (ListedVersion found in merge.Found)
        {
            found.StoredSize = found.IsDoubtful
                ? throw new RemoteStoreException(RemoteStoreFault.Unusable, $"The key {found.Key} cannot be read. {found.Doubt}")
                : 0UL;
        }
    }

    private static MergeListing NewMerge(BucketSource source, MergeMode mode)
        => new() { Bucket = source.Bucket.Name, Move = source.Migration.Move.Id, Mode = mode };

    // Splits a merge into commands that fit into the log. New versions go first, so that a changed key is never missing. Only the
    // last command marks the range as reconciled.
    private async Task<bool> ProposeAsync(BucketSource source, MergeListing merge, bool isKnown, CancellationToken cancel)
    {
        if (merge is { Found.Count: 0, Gone.Count: 0, Settles: null, Step: null, Probed: "" })
            return true;

        // The source can lose its data between two requests of a step, so a removal needs a check that follows them all.
        bool removes = merge.Gone.Count > 0 || merge.Found.Any(found => found.Replaces != 0);
        if ((removes || !isKnown) && !await Guard.AdmitAsync(source, cancel).ConfigureAwait(false))
            return false;
        if (metadata.Store.FeatureLevel < Feature.Reclaim)
            RemoveNewFields(merge);
        MergeListing command = NewCommand();
        int bytes = 0;
        foreach ((int index, ListedVersion version) in merge.Found.Concat(merge.Gone).Index())
        {
            (index < merge.Found.Count ? command.Found : command.Gone).Add(version);
            if ((bytes += version.CalculateSize() + 4) < CommandBytesMax)
                continue;
            if (!await ExecuteAsync(command).ConfigureAwait(false))
                return false;
            (command, bytes) = (NewCommand(), 0);
        }

        (command.Settles, command.Step) = (merge.Settles, merge.Step);
        return await ExecuteAsync(command).ConfigureAwait(false);

        MergeListing NewCommand() => new() { Bucket = merge.Bucket, Move = merge.Move, Mode = merge.Mode, Probed = merge.Probed };

        async Task<bool> ExecuteAsync(MergeListing next)
            => MigrationMetadata.Applied(
                await metadata.Store.ExecuteAsync(new Command { MergeListing = next }, cancel).ConfigureAwait(false));
    }
}

/// <summary>The keys that one step of the scan compares.</summary>
/// <param name="Prefix">Only keys with this prefix are compared.</param>
/// <param name="After">The step starts after this key.</param>
/// <param name="Limit">The number of versions per request.</param>
internal sealed record ScanPage(string Prefix, string After, int Limit)
{
    /// <summary>True if only the key that equals the prefix is needed.</summary>
    public bool IsForOneKey { get; init; }

    /// <summary>True for the background scan, whose cursor is persisted.</summary>
    public bool AdvancesCursor { get; init; }

    /// <summary>
    /// True for the scan before the end of a migration, which looks for writes to the source after the cutover.
    /// </summary>
    public bool FindsLateWrites { get; init; }
}
