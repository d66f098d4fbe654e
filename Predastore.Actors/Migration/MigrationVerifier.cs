using System.Globalization;
using Predastore.Actors.Metadata;
using Predastore.Actors.Remotes;

namespace Predastore.Actors.Migration;

/// <summary>
/// Verifies a migration against second listings of its source. The scan trusts the source's listing, which may silently skip
/// keys, and the source is usually deleted afterwards. So a migration ends only when each listed version has been matched,
/// imported, or reported as a mismatch. Entries are looked up by key, one page at a time and in any order. The position is
/// persisted, so any node can continue. Thread-safe.
/// </summary>
internal sealed class MigrationVerifier(MigrationMetadata metadata, KeyScan scan)
{
    private const int QueryKeysMax = 200;

    // Pages allowed beyond one per version, so that circular continuation tokens end in an error.
    private const long SparePagesMax = 100_000;

    /// <summary>
    /// True if a pass can run now. One runs after the first scan and one after the cutover, so that clients find omitted keys
    /// early. The final pass follows the check for late writes.
    /// </summary>
    public static bool IsReady(MigrationRow migration) => migration.Verification switch
    {
        null or { Stage: VerifyStage.VerifyDone } => false,
        _ when migration.Reclaim is not null => false,
        { Final: true } => migration is { CleanChecks: > 0, OnlyFailuresAreLeft: true } or { Verification.Step: > 0 },
        _ => migration.Move.Phase == MigrationPhase.Copying ? migration.Scans > 0 : migration.Reconciled,
    };

    /// <summary>Makes the end of a migration wait for its verification.</summary>
    public Task RequireAsync(MigrationRow migration, CancellationToken cancel)
        => ExecuteAsync(new VerifyMove { Bucket = migration.Bucket, Move = migration.Move.Id }, cancel);

    /// <summary>Compares the next page. If the rows change meanwhile, the next call compares the same page.</summary>
    public async Task StepAsync(BucketSource source, CancellationToken cancel)
    {
        Verification pass = source.Migration.Verification;
        if ((long)pass.Step > SparePagesMax + source.Migration.Versions + source.Migration.Markers)
            throw new RemoteStoreException(RemoteStoreFault.Unusable,
                "The second listing of the source never ends. Check its log.");
        bool isHistory = pass.Stage == VerifyStage.VerifyHistory;
        VerificationPage page = await (pass.Stage == VerifyStage.VerifyLocal
            ? LocalPageAsync(source, cancel)
            : source.Client.ListForVerificationAsync(source.Bucket.Name, isHistory, pass.Cursor, cancel))
            .ConfigureAwait(false);
        ListedVersion[] missed =
            [.. page.Versions.Zip(await MatchAsync(source, page.Versions, cancel).ConfigureAwait(false))
                .Where(one => one.Second == MatchKind.MatchNone).Select(one => one.First).DistinctBy(one => one.Key)];
        foreach (ListedVersion[] batch in missed.Chunk(KeyScan.KeysAtOnce))
        {
            bool[] imported = await Task.WhenAll(batch.Select(one => ImportKeyAsync(source, one, cancel))).ConfigureAwait(false);
            if (imported.Contains(false))
                return;
        }

        List<VerifiedKey> keys = pass.Final ? await ClassifyAsync(source, page.Versions, cancel).ConfigureAwait(false) : [];
        await CommitPageAsync(source, keys, page.Next, cancel).ConfigureAwait(false);
    }

    // Splits the results into commands that fit into the log. Only the last command advances the cursor.
    private async Task CommitPageAsync(BucketSource source, List<VerifiedKey> keys, string nextCursor, CancellationToken cancel)
    {
        Verification pass = source.Migration.Verification;
        VerifyMove command = NewCommand();
        int bytes = nextCursor.Length;
        foreach (VerifiedKey key in keys)
        {
            command.Keys.Add(key);
            if ((bytes += key.CalculateSize() + 4) < KeyScan.CommandBytesMax)
                continue;
            if (!await ExecuteAsync(command, cancel).ConfigureAwait(false))
                return;
            (command, bytes) = (NewCommand(), nextCursor.Length);
        }

        command.Next = nextCursor;
        await ExecuteAsync(command, cancel).ConfigureAwait(false);

        VerifyMove NewCommand()
            => new() { Bucket = source.Bucket.Name, Move = source.Migration.Move.Id, Pass = pass.Pass, Step = pass.Step };
    }

    private static VerifiedKey Outcome(ListedVersion listed, MatchKind match)
        => new() { Key = listed.Key, Size = listed.Size, Match = match };

    private static VerifiedKey Mismatch(ListedVersion listed, string text)
        => new(Outcome(listed, MatchKind.MatchNone)) { VersionId = listed.Id, Text = text };

    private async Task<bool> ImportKeyAsync(BucketSource source, ListedVersion listed, CancellationToken cancel)
    {
        try
        {
            return await scan.ImportKeyAsync(source, listed, cancel).ConfigureAwait(false);
        }
        catch (RemoteStoreException error) when (error.Fault != RemoteStoreFault.Unusable)
        {
            // The key then still differs, and the final pass reports it.
            return true;
        }
    }

