using Microsoft.Extensions.Logging;
using Predastore.Actors.Backups.Repositories;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Shards;

namespace Predastore.Host.Backups;

/// <summary>
/// The job that backs the cluster up when that is due, and then prunes. A new leader goes on with a broken run.
/// </summary>
internal sealed partial class ScheduledBackup(
    ClusterFile file, BackupTable table, ClusterNode node, ILogger log, TimeProvider time)
{
    private static readonly TimeSpan LookAfter = TimeSpan.FromSeconds(10), RetryAfter = TimeSpan.FromMinutes(5);

    private readonly RepositoryOwner _owner = new();
    private (long At, string Accepted)? _tried;
    private string? _failure;

    public Job Job => new(
        "scheduled backup", JobEffects.DeletesData | JobEffects.ContactsOthers | JobEffects.PausesItself, LookAfter, RoundAsync)
    {
        Place = JobPlace.Leader,
        FirstPause = TimeSpan.FromSeconds(1),
        Tolerates = error => error is StoreException,
    };

    /// <summary>True if the last attempt of this node has failed.</summary>
    public bool HasFailed => _failure is not null;

    private static bool IsExpected(Exception error) => error is RepositoryException or StartupException or StoreException
        or IOException or UnauthorizedAccessException or InvalidDataException or TextFileException;

    private async Task RoundAsync(JobRound round)
    {
        if (!node.IsReady)
            round.Pause = TimeSpan.FromSeconds(1);
        if (!node.IsReady || node.Store.FeatureLevel < Feature.JobCursors
            || await ScheduleState.IsPausedAsync(node.Store, round.Cancel))
            return;
        ScheduleState? state = await ScheduleState.ReadAsync(node.Store, table, round.Cancel);
        if (state is null)
            await (state = new ScheduleState(table.Repository, time.GetUtcNow())).WriteAsync(node.Store, round.Cancel);

        await ScheduleState.ForgetHoldAsync(node.Store, round.Cancel);
        string accepted = await ScheduleOwnership.AcceptedAsync(node.Store, round.Cancel);
        bool isRecent = _tried is { } tried && tried.Accepted == accepted
            && time.GetElapsedTime(tried.At) < (table.Every < RetryAfter ? table.Every : RetryAfter);
        if (isRecent && _failure is not null)
            throw new ExpectedFault(_failure);
        Migrations migrations = await Migrations.ReadAsync(node.Store, round.Cancel);
        ScheduledStore store = await ScheduleOwnership.ReadAsync(node.Store, state, round.Cancel);
        DateTimeOffset now = time.GetUtcNow();
        bool isDue = state.DueAt(table, migrations, now) <= now || store.AcceptsLoss || HasFailed;
        if (isRecent && !isDue)
            return;
        await AttemptAsync(state, store, isDue ? migrations : null, accepted, round);
    }

    // Without "due" it only compares the repository, so that a clone is found before its first backup.
    private async Task AttemptAsync(ScheduleState state, ScheduledStore store, Migrations? due, string accepted, JobRound round)
    {
        using var warnings = new StringWriter();
        try
        {
            using IRepositoryFiles files = RepositoryLocation.Open(table, time, due is null ? null : warnings);
            var cluster = new OwnCluster(file, node, text => LogWarning(log, text), time);
            Repository repository = await _owner.OpenAsync(files, store, cluster, renews: due is not null, round.Cancel);

            // The earlier backups may not be in the accepted repository.
            if (store.AcceptsLoss)
                await (state = new ScheduleState(table.Repository, state.Since)).WriteAsync(node.Store, round.Cancel);
            if (due is { } migrations)
                await RunAsync(files, repository, cluster, state, migrations, round);
            _failure = null;
        }
        catch (Exception error) when (due is null && !_owner.HasRival && IsExpected(error))
        {
            // The disk of the repository may be attached only when a backup is due.
        }
        catch (Exception error) when (!round.Cancel.IsCancellationRequested)
        {
            (round.Progress, _failure) = (null, RepositoryLocation.ForTable(error.Message));
            await (state with { Fault = _failure }).WriteAsync(node.Store, round.Cancel);
            if (IsExpected(error))
                throw new ExpectedFault(_failure);
            throw;
        }
        finally
        {
            _tried = (time.GetTimestamp(), accepted);
            foreach (string line in warnings.ToString().Split(warnings.NewLine, StringSplitOptions.RemoveEmptyEntries))
                LogWarning(log, line.Replace("s3d: warning: ", "", StringComparison.Ordinal));
        }
    }

    private async Task RunAsync(
        IRepositoryFiles files, Repository repository, OwnCluster cluster, ScheduleState state, Migrations migrations,
        JobRound round)
    {
        var backup = new RepositoryBackup(repository, cluster, time)
        {
            Reached = (done, total) => round.Progress = new("copies data", Math.Min(1, done / (total + 1.0))),
        };
        SnapshotManifest note = await cluster.HoldingAsync(backup.RunAsync, round.Cancel);

        // A clone may have started meanwhile. Then neither may prune.
        ScheduledStore store = await ScheduleOwnership.ReadAsync(node.Store, state, round.Cancel);
        if (!store.TakesOver)
            await _owner.OpenAsync(files, store, cluster, renews: false, round.Cancel);
        string written = StatusTable.Bytes(note.WrittenBytes);
        LogDone(log, note.Number, table.Repository, written);
        round.Progress = new($"snapshot {note.Number} is finished");
        round.Fault = note.Unreadable > 0 ? $"snapshot {note.Number} lacks {note.Lacks}; see 's3d admin census'"
            : note.Remote > 0 ? $"snapshot {note.Number} lacks {note.Lacks}; keep the source until a later one has them"
            : migrations.IsListing ? $"snapshot {note.Number} lacks the objects that a migration has not listed yet"
            : null;
        state = state with
        {
            Last = note.Began,
            LastGood = round.Fault is null ? note.Began : state.LastGood,
            MigratedMs = migrations.EndedMs,
            Snapshot = note.Number,
            Fault = round.Fault,
        };
        await state.WriteAsync(node.Store, round.Cancel);
        if (store.TakesOver || await PruneAsync(repository, round.Cancel) is not { } fault)
            return;
        LogWarning(log, fault);
        await (state with { Fault = round.Fault ??= fault }).WriteAsync(node.Store, round.Cancel);
    }

    // Returns what went wrong. The backup is good all the same, and the next one prunes again.
    private async Task<string?> PruneAsync(Repository repository, CancellationToken cancel)
    {
        var rule = new KeepRule(table.Keep.Last, table.Keep.Daily, table.Keep.Weekly, table.Keep.Monthly);
        try
        {
            // After a jump of the clock, the date of the new snapshot must not decide which others stay.
            Counters counters = (await ScheduleState.ClusterAsync(node.Store, cancel)).Counters;
            long nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
            if (rule.IsEmpty || counters.Clock?.HasJumped(nowMs) == true
                || await ScheduleState.IsPausedAsync(node.Store, cancel))
                return null;
            PruneResult done = await new RepositoryPrune(repository, time).RunAsync(rule, cancel);
            if (done.RetainedBytes > 0)
                LogWarning(log, RepositoryLocation.RetentionWarning(repository.Name, done.RetainedBytes));
            return done.Damaged is [var pack, ..] ? $"{pack} is damaged; run 's3d admin backup verify'" : null;
        }
        catch (Exception error) when (IsExpected(error))
        {
            return $"the prune failed: {RepositoryLocation.ForTable(error.Message)}";
        }
    }

    [LoggerMessage(
        Level = LogLevel.Information, Message = "The backup has added snapshot {Number} to {Repository}, and wrote {Written}")]
    private static partial void LogDone(ILogger log, long number, string repository, string written);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The scheduled backup has trouble: {Reason}")]
    private static partial void LogWarning(ILogger log, string reason);
}
