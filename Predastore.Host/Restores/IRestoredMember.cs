using Predastore.Actors.Backups;
using Predastore.Host.Deployment.Definition;
using Predastore.Shards.Transport;

namespace Predastore.Host.Restores;

/// <summary>The membership of the node that a restore writes to.</summary>
internal interface IRestoredMember
{
    /// <summary>What it should know after the restore; null if it starts from its cluster file alone.</summary>
    MemberState? StateFor(BackupRows rows, bool isCurrent);

    void Save(MemberState? state);

    /// <summary>The certificate with which it asks the other nodes.</summary>
    /// <exception cref="Config.StartupException">A key or a certificate is missing.</exception>
    ClusterTrust LoadTrust(TimeProvider time);
}
