using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Bootstrap;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Nodes;

/// <summary>Makes this node part of the cluster, or finds out why it cannot be.</summary>
internal sealed class NodeJoin(ClusterNodeSettings settings, Registrar registrar, NodeMasterKeys masters, ILogger log)
{
    /// <summary>Returns the id of the cluster, once it has accepted this node's settings, keys and replica.</summary>
    /// <exception cref="NodeRefusedException">It does not accept them.</exception>
    public async Task<Guid> RunAsync(RaftReplica? replica, CancellationToken cancel)
    {
        if (replica is not null)
            await Task.WhenAny(replica.Identified).WaitAsync(cancel).ConfigureAwait(false);
        if (replica is null || (settings.RepairsReplica && replica is { Refused.IsCompleted: true, Group.Fault: not null }))
            return await LearnClusterAsync(cancel).ConfigureAwait(false);
        ReplicaIdentity identity = await replica.Identified.WaitAsync(cancel).ConfigureAwait(false);
        await InitClusterAsync(identity.ClusterId, cancel).ConfigureAwait(false);
        try
        {
            await registrar.RegisterAsync(replica, identity, cancel).ConfigureAwait(false);
            replica.IsVerified = true;
        }
        catch (NodeRefusedException older) when (settings.RepairsReplica)
        {
            replica.Refuse(older.Message, ReplicaFaultKind.RolledBack);
        }
        catch (NodeRefusedException older)
        {
            string advice = NodeReplica.AdviceOf(settings)
                .For(older.Message, isSoleVoter: settings.System.DbNodes.Count == 1);
            throw new NodeRefusedException(advice, older);
        }

        return identity.ClusterId;
    }

    // Every node proposes the first command. The one applied first creates the cluster, and the other nodes compare their settings with it.
    private async Task InitClusterAsync(Guid clusterId, CancellationToken cancel)
    {
        // The cluster may use any of this node's master keys.
        MasterKey[] keys = [masters.Keys.Current, .. masters.Keys.All.Where(key => key != masters.Keys.Current)];
        for (int tried = 0; ; tried++)
        {
            try
            {
                await InitClusterAsync(clusterId, keys[tried], cancel).ConfigureAwait(false);
                return;
            }
            catch (NodeRefusedException) when (tried + 1 < keys.Length)
            {
                // The last one says why.
            }
        }
    }

    private async Task InitClusterAsync(Guid clusterId, MasterKey key, CancellationToken cancel)
    {
        var ring = new RingRow { Epoch = 1, DataShards = (uint)settings.DataShards, ParityShards = (uint)settings.ParityShards };
        ring.Members.AddRange(settings.RingMembers.Select(member => new Metadata.RingMember
        {
            StorageId = member.StorageId,
            Node = member.Node,
            Host = member.Host,
            Zone = member.Zone,
            Weight = (uint)member.Weight,
        }));
        CommandResult result = await registrar.RegisterAsync(
            new Command
            {
                InitCluster = new InitCluster
                {
                    ClusterId = ByteString.CopyFrom(clusterId.ToByteArray(bigEndian: true)),
                    Region = settings.Region,
                    Ring = ring,
                    FileDigest = ByteString.CopyFrom(settings.FileDigest),
                    KeyFingerprint = ByteString.CopyFrom(key.Fingerprint(clusterId)),
                },
            },
            "this node",
            cancel).ConfigureAwait(false);
        RequireLevel(result.Cluster);
        masters.Require(result.Cluster);

        // The reconciler applies a new host, zone or weight by itself.
        foreach (FileDifference difference in FileKeys.Compare(settings.FileKeys, result.Cluster, result.Ring)
            .Where(one => one.Storage is null || result.Cluster.FeatureLevel < Feature.Reconciler))
            Log.Joining(log, settings.System.Node, difference.ToString());
    }

    /// <summary>A node without a replica learns the cluster's identity from those that have one.</summary>
    private async Task<Guid> LearnClusterAsync(CancellationToken cancel)
    {
        QueryResult answer = await registrar.ReadClusterAsync(cancel).ConfigureAwait(false);
        RequireLevel(answer.Cluster);
        masters.Require(answer.Cluster);
        return ClusterView.From(answer)!.ClusterId;
    }

    // Replicas of an older program do not know that this one has left their level behind.
    private static void RequireLevel(ClusterRow cluster)
    {
        if (!FeatureLevels.Serve(FeatureLevels.Min, FeatureLevels.Max, cluster.FeatureLevel))
            throw new NodeRefusedException(FeatureLevels.Refusal(FeatureLevels.Version, FeatureLevels.Min, FeatureLevels.Max, cluster));
    }
}
