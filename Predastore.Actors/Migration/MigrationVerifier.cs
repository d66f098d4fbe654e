using System.Globalization;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Migration;

/// <summary>
/// Verifies a migration against second listings of its source, a page at a time and in any order. It fetches what the rows lack,
/// and reports what still differs then. Its position is in the rows, so any node can continue. Thread-safe.
/// </summary>
internal sealed class MigrationVerifier(MigrationMetadata rows, KeyScan walk)
{
    private const int QueryKeysMax = 200;

    // Beyond one page for each version, so that continuation tokens that lead in a circle end in an error.
    private const long SparePagesMax = 100_000;

    /// <summary>
    /// A pass runs after the first listing and after the cutover, so that clients find omitted keys early. The final pass follows
    /// the search for late writes.
    /// </summary>
    public static bool IsDue(MigrationRow move) => move.Verification switch
    {
        null or { Stage: VerifyStage.VerifyDone } => false,
        { Final: true } => move is { CleanChecks: > 0, OnlyFailuresAreLeft: true } or { Verification.Step: > 0 },
        _ => move.Move.Phase == MigrationPhase.Copying ? move.Scans > 0 : move.Reconciled,
    };

    /// <summary>Makes the end of a migration wait for its verification.</summary>
    public Task RequireAsync(MigrationRow move, CancellationToken cancel)
        => RunAsync(new VerifyMove { Bucket = move.Bucket, Move = move.Move.Id }, cancel);

    /// <summary>Compares the next page. If the rows change meanwhile, the next call compares the same page.</summary>
    public async Task StepAsync(BucketSource source, CancellationToken cancel)
    {
        Verification pass = source.Move.Verification;
        if ((long)pass.Step > SparePagesMax + source.Move.Versions + source.Move.Markers)
            throw new RemoteStoreException(RemoteStoreFault.Unusable, "The second listing of the source has no end. Look at its log.");
        SecondPage page = await (pass.Stage == VerifyStage.VerifyLocal
            ? LocalPageAsync(source, cancel)
            : source.Old.ListAgainAsync(source.Bucket.Name, pass.Stage == VerifyStage.VerifyHistory, pass.Cursor, cancel))
            .ConfigureAwait(false);
        ListedVersion[] missed =
            [.. page.Versions.Zip(await MatchAsync(source, page.Versions, cancel).ConfigureAwait(false))
                .Where(one => one.Second == MatchKind.MatchNone).Select(one => one.First).DistinctBy(one => one.Key)];
        foreach (ListedVersion[] some in missed.Chunk(KeyScan.KeysAtOnce))
        {
            if ((await Task.WhenAll(some.Select(one => FetchAsync(source, one, cancel))).ConfigureAwait(false)).Contains(false))
                return;
        }

        List<VerifiedKey> keys = pass.Final ? await JudgeAsync(source, page.Versions, cancel).ConfigureAwait(false) : [];
        VerifyMove part = Empty();
        int bytes = page.Next.Length;
        foreach (VerifiedKey key in keys)
        {
            part.Keys.Add(key);
            if ((bytes += key.CalculateSize() + 4) < KeyScan.CommandBytesMax)
                continue;
            if (!await RunAsync(part, cancel).ConfigureAwait(false))
                return;
            (part, bytes) = (Empty(), page.Next.Length);
        }

        part.Next = page.Next;
        await RunAsync(part, cancel).ConfigureAwait(false);

        VerifyMove Empty()
            => new() { Bucket = source.Bucket.Name, Move = source.Move.Move.Id, Pass = pass.Pass, Step = pass.Step };
    }

    private static VerifiedKey Outcome(ListedVersion listed, MatchKind match)
        => new() { Key = listed.Key, Size = listed.Size, Match = match };

    private static VerifiedKey Mismatch(ListedVersion listed, string text)
        => new(Outcome(listed, MatchKind.MatchNone)) { VersionId = listed.Id, Text = text };

    private async Task<bool> FetchAsync(BucketSource source, ListedVersion listed, CancellationToken cancel)
    {
        try
        {
            return await walk.FetchAsync(source, listed, cancel).ConfigureAwait(false);
        }
        catch (RemoteStoreException fault) when (fault.Fault != RemoteStoreFault.Unusable)
        {
            // The key still differs then, and the final pass reports it.
            return true;
        }
    }

    private async Task<SecondPage> LocalPageAsync(BucketSource source, CancellationToken cancel)
    {
        var list =
            new ListVersions { Bucket = source.Bucket.Name, After = source.Move.Verification.Cursor, Limit = KeyScan.PageRows };
        QueryResult page = await rows.PeekAsync(new Query { ListVersions = list }, cancel).ConfigureAwait(false);
        return new SecondPage(
            [.. page.Entries.Select(entry => entry.Version).Where(row => Stamp.IsImported(row.Position))
                .Select(ListedVersion.Of)],
            page.Truncated ? page.NextAfter : "");
    }

