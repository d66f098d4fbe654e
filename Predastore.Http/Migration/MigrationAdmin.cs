using System.Text;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Migration;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Migration;
using Predastore.Http.Admin.Users;
using Predastore.Http.Minio;
using Predastore.Http.Protocol;
using Predastore.Http.Remotes;
using Predastore.Http.Requests;

namespace Predastore.Http.Migration;

/// <summary>The actions of the area <c>move</c>. The leader's jobs do the work that they ask for.</summary>
/// <param name="gate">Its store asks the old store where a read needs that.</param>
/// <param name="firstAccount">It gets the buckets if no other account is named.</param>
public sealed class MigrationAdmin(Gate gate, string firstAccount)
{
    private const int LinesMax = 1000, KeysMax = 1000, RequestsAtOnce = 8, NamesShownMax = 20;

    private readonly RemoteMetadataRows _moves = new(gate);

    private long NowMs => gate.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Its actions.</summary>
    public IEnumerable<AdminAction> Actions() =>
    [
        MigrationActions.Start.By(StartAsync),
        MigrationActions.Status.By((asked, cancel) => StatusAsync(asked.Remote, asked.Buckets, [], cancel)),
        MigrationActions.Limit.By(LimitAsync),
        MigrationActions.Keys.By(KeysAsync),
        MigrationActions.Cut.By(CutAsync),
        MigrationActions.Finish.By(FinishAsync),
        MigrationActions.Cancel.By(CancelAsync),
        MigrationActions.Report.By(ReportAsync),
        MigrationActions.Slashes.By(SlashesAsync),
    ];

    internal static string Names(IReadOnlyCollection<string> names)
        => string.Join(", ", names.Take(NamesShownMax).Select(RemoteResponse.Quote))
            + (names.Count > NamesShownMax ? $" and {names.Count - NamesShownMax} more" : "");

    private static async Task<List<TAnswer>> AskAllAsync<T, TAnswer>(IEnumerable<T> all, Func<T, Task<TAnswer>> ask)
    {
        List<TAnswer> answers = [];
        foreach (T[] some in all.Chunk(RequestsAtOnce))
            answers.AddRange(await Task.WhenAll(some.Select(ask)));
        return answers;
    }

    private async Task<MigrationStatus> StatusAsync(
        string? remote, IReadOnlyList<string>? buckets, IReadOnlyList<string> warnings, CancellationToken cancel)
        => MigrationViews.StatusOf(await _moves.ChosenAsync(remote, buckets, cancel), NowMs, warnings);

    // A change names its remote, so that nobody cuts or cancels all moves by a slip.
    private async Task<MigrationRow[]> ChangedAsync(string? remote, IReadOnlyList<string>? buckets, CancellationToken cancel)
    {
        if (remote is null)
            throw new AdminException(AdminFault.Invalid, "The name of the remote is missing.");
        return await _moves.ChosenAsync(remote, buckets, cancel) is { Length: > 0 } moves
            ? moves
            : throw new AdminException(
                AdminFault.NotFound, $"There is no move from {remote}. Begin one with 's3d admin move start'.");
    }

    // The jobs would not carry the change out.
    private async Task RequireResumedAsync(CancellationToken cancel)
    {
        if (await gate.Store.QueryAsync(new() { GetCluster = new GetCluster() }, cancel) is { Holds: { PausesJobs: true } holds })
        {
            throw new AdminException(
                AdminFault.Refused, $"Migrations are paused, because {holds.Jobs}. Run 's3d admin recovery resume' first.");
        }
    }

    private void RequireLevel(bool isUsed, string flag)
    {
        if (isUsed && gate.Store.FeatureLevel < Feature.VerifiedMoves)
        {
            throw new AdminException(
                AdminFault.Refused, $"Older nodes do not know {flag}. Finish the upgrade with 's3d admin upgrade finish'.");
        }
    }

