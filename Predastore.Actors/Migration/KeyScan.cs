using Predastore.Actors.Metadata;

namespace Predastore.Actors.Migration;

/// <summary>
/// One step of the walk: compares a page of the old store's listing with the rows, and merges the difference. Any number of steps
/// may run at once, on any nodes. Thread-safe.
/// </summary>
internal sealed class KeyScan(MigrationMetadata rows)
{
    /// <summary>Versions of a page.</summary>
    public const int PageRows = 1000;

    /// <summary>An entry of the log holds 256 KiB.</summary>
    public const int CommandBytesMax = 192 << 10;

    /// <summary>Single keys that are asked for at once.</summary>
    public const int KeysAtOnce = 8;

    /// <summary>Compares the first keys of a prefix behind a marker.</summary>
    /// <returns>The range that was compared; null if somebody else was faster, and the step must be done again.</returns>
    public async Task<KeyRange?> StepAsync(BucketSource source, ScanPage page, CancellationToken cancel)
    {
        // The rows are read first. So a row that the listing lacks is really gone, and was not added by a later listing.
        WholeKeys<VersionRow> here = await ReadRowsAsync(source, page.Prefix, page.After, page.Limit, cancel)
            .ConfigureAwait(false);
        WholeKeys<ListedVersion> there = await SourceListing.ReadAsync(source, page.Prefix, page.After, page.Limit, cancel)
            .ConfigureAwait(false);
        string? last = here.Last is null || (there.Last is not null && KeyRange.Compare(there.Last, here.Last) < 0)
            ? there.Last
            : here.Last;

        MergeListing merge = MergeOf(
            source, !source.IsCut ? MergeMode.MergeFollow : page.Checks ? MergeMode.MergeCheck : MergeMode.MergeSettle);
        ILookup<string, ListedVersion> listed = there.Versions.ToLookup(one => one.Key);
        ILookup<string, VersionRow> imported = here.Versions.Where(row => Stamp.IsImported(row.Position))
            .ToLookup(row => row.Key);
        foreach (string[] keys in listed.Select(one => one.Key).Union(imported.Select(one => one.Key))
            .Where(key => last is null || KeyRange.Compare(key, last) <= 0).Chunk(KeysAtOnce))
        {
            MergeListing[] changes = await Task.WhenAll(
                keys.Select(key => CompareAsync(source, merge.Mode, [.. listed[key]], [.. imported[key]], cancel)))
                .ConfigureAwait(false);
            merge.Found.AddRange(changes.SelectMany(change => change.Found));
            merge.Gone.AddRange(changes.SelectMany(change => change.Gone));

            // A hidden key that came before the cut may have changed since, and the listing does not tell.
            foreach (string key in keys)
            {
                if (merge.Mode == MergeMode.MergeSettle && !listed.Contains(key) && imported[key].Any(row => row.Unlisted)
                    && !await ProbeAsync(source, key, keepsMiss: true, cancel).ConfigureAwait(false))
                    return null;
            }
        }

        KeyRange range = KeyRange.Of(
            KeyRange.StartOf(page.Prefix, page.After), last is null ? KeyRange.BehindAll(page.Prefix) : KeyRange.Behind(last));
        merge.Settles = merge.Mode == MergeMode.MergeSettle ? range : null;
        merge.Step = page.MovesCursor ? new ScanStep { From = page.After, To = last ?? "" } : null;
        return await ProposeAsync(merge, cancel).ConfigureAwait(false) ? range : null;
    }

    /// <summary>Asks for a key that no listing shows. False if that must be done again.</summary>
    /// <param name="source">The bucket.</param>
    /// <param name="key">The key.</param>
    /// <param name="keepsMiss">True to store also that there is no such key. A mere read must leave no row.</param>
    /// <param name="cancel">Ends it.</param>
    public async Task<bool> ProbeAsync(BucketSource source, string key, bool keepsMiss, CancellationToken cancel)
    {
        WholeKeys<VersionRow> here = await ReadRowsAsync(source, key, "", 100, cancel).ConfigureAwait(false);
        ListedVersion? current = await source.Old.FindAsync(source.Bucket.Name, key, cancel).ConfigureAwait(false);
        MergeListing merge = MergeOf(source, MergeMode.MergeProbe);
        VersionOrder.CompareCurrent(
            current, here.Versions.FindAll(row => row.Key == key && Stamp.IsImported(row.Position)), merge);
        if (source.IsCut && (keepsMiss || current is not null || merge.Gone.Count > 0))
            merge.Probed = key;
        return await ProposeAsync(merge, cancel).ConfigureAwait(false);
    }

    /// <summary>Adds the versions of one key that the rows lack. False if that must be done again.</summary>
    /// <param name="source">The bucket. After the cutover, all its keys must be settled.</param>
    /// <param name="seen">The key, as a second listing has shown it.</param>
    /// <param name="cancel">Ends it.</param>
    public async Task<bool> FetchAsync(BucketSource source, ListedVersion seen, CancellationToken cancel)
    {
        WholeKeys<VersionRow> here = await ReadRowsAsync(source, seen.Key, "", 100, cancel).ConfigureAwait(false);
        List<VersionRow> imported = here.Versions.FindAll(row => row.Key == seen.Key && Stamp.IsImported(row.Position));
        List<ListedVersion> listed = await SourceListing.ReadKeyAsync(source, seen.Key, cancel).ConfigureAwait(false);
        if (listed.Count == 0 && imported.Count == 0
            && await source.Old.FindAsync(source.Bucket.Name, seen.Key, cancel).ConfigureAwait(false) is { } current)
        {
            // A HEAD request tells whole seconds only.
            current.ModifiedMs = current.HasSameContent(seen) ? seen.ModifiedMs : current.ModifiedMs;
            listed.Add(current);
        }

        MergeListing merge = MergeOf(source, source.IsCut ? MergeMode.MergeVerify : MergeMode.MergeFollow);
        VersionOrder.Compare(listed, imported, merge);
        merge.Gone.Clear();
        return await ProposeAsync(merge, cancel).ConfigureAwait(false);
    }

