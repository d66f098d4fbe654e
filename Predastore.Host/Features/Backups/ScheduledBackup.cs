using Microsoft.Extensions.Logging;
using Predastore.Actors.Backups.Repositories;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Actors.Problems;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Plans;
using Predastore.Shards;
using Predastore.Shards.Crypto;

namespace Predastore.Host.Features.Backups;

/// <summary>
/// The leader's job for <c>[backup]</c>: it makes a backup when one is due, and then prunes. If the leader changes, the new
/// leader resumes the interrupted backup. Between backups it checks that the cluster still owns the repository, so that a clone
/// is detected before its first backup. Invariant: it prunes only after a successful backup and a second check of the ownership.
/// </summary>
internal sealed partial class ScheduledBackup(
    NodePlan plan, IMembership membership, BackupTable table, ClusterNode node, ILogger log, TimeProvider time)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(10), RetryInterval = TimeSpan.FromMinutes(5);

    private readonly RepositoryOwner _owner = new();
    private (long At, string Accepted)? _lastAttempt;
    private string? _failure;

    private enum AttemptKind
    {
        OwnershipCheck,
        Backup,
    }

    public Job Job => new(
        "scheduled backup", JobEffects.DeletesData | JobEffects.ContactsOthers | JobEffects.PausesItself, PollInterval,
        RoundAsync)
    {
        Place = JobPlace.Leader,
        Failure = message => ProblemKinds.BackupFailed.Of(table.Repository, message),
        FirstPause = TimeSpan.FromSeconds(1),
        Tolerates = error => error is StoreException,
    };

    /// <summary>True if the last attempt of this node has failed.</summary>
    public bool HasFailed => _failure is not null;

    public static bool IsExpected(Exception error) => error is RepositoryException or StartupException or StoreException
        or IOException or UnauthorizedAccessException or InvalidDataException or TextFileException or MasterKeyException;

    private static string? WhyIncomplete(SnapshotManifest manifest) => manifest switch
    {
        { Unreadable: > 0 } => $"snapshot {manifest.Number} lacks {manifest.MissingData}; run 's3d admin fsck'",
        { IsComplete: false }
            => $"snapshot {manifest.Number} lacks {manifest.MissingData}; keep the source until a later one has them",
        _ => null,
    };

    private async Task RoundAsync(JobRound round)
    {
        if (!node.IsReady)
        {
            round.Pause = TimeSpan.FromSeconds(1);
            return;
        }

        if (node.Store.FeatureLevel < Feature.JobCursors || await ScheduleState.IsPausedAsync(node.Store, round.Cancel))
            return;
        ScheduleState state = await ScheduleState.ReadAsync(node.Store, table, round.Cancel)
            ?? await ResetAsync(time.GetUtcNow(), round.Cancel);
        await ScheduleState.ForgetHoldAsync(node.Store, round.Cancel);
        if (state.IsNew && !membership.CanRestoreBackups)
        {
            if (state.Fault != KeyAdvice.NoBackup)
                await (state with { Fault = KeyAdvice.NoBackup }).WriteAsync(node.Store, round.Cancel);
            return;
        }

        string accepted = await ScheduleOwnership.AcceptedAsync(node.Store, round.Cancel);
        bool isRecent = HasRecentAttempt(accepted);
        if (isRecent && _failure is not null)
            throw new ExpectedFault(_failure);
        MigrationSummary migrations = await MigrationSummary.ReadAsync(node.Store, round.Cancel);
        OwnerCandidate candidate = await ScheduleOwnership.ReadAsync(node.Store, state, accepted, round.Cancel);
        DateTimeOffset now = time.GetUtcNow();
        bool isDue = state.DueAt(table, migrations, now) <= now || candidate.AcceptsLoss || HasFailed
            || (SealedFor(membership.RecoveryKey) is { } sealedFor && sealedFor != state.SealedFor);
        if (isRecent && !isDue)
            return;
        await AttemptAsync(
            state, candidate, migrations, isDue ? AttemptKind.Backup : AttemptKind.OwnershipCheck, accepted, round);
    }

    // Only a backup brings a new master key under the passphrase, or the key under a new passphrase.
    private string? SealedFor(string? recoveryKey)
        => recoveryKey is null ? null : $"{recoveryKey} {MasterKey.NameOf(node.Masters.Keys.Current.Id)}";

    // A new 'backup accept' ends the wait.
    private bool HasRecentAttempt(string accepted) => _lastAttempt is { } last && last.Accepted == accepted
        && time.GetElapsedTime(last.At) < (table.Every < RetryInterval ? table.Every : RetryInterval);

    private async Task<ScheduleState> ResetAsync(DateTimeOffset since, CancellationToken cancel)
    {
        var state = new ScheduleState(table.Repository, since);
        await state.WriteAsync(node.Store, cancel);
        return state;
    }

    private async Task AttemptAsync(
        ScheduleState state, OwnerCandidate candidate, MigrationSummary migrations, AttemptKind kind, string accepted,
        JobRound round)
    {
        bool isBackup = kind == AttemptKind.Backup;
        try
        {
            using IRepositoryFiles files = RepositoryLocation.Open(table, time, isBackup ? Warn : static _ => { });
            var cluster = new LocalBackupSource(plan, node, membership.RecoveryKey, Warn, time);
            Repository repository = await _owner.OpenAsync(files, candidate, cluster, renews: isBackup, round.Cancel);

            // The accepted repository may lack the earlier backups.
            if (candidate.AcceptsLoss)
            {
                state = new ScheduleState(table.Repository, state.Since) { HasRunBefore = !state.IsNew, Accepted = accepted };
                await state.WriteAsync(node.Store, round.Cancel);
            }

            if (isBackup)
                await BackUpAsync(files, repository, cluster, state, migrations, round);
            _failure = null;
        }
        catch (Exception error) when (!isBackup && !_owner.HasRival && IsExpected(error))
        {
            // RepositoryWatch reports a repository that is missing between backups.
        }
        catch (Exception error) when (!round.Cancel.IsCancellationRequested)
        {
            (round.Progress, _failure) = (null, error.Message);
            await (state with { Fault = _failure }).WriteAsync(node.Store, round.Cancel);
            if (IsExpected(error))
                throw new ExpectedFault(_failure);
            throw;
        }
        finally
        {
            _lastAttempt = (time.GetTimestamp(), accepted);
        }
    }

    private async Task BackUpAsync(
        IRepositoryFiles files, Repository repository, LocalBackupSource cluster, ScheduleState state,
        MigrationSummary migrations, JobRound round)
    {
        var backup = new RepositoryBackup(repository, cluster, time)
        {
            OnProgress = (done, total) => round.Progress = new("copying data", Math.Min(1, done / (total + 1.0))),
            OnDamage = Warn,
        };
        string? sealedFor = SealedFor(cluster.RecoveryKey);
        SnapshotManifest manifest = await cluster.WithHoldAsync(backup.RunAsync, round.Cancel);

        // A clone may have started during the backup. Then neither cluster may prune.
        string accepted = await ScheduleOwnership.AcceptedAsync(node.Store, round.Cancel);
        OwnerCandidate candidate = await ScheduleOwnership.ReadAsync(node.Store, state, accepted, round.Cancel);
        if (!candidate.TakesOver)
            await _owner.OpenAsync(files, candidate, cluster, renews: false, round.Cancel);
        string written = StatusTable.Bytes(manifest.WrittenBytes);
        LogDone(log, manifest.Number, table.Repository, written);
        round.Progress = new($"snapshot {manifest.Number} is finished");
        round.Fault = WhyIncomplete(manifest);
        state = state with
        {
            Last = manifest.Began,
            LastGood = round.Fault is null ? manifest.Began : state.LastGood,
            MigratedMs = migrations.EndedMs,
            Snapshot = manifest.Number,
            SealedFor = sealedFor,
            Fault = round.Fault,
        };
        await state.WriteAsync(node.Store, round.Cancel);
        if (candidate.TakesOver || await PruneAsync(repository, round.Cancel) is not { } fault)
            return;
        Warn(fault);
        await (state with { Fault = round.Fault ??= fault }).WriteAsync(node.Store, round.Cancel);
    }

    private void Warn(string reason) => LogWarning(log, reason);

    // Returns what went wrong. The backup still counts as good, and the next one prunes again.
    private async Task<string?> PruneAsync(Repository repository, CancellationToken cancel)
    {
        var rule = new SnapshotRetention(table.Keep.Last, table.Keep.Daily, table.Keep.Weekly, table.Keep.Monthly);
        try
        {
            // After a jump of the clock, the date of the new snapshot must not decide which others are kept.
            QueryResult cluster = await ScheduleState.ClusterAsync(node.Store, cancel);
            long nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
            if (rule.IsEmpty || cluster.Counters.Clock?.HasJumped(nowMs) == true || cluster.Holds?.Divergence is not null
                || await ScheduleState.IsPausedAsync(node.Store, cancel))
                return null;
            PruneResult done = await new RepositoryPrune(repository, time).RunAsync(rule, cancel);
            if (done.RetainedBytes > 0)
                Warn(RepositoryLocation.RetentionWarning(repository.Name, done.RetainedBytes));
            return done.Damaged is [var pack, ..] ? $"{pack} is damaged; run 's3d admin backup verify'" : null;
        }
        catch (Exception error) when (IsExpected(error))
        {
            return $"the prune failed: {error.Message}";
        }
    }

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "The scheduled backup added snapshot {Number} to {Repository} and wrote {Written}")]
    private static partial void LogDone(ILogger log, long number, string repository, string written);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The scheduled backup has a problem: {Reason}")]
    private static partial void LogWarning(ILogger log, string reason);
}
