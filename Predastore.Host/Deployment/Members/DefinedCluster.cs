using Predastore.Actors.Reconciliation;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Plans;

namespace Predastore.Host.Deployment.Members;

/// <inheritdoc/>
internal sealed class DefinedCluster(LocalMember member, DefinitionStore store, MemberGossip gossip, bool storesRemovals)
    : IDefinedCluster
{
    public uint HighestNode => member.Definition.HighestNode;

    public async Task<WantedCluster> ReadAsync(Func<WantedCluster> listed, CancellationToken cancel)
    {
        await store.RefreshAsync(cancel);
        (ClusterDefinition definition, WantedCluster file) = (member.Definition, listed());
        return new([.. definition.Members.Select(one => WantedOf(one) with { Disks = file.Find(one.Node)?.Disks ?? [] })])
        {
            HasPlacedReplicas = definition.HasPlacedReplicas,
            IsSchemeChosen = definition.IsSchemeChosen,
        };
    }

    public Task ChangeAsync(uint node, Func<WantedNode, WantedNode> change, CancellationToken cancel) => store.ChangeAsync(
        known => known.Find(node) is { } one ? known.With(With(one, change(WantedOf(one)))) : known, cancel);

    public Task KeepSchemeAsync(CancellationToken cancel)
        => store.ChangeAsync(known => known with { IsSchemeChosen = true }, cancel);

    public async Task ForgetAsync(uint node, CancellationToken cancel)
    {
        ClusterMember[] members = [.. member.Definition.Members];
        await store.ChangeAsync(
            known => storesRemovals && known.Find(node) is not { IsLeaving: true } ? known : known.Remove(node), cancel);
        await gossip.ExchangeAsync(members, [], cancel);
    }

    private static WantedNode WantedOf(ClusterMember one) => new(one.Node, one.HasReplica, [])
    {
        IsLeaving = one.IsLeaving,
        AcceptsFewer = one.AcceptsFewer,
        // A new [[db]] entry or a recovery may have given it a replica since.
        IsReplicaRemoved = one.IsReplicaRemoved && (!one.HasReplica || one.NeedsReplica),
        IsStandIn = !one.HasListedReplica,
        LeavingDisks = one.LeavingDisks ?? [],
    };

    private static ClusterMember With(ClusterMember one, WantedNode wanted) => one with
    {
        HasReplica = wanted.HasReplica || one.NeedsReplica,
        IsLeaving = wanted.IsLeaving,
        AcceptsFewer = wanted.AcceptsFewer,
        IsReplicaRemoved = wanted.IsReplicaRemoved,
        LeavingDisks = wanted.LeavingDisks.Intersect(one.Disks).ToArray() is [_, ..] disks ? disks : null,
    };
}
