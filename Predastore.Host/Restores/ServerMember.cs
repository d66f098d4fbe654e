using Predastore.Actors.Backups;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Deployment.Server;
using Predastore.Shards.Transport;

namespace Predastore.Host.Restores;

/// <summary>A restored host of <c>s3d server</c>.</summary>
/// <param name="known">Its member file, or that of a backup.</param>
/// <param name="directories">Those that get the member file, its home first.</param>
/// <param name="keyFiles">The master key files that the operator has named.</param>
internal sealed class ServerMember(MemberState known, IReadOnlyList<string> directories, IEnumerable<string> keyFiles)
    : IRestoredMember
{
    public MemberState StateFor(BackupRows rows, bool isCurrent) => known;

    public void Save(MemberState? state)
        => new MemberDirectories(directories).Create(state! with { Serial = state.Serial + 1, ConfirmedHome = directories[0] });

    public ClusterTrust LoadTrust(TimeProvider time)
    {
        byte[] keys = MemberKeys.Read([.. keyFiles, .. directories.Select(StoreKeys.MasterFileOf)]);
        ClusterSecrets secrets = ClusterSecrets.Decrypt(known.Secrets, keys) ?? throw new StartupException(
            "the master key of this cluster is missing; specify it with --encryption-key-file", ExitCode.Usage);
        ClusterTrust trust = ClusterAuthority.Issue(known.Node, ClusterAuthority.AllOf(known, secrets, keys), time);
        trust.AlsoTrust(ServerInput.ImportedCaOf(known.Definition));
        return trust;
    }
}
