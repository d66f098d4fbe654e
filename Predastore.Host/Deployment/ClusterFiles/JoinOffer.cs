using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Joining;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Deployment.Members;
using Predastore.Host.Plans;

namespace Predastore.Host.Deployment.ClusterFiles;

/// <summary>
/// The job with which a node with a cluster file lets hosts join. Until the operator has asked for a token on some node, it opens
/// no port, and trusts only the CA of its file.
/// </summary>
internal sealed class JoinOffer(Membership membership, FileInput input, MemberNode node)
{
    private readonly LocalMember _member = membership.Member;
    private (IReadOnlyList<ClusterAuthority> Authorities, DateTime Day)? _trusted;

    public Job Job => new("admission of hosts without a cluster file", JobEffects.None, membership.Run.Pause, RoundAsync)
    {
        FirstPause = TimeSpan.Zero,
        Tolerates = error => error is StoreException,
    };

    private JoinTerms Terms => field ??= input.Terms();

    private async Task RoundAsync(JobRound round)
    {
        if (_member.IsProvisional)
            return;
        string request = JoinRequest.PathIn(input.Written.Self.Folder);
        bool isAsked = File.Exists(request);
        if (!isAsked && !_member.Definition.HasMembershipPorts)
            return;

        // A port that is taken must neither enable joins, nor shut out the hosts that have joined.
        Trust();
        await membership.Port.OpenAsync(round.Cancel);
        if (node.Node.IsReady && Offer(_member.Definition) is var next
            && (next.ImportedCa, next.Import!.Joins) != (_member.Definition.ImportedCa, _member.Definition.Import!.Joins))
            await new DefinitionStore(node.Node.Store, _member).ChangeAsync(Offer, round.Cancel);
        Trust();
        if (isAsked && _member.Definition.HasMembershipPorts)
            File.Delete(request);
    }

    private void Trust()
    {
        if (!_member.Definition.HasMembershipPorts)
            return;
        _member.ReloadAuthorities();
        if (_trusted != (_member.Authorities, membership.Time.GetUtcNow().Date))
            node.Trust!.AlsoTrust(input.OtherCas(_member, membership.Time));
        _trusted = (_member.Authorities, membership.Time.GetUtcNow().Date);
    }

    private ClusterDefinition Offer(ClusterDefinition known)
    {
        if (known.Import!.Joins is { } terms && terms.WriterIn(known) != _member.Node)
            return known;
        return (input.ReadCa() ?? known.ImportedCa) is { Length: > 0 } ca
            ? known with { ImportedCa = ca, Import = known.Import with { Joins = Terms } }
            : throw new StartupException(
                $"{input.Written.Self.Tls!.CaFile} is too large to share; keep only the cluster's CA in it");
    }
}
