using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Actors.Nodes;
using Predastore.Host.Config;
using Predastore.Http.Admin;
using Predastore.Shards.Transport;

namespace Predastore.Host.Plans;

/// <summary>Connects a node with the definition of its cluster, whichever command has started it.</summary>
internal interface IMembership
{
    /// <summary>False until all hosts of a new cluster have arrived.</summary>
    bool IsFormed { get; }

    /// <summary>The names of the master keys of which an administrator has confirmed a copy.</summary>
    IReadOnlyList<string> SavedKeys { get; }

    /// <summary>What the recovery passphrase gives, in Base64; null for none.</summary>
    string? RecoveryKey { get; }

    /// <summary>True if the current master key is saved, or new backups hold it under a passphrase.</summary>
    bool CanRestoreBackups { get; }

    /// <summary>True if the definition gives this node a voter.</summary>
    bool ShouldVote { get; }

    /// <summary>The CAs that the node trusts besides that of its own certificate, as PEM; null for none.</summary>
    string? OtherCas { get; }

    /// <summary>Null until the feature level lets the metadata hold the definition.</summary>
    IDefinedCluster? Defined { get; }

    /// <summary>Issues a node certificate; null for a single server.</summary>
    ClusterTrust? IssueCertificate();

    /// <summary>Called once, before the node accepts requests. It returns the jobs that the node must run.</summary>
    IReadOnlyList<Job> Attach(MemberNode node);

    /// <summary>Stops the node gracefully, plans its start again, and starts it in the same process.</summary>
    Task RestartAsync(string reason);

    /// <summary>The backup schedule that is in force on this node now; null for none.</summary>
    BackupTable? Backup { get; }

    /// <summary>The admin actions for the shared settings and the key files.</summary>
    IEnumerable<AdminAction> Actions { get; }
}

/// <summary>A running node, as its <see cref="IMembership"/> uses it.</summary>
/// <param name="Node">The node.</param>
/// <param name="Trust">Its certificates; null for a single server.</param>
/// <param name="Apply">Gives it a new list of hosts.</param>
/// <param name="JoinAsync">True once its replica and its disks are part of the cluster.</param>
/// <param name="Log">Its log.</param>
internal sealed record MemberNode(
    ClusterNode Node, ClusterTrust? Trust, Action<ClusterMap> Apply, Func<CancellationToken, Task<bool>> JoinAsync,
    ILogger Log);