    private async Task<MigrationStarted> StartAsync(MigrationStart asked, AdminCaller caller, CancellationToken cancel)
    {
        await RequireResumedAsync(cancel);
        if (asked.BytesPerSecond < 0 || asked.Buckets?.Any(string.IsNullOrEmpty) == true)
            throw new AdminException(AdminFault.Invalid, "The limit must not be negative, and each bucket needs a name.");
        if (asked is { NoUsers: true, RootUser: not null })
            throw new AdminException(AdminFault.Invalid, "--root-user is about users, and --no-users leaves them behind.");
        RequireLevel(asked.CurrentOnly, "--current-only");
        using RemoteStore store = await _moves.OpenAsync(asked.Remote, cancel);
        string account = asked.Account ?? firstAccount;
        await _moves.Rows.RequireAccountAsync(account, cancel);
        return await RemoteMetadataRows.AskAsync(
            () => new MigrationStarter(gate, asked, account, store).RunAsync(caller, cancel), "No move has begun.");
    }

    private async Task<MigrationStatus> LimitAsync(MigrationLimit asked, CancellationToken cancel)
    {
        if (asked.BytesPerSecond is not (>= 0 and long limit))
            throw new AdminException(AdminFault.Invalid, "Give the bytes a second, or 0 for no limit.");
        MigrationRow[] running = [.. (await ChangedAsync(asked.Remote, null, cancel)).Where(RemoteMetadataRows.IsRunning)];
        if (running.Length == 0)
            throw new AdminException(AdminFault.Refused, $"All moves from {asked.Remote} have ended.");
        foreach (MigrationRow move in running.Where(move => move.BytesPerSecond != (ulong)limit))
            await _moves.ChangeAsync(new ChangeMove { Bucket = move.Bucket, BytesPerSecond = (ulong)limit }, "LimitMove", cancel);
        return await StatusAsync(asked.Remote, null, [], cancel);
    }

    private async Task<KeysFound> KeysAsync(MigrationKeys asked, CancellationToken cancel)
    {
        if (asked is not { Bucket: { } bucket, Keys: { Count: > 0 and <= KeysMax } keys })
            throw new AdminException(AdminFault.Invalid, $"Give a bucket, and 1 to {KeysMax} keys.");
        if (keys.Any(key => string.IsNullOrEmpty(key) || key.Contains('\0')
            || Encoding.UTF8.GetByteCount(key) > ResourceName.KeyBytesMax))
            throw new AdminException(AdminFault.Invalid, $"A key has 1 to {ResourceName.KeyBytesMax} bytes, and no NUL.");
        if (await _moves.BucketAsync(bucket, cancel) is not { Move.Phase: <= MigrationPhase.CutOver })
            throw new AdminException(
                AdminFault.Refused, $"The bucket {bucket} is in no running move, so no key can come any more.");
        List<QueryResult> results = await AskAllAsync(
            keys, key => gate.Store.QueryAsync(new Query { GetVersion = new GetVersion { Bucket = bucket, Key = key } }, cancel));
        string[] missing = [.. keys.Where((_, at) => results[at].Code != ResultCode.ResultOk)];
        return new KeysFound(keys.Count - missing.Length, missing);
    }

