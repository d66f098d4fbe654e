using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Actors.Problems;
using Predastore.Actors.Raft.Core;
using Predastore.Host.Config;
using Predastore.Host.Features.Events;
using Predastore.Host.Plans;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Backups;
using Predastore.Http.Replication;
using Predastore.Http.Requests;
using Predastore.Http.Server;
using Predastore.Shards;

namespace Predastore.Host.Features.Backups;

/// <summary>
/// Backups, their schedule, and the commands that end a recovery. Every node exports the metrics of the schedule, so that the
/// alert also fires if the leader has no <c>[backup]</c>. A new schedule replaces the jobs, and so interrupts a running backup.
/// </summary>
internal sealed class BackupFeature : NodeFeature
{
    private static readonly TimeSpan ChangePause = TimeSpan.FromSeconds(1);

    private readonly Meter _meter;
    private readonly ClusterNode _node;
    private readonly TimeProvider _time = TimeProvider.System;
    private readonly Func<BackupTable?> _table;
    private readonly Func<BackupTable, ScheduledBackup> _create;
    private readonly DateTimeOffset _started;
    private volatile BackupSchedule? _schedule;
    private volatile ScheduledBackup? _backup;

    public BackupFeature(NodeContext context)
    {
        (_node, _meter, _started) = (context.Node, context.Meters.Create("Backups"), _time.GetUtcNow());
        _table = () => context.Membership.Backup;
        _create = table => new ScheduledBackup(
            context.Plan, context.Membership, table, _node, context.Loggers.CreateLogger<ScheduledBackup>(), _time);
        _meter.CreateObservableGauge(
            "predastore.backup.age", () => _table() is null ? [new(0)] : Age(_time.GetUtcNow()), "s",
            "Age of the last complete scheduled backup.");
        _meter.CreateObservableGauge(
            "predastore.backup.interval", () => _table()?.Every.TotalSeconds ?? 0, "s",
            "Time between two scheduled backups; 0 for none.");
    }

    /// <summary>The warnings about a schedule; none if all is well.</summary>
    public static IEnumerable<string> WarningsOf(BackupSchedule schedule)
        => ((string?[])[WarningOf(schedule), ExposureOf(schedule)]).OfType<string>();

    /// <summary>The problems of a schedule.</summary>
    /// <param name="schedule">Its status.</param>
    /// <param name="hasFailed">True if its job is failing. The status lists that already.</param>
    /// <param name="level">The feature level.</param>
    public static IEnumerable<Problem> ProblemsOf(BackupSchedule schedule, bool hasFailed, uint level)
    {
        ProblemKind kind = schedule is { State: BackupSchedule.Upgrading or BackupSchedule.Paused }
            or { LacksMigration: true, LastFault: null, Damage: null } ? ProblemKinds.BackupWaiting : ProblemKinds.BackupFailed;
        if (!(hasFailed && schedule is { State: BackupSchedule.On, LacksMigration: false }) && WarningOf(schedule) is { } warning)
            yield return kind.Of(schedule.Repository!, warning);
        if (ExposureOf(schedule) is { } exposure)
        {
            // Older nodes do not know the code.
            Problem problem = ProblemKinds.BackupExposed.Of(schedule.Repository!, exposure);
            yield return level >= Feature.BackupExposure ? problem : problem with { Code = ProblemKinds.Other.Code };
        }
    }

    private static string? ExposureOf(BackupSchedule schedule)
        => schedule.Exposure is { } why ? $"The backup repository would be lost together with the store: {why}." : null;

    private static string? WarningOf(BackupSchedule schedule) => schedule switch
    {
        { State: BackupSchedule.Upgrading }
            => "Scheduled backups wait until the upgrade is finished: run 's3d admin upgrade finish'.",
        { State: BackupSchedule.Paused } => "Scheduled backups are paused since the restore or rollback: "
            + "run 's3d admin backup resume' if no other cluster uses the repository.",
        { LastFault: KeyAdvice.NoBackup } => $"The first scheduled backup waits: {KeyAdvice.NoBackup}.",
        { Damage: { } damage, LastFault: null } => $"The backups may not be restorable: {damage}.",
        { LacksMigration: true } => "A migration has finished, and no backup has its objects yet: keep the source until one does."
            + (schedule.LastFault is { } fault ? $" The last attempt: {fault}." : ""),
        { State: BackupSchedule.Overdue, LastFault: { } fault } => $"{LastGoodOf(schedule)}: {fault}.",
        { State: BackupSchedule.Overdue }
            => $"{LastGoodOf(schedule)}, and the next one is overdue: 's3d status --verbose' shows the progress of the job.",
        { LastFault: { } fault } => $"The last scheduled backup had a problem: {fault}.",
        _ => null,
    };

    public override IEnumerable<Problem> Problems()
        => _node.Replica?.Role == RaftRole.Leader && _backup is { } backup && _schedule is { } schedule
            ? ProblemsOf(schedule, backup.HasFailed, _node.Store.FeatureLevel) : [];

    public override IEnumerable<AdminAction> Actions(Gate gate) => new BackupAdmin(_table, _node).Actions().Concat(
        new RecoveryAdmin(
            _node.Store, gate.Time, EventFeature.AdminOf(gate).ResumeAllAsync, new ReplicationAdmin(gate).ResumeAllAsync)
            .Actions());

    public override IEnumerable<Job> Jobs(S3Endpoint gateway)
        => [Job.Loop("watch of the backup settings", JobEffects.None, FollowAsync)];

    public override ValueTask DisposeAsync()
    {
        _meter.Dispose();
        return base.DisposeAsync();
    }

    private async Task FollowAsync(CancellationToken cancel)
    {
        while (true)
        {
            BackupTable? table = _table();
            using var replaced = CancellationTokenSource.CreateLinkedTokenSource(cancel);
            Task jobs = _node.Jobs.RunAsync(table is null ? [] : JobsOf(table), replaced.Token);
            try
            {
                while (_table() == table)
                    await _node.Jobs.PauseAsync(ChangePause, cancel);
            }
            finally
            {
                await replaced.CancelAsync();
                await jobs;
                _backup = null;
                _schedule = null;
            }
        }
    }

    private Job[] JobsOf(BackupTable table)
    {
        ScheduledBackup backup = _backup = _create(table);
        var watch = new Job("watch of backups", JobEffects.None, TimeSpan.FromSeconds(10), async round
            => _schedule = await ScheduleState.StatusAsync(_node.Store, table, _time.GetUtcNow(), round.Cancel))
        {
            FirstPause = TimeSpan.FromSeconds(1),
            Tolerates = error => error is StoreException,
        };
        return _node.LeaderRows is null ? [watch] : [watch, backup.Job, new RepositoryWatch(table, _node, _time).Job];
    }

    private static string LastGoodOf(BackupSchedule schedule) => schedule.LastGood is { } good
        ? $"The last good backup is from {TimeText.FormatMinute(good)}"
        : "No scheduled backup has succeeded yet";

    private IEnumerable<Measurement<double>> Age(DateTimeOffset now)
        => _schedule is { } seen ? [new(Math.Abs((now - (seen.LastGood ?? seen.Since ?? _started)).TotalSeconds))] : [];
}
