using System.Text;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Migration;
using Predastore.Http.Protocol;
using Predastore.Http.Remotes;
using Predastore.Http.Requests;

namespace Predastore.Http.Migration;

/// <summary>The <c>move/*</c> admin actions. They only change metadata, and the jobs of the leader then do the work.</summary>
/// <param name="gate">Its store reads through to the source where needed.</param>
/// <param name="firstAccount">The default owner of migrated buckets.</param>
/// <param name="node">The migrations of this node.</param>
public sealed class MigrationAdmin(Gate gate, string firstAccount, MigrationNode node)
{
    private const int ReportEntriesMax = 1000, KeysMax = 1000;

    private readonly MigrationRecords _records = new(gate);
    private readonly UnmigratedBuckets _unmigrated = new(gate);

    private long NowMs => gate.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>The actions, for the admin endpoint to register.</summary>
    public IEnumerable<AdminAction> Actions() =>
    [
        MigrationActions.Start.By(StartAsync),
        MigrationActions.Status.By((request, cancel) => StatusAsync(request.Remote, request.Buckets, [], cancel)),
        MigrationActions.Limit.By(LimitAsync),
        MigrationActions.Keys.By(KeysAsync),
        MigrationActions.Cut.By(CutoverAsync),
        MigrationActions.Finish.By(FinishAsync),
        MigrationActions.Reclaim.By(ReclaimAsync),
        MigrationActions.Follow.By(FollowAsync),
        MigrationActions.Cancel.By(CancelAsync),
        MigrationActions.Report.By(ReportAsync),
        MigrationActions.Slashes.By(SlashesAsync),
    ];

    private async Task<MigrationStatus> StatusAsync(
        string? remote, IReadOnlyList<string>? buckets, IReadOnlyList<string> warnings, CancellationToken cancel)
    {
        MigrationRow[] migrations = await _records.SelectAsync(remote, buckets, cancel);
        if (!migrations.Any(RemoteMetadataRows.IsRunning))
            return MigrationViews.StatusOf(migrations, NowMs, warnings);

        // All migrations share the disks.
        MigrationRow[] all = remote is null && buckets is null ? migrations : await _records.SelectAsync(null, null, cancel);
        return MigrationViews.StatusOf(migrations, NowMs, warnings, await node.Service.PlanAsync(all, cancel)) with
        {
            Drives = migrations.Any(one => one.Move.Remote == VolumeRemote.Name) ? await node.DrivesAsync(cancel) : null,
        };
    }

    // A change must name its remote, so that nobody cuts over or cancels all migrations by accident.
    private async Task<MigrationRow[]> SelectForChangeAsync(
        string? remote, IReadOnlyList<string>? buckets, CancellationToken cancel)
    {
        if (remote is null)
            throw new AdminException(AdminFault.Invalid, "The name of the remote is missing.");
        return await _records.SelectAsync(remote, buckets, cancel) is { Length: > 0 } migrations
            ? migrations
            : throw new AdminException(
                AdminFault.NotFound, $"There is no migration from {remote}. Start one with 's3d admin migrate start'.");
    }

