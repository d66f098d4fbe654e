using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Actors.Raft.Core;
using Predastore.Host.Config;
using Predastore.Http.Admin.Backups;
using Predastore.Shards.Metrics;

namespace Predastore.Host.Backups;

/// <summary>
/// The schedule of backups on one node: its jobs, its metrics and its warning. Every node shows the metrics, so
/// the alert also fires if the leader's cluster file lacks <c>[backup]</c>.
/// </summary>
internal sealed class BackupWatch : IDisposable
{
    private readonly Meter _meter;
    private readonly DateTimeOffset _started;
    private volatile BackupSchedule? _seen;

    public BackupWatch(ClusterFile file, ClusterNode node, NodeMeters meters, ILogger log, TimeProvider time)
    {
        BackupTable? table = file.Backup;
        (_meter, _started) = (meters.Create("Backups"), time.GetUtcNow());
        _meter.CreateObservableGauge(
            "predastore.backup.age", () => table is null ? [new(0)] : Age(time.GetUtcNow()), "s",
            "Age of the last scheduled backup that lacks no object.");
        _meter.CreateObservableGauge(
            "predastore.backup.interval", ()
                => table?.Every.TotalSeconds ?? 0, "s", "Time between two scheduled backups; 0 for none.");
        if (table is null)
            return;

        // The status has a line for a job that fails, so say more only when that has gone on for too long.
        var backup = new ScheduledBackup(file, table, node, log, time);
        node.Reports.AddWarnings(
            () => node.Replica?.Role == RaftRole.Leader
            && (!backup.HasFailed || _seen is not { State: BackupSchedule.On, LacksMigration: false })
            && WarningOf(_seen) is { } text ? [text] : []);
        var watch = new Job("watch of backups", JobEffects.None, TimeSpan.FromSeconds(10), async round
            => _seen = await ScheduleState.StatusAsync(node.Store, table, time.GetUtcNow(), round.Cancel))
        {
            FirstPause = TimeSpan.FromSeconds(1),
            Tolerates = error => error is StoreException,
        };
        Jobs = node.LeaderRows is null ? [watch] : [watch, backup.Job];
    }

    public IReadOnlyList<Job> Jobs { get; } = [];

    /// <summary>What an operator should know of a schedule; null if all is well.</summary>
    public static string? WarningOf(BackupSchedule? schedule) => schedule switch
    {
        { State: BackupSchedule.Upgrading }
            => "Scheduled backups wait for the end of the upgrade: run 's3d admin upgrade finish'.",
        { State: BackupSchedule.Paused } => "Scheduled backups are paused since the restore or rollback: "
            + "run 's3d admin backup resume' if no other cluster uses the repository.",
        { LacksMigration: true } => "A migration has ended, and no backup has its objects yet: keep the source until one has."
            + (schedule.LastFault is { } fault ? $" The last attempt: {fault}." : ""),
        { State: BackupSchedule.Overdue, LastGood: var good } =>
            (good is null ? "No scheduled backup has succeeded yet" : $"The last good backup is of {good:yyyy-MM-dd HH:mm} UTC")
            + (schedule.LastFault is { } fault ? $": {fault}." : ", which is too long: 's3d status' shows how far the job is."),
        { LastFault: { } fault } => $"The last scheduled backup had trouble: {fault}.",
        _ => null,
    };

    public void Dispose() => _meter.Dispose();

    private IEnumerable<Measurement<double>> Age(DateTimeOffset now)
        => _seen is { } seen ? [new(Math.Abs((now - (seen.LastGood ?? seen.Since ?? _started)).TotalSeconds))] : [];
}
