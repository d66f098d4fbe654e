using Predastore.Actors.Client;
using Predastore.Actors.Hosting;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;
using Predastore.Host.Config;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Nodes;
using Predastore.Shards.Striping;

namespace Predastore.Host.Formation;

/// <summary>A node that is new, wiped or has moved does for itself what <c>s3d admin node add</c> does.</summary>
internal sealed class SelfAddition(LocalMember member, MemberNode node)
{
    public Job Job => new("joining the cluster", JobEffects.None, TimeSpan.FromMilliseconds(500), RoundAsync)
    {
        Tolerates = error => error is StoreException or AdminException or StorageChangeException,
    };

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

    // Objects are about to spread over more hosts. That would lower their safety if they survive the loss of none.
    private async Task RaiseRedundancyAsync(CancellationToken cancel)
    {
        ClusterView cluster = ClusterView.From(await node.Node.Maintenance.Storages.RowsAsync(cancel))!;
        int[] disks = [.. cluster.Ring.Nodes.CountBy(disk => disk.Value).Select(host => host.Value)];
        ClusterLayout layout = ClusterLayout.For(disks.Length, disks.Min());
        if (Redundancy.HostsSpared(cluster.Ring, cluster.Geometry) == 0 && layout.Parity >= cluster.Geometry.M)
            await node.Node.Maintenance.Storages.SetCodeAsync(new Geometry(layout.Data, layout.Parity), true, cancel);
    }
}