    // While jobs are paused, nothing would carry out the change.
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
                AdminFault.Refused, $"Older nodes do not support {flag}. Finish the upgrade with 's3d admin upgrade finish'.");
        }
    }

    private async Task<MigrationStarted> StartAsync(MigrationStart request, AdminCaller caller, CancellationToken cancel)
    {
        await RequireResumedAsync(cancel);
        if (request.BytesPerSecond < 0 || request.Buckets?.Any(string.IsNullOrEmpty) == true)
            throw new AdminException(AdminFault.Invalid, "The limit must not be negative, and each bucket needs a name.");
        if (request is { NoUsers: true, RootUser: not null })
            throw new AdminException(AdminFault.Invalid, "--root-user cannot be combined with --no-users.");
        RequireLevel(request.CurrentOnly, "--current-only");
        using RemoteStore store = await _records.OpenSourceAsync(request.Remote, cancel);
        string account = request.Account ?? firstAccount;
        await _records.Rows.RequireAccountAsync(account, cancel);
        MigrationStarted started = await RemoteMetadataRows.CallRemoteAsync(
            () => new MigrationStarter(gate, node, request, account, store).RunAsync(caller, cancel),
            "No migration was started.");
        return started with { Warnings = [.. started.Warnings, .. await SpaceWarningsAsync(store, started.Started, cancel)] };
    }

    // The exact plan needs the listing, which can take hours. MinIO knows the size of its buckets at once.
    private async Task<string[]> SpaceWarningsAsync(RemoteStore store, IReadOnlyList<string> buckets, CancellationToken cancel)
    {
        long bytes = buckets.Count == 0 ? 0 : await new SourceSettings(store.Connection).MinioBytesAsync(buckets, cancel);
        MigrationRow[] rows = [new() { Move = new BucketMigration(), RemoteBytes = bytes }];
        return bytes > 0 && (await node.Service.PlanAsync(rows, cancel))?.Describe(isReclaiming: false) is { } text ? [text] : [];
    }

    private async Task<MigrationStatus> LimitAsync(MigrationLimit request, CancellationToken cancel)
    {
        if (request.BytesPerSecond is not (>= 0 and long limit))
            throw new AdminException(AdminFault.Invalid, "Give the bandwidth limit in bytes per second, or 0 for no limit.");
        MigrationRow[] running = [.. (await SelectForChangeAsync(request.Remote, null, cancel))
            .Where(RemoteMetadataRows.IsRunning)];
        if (running.Length == 0)
            throw new AdminException(AdminFault.Refused, $"All migrations from {request.Remote} have ended.");
        foreach (MigrationRow migration in running.Where(migration => migration.BytesPerSecond != (ulong)limit))
            await _records.ChangeAsync(
                new ChangeMove { Bucket = migration.Bucket, BytesPerSecond = (ulong)limit }, "LimitMove", cancel);
        return await StatusAsync(request.Remote, null, [], cancel);
    }

    private async Task<KeysFound> KeysAsync(MigrationKeys request, CancellationToken cancel)
    {
        if (request is not { Bucket: { } bucket, Keys: { Count: > 0 and <= KeysMax } keys })
            throw new AdminException(AdminFault.Invalid, $"Give a bucket, and 1 to {KeysMax} keys.");
        if (keys.Any(key => string.IsNullOrEmpty(key) || key.Contains('\0')
            || Encoding.UTF8.GetByteCount(key) > ResourceName.KeyBytesMax))
            throw new AdminException(AdminFault.Invalid,
                $"A key must be 1 to {ResourceName.KeyBytesMax} bytes long, without NUL characters.");
        if (await _records.BucketAsync(bucket, cancel) is not { Move.Phase: <= MigrationPhase.CutOver })
            throw new AdminException(
                AdminFault.Refused, $"The bucket {bucket} has no running migration, so no more keys can be fetched.");
        List<QueryResult> results = await Batches.RunAsync(
            keys, key => gate.Store.QueryAsync(new Query { GetVersion = new GetVersion { Bucket = bucket, Key = key } }, cancel));
        string[] missing = [.. keys.Where((_, at) => results[at].Code != ResultCode.ResultOk)];
        return new KeysFound(keys.Count - missing.Length, missing);
    }

    private async Task<MigrationStatus> CutoverAsync(MigrationCutover request, AdminCaller caller, CancellationToken cancel)
    {
        await RequireResumedAsync(cancel);
        MigrationRow[] migrations = await SelectForChangeAsync(request.Remote, request.Buckets, cancel);
        List<string> warnings = await new Cutover(gate, node, request, caller).RunAsync(migrations, cancel);
        return await StatusAsync(request.Remote, request.Buckets, warnings, cancel);
    }

    private async Task<MigrationStatus> FollowAsync(MigrationChoice request, CancellationToken cancel)
    {
        await RequireResumedAsync(cancel);
        MigrationRow[] migrations = await SelectForChangeAsync(request.Remote, request.Buckets, cancel);
        if (!migrations.Any(migration => migration.IsPaused || migration.FollowsSource))
            throw new AdminException(AdminFault.Refused, "None of these migrations is paused.");
        if (gate.Store.FeatureLevel < Feature.SafeMigrations)
        {
            throw new AdminException(
                AdminFault.Refused, "Rewind could not keep what this deletes. First run 's3d admin upgrade finish'.");
        }

        foreach (MigrationRow migration in migrations.Where(migration => migration.IsPaused))
            await _records.ChangeAsync(new ChangeMove { Bucket = migration.Bucket, Follow = true }, "FollowSource", cancel);
        return await StatusAsync(request.Remote, request.Buckets, [], cancel);
    }

    private async Task<MigrationStatus> FinishAsync(MigrationFinish request, CancellationToken cancel)
    {
        await RequireResumedAsync(cancel);
        RequireLevel(request.AcceptMismatches, "--accept-mismatches");
        MigrationRow[] migrations = await SelectForChangeAsync(request.Remote, request.Buckets, cancel);
        MigrationRow[] running = [.. migrations.Where(RemoteMetadataRows.IsRunning)];
        MigrationRecords.RequireNotPaused(running);
        string[] copying = [.. running.Where(migration => migration.Move.Phase == MigrationPhase.Copying)
            .Select(migration => migration.Bucket)];
        if (copying.Length > 0)
        {
            throw new AdminException(AdminFault.Refused,
                $"These buckets have not been cut over: {RemoteResponse.QuoteAll(copying)}. "
                + "Stop all writes to the source, and run 's3d admin migrate cutover'.");
        }

        foreach (MigrationRow migration in running)
        {
            var finish = new ChangeMove { Bucket = migration.Bucket, Finish = true };
            (finish.Drop, finish.Accept) = (request.DropUnreadable, request.AcceptMismatches);
            string action = $"FinishMove{(finish.Drop ? "AndDrop" : "")}{(finish.Accept ? "AndAccept" : "")}";
            await _records.ChangeAsync(finish, action, cancel);
        }

        return await StatusAsync(request.Remote, request.Buckets, await _unmigrated.WarningsAsync(migrations, cancel), cancel);
    }

    private async Task<MigrationStatus> ReclaimAsync(MigrationReclaim request, CancellationToken cancel)
    {
        ReclaimConsent.Validate(request);
        string remote = request.Remote ?? VolumeRemote.Name;
        if (request.Remote is null && (await _records.SelectAsync(null, null, cancel)).All(one => one.Move.Remote != remote))
            throw new AdminException(AdminFault.Invalid, "This cluster has taken over no drives. Name the source with --remote.");
        MigrationRow[] migrations = await SelectForChangeAsync(remote, request.Buckets, cancel);
        var consent = new ReclaimConsent(gate, node);
        if (request.Stop)
        {
            await consent.StopAsync(migrations, cancel);
            return await StatusAsync(remote, request.Buckets, [], cancel);
        }

        await RequireResumedAsync(cancel);
        return await StatusAsync(remote, request.Buckets, await consent.AgreeAsync(migrations, request, cancel), cancel);
    }

    private async Task<MigrationStatus> CancelAsync(MigrationCancel request, CancellationToken cancel)
    {
        MigrationRow[] running = [.. (await SelectForChangeAsync(request.Remote, request.Buckets, cancel))
            .Where(RemoteMetadataRows.IsRunning)];
        string[] cutOver = [.. running.Where(migration => migration.Move.Phase == MigrationPhase.CutOver)
            .Select(migration => migration.Bucket)];
        if (cutOver.Length > 0 && !request.Force)
        {
            throw new AdminException(AdminFault.Refused,
                $"Clients already use these buckets on this cluster: {RemoteResponse.QuoteAll(cutOver)}. They would lose every "
                + "version that has not been copied yet. Use 's3d admin migrate finish', or add --force.");
        }

        // MinIO no longer sees the files of such a bucket, and no import can begin again.
        string[] converting = [.. running.Where(one => one is { Move.Remote: VolumeRemote.Name, Reclaim: not null }
            && one.PendingVersions > one.Failing).Select(one => one.Bucket)];
        if (converting.Length > 0 && await node.DrivesAsync(cancel) is { Spare: >= 0 })
        {
            throw new AdminException(
                AdminFault.Refused, $"These buckets are being converted: {RemoteResponse.QuoteAll(converting)}. "
                + "Neither this cluster nor MinIO could read the rest of them. Let 's3d admin migrate reclaim' end.");
        }

        foreach (MigrationRow migration in running)
            await _records.ChangeAsync(new ChangeMove { Bucket = migration.Bucket, Cancel = true }, "CancelMove", cancel);
        return await StatusAsync(request.Remote, request.Buckets, [], cancel);
    }

    private async Task<SlashSetting> SlashesAsync(SlashChange request, CancellationToken cancel)
    {
        if (request.Bucket is not { Length: > 0 } name)
            throw new AdminException(AdminFault.Invalid, "The name of the bucket is missing.");
        BucketRow bucket = await _records.BucketAsync(name, cancel)
            ?? throw new AdminException(AdminFault.NotFound, $"There is no bucket {name}.");
        if (request.Drop is not { } drops || drops == bucket.DropsLeadingSlashes)
            return new SlashSetting(name, bucket.DropsLeadingSlashes);
        var list = new ListVersions { Bucket = name, Prefix = "/", AllVersions = true, Limit = 1 };
        if (drops && await _records.Rows.QueryAsync(new Query { ListVersions = list }, cancel) is { Entries: [var first, ..] })
        {
            throw new AdminException(AdminFault.Refused,
                $"The bucket has keys such as '{RemoteResponse.Quote(first.Version.Key)}', which would become unreachable. "
                + "Rename or delete them first, with all their versions.");
        }

        await _records.SetSlashesAsync(name, drops, cancel);
        return new SlashSetting(name, drops);
    }

    // The cursor is "BUCKET:HEX", where HEX is the position within the report of that bucket.
    private async Task<MigrationReport> ReportAsync(ReportRequest request, CancellationToken cancel)
    {
        if ((request.After ?? ":").Split(':') is not [var first, var hex] || hex.Length % 2 != 0
            || !hex.All(char.IsAsciiHexDigit))
            throw new AdminException(AdminFault.Invalid, "'after' must be the value of 'next' from the previous page.");
        MigrationRow[] migrations = await _records.SelectAsync(request.Remote, request.Buckets, cancel);
        MigratedBucket[] buckets =
            request.After is null ? [.. migrations.Select(migration => MigrationViews.BucketOf(migration, NowMs))] : [];
        string[] warnings = await _unmigrated.WarningsAsync(
            migrations.Where(migration => request.After is null && migration is { Finish: true, Cancelled: false }), cancel);
        List<ReportLine> entries = [];
        foreach (MigrationRow migration in migrations
            .Where(row => row.Notes > 0 && string.CompareOrdinal(row.Bucket, first) >= 0))
        {
            if (entries.Count == ReportEntriesMax)
                return new MigrationReport(buckets, entries, $"{migration.Bucket}:", warnings);
            ByteString after = ByteString.CopyFrom(migration.Bucket == first ? Convert.FromHexString(hex) : []);
            QueryResult page = await _records.ReadReportAsync(migration.Bucket, after, ReportEntriesMax - entries.Count, cancel);
            entries.AddRange(page.Moves?.Notes.Select(note => MigrationViews.EntryOf(migration.Bucket, note)) ?? []);
            if (page.Truncated)
                return new MigrationReport(
                    buckets, entries, $"{migration.Bucket}:{Convert.ToHexStringLower(page.NextCursor.Span)}", warnings);
        }

        return new MigrationReport(buckets, entries, null, warnings);
    }
}
