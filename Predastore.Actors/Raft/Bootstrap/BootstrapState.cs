using Predastore.Actors.Raft.Core;

namespace Predastore.Actors.Raft.Bootstrap;

/// <summary>Who decides that an empty replica may take the place of a lost one.</summary>
internal enum EmptyAdmission
{
    /// <summary>The operator, with a flag.</summary>
    Manual,

    /// <summary>The node is still asking for a leader and its feature level.</summary>
    Pending,

    /// <summary>A leader has a quorum, and adds new replicas by itself.</summary>
    Confirmed,
}

/// <summary>What a replica does about what its peers have answered.</summary>
internal abstract record BootstrapDecision
{
    /// <summary>Goes on asking.</summary>
    /// <param name="Reason">What an operator should know; else empty.</param>
    public sealed record Wait(string Reason = "") : BootstrapDecision;

    /// <summary>Makes the cluster, with these replicas as its first configuration.</summary>
    public sealed record Create(Membership Initial) : BootstrapDecision;

    /// <summary>
    /// Joins a cluster. If the first configuration names this replica, it is a member at once. If the configuration is empty, the cluster exists
    /// without it: it neither votes nor receives the log until the group adds it.
    /// </summary>
    public sealed record Adopt(Guid ClusterId, Membership Initial) : BootstrapDecision;

    /// <summary>Must not take part.</summary>
    public sealed record Refuse(string Reason) : BootstrapDecision;

    /// <summary>Knows all it wanted to know.</summary>
    public sealed record Done : BootstrapDecision;
}

