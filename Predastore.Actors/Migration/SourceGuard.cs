using System.Collections.Concurrent;
using System.Globalization;
using Predastore.Actors.Metadata;
using Predastore.Actors.Remotes;
using Predastore.Shards;

namespace Predastore.Actors.Migration;

/// <summary>
/// <para>
/// A source that has lost its data lists a healthy, empty bucket, and following it would delete the only copy. So a migration
/// pauses when its source is not the one that it began with, and continues if that one returns. Thread-safe.
/// </para>
/// <para>
/// Many stores report no useful creation time of a bucket, so the test is a <b>witness</b>: a version that both stores have.
/// Invariant: a listing is merged into a bucket with imported versions only if the source has a witness. That also holds for
/// new versions, so nothing that was written after a loss ever becomes one. The test needs no stored state, so it protects a
/// migration at any feature level, whichever release began it.
/// </para>
/// <para>
/// A source that has returned to a snapshot has witnesses, but none that is newer than what it has lost. So many copied versions
/// are removed at once only if there is such a later witness.
/// </para>
/// </summary>
internal sealed class SourceGuard(MigrationMetadata metadata)
{
    private const int WitnessesMax = 100_000, SuspiciousRemovals = 10;
    private const long MsPerSecond = 1000;

    // The pause keeps the time in its text, so that any node can tell when those versions are back.
    private const string RolledBack = "As after a rollback, the bucket there lacks all migrated versions since ";

    // The last witness of each migration, which usually saves the search.
    private readonly ConcurrentDictionary<ulong, ListedVersion> _witnesses = [];

    private enum Overlap
    {
        Witness,

        /// <summary>No version that could be a witness has been imported.</summary>
        Empty,

        /// <summary>The source has all imported keys, but only with other versions.</summary>
        AllKeys,

        None,
    }

    /// <summary>True if a listing has a witness among some rows.</summary>
    public bool Recognizes(BucketSource source, IEnumerable<VersionRow> rows, IEnumerable<ListedVersion> listed)
        => Recognizes(source, Imported(rows), listed);

    /// <summary>True if what was just read from the source may be merged. Otherwise the migration is paused.</summary>
    public async Task<bool> AdmitAsync(BucketSource source, CancellationToken cancel)
    {
        if (!IsGuarded(source) || await WhyNoWitnessAsync(source, cancel).ConfigureAwait(false) is not { } reason)
            return true;
        await PauseAsync(source, reason, cancel).ConfigureAwait(false);
        return false;
    }

    /// <summary>True if a page of a scan may remove what it removes. Otherwise the migration is paused.</summary>
    public async Task<bool> AdmitRemovalsAsync(
        BucketSource source, MergeListing merge, IReadOnlyList<VersionRow> rows, IReadOnlyList<ListedVersion> listed,
        CancellationToken cancel)
    {
        if (!IsGuarded(source) || source.Migration.FollowsSource || merge.Mode == MergeMode.MergeCheck)
            return true;
        HashSet<(string, string)> removed =
            [.. merge.Gone.Concat(merge.Found.Where(one => one.Replaces != 0)).Select(one => (one.Key, one.Id))];
        if (removed.Count < SuspiciousRemovals)
            return true;
        ILookup<(string, string), ListedVersion> there = listed.ToLookup(one => (one.Key, one.Id));

        // An overwrite at the source has a later time, and loses nothing.
        List<ListedVersion> lost = [.. Imported(rows.Where(row => row.Remote is null)).Where(row
            => removed.Contains((row.Key, row.Id)) && !there[(row.Key, row.Id)].Any(one => one.ModifiedMs >= row.ModifiedMs))];
        if (lost.Count < SuspiciousRemovals)
            return true;

        // Clients may also have deleted older versions.
        long fromMs = lost.Select(row => row.ModifiedMs).OrderDescending().ElementAt(SuspiciousRemovals - 1);
        if (Recognizes(source, Imported(rows).Where(row => IsLater(source, row, fromMs)), listed)
            || await HasLaterWitnessAsync(source, fromMs, cancel).ConfigureAwait(false))
            return true;
        await PauseAsync(source, $"{RolledBack}{TimeText.Clamp(fromMs):O}.", cancel).ConfigureAwait(false);
        return false;
    }

