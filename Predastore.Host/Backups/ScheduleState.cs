using System.Text.Json;
using System.Text.Json.Serialization;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Host.Config;
using Predastore.Http.Admin.Backups;

namespace Predastore.Host.Backups;

/// <summary>What the scheduled backups have done. It is the cursor of their job, so the next leader goes on with it.</summary>
/// <param name="Repository">The rest is about this one.</param>
/// <param name="Since">When the schedule first ran.</param>
internal sealed record ScheduleState(string Repository, DateTimeOffset Since)
{
    private const string Cursor = "backup", ResumedCursor = "backup-resumed", ResumedHoldCursor = "backup-resumed-hold";
    private const int FaultCharsMax = 300;

    /// <summary>When the last finished backup began.</summary>
    public DateTimeOffset? Last { get; init; }

    /// <summary>The same for the last one that lacks no object.</summary>
    public DateTimeOffset? LastGood { get; init; }

    public long? Snapshot { get; init; }

    /// <summary><see cref="Migrations.EndedMs"/> before the last finished backup; null if an older program made that.</summary>
    public long? MigratedMs { get; init; }

    /// <summary>What went wrong in the last attempt.</summary>
    public string? Fault { get; init => field = value?[..Math.Min(value.Length, FaultCharsMax)]; }

    /// <summary>Null below the feature level of cursors, and until the schedule has run with this repository.</summary>
    public static async Task<ScheduleState?> ReadAsync(IObjectStore store, BackupTable table, CancellationToken cancel)
        => await ReadAsync(store, Cursor, cancel) is { Length: > 0 } text
            && JsonSerializer.Deserialize(text, ScheduleJson.Default.ScheduleState) is { } state
            && state.Repository == table.Repository ? state : null;

    /// <summary>
    /// True from a restore or rollback until an operator resumes. A second cluster that was restored for a test would add its
    /// snapshots to the repository of the first, and prune theirs.
    /// </summary>
    public static async Task<bool> IsPausedAsync(IObjectStore store, CancellationToken cancel)
    {
        QueryResult found = await ClusterAsync(store, cancel);
        return (found.Cluster?.RestoredMs > 0 && $"{found.Cluster.RestoredMs}" != await ReadAsync(store, ResumedCursor, cancel))
            || (found.Holds is { PausesJobs: true } holds && holds.Jobs != await ReadAsync(store, ResumedHoldCursor, cancel));
    }

    /// <summary>Resumes the schedule, also while other jobs stay paused.</summary>
    public static async Task ResumeAsync(IObjectStore store, CancellationToken cancel)
    {
        QueryResult found = await ClusterAsync(store, cancel);
        await WriteAsync(store, ResumedCursor, $"{found.Cluster?.RestoredMs ?? 0}", cancel);
        if (found.Holds is { PausesJobs: true } holds)
            await WriteAsync(store, ResumedHoldCursor, holds.Jobs, cancel);
    }

    /// <summary>Forgets a hold that was released, so that the next one pauses the schedule even with the same reason.</summary>
    public static async Task ForgetHoldAsync(IObjectStore store, CancellationToken cancel)
    {
        if (await ReadAsync(store, ResumedHoldCursor, cancel) is not ""
            && (await ClusterAsync(store, cancel)).Holds is { PausesJobs: false })
            await WriteAsync(store, ResumedHoldCursor, "", cancel);
    }

    /// <summary>How the schedule stands.</summary>
    public static async Task<BackupSchedule> StatusAsync(
        IObjectStore store, BackupTable? table, DateTimeOffset now, CancellationToken cancel)
    {
        if (table is null)
            return new BackupSchedule(null, BackupSchedule.Off);
        ScheduleState? state = await ReadAsync(store, table, cancel);
        string word = store.FeatureLevel < Feature.JobCursors ? BackupSchedule.Upgrading
            : await IsPausedAsync(store, cancel) ? BackupSchedule.Paused
            : (now - (state?.LastGood ?? state?.Since))?.Duration() > 2 * table.Every ? BackupSchedule.Overdue
            : BackupSchedule.On;
        Migrations migrations = state is null ? default : await Migrations.ReadAsync(store, cancel);
        return new BackupSchedule(table.Repository, word)
        {
            EverySeconds = (long)table.Every.TotalSeconds,
            Since = state?.Since,
            LastGood = state?.LastGood,
            LastSnapshot = state?.Snapshot,
            Due = state?.DueAt(table, migrations, now) ?? now,
            LacksMigration = state?.Lacks(migrations) == true,
            LastFault = state?.Fault,
        };
    }

    /// <summary>True if a migration has ended since the last backup began.</summary>
    public bool Lacks(Migrations migrations) => migrations.EndedMs > (MigratedMs ?? Last?.ToUnixTimeMilliseconds() ?? 0);

    /// <summary>When the next backup is due. A clock that was far ahead must not put it off.</summary>
    public DateTimeOffset DueAt(BackupTable table, Migrations migrations, DateTimeOffset now)
        => Last is { } last && last < now + table.Every && !Lacks(migrations) ? table.DueAfter(last) : now;

    public Task WriteAsync(IObjectStore store, CancellationToken cancel)
        => WriteAsync(store, Cursor, JsonSerializer.Serialize(this, ScheduleJson.Default.ScheduleState), cancel);

    public static Task<QueryResult> ClusterAsync(IObjectStore store, CancellationToken cancel)
        => store.QueryAsync(new Query { GetCluster = new GetCluster() }, cancel);

    public static async Task<string> ReadAsync(IObjectStore store, string name, CancellationToken cancel)
        => store.FeatureLevel < Feature.JobCursors ? ""
            : (await store.QueryAsync(new Query { GetJobCursor = new GetJobCursor { Name = name } }, cancel)).NextAfter;

    public static async Task WriteAsync(IObjectStore store, string name, string text, CancellationToken cancel)
    {
        var command = new Command { SetJobCursor = new SetJobCursor { Name = name, Cursor = text } };
        if (await store.ExecuteAsync(command, cancel) is { Code: not ResultCode.ResultOk } refused)
            throw new StoreException(StoreFailure.Unavailable, $"The state of the backups was not stored: {refused.Message}.");
    }
}

/// <summary>The JSON form of <see cref="ScheduleState"/>, made without reflection.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(ScheduleState))]
[JsonSerializable(typeof(ScheduleOwnership))]
internal sealed partial class ScheduleJson : JsonSerializerContext;
