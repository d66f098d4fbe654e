using System.Diagnostics;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Http.Requests;
using Predastore.Shards;

namespace Predastore.Http.Admin.Rewind;

/// <summary>Plans, starts, shows and cancels restores. A job of the leader advances them.</summary>
internal sealed class RewindRestores(Gate gate, TimeSpan timeBudget)
{
    private const int KeysPerPage = 1000;

    private readonly RewindMetadata _metadata = new(gate);

    private bool IsUpgraded => gate.Store.FeatureLevel >= Feature.UndoableRestores;

    public IEnumerable<AdminAction> Actions() =>
    [
        RewindActions.Plan.By(PlanAsync),
        RewindActions.Restore.By(StartAsync),
        RewindActions.Progress.By(ProgressAsync),
        RewindActions.Cancel.By(CancelAsync),
    ];

    private async Task<RewindPlan> PlanAsync(RewindPlanRequest request, AdminCaller caller, CancellationToken cancel)
    {
        if (request.ListKeys)
            RequireUpgrade("Listing the keys");
        (StartRestore start, RewindBucket bucket, BucketRow source, TeamRights? team) =
            await PrepareAsync(request.Request ?? new(), caller, cancel);
        PlanRestore position = PlanCursor.Parse(request.After, start, gate.Masters.Current);
        long started = Stopwatch.GetTimestamp();
        List<RewindKey> keys = [];
        RewindPage page;
        RestoreRow row;
        do
        {
            var query = new PlanRestore(position) { Request = start, ListsAllKeys = request.ListKeys };
            page = await _metadata.QueryAsync(new QueryRewind { Plan = query }, cancel);
            row = page.Restores[0];
            keys.AddRange(page.Keys.Select(RewindViews.Of));
            position = new PlanRestore { Cursor = row.Cursor, Counts = row.Counts, Findings = page.Findings };
            start.PlannedIndex = start.PlannedIndex == 0 ? row.Id : start.PlannedIndex;
        }
        while (row.State == RestoreState.Running && keys.Count < KeysPerPage && Stopwatch.GetElapsedTime(started) < timeBudget);

        if (row.State == RestoreState.Failed)
        {
            throw Refused($"The restore would fail, so nothing was changed. {RewindViews.Sentence(row.Error)}"
                + (start.KeepSettings && source.Quota is not null ? " Without --keep-settings the bucket has no quota." : ""));
        }

        (RestoreFindings findings, DateTimeOffset now) = (page.Findings ?? new(), gate.Time.GetUtcNow());
        var undo = UndoForecast.Of(row, findings, bucket.Row, gate.Store.FeatureLevel, now.ToUnixTimeMilliseconds());
        if (team is not null)
            findings.ClearRoomBytes();
        List<RestoreRow> earlier = await new RewindAccess(gate, caller, cancel).RestoresAsync(one => one.BucketId == source.Id);
        string?[] warnings =
        [
            undo.Warning,
            .. RestoreWarnings.Of(start, bucket, team?.ReadableSettings() ?? source, row, findings, earlier),
            RestoreWarnings.OfPolicy(row, gate.Rules.Of(source)),
            start.Point.HasSecond ? RestoreWarnings.OfClock(page.Counters, now) : null,
            row.UndeletesBucket && await IsTakenAsync(source.Name, cancel)
                ? $"A new bucket has the name {source.Name}, and stays as it is. Its clients see the restored objects only "
                    + $"after you copy them from {row.Target}."
                : null,
            !IsUpgraded && start.Mode == RestoreMode.Undelete
                ? "Keys that were written again after their deletion stay, and are not named until the upgrade is finished."
                : null,
        ];
        return new RewindPlan(
            RewindViews.Of(start, source.Id) with { PlannedChange = start.PlannedIndex }, source.Name, row.Target,
            row.UndeletesBucket, RewindViews.Of(row.Counts), [.. warnings.OfType<string>()],
            row.State == RestoreState.Running ? PlanCursor.Format(position, start, gate.Masters.Current) : null, keys,
            row.UndeletesBucket ? [.. RestoredSettings.List(source, row.Target, start.KeepSettings)] : null,
            undo.Seconds, undo.Note);
    }

