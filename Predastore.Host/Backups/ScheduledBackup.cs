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

    public Job Job => new(
        "scheduled backup", JobEffects.DeletesData | JobEffects.ContactsOthers | JobEffects.PausesItself, LookAfter, RoundAsync)
    {
        Place = JobPlace.Leader,
        FirstPause = TimeSpan.FromSeconds(1),
        Tolerates = error => error is StoreException,
    };

    /// <summary>True if the last attempt of this node has failed.</summary>
    public bool HasFailed { get; private set; }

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

        // A clock that was far ahead must not put off all backups.
        DateTimeOffset now = time.GetUtcNow();
        if (state.Last is { } last && now < table.DueAfter(last) && last < now + table.Every)
            return;
        try
        {
            await RunAsync(state, round);
            HasFailed = false;
        }
        catch (Exception error) when (!round.Cancel.IsCancellationRequested)
        {
            string why = RepositoryPlace.ForTable(error.Message);
            (round.Pause, round.Progress, HasFailed) = (table.Every < RetryAfter ? table.Every : RetryAfter, null, true);
            await (state with { Fault = why }).WriteAsync(node.Store, round.Cancel);
            if (IsExpected(error))
                throw new ExpectedFault(why);
            throw;
        }
    }

    private async Task RunAsync(ScheduleState state, JobRound round)
    {
        using IRepositoryFiles files = RepositoryPlace.Open(table, time);
        Repository repository = await Repository.CreateAsync(files, round.Cancel);
        var cluster = new OwnCluster(file, node, text => LogWarning(log, text), time);
        var backup = new RepositoryBackup(repository, cluster, time)
        {
            Reached = (done, total) => round.Progress = new("copies data", Math.Min(1, done / (total + 1.0))),
        };
        SnapshotNote note = await cluster.HoldingAsync(backup.RunAsync, round.Cancel);
        string written = StatusTable.Bytes(note.WrittenBytes);
        LogDone(log, note.Number, table.Repository, written);
        round.Progress = new($"snapshot {note.Number} is finished");
        round.Fault = note.Unreadable == 0 ? null
            : $"snapshot {note.Number} lacks {note.Unreadable} objects or parts that could not be read; see 's3d admin census'";
        state = state with
        {
            Last = note.Began,
            LastGood = note.Unreadable == 0
                ? note.Began
                : state.LastGood,
            Snapshot = note.Number,
            Fault = round.Fault,
        };
        await state.WriteAsync(node.Store, round.Cancel);
        if (await PruneAsync(repository, round.Cancel) is not { } fault)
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
            return !rule.IsEmpty
                && await new RepositoryPrune(repository, time).RunAsync(rule, cancel) is { Damaged: [var pack, ..] }
                ? $"{pack} is damaged; run 's3d admin backup verify'" : null;
        }
        catch (Exception error) when (IsExpected(error))
        {
            return $"the prune failed: {RepositoryPlace.ForTable(error.Message)}";
        }
    }

    [LoggerMessage(
        Level = LogLevel.Information, Message = "The backup has added snapshot {Number} to {Repository}, and wrote {Written}")]
    private static partial void LogDone(ILogger log, long number, string repository, string written);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The scheduled backup has trouble: {Reason}")]
    private static partial void LogWarning(ILogger log, string reason);
}
