using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Deployment.Joining;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Deployment.Members;
using Predastore.Host.Files;

namespace Predastore.Host.Deployment.Server;

/// <summary>Makes the <see cref="LocalMember"/> of a start: its secrets, the newest definition, and its own location.</summary>
internal sealed class MemberOpening(ServerSettings settings, ClusterFlags flags, PreparedKeys keys, TimeProvider time)
{
    /// <exception cref="StartupException">The master key is wrong.</exception>
    public LocalMember Open(MemberState state, ServerInput input, bool isProvisional)
    {
        NodeFiles.CheckMasterKeys(keys.MasterFiles);
        byte[] masters = MemberKeys.Read(keys.MasterFiles);
        if (ClusterSecrets.Decrypt(state.Secrets, masters) is not { } secrets)
        {
            // Nobody else has the secrets of a single server. If its key is wrong, the node says so.
            if (state.Definition is not ({ IsAlone: true } or { Version: 0, Members.Count: 1 }))
                throw new StartupException(
                    $"{keys.MasterFiles[0]} is not the master key of this cluster; copy the key file of another host");
            secrets = ClusterSecrets.Create();
            state = state with { Secrets = secrets.Encrypt(masters), Serial = state.Serial + 1 };
        }

        return new(input, state, secrets, keys.MasterFiles) { IsProvisional = isProvisional };
    }

    /// <summary>Learns what has changed from the other hosts, and tells them where this one runs.</summary>
    /// <exception cref="StartupException">This node was removed, or already runs elsewhere.</exception>
    public async Task<MemberLocation> AnnounceAsync(LocalMember member, HostStorage storage, CancellationToken cancel)
    {
        string host = member.Definition.IsAlone ? member.Self.Location.Host : await FindHostAsync(member, cancel);
        MemberLocation before = member.Self.Location, location = storage.Locate(member.Self) with
        {
            Host = host,
            Ports = flags.Ports.Apply(before.Ports, settings),
            Revision = time.GetUtcNow().ToUnixTimeMilliseconds(),
        };
        member.Change(state => state with
        {
            Definition = state.Definition.Relocate(state.Node, location),
            IsJoining = state.IsJoining || host != before.Host || storage.NeedsNewReplica(state),
        });
        member.Save();
        if ((host, location.Ports) != (before.Host, before.Ports))
            await GossipAsync(member, flags.Contacts, cancel);
        return location;
    }

    // Sends the definition to the members and to more hosts, and merges theirs. This needs no quorum.
    private static async Task<MemberReport[]> GossipAsync(
        LocalMember member, IEnumerable<HostPort> more, CancellationToken cancel)
    {
        var client = new PeerClient(member.Credential);
        var request = new PeerRequest(Definition: member.Definition);
        return member.Learn(await Task.WhenAll(member.Peers.Union(more).Select(host => client.AskAsync(host, request, cancel))));
    }

    private async Task<string> FindHostAsync(LocalMember member, CancellationToken cancel)
    {
        HostPort before = member.Self.Location.Contact;
        MemberReport[] reports = await GossipAsync(member, [before, .. flags.Contacts], cancel);
        if (member.Self.Location.Contact != before)
            reports = await GossipAsync(member, [before = member.Self.Location.Contact], cancel);
        if (reports.Any(report => report.Node == member.Node))
            throw new StartupException(
                $"node {member.Node} is already running at {before.Host}; a new host needs empty directories");
        if (keys.Root is null && MemberReport.CommonRoot(reports) is { } root)
            member.Reencrypt(root, MemberKeys.Read(member.KeyFiles));

        var address = new OwnAddress(flags, settings.Address.Host);
        string host = await address.FindNamedAsync(cancel) ?? await address.FollowAsync(before.Host, member.Peers, cancel);
        if (member.Definition.At(host) is { } other && reports.Any(report => report.Node == other.Node))
            throw new StartupException($"{host} is the address of node {other.Node}; give this host its own --advertise");
        return host;
    }
}
