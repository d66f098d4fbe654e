using System.Text.Json;
using System.Text.Json.Serialization;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Host.Config;
using Predastore.Http.Admin.Backups;

namespace Predastore.Host.Features.Backups;

/// <summary>
/// The progress of the backup schedule. It is stored as a job cursor in the metadata, so that it survives a change of leader.
/// </summary>
/// <param name="Repository">The location that the other fields refer to.</param>
/// <param name="Since">When the schedule first ran.</param>
internal sealed record ScheduleState(string Repository, DateTimeOffset Since)
{
    private const string Cursor = "backup", ResumedCursor = "backup-resumed", ResumedHoldCursor = "backup-resumed-hold";
    private const int FaultCharsMax = 300;

    /// <summary>When the last finished backup began.</summary>
    public DateTimeOffset? Last { get; init; }

    /// <summary>When the last complete backup began.</summary>
    public DateTimeOffset? LastGood { get; init; }

    public long? Snapshot { get; init; }

    /// <summary>
    /// <see cref="MigrationSummary.EndedMs"/> before the last finished backup; null if an older version made it.
    /// </summary>
    public long? MigratedMs { get; init; }

    /// <summary>The recovery passphrase and the master key of the last finished backup; null without a passphrase.</summary>
    public string? SealedFor { get; init; }

    /// <summary>True if the schedule made backups before the operator accepted another repository.</summary>
    public bool HasRunBefore { get; init; }

    /// <summary>The last <c>backup accept</c> that has begun the schedule anew; null if none has.</summary>
    public string? Accepted { get; init; }

    /// <summary>True until its first backup has finished.</summary>
    [JsonIgnore]
    public bool IsNew => Last is null && !HasRunBefore;

    /// <summary>What went wrong in the last attempt.</summary>
    public string? Fault { get; init => field = Cut(value); }

    /// <summary>Makes a message fit into a cursor.</summary>
    public static string? Cut(string? text) => text?[..Math.Min(text.Length, FaultCharsMax)];

    /// <summary>Null below the feature level of cursors, and until the schedule has run with this repository.</summary>
    public static async Task<ScheduleState?> ReadAsync(IObjectStore store, BackupTable table, CancellationToken cancel)
        => await ReadAsync(store, Cursor, cancel) is { Length: > 0 } text
            && JsonSerializer.Deserialize(text, ScheduleJson.Default.ScheduleState) is { } state
            && state.Repository == table.Repository ? state : null;

    /// <summary>
    /// True from a restore or rollback until an operator resumes the schedule. Otherwise a cluster that was restored as a test
    /// would add its snapshots to the repository of the original, and prune the original's.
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

    /// <summary>The response of <c>s3d admin backup status</c>.</summary>
    public static async Task<BackupSchedule> StatusAsync(
        IObjectStore store, BackupTable? table, DateTimeOffset now, CancellationToken cancel)
    {
        if (table is null)
            return new BackupSchedule(null, BackupSchedule.Off);
        ScheduleState? state = await ReadAsync(store, table, cancel);
        string name = await StateNameAsync(store, table, state, now, cancel);
        MigrationSummary migrations = state is null ? default : await MigrationSummary.ReadAsync(store, cancel);
        RepositoryFindings? found = name == BackupSchedule.Paused
            ? null : await RepositoryFindings.ReadAsync(store, table.Repository, state?.Accepted, cancel);
        return new BackupSchedule(table.Repository, name)
        {
            EverySeconds = (long)table.Every.TotalSeconds,
            Since = state?.Since,
            LastGood = state?.LastGood,
            LastSnapshot = state?.Snapshot,
            Due = state?.DueAt(table, migrations, now) ?? now,
            LacksMigration = state?.Predates(migrations) == true,
            LastFault = state?.Fault,
            Damage = state?.Snapshot is null ? null : found?.Damage,
            Exposure = found?.Exposure,
        };
    }

    /// <summary>True if a migration has ended since the last backup began.</summary>
    public bool Predates(MigrationSummary migrations)
        => migrations.EndedMs > (MigratedMs ?? Last?.ToUnixTimeMilliseconds() ?? 0);

    /// <summary>When the next backup is due. A clock that was far ahead must not postpone it.</summary>
    public DateTimeOffset DueAt(BackupTable table, MigrationSummary migrations, DateTimeOffset now)
        => Last is { } last && last < now + table.Every && !Predates(migrations) ? table.DueAfter(last) : now;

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
            throw new StoreException(StoreFailure.Unavailable, $"The backup schedule could not be saved: {refused.Message}.");
    }

    private static async Task<string> StateNameAsync(
        IObjectStore store, BackupTable table, ScheduleState? state, DateTimeOffset now, CancellationToken cancel)
    {
        if (store.FeatureLevel < Feature.JobCursors)
            return BackupSchedule.Upgrading;
        if (await IsPausedAsync(store, cancel))
            return BackupSchedule.Paused;

        // The absolute value, so that a backup that a wrong clock has dated far ahead does not count as recent.
        TimeSpan? age = (now - (state?.LastGood ?? state?.Since))?.Duration();
        return age > 2 * table.Every ? BackupSchedule.Overdue : BackupSchedule.On;
    }
}

/// <summary>The JSON form of <see cref="ScheduleState"/>, made without reflection.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(ScheduleState))]
[JsonSerializable(typeof(ScheduleOwnership))]
[JsonSerializable(typeof(RepositoryFindings))]
internal sealed partial class ScheduleJson : JsonSerializerContext;
