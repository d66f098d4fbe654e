using System.Collections.Concurrent;
using System.Net;
using Akka.Configuration;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Actors.Nodes;
using Predastore.Actors.Raft.Bootstrap;
using Predastore.Actors.Raft.Repair;
using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Http.Settings;
using Predastore.Shards;
using Predastore.Shards.Disk;
using Predastore.Shards.Metrics;
using Predastore.Shards.Placement;
using Predastore.Shards.Transport;

namespace Predastore.Host.Nodes;

/// <summary>Starts real nodes: the actor side first, its S3 door over it.</summary>
internal sealed class NodeLauncher : INodeLauncher, IDisposable
{
    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<uint, RepairBackoff> _backoffs = [];
    private InProcessHub? _hub;

    public async Task<IRunningNode> StartAsync(NodeOptions options, CancellationToken cancellation)
    {
        RuntimeTuning.FitThreads(options.Storages.Count);
        MemoryWatch.Start();
        ILoggerFactory loggers = NodeLogging.Create(options);
        IMembership membership = options.Membership!;
        ClusterTrust? trust = options.Tls is { } tls
            ? ClusterTrust.LoadFiles(tls.CaFile, tls.CertFile, tls.KeyFile)
            : membership.IssueCertificate();
        trust?.Engine = options.TlsEngine;
        trust?.AlsoTrust(membership.OtherCas);
        trust?.Members = options.Cluster.Nodes.ToHashSet();
        try
        {
            var data = new IPEndPoint(await ListenAddress.ResolveAsync(options.DataBind, cancellation), options.Data.Port);
            var meters = new NodeMeters();
            ClusterNode node = await ClusterNode.StartAsync(Settings(options, trust, data) with { Meters = meters }, loggers, cancellation);
            try
            {
                // A repair may ask for a restart by now, and a web server that is cancelled while it starts logs a failure.
                using var limit = new CancellationTokenSource();
                using CancellationTokenRegistration late = cancellation.Register(() => limit.CancelAfter(NodeGroup.StopTimeout));
                return await RunningNode.OpenDoorAsync(options, node, trust, meters, loggers, limit.Token);
            }
            catch
            {
                await node.DisposeAsync();
                throw;
            }
        }
        catch (NodeRefusedException refused)
        {
            trust?.Dispose();
            throw new StartupException(refused.Message);
        }
        catch (Exception e) when (options.HoconFile is not null && e is (ConfigurationException or ArgumentException or FormatException))
        {
            // The parser accepts nearly everything. A wrong value fails only when it is used, so report it here.
            trust?.Dispose();
            throw NotHocon(options.HoconFile!, e);
        }
    }

    public void Dispose() => _hub?.Dispose();

    private static Akka.Configuration.Config Overrides(string file)
    {
        try
        {
            return ConfigurationFactory.ParseString(TextFile.Read(file));
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // The parser throws many types.
            throw NotHocon(file, e);
        }
    }

    private static bool BeganAlone(string replica) => DiskQueue.Of(replica)
        .AnswerOr(false, () => ReplicaFolder.InitialOf(new FileDisk(), new RocksKvFactory(), replica).Voters is [_]);

    private static StartupException NotHocon(string file, Exception e) =>
        new($"{file}, named by {NodeOptionsResolver.HoconVariable}, cannot be used: {e.Message}");

    private ClusterNodeSettings Settings(NodeOptions options, ClusterTrust? trust, IPEndPoint data)
    {
        ClusterFile file = options.Cluster;
        ClusterAddresses all = CurrentFile.AddressesOf(file);
        return new ClusterNodeSettings
        {
            SettingLevels = BucketSettings.Levels,
            System = new NodeSettings
            {
                Node = options.Node,
                Nodes = all.Nodes,
                DbNodes = all.DbNodes,
                BeganAlone = all.DbNodes.Count > 1 && options.Db is { } db && BeganAlone(db.Folder),
                StorageNodes = file.Storages.ToDictionary(storage => storage.Id, storage => storage.Node),
                Trust = trust,
                BindHost = options.ControlBind == options.Control.Host ? null : options.ControlBind,
                Overrides = options.HoconFile is { } hocon ? Overrides(hocon) : null,
                Timing = options.Timing,
            },
            DataEndpoint = data,
            DataHost = options.Data.Host,
            Peers = all.Peers,
            Transport = options.Transport switch
            {
                TransportChoice.Quic => TransportPreference.Quic,
                TransportChoice.Tls => TransportPreference.Tls,
                _ => TransportPreference.Auto,
            },
            PlainReadsPort = options.PlainReadsPort,
            Hub = options.AllInProcess && !file.IsAlone ? Hub() : null,
            MasterKeyFiles = options.MasterKeyFiles,
            LifecycleDay = TimeSpan.FromSeconds(file.S3.LifecycleDaySeconds),
            CopiesBytesMax = file.S3.CopiesUpToKib << 10 ?? Actors.Objects.UploadLimits.CopiesBytesDefault,
            DiskReserve = file.S3.DiskReserve,
            DirectWrites = options.DirectWrites,
            ReplicaFolder = options.Db?.Folder,
            CopiesReplica = options.Db is { Entry.CopiesOnDisks: true },
            DiskOfReplica = options.DiskOfDb,
            RestoreOptions = RestoreOptions.Of(options),
            NewReplica = options.NewReplica,
            Repair = trust is null ? null : RepairOf(options, options.Membership!),
            AcceptsOlderMetadata = options.AcceptsOlderMetadata,
            NewDisks = options.NewDisks,
            FencedDisks = options.FencedDisks,
            NodeFolder = options.NodeFolder,
            StorageFolders = options.Storages.ToDictionary(storage => storage.Entry.Id, storage => storage.Folder),
            IndexFolders = CurrentFile.DisksOf(file, options).Where(disk => disk.IndexFolder is not null)
                .ToDictionary(disk => disk.Id, disk => disk.IndexFolder!),
            Region = file.Region,
            DataShards = file.Rs.Data,
            ParityShards = file.Rs.Parity,
            RingMembers = [.. file.Storages.Select(storage => new RingMember(
                storage.Id, storage.Node, file.HostOf(storage.Node), storage.Zone ?? "", storage.Weight))],
            FileDigest = all.FileDigest,
            FileKeys = all.FileKeys,
            Accounts = ClusterFileKeys.Accounts(file),
        };
    }

    private ReplicaRepairSettings RepairOf(NodeOptions options, IMembership membership)
        => new(membership.RestartAsync, _backoffs.GetOrAdd(options.Node, _ => new RepairBackoff(TimeProvider.System)))
        {
            ShouldVote = () => membership.ShouldVote,
            // A cluster file fixes the path of the replica.
            CanMove = !options.Cluster.IsFromFile && options.Storages.Any(storage => storage.Folder != options.DiskOfDb),
            MayHaveUnknownPeers = !options.Cluster.IsFromFile || !options.IsDevelopment,
        };

    private InProcessHub Hub()
    {
        lock (_lock)
            return _hub ??= new InProcessHub();
    }
}
