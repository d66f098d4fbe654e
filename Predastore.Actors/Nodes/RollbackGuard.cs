using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Client;
using Predastore.Actors.Hosting;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Maintenance.Wire;
using Predastore.Actors.Metadata;
using Predastore.Actors.Raft.Repair;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Nodes;

/// <summary>
/// Keeps the <see cref="DiskCheckpoints"/> of a node, and acts on them. A node does not start with metadata that is older than
/// one of its disks. If it serves already, or the evidence is weak, the metadata is marked as rolled back instead. Thread-safe.
/// </summary>
/// <param name="settings">Of the node.</param>
/// <param name="disk">Its files.</param>
/// <param name="cluster">Its view of the cluster.</param>
/// <param name="hasStarted">True once the node serves, or if its disks may have served a rolled-back replica.</param>
/// <param name="log">Hears of a rollback.</param>
internal sealed partial class RollbackGuard(
    ClusterNodeSettings settings, IDisk disk, ClusterViewHolder cluster, Func<bool> hasStarted, ILogger log)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    // Metadata from before an upgrade has a lower feature level than the checkpoints. Stale ones would raise false alarms.
    private volatile bool _foundCheckpoint;

    /// <summary>False in the simulation, which has only one thread.</summary>
    public bool UsesDiskThreads { get; init; } = true;

    /// <summary>Compares a disk with the metadata, and then registers it.</summary>
    /// <exception cref="NodeRefusedException">The cluster refuses the disk, or the metadata is older than the disk.</exception>
    public async Task AdmitAsync(
        Registrar registrar, DiskIdentity identity, string directory, Func<Task<StorageRow>> register, CancellationToken cancel)
    {
        DiskCheckpoint seen = await OnDiskAsync(directory, FileIn(directory).Read).ConfigureAwait(false);
        QueryResult metadata = await registrar.ReadClusterAsync(cancel).ConfigureAwait(false);
        MetadataAge age = DiskCheckpoints.Compare(seen, identity, metadata);
        if (age == MetadataAge.Older && !settings.AcceptsOlderMetadata && !hasStarted())
            throw new NodeRefusedException(Refusal(directory, seen)) { IsAboutMetadata = true };
        if (age != MetadataAge.Current)
        {
            string reason = $"disk {identity.Number} has seen changes that the metadata lacks";
            LogRollback(log, reason);
            uint level = metadata.Cluster.FeatureLevel;
            foreach (Command command in SafetyHolds.AfterRollback(reason, level, metadata.Counters.Origin))
                await registrar.RegisterAsync(command, "the report of older metadata", cancel).ConfigureAwait(false);
            metadata = await registrar.ReadClusterAsync(cancel).ConfigureAwait(false);
        }
        else if (DiskCheckpoints.MissedRelease(seen, metadata) && metadata.Cluster.FeatureLevel >= Feature.JobCursors)
        {
            Command hold = SafetyHolds.Place(SafetyHolds.ShardsName, $"disk {identity.Number} was last used with other metadata");
            await registrar.RegisterAsync(hold, "the hold on unknown shards", cancel).ConfigureAwait(false);
        }

        // Jobs must see the holds before the disk opens, also if another node has placed them a moment ago.
        if (metadata.Holds is { PausesJobs: true })
            cluster.Current = ClusterView.From(metadata, cluster.Current);

        StorageRow row = await register().ConfigureAwait(false);
        if (seen.Origin != 0)
            _foundCheckpoint = true;
        if (WritesAt(metadata.Cluster.FeatureLevel))
        {
            DiskCheckpoint now = DiskCheckpoints.Of(metadata.Cluster.RestoredMs, metadata.Counters, row, metadata.Sessions);
            await OnDiskAsync(directory, () => TryWrite(directory, now)).ConfigureAwait(false);
        }
    }

    /// <summary>Advances the checkpoint of one disk, so that a disk that hangs delays no other.</summary>
    /// <param name="id">The disk.</param>
    /// <param name="directoryOf">Where a disk is; null while it is not open.</param>
    public Job JobOf(uint id, Func<uint, string?> directoryOf)
    {
        DiskCheckpoint? written = null;
        ByteString? writtenTo = null;
        return new Job($"checkpoint of storage {id}", JobEffects.None, Interval, async round =>
        {
            if (cluster.Current is not { } view || !WritesAt(view.FeatureLevel)
                || !view.Storages.TryGetValue(id, out StorageRow? row) || directoryOf(id) is not { } directory)
                return;
            DiskCheckpoint next = DiskCheckpoints.Of(view.RestoredMs, view.Counters, row, view.Sessions);
            if ((written is null || writtenTo != row.DiskUuid || DiskCheckpoints.Advances(written, next))
                && await OnDiskAsync(directory, () => TryAdvance(directory, row, next)).WaitAsync(round.Cancel)
                    .ConfigureAwait(false))
                (written, writtenTo) = (next, row.DiskUuid);
        });
    }

    [LoggerMessage(
        Level = LogLevel.Warning, Message = "The metadata may be an older copy: {Reason}. Run 's3d admin recovery status'")]
    private static partial void LogRollback(ILogger log, string reason);

    private bool WritesAt(uint level) => level >= Feature.RollbackDetection || _foundCheckpoint;

    // Checkpoints and copies of the metadata begin at the same feature level.
    private string Refusal(string directory, DiskCheckpoint seen)
        => $"the metadata is an older copy: the disk {directory} records later changes. Nothing was deleted. "
            + "Put the newest metadata directory back"
            + (seen.Origin == 0 ? ". " : $", or {NodeReplica.AdviceOf(settings).Restore}. ")
            + (seen.Origin == 0 || settings.System.Trust is null ? "" : $"{RecoveryAdvice.OneNodeOnly}. ")
            + "To discard the later changes, start once with --accept-older-metadata";

    private Task<T> OnDiskAsync<T>(string directory, Func<T> call)
        => UsesDiskThreads ? DiskQueue.Of(directory).Call(call) : Task.FromResult(call());

    private CursorFile<DiskCheckpoint> FileIn(string directory) => new(disk, directory, DiskCheckpoints.FileName);

    private bool TryAdvance(string directory, StorageRow row, DiskCheckpoint next)
        => HasDisk(directory, row) && (!DiskCheckpoints.Advances(FileIn(directory).Read(), next) || TryWrite(directory, next));

    // The mount point of a disk that has vanished must stay empty. And a cached view may still have the row of a replaced disk,
    // whose higher boot count would make the next start refuse the metadata.
    private bool HasDisk(string directory, StorageRow row)
    {
        try
        {
            return IdentityFile.TryRead(disk, directory) is { } identity
                && row.DiskUuid == ByteString.CopyFrom(identity.DiskUuid.ToByteArray(bigEndian: true));
        }
        catch (IOException)
        {
            return false;
        }
    }

    private bool TryWrite(string directory, DiskCheckpoint checkpoint)
    {
        try
        {
            FileIn(directory).Write(checkpoint);
            return true;
        }
        catch (IOException)
        {
            // An older checkpoint raises no false alarm, and a full or failing disk is reported elsewhere.
            return false;
        }
    }
}