    private async Task<RewindRestore> StartAsync(RewindRestoreRequest request, AdminCaller caller, CancellationToken cancel)
    {
        (StartRestore start, RewindBucket bucket, BucketRow source, _) = await PrepareAsync(request, caller, cancel);
        if (RestoredSettings.NewName(start, bucket.Row) is { } name)
            RestoredSettings.AddTo(start, source, name, gate.Store.FeatureLevel);
        start.Starter = await new RestoreStarters(gate).DescribeAsync(caller, cancel);
        start.Origin = new EventOrigin
        {
            Principal = RewindAccess.PrincipalOf(caller),
            Address = caller.From,
            RequestId = caller.RequestId,
        };
        string target = RewindViews.Name(bucket.Row) + RewindViews.Filter(start.Prefix, start.Keys)
            + (request.Deleted ? " deleted objects" : "")
            + (start.Point.HasSecond ? $" at {RewindViews.Timestamp(start.Point.Second)}" : "")
            + (start.Point.HasBeforeChange ? $" before change {start.Point.BeforeChange}" : "")
            + (request.Incident is { } one ? $" incident of '{one.Principal}' until change {one.LastChange}" : "")
            + (request.KeepSettings ? " with its settings" : "")
            + (request.Exact ? " exact" : "") + (request.To is null ? "" : $" to {request.To}");
        RewindPage page = await _metadata.ChangeAsync(new ChangeRewind { Restore = start }, target, cancel);
        return await ViewAsync(page.Restores[0], after: null, cancel);
    }

    private async Task<RewindRestore> ProgressAsync(RewindProgressRequest restore, AdminCaller caller, CancellationToken cancel)
        => await new RewindAccess(gate, caller, cancel).RestoresAsync(row => row.Id == restore.Id) is [var found]
            ? await ViewAsync(found, restore.After, cancel)
            : throw new AdminException(AdminFault.NotFound, $"{(caller.IsTeam ? "You have" : "There is")} no restore "
                + $"{restore.Id}. 's3d admin rewind status' lists the recent ones.");

    private async Task<RewindRestore> ViewAsync(RestoreRow row, string? after, CancellationToken cancel)
    {
        var list = new ListLeftOut { RestoreId = row.Id, After = RewindInput.Cursor(after) };
        if (row.State == RestoreState.Running || !IsUpgraded)
            return RewindViews.Of(row);
        RewindPage page = row.Counts is { Skipped: 0, Kept: 0 }
            ? new RewindPage()
            : await _metadata.QueryAsync(new QueryRewind { LeftOut = list }, cancel);
        return RewindViews.Of(row) with
        {
            LeftOut = [.. page.Keys.Select(RewindViews.Of)],
            Next = RewindViews.Cursor(page.Next),
        };
    }

    private async Task<RewindRestore> CancelAsync(RewindRestoreId id, AdminCaller caller, CancellationToken cancel)
    {
        RewindRestore restore = await ProgressAsync(new(id.Id), caller, cancel);
        if (restore.State != RewindRestore.Running)
            return restore;
        string who = caller.IsTeam ? "The user who started it" : "An administrator";
        var stop = new ChangeRewind { Stop = new StopRestore { Id = id.Id, Error = $"{who} cancelled it." } };
        await _metadata.ChangeAsync(stop, $"restore {id.Id} of bucket {restore.Bucket}", cancel);
        return await ProgressAsync(new(id.Id), caller, cancel);
    }