/// <summary>
/// The decision about the first configuration. Pure: answers go in, a decision comes out.
/// <para>
/// Why there is one cluster: (1) only the lowest configured node makes one, and only after every other configured node answered this
/// very incarnation that it is empty; (2) an incarnation is durable before it is told to anybody and belongs to at most one cluster,
/// because adopting is durable before it is told; (3) a quorum needs a majority of the first configuration by incarnation, so two
/// first configurations that share peers can never both have one.
/// </para>
/// <para>
/// An empty replica beside a disk of a cluster answers without its incarnation. So nobody, also no older program, can put it into
/// a first configuration.
/// </para>
/// </summary>
internal sealed class BootstrapState(
    ReplicaId self, IEnumerable<uint> configured, string folder, bool acceptLoss, UsedDisk? usedDisk)
{
    private readonly SortedSet<uint> _configured = [.. configured];
    private readonly SortedDictionary<uint, Heard> _heard = [];

    /// <summary>Configured nodes whose answer is still of interest.</summary>
    public IEnumerable<uint> Unheard(Guid? cluster)
        => _configured.Where(node => node != self.Node && !(cluster is { } own && _heard.TryGetValue(node, out Heard? heard) && heard.Cluster == own));

    /// <summary>Takes an answer; the newest of a node counts. Those of nodes that are not configured are ignored.</summary>
    /// <exception cref="FormatException">The cluster id is not one.</exception>
    public void Hear(BootstrapAnswer answer)
    {
        var from = ReplicaId.From(answer.From);
        if (from.Node == self.Node || !_configured.Contains(from.Node))
            return;
        _heard[from.Node] = answer.ClusterId.Length switch
        {
            0 => new Heard(from, null, Membership.Empty),
            16 => new Heard(from, new Guid(answer.ClusterId.Span, bigEndian: true), Membership.From(answer.Configuration)),
            int length => throw new FormatException($"a cluster id of {length} bytes"),
        };
    }

    // A majority of the other nodes, so that a single folder of a foreign cluster cannot draw empty replicas into that cluster.
    private int OthersMajority => ((_configured.Count - 1) / 2) + 1;

    private BootstrapDecision.Wait AwaitsLeader => new($"the metadata replica of node {self.Node} is empty ({folder})");

    /// <summary>What an empty replica does.</summary>
    public BootstrapDecision DecideEmpty(EmptyAdmission admission = EmptyAdmission.Manual)
    {
        Heard[] members = [.. _heard.Values.Where(heard => heard.Cluster is not null)];
        if (members.FirstOrDefault(heard => heard.Initial.IsVoter(self)) is { } naming)
        {
            return _configured.SetEquals(naming.Initial.Voters.Select(voter => voter.Node))
                ? new BootstrapDecision.Adopt(naming.Cluster!.Value, naming.Initial)
                : new BootstrapDecision.Refuse(
                    $"cluster {naming.Cluster} was created with metadata replicas on nodes {Nodes(naming.Initial)}, but the cluster file of node "
                    + $"{self.Node} names {string.Join(' ', _configured)}: use the same [[db]] tables on every node");
        }

        if (members.Length > 0)
        {
            IGrouping<Guid, Heard> cluster = members.GroupBy(heard => heard.Cluster!.Value).MaxBy(group => group.Count())!;
            if (admission == EmptyAdmission.Confirmed && cluster.Key == usedDisk?.ClusterId)
                return new BootstrapDecision.Adopt(cluster.Key, Membership.Empty);
            bool accepts = acceptLoss || admission == EmptyAdmission.Confirmed, isManual = admission == EmptyAdmission.Manual;

            // After a recovery one replica begins the group anew, and whoever starts this node says that it joins it.
            bool isAnew = cluster.Any(heard => heard.Initial.Voters is [var only] && only == heard.From);
            // A cluster that grows by more nodes than it has can never give that majority. So if all its founders confirm it,
            // the other new nodes count as well.
            bool grows = usedDisk is null && cluster.Any(heard => !heard.Initial.Voters.IsEmpty
                && heard.Initial.Voters.All(founder => cluster.Any(other => other.From == founder)));
            int newcomers = grows ? _heard.Values.Count(heard => heard is { Cluster: null, From.Incarnation: not 0 }) : 0;
            if (cluster.Count() + newcomers < OthersMajority && !(isAnew && accepts))
            {
                return new BootstrapDecision.Wait(
                    $"the metadata replica of node {self.Node} is empty ({folder}), and nodes {string.Join(' ', members.Select(heard => heard.From.Node))} "
                    + $"belong to cluster {cluster.Key}: it joins them as a new replica once {OthersMajority} other nodes confirm this cluster"
                    + (isAnew && isManual ? ". Start the other new nodes, or start this one with --new-replica" : ""));
            }

            bool lost = cluster.Any(heard => heard.Initial.Voters.Any(voter => voter.Node == self.Node));
            if (lost && !accepts && !isManual)
                return AwaitsLeader;
            return !lost || accepts
                ? new BootstrapDecision.Adopt(cluster.Key, Membership.Empty)
                : new BootstrapDecision.Refuse(
                    $"the metadata replica of node {self.Node} is empty ({folder}), but the node had a replica when cluster "
                    + $"{cluster.Key} was created: mount its disk, or, if the disk is lost, "
                    + $"start the node with --new-replica and run 's3d admin replica replace --node {self.Node}'");
        }

        bool all = _configured.All(node => node == self.Node || _heard.ContainsKey(node));
        if (usedDisk is not null && !all && admission != EmptyAdmission.Manual)
            return AwaitsLeader;
        if (usedDisk is not null)
        {
            return all
                ? new BootstrapDecision.Refuse(usedDisk.Refusal(folder))
                : new BootstrapDecision.Wait(
                    $"node {self.Node} is waiting for a node that has the metadata. If none has, {usedDisk.Refusal(folder)}");
        }

        if (_heard.Values.FirstOrDefault(heard => heard.From.Incarnation == 0) is { } used)
        {
            return new BootstrapDecision.Wait(
                $"the metadata directory is empty ({folder}): mount it, or restore it. "
                + $"The disks of node {used.From.Node} belong to a cluster, so no new one is created");
        }

        return all && _configured.Min == self.Node
            ? new BootstrapDecision.Create(new Membership([self, .. _heard.Values.Select(heard => heard.From)], []))
            : new BootstrapDecision.Wait();
    }

    /// <summary>
    /// Decides for a replica that belongs to a cluster. It stops only if a majority of the configured nodes belongs to another one, so that a single
    /// foreign node cannot stop the others.
    /// </summary>
    public BootstrapDecision DecideMember(Guid cluster)
    {
        int quorum = (_configured.Count / 2) + 1;
        IGrouping<Guid, Heard>? foreign = _heard.Values.Where(heard => heard.Cluster is { } other && other != cluster)
            .GroupBy(heard => heard.Cluster!.Value).FirstOrDefault(group => group.Count() >= quorum);
        if (foreign is not null)
        {
            return new BootstrapDecision.Refuse(
                $"the metadata replica of node {self.Node} ({folder}) belongs to cluster {cluster}, "
                + $"but nodes {string.Join(' ', foreign.Select(heard => heard.From.Node))} belong to cluster {foreign.Key}: "
                + "mount this node's metadata directory of that cluster");
        }

        return Unheard(cluster).Any() ? new BootstrapDecision.Wait() : new BootstrapDecision.Done();
    }

    private static string Nodes(Membership membership) => string.Join(' ', membership.Voters.Select(voter => voter.Node));

    private sealed record Heard(ReplicaId From, Guid? Cluster, Membership Initial);
}
