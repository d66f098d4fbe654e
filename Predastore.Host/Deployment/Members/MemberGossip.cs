using System.Text.Json;
using Predastore.Actors.Nodes;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Joining;
using Predastore.Shards.Disk;

namespace Predastore.Host.Deployment.Members;

/// <summary>
/// Exchanges definitions with the other members of a running node. Nodes with a cluster file use the data port among each other,
/// because their membership ports are closed until the operator asks for joins.
/// </summary>
internal sealed class MemberGossip(LocalMember member, MemberRun run, Func<ClusterNode?> node)
{
    private static readonly DiskQueue Saves = new("member file", threadsMax: 16, TimeProvider.System);

    /// <summary>Merges another member's definition, and describes this member.</summary>
    public MemberReport Respond(ClusterDefinition? theirs)
    {
        // Saving the member file may hang with its drive, and the other member must not wait for that.
        Saves.AnswerOr(false, () =>
        {
            if (theirs is not null)
                member.Learn(theirs);
            return true;
        });
        bool isReady = node() is { IsReady: true, IsLeaving: false } && !run.Restart.IsCancellationRequested;
        RootKey? root = run.OwnsRoot && member.Definition.HasMembershipPorts ? run.Root : null;
        bool wantsRestart = run.RestartReason(member, node()?.Replica) is not null && node() is not { IsReplicaHung: true };
        return new MemberReport(member.Node, member.Definition, isReady, wantsRestart, root)
        { Accounts = root is null ? null : member.Input.Accounts };
    }

    public void ServeDataPort(IPeerService service) => node()!.Reports.ServeMembers(async (from, bytes, cancel) =>
    {
        PeerRequest request = JsonSerializer.Deserialize(bytes.Span, FormationJson.Default.PeerRequest)!;
        PeerResponse response = await service.RespondAsync(Scram.MemberUser, request, cancel);
        if (request.Definition?.Id == member.Definition.Id)
            Hear(from, true);

        // A node certificate does not prove the master key, so it gets no credentials.
        if (response.Report is { } report)
            response = response with { Report = report with { OwnRoot = null, Accounts = null } };
        return JsonSerializer.SerializeToUtf8Bytes(response, FormationJson.Default.PeerResponse);
    });

    /// <summary>Tells some members and more hosts the definition, and returns the reports of the other nodes.</summary>
    public async Task<MemberReport[]> ExchangeAsync(
        IEnumerable<ClusterMember> members, IEnumerable<HostPort> more, CancellationToken cancel)
    {
        var request = new PeerRequest(Definition: member.Definition);
        ClusterMember[] others = [.. members.Where(other => other.Node != member.Node)];
        PeerResponse[] responses = await Task.WhenAll(others.Select(other => AskAsync(other, request, cancel)).Concat(
            more.Except(others.Select(other => other.Location.Contact))
                .Select(host => new PeerClient(member.Credential).AskAsync(host, request, cancel))));
        return [.. member.Learn(responses).Where(report => report.Node != member.Node)];
    }

    /// <summary>A member that cannot be reached gives a response with a problem.</summary>
    public async Task<PeerResponse> AskAsync(ClusterMember other, PeerRequest request, CancellationToken cancel)
    {
        if (!member.Input.UsesDataPortFor(other))
            return await new PeerClient(member.Credential).AskAsync(other.Location.Contact, request, cancel);
        byte[] bytes = JsonSerializer.SerializeToUtf8Bytes(request, FormationJson.Default.PeerRequest);
        if (await node()!.Reports.AskMemberAsync(other.Node, bytes, cancel) is { } response)
            return JsonSerializer.Deserialize(response, FormationJson.Default.PeerResponse)!;

        // An empty machine may take its place, at the address in the file.
        if (!node()!.Topology.View.IsAlive(other.Node))
            Hear(other.Node, false);
        return new PeerResponse("it does not respond");
    }

    private void Hear(uint other, bool isHeard)
    {
        if (member.Input.Hear(other, isHeard))
            member.Publish();
    }
}
