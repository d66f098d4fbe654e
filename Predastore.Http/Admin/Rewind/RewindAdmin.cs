using System.Diagnostics;
using Predastore.Actors.Metadata;
using Predastore.Http.Requests;

namespace Predastore.Http.Admin.Rewind;

/// <summary>The actions of the area <c>rewind</c>. Those for restores are in <see cref="RewindRestores"/>.</summary>
/// <param name="gate">The services of the node.</param>
/// <param name="allowsOverride">True if the node was started with <see cref="RewindLockGuard.Flag"/>.</param>
public sealed class RewindAdmin(Gate gate, bool allowsOverride = false)
{
    /// <summary>The most changes in one page of the log.</summary>
    public const int LogPageMax = 1000;

    private const int NamesakesMax = 5, SharingKeysMax = 20;

    private readonly RewindMetadata _metadata = new(gate);

    /// <summary>After this long, a plan or a purge returns a cursor, so that the client does not time out.</summary>
    internal TimeSpan TimeBudget { get; init; } = TimeSpan.FromSeconds(15);

    public IEnumerable<AdminAction> Actions() =>
    [
        RewindActions.Status.By(StatusAsync),
        RewindActions.Set.By(SetAsync),
        RewindActions.Limit.By(LimitAsync),
        RewindActions.Log.By(LogAsync),
        RewindActions.Incidents.By(new RewindIncidents(gate, TimeBudget).ListAsync),
        RewindActions.Purge.By(PurgeAsync),
        .. new RewindRestores(gate, TimeBudget).Actions(),
    ];

    private async Task<RewindStatus> StatusAsync(RewindStatusRequest request, AdminCaller caller, CancellationToken cancel)
    {
        long? second = request.At is null ? null : await RewindInput.SecondAsync(request.At, gate.Time, cancel);
        bool listsAll = request is { Bucket: null, BucketId: null };
        var access = new RewindAccess(gate, caller, cancel);
        RewindPage page = listsAll
            ? await access.ListAsync(request.After)
            : (await access.FindAsync(request.Bucket, request.BucketId)).Page;
        List<RestoreRow> restores = request.After is not null ? [] : await access.RestoresAsync(restore => listsAll
            || page.Buckets.Any(bucket => bucket.Row.BucketId == restore.BucketId || bucket.Row.BucketId == restore.TargetId));
        RewindCounters counters = page.Counters ?? new RewindCounters();
        DateTimeOffset now = gate.Time.GetUtcNow();
        List<string> notes = [];
        if (!caller.IsTeam && await _metadata.SiteRoleAsync(cancel) != SiteRole.SiteNone)
            notes.Add("The other site has its own rewind settings, locks and history. Run 'set' and 'purge' at both sites.");
        if (second is not null && RestoreWarnings.OfClock(counters, now) is { } skew)
            notes.Add(skew);
        if (!caller.IsTeam && allowsOverride)
            notes.Add($"This node runs with {RewindLockGuard.Flag}, so locks do not stop a stolen key. Restart it without.");
        var status = new RewindStatus(
            now, RewindViews.Of(counters.DefaultSetting), counters.Rows, counters.Bytes,
            [.. page.Buckets.Select(bucket => RewindViews.Of(bucket, second, now))],
            [.. restores.Select(RewindViews.Of)],
            notes, RewindViews.Cursor(page.Next), counters.LimitBytes > 0 ? counters.LimitBytes : null);
        return !caller.IsTeam ? status : status with
        {
            Limited = true,
            Versions = 0,
            Bytes = 0,
            LimitBytes = null,
            Buckets = [.. status.Buckets.Select(bucket => bucket with { Versions = 0, Bytes = 0 })],
        };
    }

    private async Task<RewindStatus> LimitAsync(RewindLimit limit, AdminCaller caller, CancellationToken cancel)
    {
        if (limit.Bytes is not (>= 0 and long bytes))
            throw RewindInput.Invalid("Specify the limit in bytes, or 0 for none.");
        await new AdminRows(gate, Feature.RewindByNeed, "size limits of the rewind history").ChangeAsync(
            new Command { ChangeRewind = new() { LimitBytes = bytes } }, bytes == 0 ? "off" : $"{bytes} bytes",
            cancel);
        return await StatusAsync(new RewindStatusRequest(), caller, cancel);
    }

    private async Task<RewindStatus> SetAsync(RewindChange change, AdminCaller caller, CancellationToken cancel)
    {
        if (change.Default != change is { Bucket: null, BucketId: null })
            throw RewindInput.Invalid("Specify either a bucket or --default.");
        if (change.OverrideLock && !allowsOverride)
            throw new AdminException(AdminFault.Refused, $"This node cannot override a rewind lock. {RewindLockGuard.Advice}");
        RewindPage page = change.Default
            ? await _metadata.QueryAsync(new QueryRewind(), cancel)
            : await _metadata.FindAsync(change.Bucket, change.BucketId, cancel);
        RewindRow? row = change.Default ? null : page.Buckets[0].Row;
        RewindWindow inherited = RewindViews.Of(page.Counters?.DefaultSetting);
        RewindWindow next = change.ApplyTo(row is null ? inherited : RewindViews.Of(row.Setting), inherited);
        var set = new SetRewind
        {
            BucketId = row?.BucketId ?? 0,
            Setting = change.Inherit ? null : new RewindSetting { KeepSeconds = (uint)next.KeepSeconds, Locked = next.Locked },
            OverrideLock = change.OverrideLock,
        };
        string target = $"{(row is null ? "default" : RewindViews.Name(row))}: {next}"
            + (change.Inherit ? ", inherited" : "") + (change.OverrideLock ? ", overriding the lock" : "");
        await _metadata.ChangeAsync(new ChangeRewind { Set = set }, target, cancel);
        if (row is null)
            await _metadata.SpreadDefaultAsync(cancel);
        try
        {
            RewindStatus status =
                await StatusAsync(new(BucketId: row is null ? null : RewindViews.Id(row.BucketId)), caller, cancel);
            return row is null ? status : status with { Notes = [.. status.Notes, .. await NamesakeNotesAsync(row, cancel)] };
        }
        catch (AdminException gone) when (gone.Fault == AdminFault.NotFound)
        {
            // A shorter window can remove a deleted bucket at once.
            return await StatusAsync(new RewindStatusRequest(), caller, cancel);
        }
    }

