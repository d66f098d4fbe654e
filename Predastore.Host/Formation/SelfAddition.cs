using Predastore.Actors.Client;
using Predastore.Actors.Hosting;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;
using Predastore.Host.Config;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Nodes;
using Predastore.Shards.Placement;
using Predastore.Shards.Striping;

namespace Predastore.Host.Formation;

/// <summary>A node that is new, wiped or has moved does for itself what <c>s3d admin node add</c> does.</summary>
internal sealed class SelfAddition(LocalMember member, MemberNode node)
{
    public Job Job => new("joining the cluster", JobEffects.None, TimeSpan.FromMilliseconds(500), RoundAsync)
    {
        Tolerates = error => error is StoreException or AdminException or StorageChangeException,
    };

    /// <summary>
    /// Objects are about to spread over more hosts, which lowers their safety unless they survive the loss of one. This finds the
    /// widest scheme that does, without giving up parity.
    /// </summary>
    public static Geometry SchemeFor(Ring ring, Geometry current)
    {
        int[] disks = [.. ring.Nodes.CountBy(disk => disk.Value).Select(host => host.Value)];
        ClusterLayout layout = ClusterLayout.For(disks.Length, disks.Min());
        return Enumerable.Range(1, Math.Max(layout.Data, current.K)).Reverse()
            .Select(data => new Geometry(data, Math.Max(layout.Parity, current.M))).Prepend(current)
            .FirstOrDefault(scheme => scheme.K + scheme.M <= disks.Sum() && Redundancy.HostsSpared(ring, scheme) > 0, current);
    }

    private async Task RoundAsync(JobRound round)
    {
        round.IsLast = !member.State.IsJoining;
        if (round.IsLast || !node.Node.IsReady)
            return;
        NodeChange change = await node.AddSelfAsync(round.Cancel);
        if (!change.Done)
            return;
        if (member.State.IsAdditional)
            await RaiseRedundancyAsync(round.Cancel);
        member.Change(state => state with { IsJoining = false, IsAdditional = false, ReplacesDisks = false });
    }

    private async Task RaiseRedundancyAsync(CancellationToken cancel)
    {
        ClusterView cluster = ClusterView.From(await node.Node.Maintenance.Storages.RowsAsync(cancel))!;
        if (SchemeFor(cluster.Ring, cluster.Geometry) is var scheme && scheme != cluster.Geometry)
            await node.Node.Maintenance.Storages.SetCodeAsync(scheme, true, cancel);
    }
}
