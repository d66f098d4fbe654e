using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Actors.Raft;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Nodes;

/// <summary>
/// Recognises copies and restored backups of folders, and machines that were set back. Every folder has a boot count that grows with every start, and
/// at intervals while the node runs. The cluster records it. If a folder is behind the record, it is an older copy. Such a replica is refused,
/// because it has forgotten votes. Such a disk gets the shards that it lacks.
/// </summary>
internal sealed class BootCounts(ClusterNodeSettings settings, IDisk disk, NodeDisks disks, Registrar registrar, TimeSpan interval, ILogger log)
{
    /// <summary>Counts each folder separately, so that a disk that hangs does not delay the others. A refused replica ends the node.</summary>
    public Task RunAsync(BackgroundJobs jobs, RaftReplica? replica, Action<NodeRefusedException> end, CancellationToken cancel)
    {
        IEnumerable<Task> counts = settings.StorageFolders.Select(storage => CountAsync(
            jobs,
            $"boot count of storage {storage.Key}",
            () => CountDiskAsync(storage.Key, storage.Value, cancel),
            refused => Log.DiskRefused(log, refused.Message),
            cancel));
        if (replica is not null)
        {
            counts = counts.Append(CountAsync(
                jobs, "boot count of the metadata replica",
                () => registrar.RegisterAsync(replica, replica.Count(), cancel), end, cancel));
        }

        return Task.WhenAll(counts);
    }

    private async Task CountAsync(
        BackgroundJobs jobs, string name, Func<Task> count, Action<NodeRefusedException> refuse, CancellationToken cancel)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        await jobs.RepeatAsync(name, interval, RoundAsync, ended.Token).ConfigureAwait(false);

        async Task RoundAsync()
        {
            try
            {
                await count().ConfigureAwait(false);
            }
            catch (NodeRefusedException refused)
            {
                refuse(refused);
                await ended.CancelAsync().ConfigureAwait(false);
            }
        }
    }

    private async Task CountDiskAsync(uint storageId, string folder, CancellationToken cancel)
    {
        if (disks.Stores().Any(open => open.Id == storageId) && IdentityFile.TryRead(disk, folder) is { } identity)
            await registrar.RegisterAsync(IdentityFile.CountBoot(disk, folder, identity), folder, empty: false, cancel).ConfigureAwait(false);
    }
}