    // Applications recreate a deleted bucket at once, so a longer window that was meant for the deleted one goes to the new one.
    private async Task<IEnumerable<string>> NamesakeNotesAsync(RewindRow changed, CancellationToken cancel)
        => (await _metadata.FindAsync(changed.Name, id: null, cancel)).Buckets.Select(bucket => bucket.Row)
            .Where(row => row is { Deleted: not null, Rows: > 0 } && row.BucketId != changed.BucketId).Take(NamesakesMax)
            .Select(row => $"The deleted {RewindViews.Name(row)} keeps its window of {RewindViews.Of(row.Setting)}. "
                + $"To change that too, repeat the command with --bucket-id {RewindViews.Id(row.BucketId)}.");

    private async Task<RewindLog> LogAsync(RewindLogRequest request, AdminCaller caller, CancellationToken cancel)
    {
        if (request.Limit is < 1 or > LogPageMax)
            throw RewindInput.Invalid($"The limit must be between 1 and {LogPageMax}.");
        (RewindPage found, TeamRights? team) =
            await new RewindAccess(gate, caller, cancel).FindAsync(request.Bucket, request.BucketId);
        RewindRow row = found.Buckets[0].Row;
        var list = new ListPast
        {
            BucketId = row.BucketId,
            Prefix = RewindInput.Prefix(request.Prefix),
            After = RewindInput.Cursor(request.After),
            Limit = (uint)request.Limit,
            StillDeleted = request.Deleted,
        };
        RewindPage page = await _metadata.LogAsync(list, team, cancel);
        List<string> notes = [.. RewindIncidents.Notes(found.Buckets, team)];
        return new RewindLog(
            row.Name, RewindViews.Id(row.BucketId), [.. page.Log.Select(RewindViews.Of)], notes, RewindViews.Cursor(page.Next));
    }

    private async Task<RewindPurged> PurgeAsync(RewindPurgeRequest request, CancellationToken cancel)
    {
        // An unset variable in a script must not select the whole bucket.
        if (request is { Key: "" } or { Prefix: "" } or { Key: not null, Prefix: not null })
            throw RewindInput.Invalid("Specify either a key or a prefix, which must not be empty.");
        RewindRow row = BucketChoice.Only((await _metadata.FindAsync(request.Bucket, request.BucketId, cancel)).Buckets).Row;
        if (row.Setting is { Locked: true })
        {
            throw new AdminException(AdminFault.Refused, $"The rewind history of bucket {row.Name} is locked, so nothing "
                + "can be purged. 's3d admin rewind set --unlock' ends the lock after one window.");
        }

        var purge = new PurgeRewind
        {
            BucketId = row.BucketId,
            Key = RewindInput.Prefix(request.Key),
            Prefix = RewindInput.Prefix(request.Prefix),
            After = RewindInput.Cursor(request.After),
        };

        // A request with a cursor is audited too, because the client can make one up.
        long started = Stopwatch.GetTimestamp();
        string target = RewindViews.Name(row) + RewindViews.Filter(purge.Prefix, request.Key is { } key ? [key] : []);
        RewindPage page = await _metadata.ChangeAsync(new ChangeRewind { Purge = purge }, target, cancel);
        (long versions, long bytes) = (page.FreedRows, page.FreedBytes);
        string[] sharing = [.. page.SharingKeys];
        while (!page.Next.IsEmpty && Stopwatch.GetElapsedTime(started) < TimeBudget)
        {
            page = await _metadata.ContinueAsync(new ChangeRewind { Purge = new(purge) { After = page.Next } }, cancel);
            (versions, bytes) = (versions + page.FreedRows, bytes + page.FreedBytes);
            sharing = [.. sharing.Union(page.SharingKeys).Take(SharingKeysMax)];
        }

        bool hasVersionsLeft = row.Deleted is null && await HasVersionsAsync(row.Name, purge, cancel);
        return new RewindPurged(versions, bytes, RewindViews.Cursor(page.Next), hasVersionsLeft, sharing is [] ? null : sharing);
    }

    // With versioning, a deletion only hides the object, so "delete, then purge" erases none of its data.
    private async Task<bool> HasVersionsAsync(string bucket, PurgeRewind purge, CancellationToken cancel)
    {
        if (purge is { Key: "", Prefix: "" })
            return false;
        var first = new ListVersions { Bucket = bucket, Prefix = purge.Key + purge.Prefix, AllVersions = true, Limit = 1 };
        QueryResult found = await gate.Store.QueryAsync(new Query { ListVersions = first }, cancel);
        return found.Entries is [{ Version.Key: var key }] && (purge.Key.Length == 0 || key == purge.Key);
    }
}