    private async Task<VerificationPage> LocalPageAsync(BucketSource source, CancellationToken cancel)
    {
        string cursor = source.Migration.Verification.Cursor;
        var list = new ListVersions { Bucket = source.Bucket.Name, After = cursor, Limit = KeyScan.PageRows };
        QueryResult page = await metadata.QueryLocalAsync(new Query { ListVersions = list }, cancel).ConfigureAwait(false);
        return new VerificationPage(
            [.. page.Entries.Select(entry => entry.Version).Where(row => Stamp.IsImported(row.Position))
                .Select(ListedVersion.Of)],
            page.Truncated ? page.NextAfter : "");
    }

    private async Task<List<VerifiedKey>> ClassifyAsync(
        BucketSource source, IReadOnlyList<ListedVersion> versions, CancellationToken cancel)
    {
        bool countsMatches = source.Migration.Verification.Stage == VerifyStage.VerifyCurrent;
        List<(ListedVersion Listed, MatchKind Match)> all =
            [.. versions.Zip(await MatchAsync(source, versions, cancel).ConfigureAwait(false))];
        List<VerifiedKey> keys =
            [.. all.Where(one => countsMatches && one.Match != MatchKind.MatchNone)
                .Select(one => Outcome(one.Listed, one.Match))];
        foreach (ListedVersion[] batch in all.Where(one => one.Match == MatchKind.MatchNone).Select(one => one.Listed)
            .Chunk(KeyScan.KeysAtOnce))
        {
            keys.AddRange((await Task.WhenAll(batch.Select(one => DiagnoseAsync(source, one, cancel))).ConfigureAwait(false))
                .OfType<VerifiedKey>());
        }

        return keys;
    }

    // Finds out why an entry still differs after its key was imported again. Returns null if it turns out not to differ.
    private async Task<VerifiedKey?> DiagnoseAsync(BucketSource source, ListedVersion listed, CancellationToken cancel)
    {
        VerifyStage stage = source.Migration.Verification.Stage;
        if (stage == VerifyStage.VerifyHistory)
            return Mismatch(
                listed, "The source lists this version, but not in a listing of this key alone. It was not migrated.");
        ListedVersion? current;
        try
        {
            current = await source.Client.FindAsync(source.Bucket.Name, listed.Key, cancel).ConfigureAwait(false);
        }
        catch (RemoteStoreException error) when (error.Fault != RemoteStoreFault.Unusable)
        {
            return Mismatch(
                listed, $"The listings of the source disagree about this object, and it cannot be read. {error.Message}");
        }

        if (stage == VerifyStage.VerifyLocal)
            return await DiagnoseLocalAsync(source, listed, current, cancel).ConfigureAwait(false);
        if (current is null or { DeleteMarker: true })
            return Mismatch(listed,
                "The source lists this object as current, but responds with 404 for it. Check the object in the source.");

        // The listings of some stores show the size or ETag of the encrypted data, so compare the headers too.
        return await MatchAsync(source, [current], cancel).ConfigureAwait(false) is [not MatchKind.MatchNone and var match]
            ? Outcome(current, match)
            : Mismatch(current, string.Create(CultureInfo.InvariantCulture,
                $"The current object in the source has {current.Size:N0} bytes and the ETag {current.Etag}. "
                + $"The current object on this cluster differs."));
    }

    private async Task<VerifiedKey?> DiagnoseLocalAsync(
        BucketSource source, ListedVersion listed, ListedVersion? current, CancellationToken cancel)
    {
        var get = new GetVersion { Bucket = source.Bucket.Name, Key = listed.Key, WithData = true };
        QueryResult local = await metadata.QueryLocalAsync(new Query { GetVersion = get }, cancel).ConfigureAwait(false);
        if (local is not { Code: ResultCode.ResultOk, Version: { } row } || !Stamp.IsImported(row.Position))
            return null;
        listed = ListedVersion.Of(row);
        if (current is { DeleteMarker: false })
        {
            return current.HasSameContent(listed)
                ? Outcome(listed, MatchKind.MatchUnlisted)
                : Mismatch(listed,
                    "The source does not list this key, and its object differs from the current one on this cluster.");
        }

        // If its data has not been copied either, the fetch reports it as unreadable.
        return row.Remote is not null ? null
            : Mismatch(listed,
                "It is current on this cluster, but deleted in the source. If it should be gone, delete it on this cluster.");
    }

    private async Task<List<MatchKind>> MatchAsync(
        BucketSource source, IEnumerable<ListedVersion> versions, CancellationToken cancel)
    {
        VerifyStage stage = source.Migration.Verification.Stage;
        List<MatchKind> matches = [];
        foreach (ListedVersion[] batch in versions.Chunk(QueryKeysMax))
        {
            var query = new MatchListing { Bucket = source.Bucket.Name, Stage = stage, Versions = { batch } };
            QueryResult result = await metadata.QueryLocalAsync(new Query { MatchListing = query }, cancel).ConfigureAwait(false);

            // Keys without a result must not count as verified.
            matches.AddRange(result.Moves?.Matches ?? Enumerable.Repeat(MatchKind.MatchNone, batch.Length));
        }

        return matches;
    }

    private async Task<bool> ExecuteAsync(VerifyMove verify, CancellationToken cancel)
        => MigrationMetadata.Applied(
            await metadata.Store.ExecuteAsync(new Command { VerifyMove = verify }, cancel).ConfigureAwait(false));
}