    /// <summary>Also compares the creation time, and pauses or resumes the migration. True if it may use its source.</summary>
    public async Task<bool> CheckAsync(BucketSource source, CreationTimes times, CancellationToken cancel)
    {
        if (!IsGuarded(source))
            return true;
        MigrationRow migration = source.Migration;
        long createdMs = await times.OfAsync(source, cancel).ConfigureAwait(false);
        string? reason = createdMs != 0 && migration.SourceCreatedMs != 0 && createdMs != migration.SourceCreatedMs
            ? "The bucket there has another creation time."
            : await WhyNoWitnessAsync(source, cancel).ConfigureAwait(false);
        if (reason is null && migration is { IsPaused: true, FollowsSource: false } && LostFromMs(migration) is { } fromMs
            && !await HasLaterWitnessAsync(source, fromMs, cancel).ConfigureAwait(false))
            return false;
        if (reason is not null)
        {
            await PauseAsync(source, reason, cancel).ConfigureAwait(false);
            return false;
        }

        var change = new ChangeMove { Bucket = migration.Bucket };
        if (source.FeatureLevel >= Feature.SafeMigrations)
            (change.Resume, change.SourceCreatedMs) = (migration.IsPaused, migration.HasSourceCreatedMs ? 0 : createdMs);
        else if (migration.IsPaused)
            change.Error = "";
        if (migration.IsPaused || change.SourceCreatedMs != 0)
            await metadata.ChangeAsync(change, cancel).ConfigureAwait(false);
        return true;
    }

    // Drives are recognized by their deployment ID. So is a MinIO that is emptied on purpose, where no listing removes a copy.
    private static bool IsGuarded(BucketSource source) => source is { Client.IsOnDrives: false, Migration.Reclaim: null };

    // Reads and the verification may have imported writes from after the loss, so only those before the last scan count.
    private static bool IsLater(BucketSource source, ListedVersion row, long fromMs)
        => row.ModifiedMs >= fromMs && (row.ModifiedMs <= source.Migration.ScannedMs || fromMs > source.Migration.ScannedMs);

    private static long? LostFromMs(MigrationRow migration) => migration.Error.Split(RolledBack) is [_, var rest]
        ? DateTimeOffset.Parse(rest.Split(". ")[0], CultureInfo.InvariantCulture).ToUnixTimeMilliseconds()
        : null;

    private static IEnumerable<ListedVersion> Imported(IEnumerable<VersionRow> rows)
        => rows.Where(row => Stamp.IsImported(row.Position)).Select(ListedVersion.Of);

    // A HEAD response has only whole seconds.
    private static bool IsSameWrite(ListedVersion row, ListedVersion listed) => row.IsSame(listed)
        || (row.Id == listed.Id && row.HasSameContent(listed) && row.ModifiedMs == listed.ModifiedMs / MsPerSecond * MsPerSecond);

    private bool Recognizes(BucketSource source, IEnumerable<ListedVersion> imported, IEnumerable<ListedVersion> listed)
    {
        ILookup<(string, string), ListedVersion> local = imported.ToLookup(row => (row.Key, row.Id));

        // Not every store describes a delete marker in a HEAD response.
        if (listed.Where(one => local[(one.Key, one.Id)].Any(row => IsSameWrite(row, one))).MinBy(one => one.DeleteMarker)
            is not { } witness)
            return false;
        if (_witnesses.Count >= WitnessesMax)
            _witnesses.Clear();
        _witnesses[source.Migration.Move.Id] = witness;
        return true;
    }

    private async Task<string?> WhyNoWitnessAsync(BucketSource source, CancellationToken cancel)
    {
        MigrationRow migration = source.Migration;
        if (migration.FollowsSource || (_witnesses.TryGetValue(migration.Move.Id, out ListedVersion? last)
            && await IsCurrentAsync(source, last, cancel).ConfigureAwait(false)))
            return null;
        Overlap overlap = await SearchAsync(source, _ => true, cancel).ConfigureAwait(false);
        if (overlap is Overlap.Witness or Overlap.Empty)
            return null;

        // Clients can replace all objects of a small bucket. An equal creation time alone never lets a copied key disappear.
        bool isHarmless = overlap == Overlap.AllKeys
            || await metadata.FindEvenIfChangedAsync(migration.Bucket, cancel).ConfigureAwait(false) is { Migration: var now }
                && now.Versions == now.RemoteVersions;
        return isHarmless && migration.SourceCreatedMs != 0
            && await new CreationTimes().OfAsync(source, cancel).ConfigureAwait(false) == migration.SourceCreatedMs
            ? null
            : "The bucket there has none of the versions that were migrated from it.";
    }

