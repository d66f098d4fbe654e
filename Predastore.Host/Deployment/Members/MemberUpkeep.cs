using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Problems;
using Predastore.Actors.Raft.Core;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Joining;
using Predastore.Host.Plans;
using Predastore.Http.Admin;
using Predastore.Shards.Crypto;

namespace Predastore.Host.Deployment.Members;

/// <summary>The jobs that keep a member in touch with the others, and restart it when that is needed.</summary>
internal sealed class MemberUpkeep(
    LocalMember member, MemberRun run, MemberNode node, MemberGossip gossip, PeerContacts contacts,
    Func<string, Task> restartAsync, TimeProvider time)
{
    private static readonly TimeSpan RootPause = TimeSpan.FromSeconds(30);

    private readonly RestartTurn _turn = new(member.Node, time);
    private long _gossiped = time.GetTimestamp();
    private ulong _gossipedVersion;

    public IEnumerable<Job> Jobs()
    {
        yield return new(run.Plan.OpensPeerPorts ? "watch of the other hosts" : "watch of the settings", JobEffects.None,
            run.Pause, WatchAsync);
        yield return new("joining the cluster", JobEffects.None, TimeSpan.FromMilliseconds(500), JoinAsync)
        {
            Tolerates = error => error is StoreException or AdminException,
        };
    }

    private string? RestartReason => run.RestartReason(member, node.Node.Replica);

    private bool Leads => node.Node.Replica?.Role == RaftRole.Leader;

    public IEnumerable<Problem> Problems()
    {
        foreach (string warning in member.Input.Warnings(member))
            yield return Pending(warning);

        // Before its feature level, the metadata cannot record a confirmation.
        if (Leads && node.Node.Store.FeatureLevel >= member.Definition.StoredFromLevel && member.Definition.AsksToSave(
            MasterKey.NameOf(node.Node.Masters.Keys.Current.Id), run.Applied(member.Definition).Backup is not null))
            yield return ProblemKinds.KeyNotSaved.Of("master key", KeyAdvice.NotSaved);
        if (run.Applied(member.Definition).Warning is { } ignored)
            yield return ProblemKinds.SettingsWrong.OfThisNode(ignored);
        if (RestartReason is { } reason)
        {
            yield return Pending($"it restarts to apply {reason} once " + (node.Node.IsReplicaHung
                ? "its metadata drive responds; or reboot the host"
                : "all hosts are ready and no disk is healing; or restart it yourself"));
        }
        else if (run.Rejected is { } rejected && rejected.Revision == member.Definition.Settings.Revision)
        {
            yield return ProblemKinds.SettingsWrong.OfThisNode(
                $"it runs with the previous settings, because it cannot start with the new ones: {rejected.Reason}");
        }

        if (member.State.IsJoining)
            yield return Pending("it is still joining the cluster, which needs no command; 's3d status --verbose' shows the job");

        static Problem Pending(string message) => ProblemKinds.ChangePending.OfThisNode(message);
    }

    private async Task JoinAsync(JobRound round)
    {
        if (member.State.IsJoining && node.Node.IsReady && await node.JoinAsync(round.Cancel))
            member.Change(state => state with { IsJoining = false, IsAdditional = false, ReplacesDisks = false });
        round.IsLast = !member.State.IsJoining;
    }

    private async Task WatchAsync(JobRound round)
    {
        // Where every host has a cluster file, the operator or Helm stops a removed node.
        if (member is { IsProvisional: true } or { Definition.HasMembershipPorts: false, IsRemoved: true })
            return;
        if (member.IsRemoved)
            await restartAsync("its removal from the cluster");
        else if (await member.Input.FindNewAddressAsync(member, round.Cancel) is { } host)
            await restartAsync($"its new address {host}");
        else if (!node.Node.IsReady || RestartReason is not null || member.Definition.Version != _gossipedVersion
            || time.GetElapsedTime(_gossiped) > RootPause)
            await GossipAsync(round.Cancel);
        else if (member.Definition.Members.Any(IsAbsent))
            await gossip.ExchangeAsync(member.Definition.Members.Where(IsAbsent), [], round.Cancel);

        // It may be running with an old definition, and refuse this node.
        bool IsAbsent(ClusterMember other) => !node.Node.Topology.View.IsAlive(other.Node);
    }

    private async Task GossipAsync(CancellationToken cancel)
    {
        // Decided first, so that the others have heard of the same change when they respond.
        string? reason = RestartReason;
        _gossipedVersion = member.Definition.Version;
        MemberReport[] others = await gossip.ExchangeAsync(member.Definition.Members, contacts.Hosts, cancel);
        _gossiped = time.GetTimestamp();
        if (!run.OwnsRoot && MemberReport.CommonRoot(others) is { } root)
            member.ReencryptIfIntact(root, node.Node.Masters.Keys.Current.Id);
        IEnumerable<uint> healing = node.Node.Reports.LastSeen?.Storages.Values
            .Where(disk => disk.State == StorageState.StorageHealing).Select(disk => disk.Node) ?? [];
        if (_turn.HasCome(member.Definition, others, healing, run.LacksReplica(member)) && reason is not null
            && !node.Node.IsReplicaHung)
            await restartAsync(reason);
    }
}
