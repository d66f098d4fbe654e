using Predastore.Actors.Backups.Repositories;
using Predastore.Host.Config;
using Predastore.Http.Admin.Backups;
using Predastore.Shards;

namespace Predastore.Host.Features.Backups;

/// <summary>
/// Lists the snapshots in the repository of the schedule, with their verifications. A hung mount ignores cancellation, so callers
/// share one read, and stop waiting for it. Thread-safe.
/// </summary>
internal sealed class SnapshotCatalog
{
    private const int SnapshotsMax = 50;

    private static readonly TimeSpan WaitTime = TimeSpan.FromSeconds(15);
    private static readonly BackupSnapshots TimedOut = new([], 0, "the repository does not respond");

    private readonly Lock _lock = new();
    private Task<BackupSnapshots>? _reading;

    public async Task<BackupSnapshots> ListAsync(BackupTable? table, string clusterId, CancellationToken cancel)
    {
        if (table is null)
            return new BackupSnapshots([], 0, null);
        Task<BackupSnapshots> reading;
        lock (_lock)
        {
            reading = _reading = _reading is { IsCompleted: false }
                ? _reading : Task.Run(() => TryReadAsync(table, clusterId), CancellationToken.None);
        }

        await ((Task)reading).WaitAsync(WaitTime, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return reading.IsCompleted ? await reading : TimedOut;
    }

    private static async Task<BackupSnapshots> TryReadAsync(BackupTable table, string clusterId)
    {
        using var timeout = new CancellationTokenSource(WaitTime);
        try
        {
            using IRepositoryFiles files = RepositoryLocation.Open(table, TimeProvider.System, _ => { });
            return await ReadAsync(await Repository.OpenAsync(files, timeout.Token), clusterId, timeout.Token);
        }
        catch (OperationCanceledException)
        {
            return TimedOut;
        }
        catch (Exception error) when (error is RepositoryException or StartupException or IOException or InvalidDataException
            or UnauthorizedAccessException or TextFileException)
        {
            return new BackupSnapshots([], 0, error.Message);
        }
    }

    private static async Task<BackupSnapshots> ReadAsync(Repository repository, string clusterId, CancellationToken cancel)
    {
        List<string> names = await repository.NamesAsync(cancel);
        Dictionary<string, Verification> verifications = await new VerificationRecords(repository).ReadAsync(cancel);
        IEnumerable<string> newest = Enumerable.Reverse(names);
        List<BackupSnapshot> snapshots = [];
        string? problem = null;
        foreach (string name in newest.Take(SnapshotsMax).Union(newest.Where(verifications.ContainsKey).Take(1)))
        {
            try
            {
                SnapshotManifest manifest = await repository.ManifestAsync(name, cancel);
                if (manifest.ClusterId != clusterId)
                    return new BackupSnapshots([], 0, $"{repository.Name} belongs to another cluster");
                Verification? last = verifications.GetValueOrDefault(name);
                snapshots.Add(new BackupSnapshot(
                    manifest.Number, manifest.Began, manifest.DataBytes, manifest.IsComplete, last?.Result, last?.Time));
            }
            catch (InvalidDataException error)
            {
                problem ??= error.Message;
            }
        }

        return new BackupSnapshots(snapshots, names.Count, problem);
    }
}
