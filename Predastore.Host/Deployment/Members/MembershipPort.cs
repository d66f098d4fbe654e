using Predastore.Actors.Nodes;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Joining;
using Predastore.Host.Deployment.Keys;

namespace Predastore.Host.Deployment.Members;

/// <summary>Responds to applicants and to other members during one run of a node.</summary>
internal sealed class MembershipPort(LocalMember member, MemberRun run, PeerContacts contacts, TimeProvider time)
    : IPeerService
{
    private readonly Admissions _admissions = new(member, run.Root, time);
    private volatile ClusterNode? _node;
    private PeerListener? _listener;

    public ClusterAuthority Authority => member.Authority;

    public MemberGossip Gossip => new(member, run, () => _node);

    public MemberActions Actions => new(member, run, _node!, Gossip);

    /// <exception cref="StartupException">The port cannot be bound.</exception>
    public async Task OpenAsync(CancellationToken cancel) => _listener ??=
        await PeerListener.StartAsync(run.Location.Contact with { Host = run.Plan.ControlBind.Host }, this, cancel);

    public ValueTask CloseAsync() => _listener?.DisposeAsync() ?? ValueTask.CompletedTask;

    /// <summary>Until the node has started, the port only exchanges definitions and admits founders.</summary>
    public void Attach(ClusterNode node) => _node = node;

    public (Scram? Credential, string Refusal) CredentialOf(string user) => user switch
    {
        _ when !member.Definition.HasMembershipPorts => (null, "it does not accept joins yet; run 's3d token' on it"),
        Scram.MemberUser => (member.Credential, ""),
        Scram.RootUser when !member.Definition.IsForming => (null, Admissions.Formed),
        _ when JoinToken.OfId(user, member.Authority, member.Definition.Id) is { } token => (token.Credential(), ""),
        _ => contacts.CredentialOf(user),
    };

    public async Task<PeerResponse> RespondAsync(string user, PeerRequest request, CancellationToken cancel)
    {
        if (user != Scram.MemberUser)
            return request.Applicant is { } applicant
                ? await _admissions.AdmitAsync(user, applicant, _node, cancel)
                : new PeerResponse("the request names no host");
        if (_node is not null && request is { Keys: not null } or { AsksSettings: true })
            return Actions.Respond(request);
        return new PeerResponse(Report: Gossip.Respond(request.Definition));
    }
}
