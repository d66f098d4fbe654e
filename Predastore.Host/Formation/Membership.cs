using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Host.Config;
using Predastore.Http.Admin;
using Predastore.Http.Admin.SharedSettings;
using Predastore.Shards.Crypto;
using Predastore.Shards.Transport;

namespace Predastore.Host.Formation;

/// <summary>Connects one run of a node with its membership port and its admin actions.</summary>
internal sealed class Membership(LocalMember member, MemberRun run, ClusterFlags flags, TimeProvider time)
    : IMembership, IPeerService
{
    private readonly Admissions _admissions = new(member, run.Root, time);
    private volatile MemberNode? _node;

    public bool IsFormed => member.Definition.Members.Count == 1 || (!_admissions.IsForming && Store.IsAvailable);

    public ClusterAuthority Authority => member.Authority;

    private DefinitionStore Store => new(_node!.Node.Store, member);

    public byte[] ExportClusterFile() => GeneratedClusterFile.TextOf(member.State, member.Authority);

    public ClusterTrust IssueCertificate() => ClusterAuthority.Issue(member.Node, member.Authorities, time);

    public IReadOnlyList<Job> Attach(MemberNode node)
    {
        _node = node;
        member.Changed += Apply;
        Apply(member.Definition);
        var upkeep = new MemberUpkeep(member, run, node, flags, time);
        node.Node.Reports.AddWarnings(upkeep.Warnings);

        // The nodes that created the cluster raise its level, but all of them may have crashed before that.
        Job[] raise = _admissions.IsForming
            ? [node.Node.Levels.RaiseNewCluster() with { Name = "completion of the formation" }]
            : [];
        return [.. upkeep.Jobs, new SelfAddition(member, node).Job, .. raise];

        void Apply(ClusterDefinition definition)
        {
            if (definition.Find(member.Node) is not null)
                node.Apply(GeneratedClusterFile.WithMembers(run.Options.Cluster, definition));
        }
    }

    public Task RestartAsync(string reason)
    {
        MemberUpkeep.LogRestart(_node!.Log, reason);
        return run.Restart.CancelAsync();
    }

    public async Task ForgetAsync(uint node, CancellationToken cancel)
    {
        HostPort[] removed = [.. member.Definition.Members.Where(one => one.Node == node).Select(one => one.Location.Contact)];
        await Store.ChangeAsync(known => known.Remove(node), cancel);
        await member.GossipAsync(removed, cancel);
    }

    public async Task<SettingsDocument> ShowSettingsAsync(CancellationToken cancel)
    {
        await Store.RefreshAsync(cancel);
        return DocumentOf(member.Definition);
    }

    public async Task<SettingsDocument> SetSettingsAsync(SettingsChange change, CancellationToken cancel)
    {
        ClusterDefinition changed = await Store.ChangeAsync(known => known with { Settings = Apply(known) }, cancel);
        await member.GossipAsync([], cancel);
        return DocumentOf(changed);

        SharedSettings Apply(ClusterDefinition known)
        {
            SharedSettings next = known.Settings.Apply(change, member.Authority, known.Region);
            return next.Parse(known.Region).S3.DiskReserve is null || _node!.Node.Store.FeatureLevel >= Feature.DiskReserve
                ? next
                : throw new AdminException(AdminFault.Refused, $"disk_reserve needs feature level {Feature.DiskReserve}. Run "
                    + "'s3d admin upgrade finish' first, or set S3D_DISK_RESERVE on the upgraded hosts.");
        }
    }

    public async Task<SavedKeys> ConfirmSavedAsync(SavedKeys keys, CancellationToken cancel)
    {
        MasterKeys masters = _node!.Node.Masters.Keys;
        if (masters.Needed.Append(masters.Current.Id).Select(MasterKey.NameOf).Except(keys.Keys).FirstOrDefault() is { } missing)
            throw new AdminException(
                AdminFault.Refused, $"The copy lacks master key {missing}. Copy the key file of a host again.");
        string[] saved = [.. masters.All.Select(key => MasterKey.NameOf(key.Id)).Intersect(keys.Keys)];
        return new SavedKeys((await Store.ChangeAsync(known => known with { SavedKeys = saved }, cancel)).SavedKeys);
    }

    public (Scram? Credential, string Refusal) CredentialOf(string user) => user switch
    {
        Scram.MemberUser => (member.Credential, ""),
        Scram.RootUser when !_admissions.IsForming => (null, Admissions.Formed),
        _ when JoinToken.OfId(user, member.Authority, member.Definition.Id) is { } token => (token.Credential(), ""),
        _ => flags.CredentialOf(user),
    };

    public async Task<PeerResponse> RespondAsync(string user, PeerRequest request, CancellationToken cancel)
    {
        if (user != Scram.MemberUser)
            return request.Applicant is { } applicant
                ? await _admissions.AdmitAsync(user, applicant, _node?.Node, cancel)
                : new PeerResponse("the request names no host");
        if (request.Definition is { } theirs)
            member.Redefine(known => known.Merge(theirs));
        bool isReady = _node?.Node is { IsReady: true, IsLeaving: false } && !run.Restart.IsCancellationRequested;
        return new PeerResponse(Report: new MemberReport(
            member.Node, member.Definition, isReady, run.RestartReason(member) is not null, run.OwnsRoot ? run.Root : null));
    }

    private static SettingsDocument DocumentOf(ClusterDefinition definition)
        => new(definition.Settings.Toml, definition.Settings.Revision);
}
