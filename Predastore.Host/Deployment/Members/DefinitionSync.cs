using Predastore.Actors.Client;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Actors.Raft.Core;
using Predastore.Host.Deployment.Definition;
using Predastore.Shards.Crypto;

namespace Predastore.Host.Deployment.Members;

/// <summary>The job that keeps the member files, the definition in the metadata, and this host's inputs in step.</summary>
internal sealed class DefinitionSync(LocalMember member, MemberRun run, ClusterNode node, TimeProvider time)
{
    private static readonly TimeSpan StartPause = TimeSpan.FromMilliseconds(200), RefreshPause = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan NewStorePause = TimeSpan.FromMilliseconds(10);

    private readonly DefinitionStore _store = new(node.Store, member);
    private object? _synced, _compared;
    private long _syncedAt, _comparedAt;

    public Job Job => new("sync of the cluster definition", JobEffects.None, run.Pause, RoundAsync)
    {
        FirstPause = TimeSpan.Zero,
        Tolerates = error => error is StoreException,
    };

    private bool Leads => node.Replica?.Role == RaftRole.Leader;

    // The scheme and the disks are changed by commands of their own, and the definition follows them.
    private static ClusterDefinition Follow(ClusterDefinition definition, ClusterView cluster)
    {
        uint[] removed =
            [.. cluster.Storages.Values.Where(disk => disk.State == StorageState.StorageRemoved).Select(disk => disk.Id)];
        definition = definition with
        {
            Data = cluster.Geometry.K,
            Parity = cluster.Geometry.M,
            HighestNode = cluster.Storages.Values.Select(disk => disk.Node).Append(definition.HighestNode).Max(),
            HighestDisk = cluster.Storages.Keys.Append(definition.HighestDisk).Max(),
            Import = definition.Import?.Without(removed),
        };
        return definition.Members.Select(one => one with { Disks = [.. one.Disks.Except(removed)] })
            .Where(one => !one.NeedsReplica).Aggregate(definition, (all, one) => all.With(one));
    }

    private async Task RoundAsync(JobRound round)
    {
        bool isStarting = !node.IsReady || node.Levels.IsRaising;
        if (isStarting || (member.Definition.Version == 0 && (member.Definition.HasMembershipPorts || _store.IsAvailable)))
            round.Pause = run.IsNewStore && member.IsProvisional ? NewStorePause : StartPause;
        if (!node.IsReady || node.Reports.LastSeen is not { } cluster || (member.IsProvisional && !_store.IsAvailable))
            return;

        // An idle server must let its disks sleep, and nodes with cluster files tell each other of changes.
        string disks = string.Join(' ', cluster.Storages.Values.Select(disk => (disk.Id, disk.State, disk.DiskUuid.ToBase64())));
        string keys = string.Join(' ', node.Masters.Keys.All.Append(node.Masters.Keys.Current).Select(key => key.Id));
        object inputs = (member.State, member.Input.Revision, cluster.Epoch, cluster.Geometry, disks, keys, Leads);
        if (inputs.Equals(_synced) && !member.Definition.HasMembershipPorts
            && (!member.Definition.OpensPeerPorts || time.GetElapsedTime(_syncedAt) < RefreshPause))
        {
            round.SlowsWhenIdle = round.Pause is null;
            return;
        }

        await SyncAsync(cluster, inputs, round.Cancel);
        (_synced, _syncedAt) = (inputs, time.GetTimestamp());
    }

    private async Task SyncAsync(ClusterView cluster, object inputs, CancellationToken cancel)
    {
        member.Change(state => state with
        {
            MasterKey = MasterKey.NameOf(node.Masters.Keys.Current.Id),
            WorkingSettings = run.Settings,
            ConfirmedHome = state.IsJoining ? state.ConfirmedHome ?? run.Location.Home : run.Location.Home,
        });
        member.ReencryptIfIntact(run.OwnsRoot ? null : member.Secrets.Root, node.Masters.Keys.Current.Id);
        if (!member.Definition.HasMembershipPorts)
            member.ReloadAuthorities();
        member.Save();

        // Each query wakes all replicas. The stored definition changes only with the metadata, which this node's replica shows.
        object? state = node.MetadataChanges is { } changes ? (inputs, member.State, changes) : null;
        if (!_store.IsAvailable || (state?.Equals(_compared) == true && time.GetElapsedTime(_comparedAt) < RefreshPause))
            return;
        ClusterDefinition? stored = await _store.RefreshAsync(cancel);
        if (!run.Restart.IsCancellationRequested)
            member.Redefine(known => member.Input.Confirm(known, member.Node));
        if ((Leads || stored?.Id == member.Definition.Id) && !Wanted(member.Definition).IsSameAs(stored))
            await _store.ChangeAsync(Wanted, cancel);
        (_compared, _comparedAt) = (state, time.GetTimestamp());

        ClusterDefinition Wanted(ClusterDefinition known)
        {
            known = member.Input.Propose(known, cluster);
            return Leads ? JoinTerms.Inherit(Follow(known, cluster)) : known;
        }
    }
}
