using System.Net;
using Akka.Configuration;
using Predastore.Actors.Hosting;
using Predastore.Actors.Nodes;
using Predastore.Actors.Raft.Bootstrap;
using Predastore.Host.Config;
using Predastore.Host.Plans;
using Predastore.Http.Settings;
using Predastore.Shards;
using Predastore.Shards.Disk;
using Predastore.Shards.Placement;
using Predastore.Shards.Transport;

namespace Predastore.Host.Nodes;

/// <summary>Gives the plan of a node to the actor side.</summary>
internal static class ActorSettings
{
    /// <exception cref="StartupException">The file of <see cref="NodeSetting.HoconFile"/> is not HOCON.</exception>
    public static ClusterNodeSettings Of(
        NodePlan plan, IMembership membership, NodeProcess process, ClusterTrust? trust, IPAddress dataAddress)
    {
        (ClusterMap map, LocalNode self) = (plan.Cluster, plan.Self);
        ClusterAddresses all = map.Addresses();
        return new ClusterNodeSettings
        {
            SettingLevels = BucketSettings.Levels,
            System = new NodeSettings
            {
                Node = plan.Node,
                Nodes = all.Nodes,
                DbNodes = all.DbNodes,
                BeganAlone = all.DbNodes.Count > 1 && plan.Db is { } db && BeganAlone(db),
                StorageNodes = map.Storages.ToDictionary(storage => storage.Id, storage => storage.Node),
                Trust = trust,
                BindHost = plan.ControlBind.Host == map.HostOf(plan.Node) ? null : plan.ControlBind.Host,
                Overrides = plan.Of(NodeSetting.HoconFile) is { } hocon ? Overrides(hocon) : null,
                Timing = plan.Timing,
            },
            DataEndpoint = new IPEndPoint(dataAddress, plan.DataBind.Port),
            DataHost = map.DataOf(plan.Node).Host,
            Peers = all.Peers,
            Transport = plan.Transport switch
            {
                TransportChoice.Quic => TransportPreference.Quic,
                TransportChoice.Tls => TransportPreference.Tls,
                _ => TransportPreference.Auto,
            },
            PlainReadsPort = plan.PlainReadsPort,
            Hub = self.SharesProcess ? process.Hub : null,
            MasterKeyFiles = self.MasterKeyFiles,
            ReadLockedKeys = Files.KeyFiles.ReadLocked,
            LifecycleDay = TimeSpan.FromSeconds(plan.Of(NodeSetting.LifecycleDaySeconds)),
            CopiesBytesMax = plan.Of(NodeSetting.CopiesUpToKib) << 10,
            InlineBytesMax = plan.Of(NodeSetting.InlineUpToKib) << 10,
            DiskReserve = plan.Of(NodeSetting.DiskReserve),
            DirectWrites = plan.Of(NodeSetting.DirectWrites),
            ReplicaFolder = plan.Db,
            CopiesReplica = plan.Db is not null && self.MirrorsReplica,
            DiskOfReplica = plan.DiskOfDb,
            RestoreOptions = self.RecoverArguments,
            NewReplica = plan.Of(NodeSetting.NewReplica),
            Repair = trust is null ? null : new ReplicaRepairSettings(membership.RestartAsync, process.BackoffOf(plan.Node))
            {
                ShouldVote = () => membership.ShouldVote,
                CanMove = !self.Facts.HasListedPaths && plan.Disks.Any(disk => disk.Folder != plan.DiskOfDb),
                MayHaveUnknownPeers = !self.Facts.HasListedPaths || !plan.IsDevelopment,
            },
            AcceptsOlderMetadata = plan.Of(NodeSetting.AcceptsOlderMetadata),
            NewDisks = plan.Of(NodeSetting.NewDisks),
            FencedDisks = self.FencedDisks,
            NodeFolder = self.Folder,
            StorageFolders = plan.Disks.ToDictionary(disk => disk.Id, disk => disk.Folder),
            IndexFolders = plan.Disks.Where(disk => disk.IndexFolder is not null)
                .ToDictionary(disk => disk.Id, disk => disk.IndexFolder!),
            Region = map.Region,
            DataShards = map.Rs.Data,
            ParityShards = map.Rs.Parity,
            RingMembers = [.. map.Storages.Select(
                disk => new RingMember(disk.Id, disk.Node, map.HostOf(disk.Node), disk.Zone, disk.Weight))],
            FileDigest = all.FileDigest,
            FileKeys = all.FileKeys,
            Accounts = ClusterFileKeys.Accounts(self.Accounts),
        };
    }

    public static StartupException NotHocon(string file, Exception error)
        => new($"{file}, named by {NodeSetting.HoconFile.Name}, cannot be used: {error.Message}");

    private static Akka.Configuration.Config Overrides(string file)
    {
        try
        {
            return ConfigurationFactory.ParseString(TextFile.Read(file));
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // The parser throws many types.
            throw NotHocon(file, error);
        }
    }

    private static bool BeganAlone(string replica)
        => DiskQueue.Of(replica)
            .AnswerOr(false, () => ReplicaFolder.InitialOf(new FileDisk(), new RocksKvFactory(), replica).Voters is [_]);
}