    private async Task<List<VerifiedKey>> JudgeAsync(
        BucketSource source, IReadOnlyList<ListedVersion> versions, CancellationToken cancel)
    {
        bool counts = source.Move.Verification.Stage == VerifyStage.VerifyCurrent;
        List<(ListedVersion Listed, MatchKind Match)> all =
            [.. versions.Zip(await MatchAsync(source, versions, cancel).ConfigureAwait(false))];
        List<VerifiedKey> keys =
            [.. all.Where(one => counts && one.Match != MatchKind.MatchNone).Select(one => Outcome(one.Listed, one.Match))];
        foreach (ListedVersion[] some in all.Where(one => one.Match == MatchKind.MatchNone).Select(one => one.Listed)
            .Chunk(KeyScan.KeysAtOnce))
        {
            keys.AddRange((await Task.WhenAll(some.Select(one => ExplainAsync(source, one, cancel))).ConfigureAwait(false))
                .OfType<VerifiedKey>());
        }

        return keys;
    }

    // For an entry that differs although its key was fetched. Null if it has turned out to be no difference.
    private async Task<VerifiedKey?> ExplainAsync(BucketSource source, ListedVersion listed, CancellationToken cancel)
    {
        VerifyStage stage = source.Move.Verification.Stage;
        if (stage == VerifyStage.VerifyHistory)
            return Mismatch(
                listed, "The source lists this version, but not when it is asked for this key alone. It is not here.");
        ListedVersion? current;
        try
        {
            current = await source.Old.FindAsync(source.Bucket.Name, listed.Key, cancel).ConfigureAwait(false);
        }
        catch (RemoteStoreException fault) when (fault.Fault != RemoteStoreFault.Unusable)
        {
            return Mismatch(
                listed, $"The listings of the source disagree on this object, and it cannot be read. {fault.Message}");
        }

        if (stage == VerifyStage.VerifyLocal)
            return await ExplainLocalAsync(source, listed, current, cancel).ConfigureAwait(false);
        if (current is null or { DeleteMarker: true })
            return Mismatch(listed, "The source lists this object as current, but answers 404 for it. Check it there.");

        // Listings of some stores have the size or ETag of the encrypted bytes.
        return await MatchAsync(source, [current], cancel).ConfigureAwait(false) is [not MatchKind.MatchNone and var match]
            ? Outcome(current, match)
            : Mismatch(current, string.Create(CultureInfo.InvariantCulture,
                $"The current object in the source has {current.Size:N0} bytes and the ETag {current.Etag}. Here it has not."));
    }

    private async Task<VerifiedKey?> ExplainLocalAsync(
        BucketSource source, ListedVersion listed, ListedVersion? current, CancellationToken cancel)
    {
        var get = new GetVersion { Bucket = source.Bucket.Name, Key = listed.Key, WithData = true };
        QueryResult here = await rows.PeekAsync(new Query { GetVersion = get }, cancel).ConfigureAwait(false);
        if (here is not { Code: ResultCode.ResultOk, Version: { } row } || !Stamp.IsImported(row.Position))
            return null;
        listed = ListedVersion.Of(row);
        if (current is { DeleteMarker: false })
        {
            return current.HasSameContent(listed)
                ? Outcome(listed, MatchKind.MatchUnlisted)
                : Mismatch(listed, "The source does not list this key, and has another object under it than is current here.");
        }

        // If its bytes have not come either, the copy reports it as unreadable.
        return row.Remote is not null ? null
            : Mismatch(listed, "It is current here, but deleted in the source. If it should be gone, delete it here.");
    }

    private async Task<List<MatchKind>> MatchAsync(
        BucketSource source, IEnumerable<ListedVersion> versions, CancellationToken cancel)
    {
        List<MatchKind> matches = [];
        foreach (ListedVersion[] some in versions.Chunk(QueryKeysMax))
        {
            var query =
                new MatchListing { Bucket = source.Bucket.Name, Stage = source.Move.Verification.Stage, Versions = { some } };
            QueryResult result = await rows.PeekAsync(new Query { MatchListing = query }, cancel).ConfigureAwait(false);

            // Keys without an answer must not pass for verified.
            matches.AddRange(result.Moves?.Matches ?? Enumerable.Repeat(MatchKind.MatchNone, some.Length));
        }

        return matches;
    }

    private async Task<bool> RunAsync(VerifyMove verify, CancellationToken cancel)
        => MigrationMetadata.Applied(await rows.Store.ExecuteAsync(new Command { VerifyMove = verify }, cancel).ConfigureAwait(false));
}
