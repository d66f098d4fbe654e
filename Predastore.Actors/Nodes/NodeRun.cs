using Microsoft.Extensions.Logging;
using Predastore.Actors.Client;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Nodes;

/// <summary>Joins the cluster, opens the disks, and then runs the background jobs of a node until it stops.</summary>
internal sealed class NodeRun(
    ClusterNode node, ClusterNodeSettings settings, IDisk disk, ObjectLayer objects, NodeReplica? replica, RemoteMetadata others,
    NodeReadiness readiness, ILogger log)
{
    /// <param name="jobs">Creates the jobs of the other parts, once the node has joined.</param>
    /// <param name="ended">Gets the reason why the node cannot continue.</param>
    /// <param name="cancel">Ends when the node stops.</param>
    public async Task RunAsync(Func<Job[]> jobs, TaskCompletionSource ended, CancellationToken cancel)
    {
        List<Task> loops = [];
        try
        {
            // The replica may also be refused later, when peers start that know that it is outdated.
            _ = replica?.Raft.Refused.ContinueWith(
                refused => ended.TrySetException(new NodeRefusedException(refused.Result)),
                cancel, TaskContinuationOptions.OnlyOnRanToCompletion, TaskScheduler.Default);
            var rollbacks = new RollbackGuard(settings, disk, objects.Cluster, () => readiness.Joined, log);
            var registrar = new Registrar(settings, disk, objects, others, rollbacks, log);
            Guid clusterId = await new NodeJoin(settings, registrar, node.Masters, log).RunAsync(replica?.Raft, cancel)
                .ConfigureAwait(false);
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
            var counts = new BootCounts(disk, node.Disks, registrar, node.TimeOf("predastore.count-interval"), log);
            node.Disks.RunForEach(id => [counts.OfDisk(id), rollbacks.JobOf(id, node.Disks.FolderOf)]);
            IEnumerable<Job> counting = counts.Jobs(replica?.Raft, refused => ended.TrySetException(refused));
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
}