    // The state machine checks all of this again, except the permissions. The other checks tell the user what would work.
    private async Task<Prepared> PrepareAsync(RewindRestoreRequest request, AdminCaller caller, CancellationToken cancel)
    {
        StartRestore start = await RewindInput.RestoreAsync(request, gate.Time, cancel);
        if (request.Incident is not null || request.KeepSettings)
            RequireUpgrade(request.KeepSettings ? "Keeping the settings" : "Undoing an incident");
        (RewindPage found, TeamRights? team) =
            await new RewindAccess(gate, caller, cancel).FindAsync(request.Bucket, request.BucketId);
        if (team?.Refusal(start) is { } refusal)
            throw new AdminException(AdminFault.Denied, refusal);
        start.Limits = team?.LimitsOf(start);
        if (await _metadata.SiteRoleAsync(cancel) is not (SiteRole.SiteNone or SiteRole.SitePrimary))
        {
            throw Refused("This site is read-only. Restore at the primary site, "
                + "or copy the objects from a bucket alias of this site, which 's3d admin rewind status' shows.");
        }

        RewindBucket bucket = BucketChoice.ForRestore(found.Buckets, start);
        RewindRow row = bucket.Row;
        RewindPoint point = start.Point;
        point.BucketId = row.BucketId;
        if (row.Setting is not { KeepSeconds: > 0 })
        {
            throw Refused($"Rewind is off for bucket {row.Name}, so it has no history. "
                + $"To keep future changes, run: s3d admin rewind set --bucket {row.Name} --keep 24h");
        }

        // A new log entry follows all acknowledged writes, whatever the clocks say.
        if (RewindInput.IsNow(request.At))
        {
            var mark = new Command { ChangeRewind = new ChangeRewind { Mark = true } };
            point.BeforeChange = (await ChangeScope.OutsideAsync(() => gate.Store.ExecuteAsync(mark, cancel))).Index;
        }

        // A history that reaches back to the creation has every deletion since any earlier time.
        if (request.Deleted && point.HasSecond && !BucketChoice.WasCreatedBefore(bucket, point)
            && row.Horizon == row.CreatedIndex)
            point.ClearWhen();
        QueryResult resolved = await ChangeScope.OutsideAsync(() => gate.Store.ResolveAsync(point, cancel));
        if (resolved.Code == ResultCode.ResultOutsideWindow)
        {
            throw OutsideWindow(
                found.Buckets.Count > 1 ? request with { BucketId = RewindViews.Id(row.BucketId) } : request,
                bucket, point, resolved.Message);
        }

        RewindMetadata.Require(resolved.Code, resolved.Message);
        if (row.Deleted is { } deleted && request.To is null && await IsTakenAsync(row.Name, cancel))
        {
            throw Refused($"Bucket {row.Name} was deleted at {TimeText.Format(deleted.WallMs)}, and its name is taken by a new "
                + $"bucket. To restore it under another name, run: {(request with { To = "NEW-NAME" }).ToCommand()}");
        }

        if (request is { KeepSettings: true, To: { } to } && to != row.Name && row.Deleted is not null
            && resolved.Bucket.Documents.ContainsKey(BucketRow.PolicyDocument))
        {
            throw Refused($"The bucket policy names {row.Name}, so it cannot be kept for {to}. Restore without --keep-settings, "
                + "and apply the settings that the plan shows.");
        }

        return new Prepared(start, bucket, resolved.Bucket, team);
    }

    private async Task<bool> IsTakenAsync(string name, CancellationToken cancel)
        => await gate.Store.QueryAsync(new Query { GetBucket = new() { Name = name } }, cancel) is { Bucket: not null };

    private void RequireUpgrade(string what)
    {
        if (!IsUpgraded)
            throw Refused($"{what} needs all nodes to be upgraded. Finish the upgrade with 's3d admin upgrade finish'.");
    }

    private static AdminException OutsideWindow(RewindRestoreRequest request, RewindBucket bucket, RewindPoint point, string why)
    {
        if (point.WhenCase == RewindPoint.WhenOneofCase.None)
            return Refused(RewindViews.Sentence(why));
        string name = bucket.Row.Name;
        if (BucketChoice.WasDeletedBefore(bucket, point))
            why = $"Bucket {name} no longer existed then: it was deleted at {TimeText.Format(bucket.Row.Deleted.WallMs)}";
        else if (!BucketChoice.WasCreatedBefore(bucket, point))
            why = $"Bucket {name} did not exist yet at that time. {RewindViews.Sentence(why)}";
        RewindRestoreRequest undelete =
            request with { At = null, BeforeChange = null, Incident = null, Exact = false, Deleted = true };
        return Refused(
            $"{RewindViews.Sentence(why)} To bring back everything that was deleted in the window, run: {undelete.ToCommand()}");
    }

    private static AdminException Refused(string message) => new(AdminFault.Refused, message);

    private sealed record Prepared(StartRestore Start, RewindBucket Bucket, BucketRow Source, TeamRights? Team);
}