    // Some stores omit keys where a page ends, so a row is removed only if a request for its key alone agrees.
    private static async Task<MergeListing> CompareAsync(
        BucketSource source, MergeMode mode, List<ListedVersion> listed, List<VersionRow> imported, CancellationToken cancel)
    {
        var change = new MergeListing { Mode = mode };
        VersionOrder.Compare(listed, imported, change);
        if (change.Gone.Count == 0)
            return change;
        ListedVersion newest = ListedVersion.Of(imported[0]);
        List<ListedVersion> alone = await SourceListing.ReadKeyAsync(source, newest.Key, cancel).ConfigureAwait(false);
        change = new MergeListing { Mode = mode };
        if (alone.Count + listed.Count > 0 || !await MayBeCurrentAsync(source, newest, cancel).ConfigureAwait(false))
            VersionOrder.Compare(alone.Count > 0 ? alone : listed, imported, change);
        return change;
    }

    private static async Task<bool> MayBeCurrentAsync(BucketSource source, ListedVersion version, CancellationToken cancel)
    {
        try
        {
            return await source.Old.FindAsync(source.Bucket.Name, version.Key, cancel).ConfigureAwait(false) is { } current
                && current.Id == version.Id && current.HasSameContent(version);
        }
        catch (RemoteStoreException fault) when (fault.Fault != RemoteStoreFault.Unusable)
        {
            // The source has not said that it is gone. The verification reports the key.
            return true;
        }
    }

    private static MergeListing MergeOf(BucketSource source, MergeMode mode)
        => new() { Bucket = source.Bucket.Name, Move = source.Move.Move.Id, Mode = mode };

    private async Task<WholeKeys<VersionRow>> ReadRowsAsync(
        BucketSource source, string prefix, string after, int limit, CancellationToken cancel)
    {
        List<VersionRow> found = [];
        HashSet<(string Key, string? ImportedId)> seen = [];
        var query = new ListVersions
        {
            Bucket = source.Bucket.Name,
            Prefix = prefix,
            After = after,
            AllVersions = true,
            Limit = (uint)limit,
        };
        while (true)
        {
            QueryResult page = await rows.PeekAsync(new Query { ListVersions = query.Clone() }, cancel).ConfigureAwait(false);

            // What clients write here has no bound, so of that only the key is kept. A version that is replaced between two
            // pages comes twice.
            found.AddRange(page.Entries.Select(entry => entry.Version)
                .Where(row => seen.Add((row.Key, Stamp.IsImported(row.Position) ? VersionId.Format(row) : null))));
            if (!page.Truncated)
                return new WholeKeys<VersionRow>(found, null);
            if (SourceListing.WithoutLastKey(found, row => row.Key) is { } keys)
                return keys;
            (query.After, query.AfterVersion, query.Limit) = (page.NextAfter, page.NextAfterVersion, PageRows);
        }
    }

    // What is new goes first, so that a key that has changed is never missing. Only the last command settles the range.
    private async Task<bool> ProposeAsync(MergeListing all, CancellationToken cancel)
    {
        if (all is { Found.Count: 0, Gone.Count: 0, Settles: null, Step: null, Probed: "" })
            return true;
        MergeListing part = Empty();
        int bytes = 0;
        foreach ((int place, ListedVersion one) in all.Found.Concat(all.Gone).Index())
        {
            (place < all.Found.Count ? part.Found : part.Gone).Add(one);
            if ((bytes += one.CalculateSize() + 4) < CommandBytesMax)
                continue;
            if (!await RunAsync(part).ConfigureAwait(false))
                return false;
            (part, bytes) = (Empty(), 0);
        }

        (part.Settles, part.Step) = (all.Settles, all.Step);
        return await RunAsync(part).ConfigureAwait(false);

        MergeListing Empty() => new() { Bucket = all.Bucket, Move = all.Move, Mode = all.Mode, Probed = all.Probed };

        async Task<bool> RunAsync(MergeListing merge)
            => MigrationMetadata.Applied(
                await rows.Store.ExecuteAsync(new Command { MergeListing = merge }, cancel).ConfigureAwait(false));
    }
}

/// <summary>What one step of the walk compares.</summary>
/// <param name="Prefix">Of all keys.</param>
/// <param name="After">The key behind which it begins.</param>
/// <param name="Limit">Of versions that are asked for at once.</param>
internal sealed record ScanPage(string Prefix, string After, int Limit)
{
    /// <summary>True for the walk in the background, whose place is stored.</summary>
    public bool MovesCursor { get; init; }

    /// <summary>True for the walk that ends a move.</summary>
    public bool Checks { get; init; }
}
