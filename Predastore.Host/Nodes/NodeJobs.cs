using Microsoft.Extensions.Logging;
using Predastore.Actors.Events;
using Predastore.Actors.Hosting;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Migration;
using Predastore.Actors.Nodes;
using Predastore.Host.Config;
using Predastore.Host.Events;
using Predastore.Host.Files;
using Predastore.Http.Replication;
using Predastore.Shards.Transport;

namespace Predastore.Host.Nodes;

/// <summary>The jobs that run from the opening of a node's gate until the node begins to stop. One line each.</summary>
internal static class NodeJobs
{
    public static IEnumerable<Job> Of(
        NodeOptions options, ClusterNode node, ClusterTrust? trust, MigrationService mover,
        ReplicationService links, ILoggerFactory loggers)
    {
        ILogger log = loggers.CreateLogger<RunningNode>();
        if (options.Tls is { } tls && trust is not null)
            yield return new CertificateWatch(tls, trust, log, options.IsDevelopment).Job;

        var keys = new MasterKeyWatch(options.MasterKeyFiles, node.Masters.Keys, log, options.IsDevelopment);
        node.Reports.AddWarnings(keys.Warnings);
        yield return keys.Job;
        if (options.StoreJob is { } storeJob)
            yield return storeJob(node);

        // Only a node with a replica can lead.
        if (node.LeaderRows is not { } rows)
            yield break;
        yield return RowCounts.OfUsage(rows);
        yield return RowCounts.OfShapes(rows);
        yield return new EventDispatcher(
            rows, TargetAccess.Opener(node.Masters.Keys), TimeProvider.System, loggers.CreateLogger<EventDispatcher>()).Job;
        foreach (Job job in mover.Jobs)
            yield return job;
        yield return links.Sender.Job;
    }
}
