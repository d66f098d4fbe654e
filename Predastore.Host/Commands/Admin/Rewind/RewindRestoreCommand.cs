using System.CommandLine;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Rewind;
using Predastore.Http.Policies;
using Predastore.Shards;

namespace Predastore.Host.Commands.Admin.Rewind;

/// <summary><c>s3d admin rewind restore</c>: plans, asks for confirmation, starts the restore, and waits for its end.</summary>
internal sealed class RewindRestoreCommand(RewindRun run)
{
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(3), StallMax = TimeSpan.FromMinutes(10);

    public static Command Create(CommandContext context)
        => Create(context, "restore", RewindActions.Restore, [], (_, request, _) => Task.FromResult(request));

    /// <summary>A command that restores what <paramref name="select"/> makes of the flags.</summary>
    public static Command Create(
        CommandContext context, string name, AdminContract<RewindRestoreRequest, RewindRestore> action, Option[] options,
        Func<RewindRun, RewindRestoreRequest, ParseResult, Task<RewindRestoreRequest>> select)
    {
        Option<bool> list = CommonOptions.Switch("--list-keys", "List every key that changes in the plan.");
        Option<bool> dryRun = CommonOptions.Switch("--dry-run", "Only show what would change."), yes = CommonOptions.Yes();
        return RewindRun.Command(context, action, [.. options, list, dryRun, yes], async (run, request, flags)
            => await new RewindRestoreCommand(run).RunAsync(
                await select(run, request, flags), flags.GetValue(dryRun), flags.GetValue(yes), flags.GetValue(list)), name);
    }

    /// <summary><c>s3d admin rewind progress</c>, for a restore whose command was interrupted.</summary>
    public static Command Progress(CommandContext context)
        => RewindRun.Command(context, RewindActions.Progress, [], async (run, request, _) =>
        {
            RewindRestore restore = await run.AskAsync(RewindActions.Progress, request);
            run.Print(RewindActions.Progress, await new RewindRestoreCommand(run).WithAllKeysAsync(restore), RestoreLines.Result);
        });

    public async Task RunAsync(RewindRestoreRequest request, bool isDryRun, bool isConfirmed, bool listsKeys = false)
    {
        RewindPlan plan = await PlanAsync(request, listsKeys);
        IEnumerable<string> lines = RestoreLines.Plan(plan, showsAllKeys: isDryRun || listsKeys);
        if (isDryRun)
        {
            run.Print(RewindActions.Plan, plan, (context, _)
                => context.Out.WriteLine(string.Join('\n', lines.Append("Dry run: nothing was changed."))));
        }

        RequireChanges(plan, hasShownWarnings: isDryRun);
        if (isDryRun)
            return;
        await run.ConfirmAsync(lines, isConfirmed);
        RewindRestore restore = await WaitAsync(await StartAsync(plan.Request), plan.Counts.Keys);
        run.Print(RewindActions.Restore, await WithAllKeysAsync(restore), RestoreLines.Result);
        if (restore.State != RewindRestore.Done)
            throw Refused($"restore {restore.Id} is incomplete. {restore.Error}");
        if (restore.Counts.Skipped > 0)
            throw Refused($"restore {restore.Id} skipped {Plural.Count(restore.Counts.Skipped, "key")}");
        if (ChangesOf(restore.Counts) < ChangesOf(plan.Counts))
        {
            throw Refused($"restore {restore.Id} changed fewer objects than planned: since the plan, history has expired, "
                + "was evicted or purged, or clients have changed the keys");
        }

        if (plan.Counts.Versions > 0 && restore.Counts.Versions == 0)
            throw Refused($"restore {restore.Id} brought back none of the planned versions: their history is gone by now");
    }

    // Without the noncurrent versions, which a plan below feature level 5 can count twice.
    private static long ChangesOf(RewindCounts counts) => counts.Restored + counts.Deleted;

    private async Task<RewindPlan> PlanAsync(RewindRestoreRequest request, bool listsKeys)
    {
        TimeProvider time = run.Messages.Time;
        long reportedAt = time.GetTimestamp();
        RewindPlan plan = await run.AskAsync(RewindActions.Plan, new(request, ListKeys: listsKeys));
        List<RewindKey> keys = [.. plan.Keys ?? []];
        while (plan.Next is not null)
        {
            if (time.GetElapsedTime(reportedAt) >= ProgressInterval)
            {
                run.Messages.Error.WriteLine($"Planning: {Plural.Count(plan.Counts.Keys, "key")} examined.");
                reportedAt = time.GetTimestamp();
            }

            plan = await run.AskAsync(RewindActions.Plan, new(plan.Request, plan.Next, listsKeys));
            keys.AddRange(plan.Keys ?? []);
        }

        return plan with { Keys = keys };
    }