    private async Task<bool> HasLaterWitnessAsync(BucketSource source, long fromMs, CancellationToken cancel)
        => (_witnesses.TryGetValue(source.Migration.Move.Id, out ListedVersion? last) && IsLater(source, last, fromMs)
                && await IsCurrentAsync(source, last, cancel).ConfigureAwait(false))
            || await SearchAsync(source, row => IsLater(source, row, fromMs), cancel).ConfigureAwait(false) == Overlap.Witness;

    // The same source has a witness on the first page, and an empty one has no second page.
    private async Task<Overlap> SearchAsync(BucketSource source, Func<ListedVersion, bool> counts, CancellationToken cancel)
    {
        List<ListedVersion> samples = [];
        bool hasAllKeys = true;
        for ((string? after, int limit) = ("", KeyScan.KeyPageRows); after is not null; limit = KeyScan.PageRows)
        {
            WholeKeys<VersionRow> local = await metadata.ReadRowsAsync(source, "", after, limit, cancel).ConfigureAwait(false);
            List<ListedVersion> imported = [.. Imported(local.Versions).Where(counts)];
            if (imported.Count == 0)
            {
                after = local.Last;
                continue;
            }

            WholeKeys<ListedVersion> remote = await SourceListing.ReadAsync(source, "", after, limit, cancel)
                .ConfigureAwait(false);
            if (Recognizes(source, imported, remote.Versions))
                return Overlap.Witness;
            after = SourceListing.LowerEnd(local.Last, remote.Last);
            hasAllKeys &= !imported.Select(row => row.Key).Where(key => after is null || KeyRange.Compare(key, after) <= 0)
                .Except(remote.Versions.Select(one => one.Key)).Any();
            samples.AddRange(imported.DistinctBy(row => row.Key).Take(KeyScan.KeysAtOnce - samples.Count));
            if (remote is { Versions: [], Last: null })
                break;
        }

        // Listings can omit keys.
        foreach (ListedVersion sample in samples)
        {
            if (await IsCurrentAsync(source, sample, cancel).ConfigureAwait(false) || Recognizes(
                source, samples, await SourceListing.ReadKeyAsync(source, sample.Key, cancel).ConfigureAwait(false)))
                return Overlap.Witness;
        }

        return samples.Count == 0 ? Overlap.Empty : hasAllKeys ? Overlap.AllKeys : Overlap.None;
    }

    private static async Task<bool> IsCurrentAsync(BucketSource source, ListedVersion version, CancellationToken cancel)
    {
        try
        {
            return await source.Client.FindAsync(source.Bucket.Name, version.Key, cancel).ConfigureAwait(false) is { } current
                && (IsSameWrite(version, current) || IsSameWrite(current, version));
        }
        catch (RemoteStoreException)
        {
            // An SSE-C object cannot be read. If the source is out of reach, the listing that follows says so.
            return false;
        }
    }

    private async Task PauseAsync(BucketSource source, string reason, CancellationToken cancel)
    {
        if (source.Migration.IsPaused)
            return;
        string which = $"--remote {source.Migration.Move.Remote} --bucket NAME";
        string error = $"{MigrationRow.SourceChanged} {reason} This cluster may have the only copy, and has deleted nothing. "
            + "If the source gets its data back, the migration continues by itself. To keep what was copied and end the "
            + $"migration, run 's3d admin migrate cancel {which}{(source.IsCutOver ? " --force" : "")}'. To follow the source as "
            + $"it is now, and delete from this cluster what it lacks, run 's3d admin migrate follow {which}'.";
        await metadata.ChangeAsync(new ChangeMove { Bucket = source.Bucket.Name, Error = error }, cancel).ConfigureAwait(false);
    }
}