    private async Task<MigrationStatus> CutAsync(MigrationCutover asked, CancellationToken cancel)
    {
        await RequireResumedAsync(cancel);
        MigrationRow[] moves = await ChangedAsync(asked.Remote, asked.Buckets, cancel);
        MigrationRow[] uncut = [.. moves.Where(move => move.Move.Phase == MigrationPhase.Copying)];
        string[] buckets = [.. uncut.Select(move => move.Bucket)];
        string[] stuck =
            [.. uncut.Where(move => move.Error.StartsWith(MigrationRow.ListingFailed, StringComparison.Ordinal))
                .Select(move => move.Bucket)];
        List<string> warnings = stuck.Length == 0
            ? []
            : [$"The last listing of these buckets failed: {Names(stuck)}. Clients get 503 for keys that cannot be listed."];
        if (buckets.Length > 0 && !asked.Force)
        {
            using RemoteStore store = await _moves.OpenAsync(asked.Remote, cancel);
            var old = new RemoteBuckets(store.Line);
            List<Dictionary<string, string>> states = await RemoteMetadataRows.AskAsync(
                () => AskAllAsync(buckets, bucket => old.StateAsync(bucket, cancel)),
                "Nothing was cut. --force cuts without the old store, but reads fail until it is back.");
            await RemoteMetadataRows.AskAsync(
                () => AskAllAsync(uncut, move => (move.CurrentOnly ? store.CurrentOnly() : store)
                    .ListAsync(move.Bucket, "", move.Cursor, null, KeysMax, cancel)),
                "Nothing was cut, because clients would get 503 for the keys that cannot be listed. --force cuts all the same.");
            if (await LeftBehindAsync(old, asked.Remote!, cancel) is { } warning)
                warnings.Add(warning);
            warnings.AddRange(await StaleKeysAsync(old, buckets[0], cancel));
            foreach ((string name, Dictionary<string, string> state) in buckets.Zip(states))
            {
                if (await _moves.BucketAsync(name, cancel) is not { } bucket)
                    continue;
                if (BucketAlignment.KeepsDefaultRetention(bucket, state))
                    warnings.Add($"Bucket {name}: {BucketAlignment.DefaultRetentionKept}");
                List<ImportResult> losses = await BucketAlignment.ApplyAsync(gate, bucket, state, replace: false, cancel);
                await _moves.NoteAsync(name, losses, cancel);
            }
        }

        foreach (string bucket in buckets)
            await _moves.ChangeAsync(new ChangeMove { Bucket = bucket, Cut = true }, "CutMove", cancel);
        return await StatusAsync(asked.Remote, asked.Buckets, warnings, cancel);
    }

    private async Task<string[]> StaleKeysAsync(RemoteBuckets old, string bucket, CancellationToken cancel)
    {
        try
        {
            return await _moves.BucketAsync(bucket, cancel) is { } row && await old.IsMinioAsync(bucket, cancel)
                ? await StaleKeys.WarningsAsync(gate.Store, row.Owner, await old.UsersOfMinioAsync(null, cancel), cancel)
                : [];
        }
        catch (Exception error) when (error is RemoteStoreException or MinioArchiveException)
        {
            return [$"The keys here were not compared with those of the old store. {error.Message}"];
        }
    }

    private async Task<string?> LeftBehindAsync(RemoteBuckets old, string remote, CancellationToken cancel)
    {
        try
        {
            IEnumerable<string> moved =
                (await _moves.ChosenAsync(remote, null, cancel)).Where(move => !move.Cancelled).Select(move => move.Bucket);
            string[] others = [.. (await old.ListAsync(cancel)).Keys.Except(moved)];
            return others.Length == 0 ? null
                : $"The old store has buckets that are not in the move: {Names(others)}. 's3d admin move start' adds them.";
        }
        catch (RemoteStoreException error)
        {
            return $"The old store may have buckets that are not in the move. {error.Message}";
        }
    }

    private async Task<MigrationStatus> FinishAsync(MigrationFinish asked, CancellationToken cancel)
    {
        await RequireResumedAsync(cancel);
        RequireLevel(asked.AcceptMismatches, "--accept-mismatches");
        MigrationRow[] running = [.. (await ChangedAsync(asked.Remote, asked.Buckets, cancel)).Where(RemoteMetadataRows.IsRunning)];
        string[] uncut = [.. running.Where(move => move.Move.Phase == MigrationPhase.Copying).Select(move => move.Bucket)];
        if (uncut.Length > 0)
        {
            throw new AdminException(AdminFault.Refused,
                $"These buckets are not cut: {Names(uncut)}. Stop the writes to the old store, and run 's3d admin move cut'.");
        }

        foreach (MigrationRow move in running)
        {
            var finish = new ChangeMove { Bucket = move.Bucket, Finish = true };
            (finish.Drop, finish.Accept) = (asked.DropUnreadable, asked.AcceptMismatches);
            string action = $"FinishMove{(finish.Drop ? "AndDrop" : "")}{(finish.Accept ? "AndAccept" : "")}";
            await _moves.ChangeAsync(finish, action, cancel);
        }

        return await StatusAsync(asked.Remote, asked.Buckets, [], cancel);
    }

