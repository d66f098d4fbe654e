using Predastore.Actors.Backups.Repositories;
using Predastore.Host.Config;
using Predastore.Http.Admin.Backups;
using Predastore.Shards;

namespace Predastore.Host.Features.Backups;

/// <summary>
/// Looks for a snapshot that is newer than the last one of the schedule. The status must also work while the repository hangs,
/// so it waits only briefly, and at most one read is in progress. Thread-safe.
/// </summary>
internal sealed class ManualSnapshotProbe
{
    private static readonly TimeSpan WaitTime = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private Task<SnapshotManifest?>? _reading;

    public async Task<BackupSchedule> AddToAsync(BackupSchedule status, BackupTable? table, CancellationToken cancel)
    {
        // After a restore or a fault, a newer snapshot may be that of another cluster.
        if (table is null || status is not { State: not BackupSchedule.Paused, LastFault: null, LastSnapshot: { } last })
            return status;
        Task<SnapshotManifest?> reading;
        lock (_lock)
            reading = _reading = _reading is { IsCompleted: false } ? _reading : Task.Run(() => NewestAsync(table), cancel);
        await ((Task)reading).WaitAsync(WaitTime, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return reading.IsCompletedSuccessfully && await reading is { IsComplete: true } newest && newest.Number > last
            ? status with { NewerManual = newest.Began }
            : status;
    }

    private static async Task<SnapshotManifest?> NewestAsync(BackupTable table)
    {
        using var timeout = new CancellationTokenSource(WaitTime);
        try
        {
            using IRepositoryFiles files = RepositoryLocation.Open(table, TimeProvider.System, _ => { });
            return await (await Repository.OpenAsync(files, timeout.Token)).FindAsync(null, timeout.Token);
        }
        catch (Exception error) when (error is RepositoryException or StartupException or IOException or InvalidDataException
            or UnauthorizedAccessException or TextFileException or OperationCanceledException)
        {
            // The schedule reports problems of the repository itself.
            return null;
        }
    }
}
