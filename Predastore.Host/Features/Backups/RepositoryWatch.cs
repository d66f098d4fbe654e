using Predastore.Actors.Backups.Repositories;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Host.Config;
using Predastore.Host.Status;

namespace Predastore.Host.Features.Backups;

/// <summary>
/// The leader's job that asks between backups whether they would help: the repository must exist, be undamaged, and
/// not be lost together with the store. It changes nothing in the repository.
/// </summary>
internal sealed class RepositoryWatch(BackupTable table, ClusterNode node, TimeProvider time)
{
    private static readonly TimeSpan DirectoryPause = TimeSpan.FromSeconds(10), WaitMax = TimeSpan.FromMinutes(10);

    // Requests to a bucket cost money, and the listings grow with the repository.
    private static readonly TimeSpan BucketPause = TimeSpan.FromMinutes(1), PausePerFile = TimeSpan.FromMilliseconds(10);

    private Task<(RepositoryFindings Found, int Files)>? _looking;

    public Job Job => new("check of the backup repository", JobEffects.None, DirectoryPause, RoundAsync)
    {
        Place = JobPlace.Leader,
        FirstPause = TimeSpan.FromSeconds(1),
        Tolerates = error => error is StoreException,
    };

    private bool IsBucket => BackupBucket.Is(table.Repository);

    private async Task RoundAsync(JobRound round)
    {
        if (!node.IsReady || node.Store.FeatureLevel < Feature.JobCursors
            || await ScheduleState.IsPausedAsync(node.Store, round.Cancel))
            return;
        ScheduleState? state = await ScheduleState.ReadAsync(node.Store, table, round.Cancel);
        long? snapshot = state?.Snapshot;
        RepositoryFindings known =
            await RepositoryFindings.ReadAsync(node.Store, table.Repository, state?.Accepted, round.Cancel);

        // A hung mount ignores cancellation, so at most one look is in progress.
        var looking = _looking = _looking is { IsCompleted: false }
            ? _looking : Task.Run(() => LookAsync(known, snapshot, round.Cancel), round.Cancel);
        await ((Task)looking).WaitAsync(WaitMax, time, round.Cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        round.Cancel.ThrowIfCancellationRequested();
        (RepositoryFindings found, int files) = looking.IsCompleted
            ? await looking : (known with { Damage = "it does not respond; check its mount or its server" }, 0);
        found = found with { Damage = ScheduleState.Cut(found.Damage), Exposure = ScheduleState.Cut(found.Exposure) };
        if (found != known)
            await found.WriteAsync(node.Store, round.Cancel);
        round.Pause = (IsBucket && snapshot is not null ? BucketPause : DirectoryPause) + (files * PausePerFile);
    }

    private async Task<(RepositoryFindings, int)> LookAsync(RepositoryFindings known, long? snapshot, CancellationToken cancel)
    {
        if (snapshot is null)
            return (known with { Damage = null, Exposure = IsBucket ? null : SharedDrive() }, 0);
        try
        {
            using IRepositoryFiles files = RepositoryLocation.Open(table, time, static _ => { });

            // The bare mount point of a missing disk says nothing about where the backups are.
            if (!await Repository.IsAtAsync(files, cancel))
                return (known with { Damage = RepositoryOwner.Gone }, 0);
            var inspection = new RepositoryInspection(await Repository.OpenAsync(files, cancel));
            string? damage = await inspection.FaultAsync(snapshot.Value, cancel);
            string? exposure = IsBucket ? await OwnBucketAsync(inspection, cancel) : SharedDrive();
            return (known with { Damage = damage, Exposure = exposure }, inspection.Files);
        }
        catch (Exception error) when (error is not StoreException && ScheduledBackup.IsExpected(error))
        {
            return (known with { Damage = error.Message }, 0);
        }
    }

    private string? SharedDrive()
        => DataDrives.Below(table.Repository, node.Reports.Own().Storages.Select(disk => (disk.Folder, disk.FileSystem))!)
            is { } disk ? $"it is on the same drive as the data in {disk}" : null;

    // A store has many names and may be behind a proxy, so look for the file itself. A migration or a replica is another copy.
    private async Task<string?> OwnBucketAsync(RepositoryInspection inspection, CancellationToken cancel)
    {
        if (await inspection.NewestFileAsync(cancel) is not { } file)
            return null;
        (string bucket, string prefix) = BackupBucket.Split(table.Repository);
        QueryResult found = await node.Store.QueryAsync(
            new Query { GetVersion = new GetVersion { Bucket = bucket, Key = prefix + file } }, cancel);
        return found.Version is { Replica: false } row && !Stamp.IsImported(row.Position)
            ? $"its bucket {bucket} is in the store that it backs up" : null;
    }
}
