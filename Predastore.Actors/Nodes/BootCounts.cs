using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Raft;
using Predastore.Actors.Space;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Nodes;

/// <summary>
/// Recognises copies and restored backups of folders, and machines that were set back. Every folder has a boot count that grows with every start, and
/// at intervals while the node runs. The cluster records it. If a folder is behind the record, it is an older copy. Such a replica is refused,
/// because it has forgotten votes. Such a disk gets the shards that it lacks. While neither a disk nor the metadata changes, a
/// copy of the disk lacks nothing. Its count then grows only at the idle interval, so that the drive can sleep. The first commit
/// after that is counted at once, because any copy from the idle hours lacks it.
/// </summary>
internal sealed class BootCounts(
    IDisk disk, NodeDisks disks, DriveWakeups wakeups, Registrar registrar, ObjectLayer objects, TimeSpan interval,
    TimeSpan idleInterval, ILogger log)
{
    /// <summary>Counts each disk separately, so that one that hangs does not delay the others.</summary>
    public Job OfDisk(uint id)
    {
        LastCount? last = null;
        return Count(
            $"storage {id}", async round => last = await CountDiskAsync(id, last, round).ConfigureAwait(false),
            why => Log.DiskRefused(log, why.Message));
    }

    public Job OfReplica(RaftReplica replica) => Count(
        "the metadata replica",
        round => replica.Refused.IsCompleted ? Task.CompletedTask
            : registrar.RegisterAsync(replica, replica.Count(), round.Cancel),
        older => replica.Refuse(older.Message, ReplicaFaultKind.RolledBack));

    private Job Count(string what, Func<JobRound, Task> count, Action<NodeRefusedException> refuse)
        => new($"boot count of {what}", JobEffects.None, interval, async round =>
        {
            try
            {
                await count(round).ConfigureAwait(false);
            }
            catch (NodeRefusedException refused)
            {
                refuse(refused);
                (round.Fault, round.IsLast) = (refused.Message, true);
            }
        });

    // An idle disk is registered all the same. That reports its free space, and reveals a copy that runs elsewhere.
    private async Task<LastCount?> CountDiskAsync(uint storageId, LastCount? last, JobRound round)
    {
        if (disks.Open().GetValueOrDefault(storageId) is not { Health.Failure: null, Folder: var folder } open
            || registrar.IsRemoved(storageId))
            return null;
        Task nextCommit = open.Store.NextCommit;
        DiskIdentity? counted = await DiskQueue.Of(folder).Call(CountIfDue).WaitAsync(round.Cancel).ConfigureAwait(false);
        if (counted is not null)
            await registrar.RegisterAsync(counted, folder, empty: false, replaces: false, round.Cancel).ConfigureAwait(false);
        return last;

        DiskIdentity? CountIfDue()
        {
            if (open.Store.PollIdentity() is not { } identity || identity.Number != storageId)
                return null;
            var state = new DiskState(
                open, open.Store.CommitSequence, open.Store.Shards, objects.Metadata.News?.Changes ?? last?.State.Changes,
                MountTable.Read().DeviceStateOf(folder));

            // Without checkpoints, only the distance between the counts reveals older metadata.
            if (state == last?.State && TimeProvider.System.GetElapsedTime(last.At) < idleInterval
                && objects.Store.FeatureLevel >= Feature.RollbackDetection)
            {
                round.Wake = nextCommit;
                Survey(storageId, open);
                return identity;
            }

            if (IdentityFile.TryRead(disk, folder) is not { } stored || stored.Number != storageId)
                return null;
            last = new LastCount(state, TimeProvider.System.GetTimestamp());
            wakeups.Written(folder);
            return IdentityFile.CountBoot(disk, folder, stored);
        }
    }

    // Lists the changed directories before the drive sleeps, so that a later status does not have to.
    private void Survey(uint storageId, OpenDisk open)
    {
        try
        {
            _ = new DirectorySurvey(disk).OfDisk(storageId, open.Folder, open.Store.Stats());
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The disk must still be registered.
        }
    }

    private sealed record DiskState(OpenDisk Open, ulong Commits, long Shards, ulong? Changes, string Device);

    private sealed record LastCount(DiskState State, long At);
}
