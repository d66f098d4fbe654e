using Microsoft.Extensions.Logging;
using Predastore.Actors.Client;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Nodes;

/// <summary>Joins the cluster, opens the disks, and then runs the background jobs of a node until it stops.</summary>
internal sealed class NodeRun(
    ClusterNode node, ClusterNodeSettings settings, IDisk disk, ObjectLayer objects, NodeReplica? replica, RemoteMetadata others,
    NodeReadiness readiness, NodePeers peers, ILogger log)
{
    /// <param name="jobs">Creates the jobs of the other parts, once the node has joined.</param>
    /// <param name="ended">Gets the reason why the node cannot continue.</param>
    /// <param name="cancel">Ends when the node stops.</param>
    public async Task RunAsync(Func<Job[]> jobs, TaskCompletionSource ended, CancellationToken cancel)
    {
        List<Task> loops = [];
        try
        {
            ReplicaRepair? repair = WatchReplica(ended, cancel);
            if (repair is not null)
                loops.Add(node.Jobs.RunAsync(repair.Job, cancel));
            var rollbacks = new RollbackGuard(
                settings, disk, objects.Cluster, () => readiness.Joined || replica is { WasRolledBack: true }, log);
            var registrar = new Registrar(settings, disk, objects, others, rollbacks, log);
            Guid clusterId = await new NodeJoin(settings, registrar, node.Masters, log).RunAsync(replica?.Raft, cancel)
                .ConfigureAwait(false);
            if (repair is not null)
                await repair.SettleAsync(cancel).ConfigureAwait(false);
            if (replica is { MadeClusterNow: true } || readiness.LacksLevel)
                loops.Add(node.Jobs.RunAsync(node.Levels.RaiseNewCluster(), cancel));
            else if (settings.System.Trust is null && node.Store.FeatureLevel < Feature.MetadataOnDisks)
                Log.UpgradeUnfinished(log);
            await node.Disks.OpenAsync(clusterId, registrar).ConfigureAwait(false);
            for (int attempt = 0; objects.Cluster.Current is null; attempt++)
                await Task.Delay(StartupPolling.Pause(attempt, Registrar.Pause), cancel).ConfigureAwait(false);
            readiness.Joined = true;
            Log.Joined(log, node.Node);
            if (replica is not null)
                loops.Add(node.Jobs.RunAsync(replica.Scrub.JobsOf(objects.Maintenance, log), cancel));
            var counts = new BootCounts(
                disk, node.Disks, node.Wakeups, registrar, objects, node.TimeOf("predastore.count-interval"),
                node.TimeOf("predastore.idle-count-interval"), log);
            node.Disks.RunForEach(id => [counts.OfDisk(id), rollbacks.JobOf(id, node.Disks.FolderOf)]);
            Job[] counting = replica is null ? [] : [counts.OfReplica(replica.Raft)];
            loops.Add(node.Jobs.RunAsync([.. counting, .. jobs()], cancel));
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            ended.TrySetResult();
        }
        catch (Exception error)
        {
            Log.NotJoined(log, node.Node, error.Message);
            ended.TrySetException(error as NodeRefusedException ?? new NodeRefusedException(error.Message, error));
        }

        await Task.WhenAll(loops).ConfigureAwait(false);
    }

    private ReplicaRepair? WatchReplica(TaskCompletionSource ended, CancellationToken cancel)
    {
        _ = replica?.Raft.Refused.ContinueWith(
            refused => (settings.RepairsReplica && replica.Raft.Group.Fault is not null)
                || ended.TrySetException(new NodeRefusedException(refused.Result)),
            cancel, TaskContinuationOptions.OnlyOnRanToCompletion, TaskScheduler.Default);
        if (replica is null || settings.Repair is null)
            return null;
        return new ReplicaRepair(settings, replica, objects.Cluster, peers.SendAsync, TimeProvider.System, log)
        {
            End = refused => ended.TrySetException(refused),
            OpenDirectories = () => readiness.Joined
                ? node.Disks.Ids.Select(node.Disks.FolderOf).Append(settings.NodeFolder).OfType<string>()
                : null,
        };
    }
}