    private async Task<RewindRestore> WithAllKeysAsync(RewindRestore restore)
    {
        // A restore that was found in the status has no list.
        if (restore is { LeftOut: null, Counts: not { Skipped: 0, Kept: 0 } })
            restore = await run.AskAsync(RewindActions.Progress, new(restore.Id));
        List<RewindKey> keys = [.. restore.LeftOut ?? []];
        for (RewindRestore page = restore; page.Next is not null; keys.AddRange(page.LeftOut ?? []))
            page = await run.AskAsync(RewindActions.Progress, new(restore.Id, page.Next));
        return restore.LeftOut is null ? restore : restore with { LeftOut = keys, Next = null };
    }

    private void RequireChanges(RewindPlan plan, bool hasShownWarnings)
    {
        RewindCounts counts = plan.Counts;
        bool undeletesEmptyBucket = plan is { UndeletesBucket: true, Request: { Prefix: null, Keys: null } }
            && (counts.Keys == 0 || plan.Request.Deleted);
        if (ChangesOf(counts) + counts.Versions > 0 || undeletesEmptyBucket)
            return;
        foreach (string line in hasShownWarnings ? [] : RestoreLines.Keys(counts, plan.Keys).Concat(RestoreLines.Warnings(plan)))
            run.Messages.Error.WriteLine(line);
        if (counts.Skipped > 0)
            throw Refused($"nothing can be restored: {Plural.Count(counts.Skipped, "key")} skipped");
        string why = plan.Request switch
        {
            _ when counts.Kept > 0 => "the keys that match were recreated or renamed. To get their old objects, use --at",
            { Incident: not null } => "the objects already are as before the incident, apart from locks, which an undo keeps",
            { Deleted: true } => "no deleted object matches. To undo overwrites, use --at without --deleted",
            _ => "the selected objects did not exist at that time, or have not changed since. Try another time, or --deleted",
        };
        throw Refused($"nothing to restore: {why}. 's3d admin rewind log --bucket {plan.Bucket}' shows the changes");
    }

    private async Task<RewindRestore> StartAsync(RewindRestoreRequest request)
    {
        ulong previous = (await FindLatestAsync(request))?.Id ?? 0;
        try
        {
            return await run.AskAsync(RewindActions.Restore, request);
        }
        catch (StartupException error) when (error.ExitCode == ExitCode.Refused)
        {
            // The node may have died between starting the restore and responding.
            if (await FindLatestAsync(request) is { } found && (found.Id > previous || found.State == RewindRestore.Running))
                return found;
            throw;
        }
    }

    private async Task<RewindRestore?> FindLatestAsync(RewindRestoreRequest request)
    {
        try
        {
            return (await run.AskAsync(RewindActions.Status, new(BucketId: request.BucketId))).Restores
                .LastOrDefault(restore => restore.Request.ToCommand() == request.ToCommand());
        }
        catch (StartupException denied) when (
            AdminRoutes.All[RewindActions.Status.Name].Any(action => denied.Message.Contains(action, StringComparison.Ordinal)))
        {
            // The permission to restore does not include the status.
            return null;
        }
    }

    private async Task<RewindRestore> WaitAsync(RewindRestore restore, long plannedKeys)
    {
        if (restore.State != RewindRestore.Running)
            return restore;
        run.Messages.Out.WriteLine($"Restore {restore.Id} has started, and continues if this command is interrupted. "
            + $"To stop it, run: s3d admin rewind cancel --id {restore.Id}");
        TimeProvider time = run.Messages.Time;
        long reportedAt = time.GetTimestamp(), advancedAt = reportedAt;
        while (restore.State == RewindRestore.Running)
        {
            RewindCounts before = restore.Counts;
            if (time.GetElapsedTime(advancedAt) > StallMax)
            {
                throw Refused($"restore {restore.Id} has made no progress for {StallMax.TotalMinutes:0} minutes, and remains "
                    + "active; check 's3d status --verbose' and 's3d admin rewind status'");
            }

            if (time.GetElapsedTime(reportedAt) >= ProgressInterval)
            {
                run.Messages.Error.WriteLine($"Progress: {before.Keys:N0} of {Math.Max(before.Keys, plannedKeys):N0} keys.");
                reportedAt = time.GetTimestamp();
            }

            await run.PauseAsync();
            restore = await run.AskAsync(RewindActions.Progress, new(restore.Id));
            if (restore.Counts.Keys + restore.Counts.Versions > before.Keys + before.Versions)
                advancedAt = time.GetTimestamp();
        }

        return restore;
    }

    private static StartupException Refused(string message) => new(message, ExitCode.Refused);
}
