using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Deployment.Members;

namespace Predastore.Host.Deployment.Joining;

/// <summary>
/// The job with which a node with a cluster file lets hosts join. Until the operator has asked for a token on some node, it opens
/// no port, and trusts only the CA of its file.
/// </summary>
internal sealed class JoinOffer(
    LocalMember member, MemberRun run, MemberNode node, Func<CancellationToken, Task> listen, TimeProvider time)
{
    private (IReadOnlyList<ClusterAuthority> Authorities, DateTime Day)? _trusted;

    public Job Job => new("admission of hosts without a cluster file", JobEffects.None, run.Pause, RoundAsync)
    {
        FirstPause = TimeSpan.Zero,
        Tolerates = error => error is StoreException,
    };

    private JoinTerms Terms => field ??= JoinTerms.Of(member.File!.Written);

    private async Task RoundAsync(JobRound round)
    {
        if (member.IsProvisional)
            return;
        string request = JoinRequest.PathIn(run.Options.NodeFolder);
        bool isAsked = File.Exists(request);
        if (!isAsked && !member.Definition.HasMembershipPorts)
            return;

        // A port that is taken must neither enable joins, nor shut out the hosts that have joined.
        Trust();
        await listen(round.Cancel);
        if (node.Node.IsReady && Offer(member.Definition) is var next
            && (next.ImportedCa, next.Import!.Joins) != (member.Definition.ImportedCa, member.Definition.Import!.Joins))
            await new DefinitionStore(node.Node.Store, member).ChangeAsync(Offer, round.Cancel);
        Trust();
        if (isAsked && member.Definition.HasMembershipPorts)
            File.Delete(request);
    }

    private void Trust()
    {
        if (!member.Definition.HasMembershipPorts)
            return;
        member.ReloadAuthorities();
        if (_trusted != (member.Authorities, time.GetUtcNow().Date))
            node.Trust!.AlsoTrust(member.OtherCas(time));
        _trusted = (member.Authorities, time.GetUtcNow().Date);
    }

    private ClusterDefinition Offer(ClusterDefinition known)
    {
        if (known.Import!.Joins is { } terms && terms.WriterIn(known) != member.Node)
            return known;
        return (member.File!.ReadCa() ?? known.ImportedCa) is { Length: > 0 } ca
            ? known with { ImportedCa = ca, Import = known.Import with { Joins = Terms } }
            : throw new StartupException($"{run.Options.Tls!.CaFile} is too large to share; keep only the cluster's CA in it");
    }
}
