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
internal sealed class BootCounts(IDisk disk, NodeDisks disks, Registrar registrar, TimeSpan interval, ILogger log)
{
    /// <summary>Counts each disk separately, so that one that hangs does not delay the others.</summary>
    public Job OfDisk(uint id)
        => Count($"storage {id}", cancel => CountDiskAsync(id, cancel), why => Log.DiskRefused(log, why.Message));

    public Job OfReplica(RaftReplica replica) => Count(
        "the metadata replica",
        cancel => replica.Refused.IsCompleted ? Task.CompletedTask : registrar.RegisterAsync(replica, replica.Count(), cancel),
        older => replica.Refuse(older.Message, ReplicaFaultKind.RolledBack));

    private Job Count(string what, Func<CancellationToken, Task> count, Action<NodeRefusedException> refuse)
        => new($"boot count of {what}", JobEffects.None, interval, async round =>
        {
            try
            {
                await count(round.Cancel).ConfigureAwait(false);
            }
            catch (NodeRefusedException refused)
            {
                refuse(refused);
                (round.Fault, round.IsLast) = (refused.Message, true);
            }
        });

    private async Task CountDiskAsync(uint storageId, CancellationToken cancel)
    {
        if (disks.FolderOf(storageId) is not { } folder || registrar.IsRemoved(storageId))
            return;
        DiskIdentity? counted = await DiskThread.Start(
            () => IdentityFile.TryRead(disk, folder) is { } identity && identity.Number == storageId
                ? IdentityFile.CountBoot(disk, folder, identity)
                : null).WaitAsync(cancel).ConfigureAwait(false);
        if (counted is not null)
            await registrar.RegisterAsync(counted, folder, empty: false, replaces: false, cancel).ConfigureAwait(false);
    }
}