    private async Task<MigrationStatus> CancelAsync(MigrationCancel asked, CancellationToken cancel)
    {
        MigrationRow[] running = [.. (await ChangedAsync(asked.Remote, asked.Buckets, cancel)).Where(RemoteMetadataRows.IsRunning)];
        string[] cut = [.. running.Where(move => move.Move.Phase == MigrationPhase.CutOver).Select(move => move.Bucket)];
        if (cut.Length > 0 && !asked.Force)
        {
            throw new AdminException(AdminFault.Refused,
                $"Clients already use these buckets here: {Names(cut)}. They would lose every version that has not come yet. "
                + "Use 's3d admin move finish', or add --force.");
        }

        foreach (MigrationRow move in running)
            await _moves.ChangeAsync(new ChangeMove { Bucket = move.Bucket, Cancel = true }, "CancelMove", cancel);
        return await StatusAsync(asked.Remote, asked.Buckets, [], cancel);
    }

    private async Task<SlashSetting> SlashesAsync(SlashChange asked, CancellationToken cancel)
    {
        if (asked.Bucket is not { Length: > 0 } name)
            throw new AdminException(AdminFault.Invalid, "The name of the bucket is missing.");
        BucketRow bucket = await _moves.BucketAsync(name, cancel)
            ?? throw new AdminException(AdminFault.NotFound, $"There is no bucket {name}.");
        if (asked.Drop is not { } drops || drops == bucket.DropsLeadingSlashes)
            return new SlashSetting(name, bucket.DropsLeadingSlashes);
        var list = new ListVersions { Bucket = name, Prefix = "/", AllVersions = true, Limit = 1 };
        if (drops && await _moves.Rows.QueryAsync(new Query { ListVersions = list }, cancel) is { Entries: [var first, ..] })
        {
            throw new AdminException(AdminFault.Refused,
                $"The bucket has keys such as '{RemoteResponse.Quote(first.Version.Key)}', which no client could reach any more. "
                + "Rename or delete them first, with all their versions.");
        }

        await _moves.SetSlashesAsync(name, drops, cancel);
        return new SlashSetting(name, drops);
    }

    // The cursor is a bucket, and the cursor of its notes in hex.
    private async Task<MigrationReport> ReportAsync(ReportRequest asked, CancellationToken cancel)
    {
        if ((asked.After ?? ":").Split(':') is not [var first, var hex] || hex.Length % 2 != 0 || !hex.All(char.IsAsciiHexDigit))
            throw new AdminException(AdminFault.Invalid, "'after' must be 'next' of the page before.");
        MigrationRow[] moves = await _moves.ChosenAsync(asked.Remote, asked.Buckets, cancel);
        MigratedBucket[] buckets = asked.After is null ? [.. moves.Select(move => MigrationViews.BucketOf(move, NowMs))] : [];
        List<ReportLine> lines = [];
        foreach (MigrationRow move in moves.Where(move => move.Notes > 0 && string.CompareOrdinal(move.Bucket, first) >= 0))
        {
            if (lines.Count == LinesMax)
                return new MigrationReport(buckets, lines, $"{move.Bucket}:");
            ByteString after = ByteString.CopyFrom(move.Bucket == first ? Convert.FromHexString(hex) : []);
            QueryResult page = await _moves.NotesAsync(move.Bucket, after, LinesMax - lines.Count, cancel);
            lines.AddRange(page.Moves?.Notes.Select(note => MigrationViews.LineOf(move.Bucket, note)) ?? []);
            if (page.Truncated)
                return new MigrationReport(buckets, lines, $"{move.Bucket}:{Convert.ToHexStringLower(page.NextCursor.Span)}");
        }

        return new MigrationReport(buckets, lines, null);
    }
}
