using Microsoft.Extensions.Logging;
using Predastore.Actors.Events;
using Predastore.Actors.Hosting;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Nodes;
using Predastore.Host.Config;
using Predastore.Host.Events;
using Predastore.Host.Files;
using Predastore.Shards.Transport;

namespace Predastore.Host.Nodes;

/// <summary>The jobs that run from the opening of a node's gate until the node begins to stop. One line each.</summary>
internal static class NodeJobs
{
    public static IEnumerable<Job> Of(
        NodeOptions options, ClusterNode node, CurrentFile file, ClusterTrust trust, Func<bool> isReady, ILoggerFactory loggers)
    {
        ILogger log = loggers.CreateLogger<RunningNode>();
        yield return file.Job;
        yield return new CertificateWatch(options.Tls, trust, log, options.IsDevelopment).Job;
        yield return new MasterKeyWatch(options.MasterKeyFiles, node.Masters.Keys, log, options.IsDevelopment).Job;
        yield return new FileBuckets(options.Cluster.Buckets, node.Store, isReady, log).Job;

        // Only a node with a replica can lead.
        if (node.LeaderRows is not { } rows)
            yield break;
        yield return UsageCount.JobOf(rows);
        yield return new EventDispatcher(
            rows, TargetAccess.Opener(node.Masters.Keys), TimeProvider.System, loggers.CreateLogger<EventDispatcher>()).Job;
    }
}
