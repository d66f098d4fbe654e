using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Deployment.Members;
using Predastore.Http.Admin;
using Predastore.Http.Migration.Volume;

namespace Predastore.Host.Deployment.Joining;

/// <summary>Admits authenticated hosts to a cluster. This is the only code that sends the master key anywhere.</summary>
internal sealed class Admissions(LocalMember member, RootKey root, TimeProvider time)
{
    public const string Formed = "the root password admits no host once a cluster has formed; "
        + "add --token with a token of 's3d token DIR' on a member host";

    /// <param name="user">The SCRAM user that the applicant has proved.</param>
    /// <param name="applicant">The host.</param>
    /// <param name="node">Null while this node starts.</param>
    /// <param name="cancel">Ends the request.</param>
    public async Task<PeerResponse> AdmitAsync(string user, Applicant applicant, ClusterNode? node, CancellationToken cancel)
    {
        try
        {
            if (applicant.Root is not null && !AdmissionRules.AreSame(applicant.Root, root))
                throw new StartupException(member.Input.Accounts is null
                    ? AdmissionRules.OtherRoot
                    : $"it has the access keys of its cluster file; unset {RootKey.User} and {RootKey.Password}");
            if (member.Definition.IsForming)
                return AdmitFounder(user, applicant);
            if (user == Scram.RootUser)
                throw new StartupException(Formed);

            // After a recovery, a node may have too few disks to be ready until it has admitted the replacement hosts.
            return node is { IsReady: true } or { HasJoined: true, Replica.Leader: not null }
                ? await AdmitLaterAsync(JoinToken.OfId(user, member.Authority, member.Definition.Id), applicant, node, cancel)
                : new PeerResponse("it is not ready; a majority of the hosts with a metadata replica must be running");
        }
        catch (Exception refusal) when (refusal is StartupException or AdminException)
        {
            return new PeerResponse(refusal.Message, IsFinal: true);
        }
        catch (StoreException error)
        {
            return new PeerResponse(error.Message);
        }
    }

    // There is no quorum yet. A node that has opened a disk cannot rule out that the others have finished the formation without
    // it, so it no longer trusts the root password alone.
    private PeerResponse AdmitFounder(string user, Applicant applicant)
    {
        if (user is not (Scram.SecretUser or Scram.RootUser) || applicant.DataOf is not null
            || AdmissionRules.MemberOf(member.Definition, applicant) is not { } founder)
            return new PeerResponse(
                $"it is still forming a cluster with {string.Join(' ', member.Peers.Select(peer => peer.Host))}");
        bool isKnown = founder.Enrollment == applicant.EnrollmentHash();
        if (user == Scram.RootUser && !isKnown && member.Input.HasData)
            throw new StartupException(
                $"this host was wiped during the formation; set {PeerContacts.SecretVariable} on all hosts");
        return Welcome(
            new MemberState(founder.Node, member.Definition) { ReplacesDisks = !isKnown }, applicant, maySplitKey: true);
    }

    private async Task<PeerResponse> AdmitLaterAsync(
        JoinToken? token, Applicant applicant, ClusterNode node, CancellationToken cancel)
    {
        var store = new DefinitionStore(node.Store, member);
        await store.RefreshAsync(cancel);
        if (await VolumeImport.BlocksJoinsAsync(node.Store, cancel))
            throw new StartupException(
                "it is still importing a MinIO volume; join once 's3d admin migrate status' shows the end");
        bool needsLevel = applicant is not { Ports: null, MetadataDirectory: null, Layouts: null };
        if (needsLevel && node.Levels.IsRaising)
            return new PeerResponse("it is a new cluster, and admits this host once all of its first hosts are running");
        QueryResult rows = await node.Reports.ClusterRowsAsync(cancel);
        if (needsLevel && rows.Cluster.FeatureLevel < Feature.OneDefinition)
            throw new StartupException("--metadata-dir, --index-dir, --zone, --weight and other peer ports need feature level "
                + $"{Feature.OneDefinition}; run 's3d admin upgrade finish' first");
        if (applicant.DataOf is { } other && other != node.Reports.LastSeen?.ClusterId)
            throw new StartupException("the directories hold another store, which was not touched; specify empty directories");
        if (AdmissionRules.MemberOf(member.Definition, applicant) is { } old
            && await node.Reports.OfAsync(old.Node, cancel) is not null)
            throw new StartupException($"node {old.Node} is running at {old.Location.Host}; give this host its own --advertise");

        ClusterDefinition definition;
        using (ChangeScope.Begin(_ => new AuditRow
        {
            Who = token?.Id ?? PeerContacts.SecretVariable,
            From = applicant.Host,
            Action = "join cluster",
            Target = applicant.Host,
        }))
        {
            definition = await store.ChangeAsync(
                known => AdmissionRules.Admit(known, applicant, token, time.GetUtcNow()), cancel);
        }

        // While another host is down or healing, these disks may be the last copy. Then the operator must give them up.
        uint number = AdmissionRules.MemberOf(definition, applicant)!.Node;
        IReadOnlyDictionary<uint, NodeReport> reports = await node.Reports.AllAsync(cancel);
        bool areOthersWhole = rows.Storages.Where(disk => disk.Node != number && disk.State != StorageState.StorageRemoved)
            .All(disk => disk.State != StorageState.StorageHealing && reports.ContainsKey(disk.Node));
        bool isAdditional = rows.Storages.All(disk => disk.Node != number);
        return Welcome(
            new MemberState(number, definition)
            {
                IsAdditional = isAdditional,
                ReplacesDisks = !isAdditional && applicant.DataOf is null && areOthersWhole,
            },
            applicant, maySplitKey: node.Levels.IsRaising || rows.Cluster.FeatureLevel >= Feature.SplitKeys);
    }

    private PeerResponse Welcome(MemberState state, Applicant applicant, bool maySplitKey)
    {
        state = state with { MasterKey = member.Authority.KeyId };
        byte[] keys = MemberKeys.Read(member.KeyFiles);
        ClusterSecrets secrets = member.Secrets with
        {
            Root = applicant.Root is null ? root : null,
            Accounts = member.Input.Accounts ?? member.Secrets.Accounts,
        };
        return ClusterSecrets.Decrypt(member.State.Secrets, keys) is null
            ? new PeerResponse("its master key file is missing or damaged; restore that file")
            : new PeerResponse(Welcome: new Welcome(state, secrets, keys) { MaySplitKey = maySplitKey });
    }
}
