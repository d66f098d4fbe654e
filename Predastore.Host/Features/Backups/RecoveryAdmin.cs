using Predastore.Actors.Lifecycle;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Host.Status;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Recovery;
using Predastore.Http.Policies;
using Predastore.Shards;

namespace Predastore.Host.Features.Backups;

/// <summary>Shows and ends the <see cref="SafetyHolds"/>, and accepts a clock that has jumped.</summary>
/// <param name="store">The metadata.</param>
/// <param name="time">The clock of this node.</param>
/// <param name="resumeOthers">Each resumes jobs that have a pause of their own.</param>
internal sealed class RecoveryAdmin(IObjectStore store, TimeProvider time, params Func<CancellationToken, Task>[] resumeOthers)
{
    private const uint PageRows = 1000;
    private const int NamesMax = 20;

    public IEnumerable<AdminAction> Actions() =>
    [
        RecoveryActions.Status.By(StatusAsync),
        RecoveryActions.Resume.By(ResumeAsync),
        RecoveryActions.ReleaseShards.By(cancel => ChangeAsync(SafetyHolds.Release(SafetyHolds.ShardsName), cancel)),
        RecoveryActions.AcceptClock.By(AcceptClockAsync),
    ];

    private async Task<RecoveryStatus> StatusAsync(CancellationToken cancel)
    {
        QueryResult rows = await store.QueryAsync(new Query { GetCluster = new GetCluster() }, cancel);
        SafetyHolds holds = rows.Holds ?? new SafetyHolds();
        DateTimeOffset now = time.GetUtcNow();
        bool pausesLifecycle = holds.PausesDeletions || rows.Counters.IsClockAhead(now.ToUnixTimeMilliseconds());
        List<string> migrations = [], lifecycle = [];
        if (pausesLifecycle)
        {
            var buckets = new Query { ListBuckets = new ListBuckets { Limit = PageRows } };
            await foreach (BucketRow bucket in store.PagesAsync(buckets, cancel).SelectMany(page => page.Buckets))
            {
                if (holds.PausesJobs && bucket.Move?.Phase <= MigrationPhase.CutOver)
                    migrations.Add(bucket.Name);
                if (LifecycleOf.Rules(bucket)?.Rules.Any(rule => rule.Enabled) == true)
                    lifecycle.Add(bucket.Name);
            }
        }

        return new RecoveryStatus
        {
            JobsPaused = holds.PausesJobs,
            UnknownShardsKept = holds.KeepsUnknownShards,
            ClockJumped = RecoveryProblems.OfClock(rows.Counters.Clock, now) is not null,
            TimestampsReset = rows.Counters.StampsReset,
            PausedMigrations = migrations,
            PausedLifecycle = lifecycle,
            Warnings = [.. RecoveryProblems.Of(rows, now).Select(problem => problem.Message)],
        };
    }

    private async Task<RecoveryStatus> ResumeAsync(RecoveryResume request, CancellationToken cancel)
    {
        // Without a hold, a paused replication was paused on purpose.
        RecoveryStatus status = await StatusAsync(cancel);
        if (!status.JobsPaused)
            return status;
        Command release = SafetyHolds.Release(SafetyHolds.JobsName);
        RequireLevel(release);

        // After a consent, a migration no longer follows its source.
        MigrationRow[] reclaimed = await store.PagesAsync(new Query { ListMoves = new ListMoves { Running = true } }, cancel)
            .SelectMany(page => page.Moves.Moves).Where(migration => migration.Reclaim is not null).ToArrayAsync(cancel);
        if (status.PausedMigrations.Except(reclaimed.Select(one => one.Bucket)).ToArray() is [_, ..] following
            && !request.Migrations)
        {
            throw new AdminException(
                AdminFault.Refused,
                "Nothing was resumed, because these buckets have an unfinished migration, which deletes what its source no "
                + $"longer has: {string.Join(", ", following.Take(NamesMax))}. If the source was emptied, keep the objects "
                + "with 's3d admin migrate cancel'. If it is complete, or is the drives of --import-minio, add --migrations.");
        }

        // This may be a second copy of a store, which must not delete in MinIO on the consent of the first.
        foreach (MigrationRow migration in reclaimed.Where(
            one => one is { Move.Phase: MigrationPhase.CutOver, Reclaim.Consent: not null }))
            await ChangeAsync(
                new Command { ChangeMove = new ChangeMove { Bucket = migration.Bucket, StopReclaim = true } }, cancel);

        // The hold ends last, so that a command that was interrupted can be repeated.
        foreach (Func<CancellationToken, Task> resume in resumeOthers)
            await resume(cancel);
        await ScheduleState.ResumeAsync(store, cancel);
        return await ChangeAsync(release, cancel);
    }

    private async Task<RecoveryStatus> AcceptClockAsync(ClockAcceptance request, AdminCaller caller, CancellationToken cancel)
    {
        var accept = new Command { RecordClock = new RecordClock { Accept = true, ResetStamps = request.ResetTimestamps } };
        RequireLevel(accept);

        // Until the other end is reset too, it refuses every new version, and nothing undoes that.
        if (request.ResetTimestamps && !caller.Allows(AdminRoutes.ManageAdministrators))
            throw new AdminException(AdminFault.Denied, $"A reset also needs {AdminRoutes.ManageAdministrators}.");
        if (request.ResetTimestamps && await RefusalOfResetAsync(cancel) is { } refusal)
            throw new AdminException(AdminFault.Refused, $"Nothing was changed. {refusal}");
        return await ChangeAsync(accept, cancel);
    }

    private async Task<string?> RefusalOfResetAsync(CancellationToken cancel)
    {
        Counters counters = (await store.QueryAsync(new Query { GetCluster = new GetCluster() }, cancel)).Counters;
        if (counters.StampsReset && RecoveryProblems.AreStampsAhead(counters, time.GetUtcNow()))
        {
            return "The timestamps were reset before, and that works only once. Admit them with 's3d admin remote accept --name "
                + $"NAME --ahead-until {TimeText.Clamp(StampClock.LastMs(counters)).AddDays(1):s}Z' at each replication target.";
        }

        // An older site would refuse every later upload.
        QueryResult site = await store.QueryAsync(new Query { GetSite = new GetSite() }, cancel);
        return site.Site?.Row is { Role: not SiteRole.SiteNone, PeerLevel: < Feature.StampReset }
            ? $"The other site has not reported feature level {Feature.StampReset}. Finish its upgrade first."
            : null;
    }

    private async Task<RecoveryStatus> ChangeAsync(Command command, CancellationToken cancel)
    {
        RequireLevel(command);
        CommandResult result = await store.ExecuteAsync(command, cancel);
        return result.Code == ResultCode.ResultOk
            ? await StatusAsync(cancel)
            : throw new AdminException(AdminFault.Refused, $"The change was refused: {result.Message}");
    }

    private void RequireLevel(Command command)
    {
        if (store.FeatureLevel < CommandLevel.Of(command))
            throw new AdminException(AdminFault.Refused, "The feature level is too low. Run 's3d admin upgrade finish' first.");
    }
}
