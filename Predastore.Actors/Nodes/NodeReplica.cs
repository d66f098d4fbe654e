using System.Collections.Concurrent;
using Akka.Hosting;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Client;
using Predastore.Actors.Hosting;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Replica;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Bootstrap;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Raft.History;
using Predastore.Actors.Raft.Journal;
using Predastore.Actors.Raft.Mirror;
using Predastore.Actors.Raft.Repair;
using Predastore.Actors.Serialization;
using Predastore.Actors.Stores;
using Predastore.Shards.Disk;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Nodes;

/// <summary>The metadata replica of a node: its Raft group, its state machine, and the endpoint for other nodes. Thread-safe.</summary>
internal sealed class NodeReplica : IDisposable
{
    /// <summary>A command of 256 KiB, with room for what surrounds it.</summary>
    private const int MetadataRequestBytesMax = 512 << 10;

    private readonly RaftMetrics _raftMetrics;
    private readonly Topology.ITopology _topology;
    private readonly MetadataSpace _space;
    private readonly FolderWatch _watch;
    private readonly NodeMirror? _copies;
    private readonly string? _sharedDisk;
    private readonly ConcurrentDictionary<string, string> _fileSystems = [];

    public NodeReplica(ClusterNodeSettings settings, string folder, IDisk disk, IOrderedKvFactory databases, ShardClient client, ShardService service,
        BucketListeners listeners, HistoryLimits history, Topology.ITopology topology)
    {
        _topology = topology;
        _raftMetrics = new RaftMetrics(settings.Meters);
        _sharedDisk = settings.DiskOfReplica;
        Drive = new ReplicaDrive(
            disk, folder, settings.StorageFolders.Values.Prepend(settings.NodeFolder).OfType<string>(), MountTable.Read);
        Replacement = new ReplicaReplacement(disk, folder, settings.StorageFolders.Values);
        ReplicaFault? fault = settings is { RepairsReplica: true, NewReplica: false } && Drive.WhyUnmounted() is { } unmounted
            && !MirrorSettings.IsOn(settings.StorageFolders.Values)
            ? new(ReplicaFaultKind.Unavailable, unmounted)
            : null;
        _copies = OpenOrNote(settings, ref fault, () => OpenCopies(settings, folder, disk, databases));
        (IDisk plainDisk, IOrderedKvFactory plainDatabases) = (disk, databases);
        RecoveryAdvice advice = AdviceOf(settings);
        (disk, databases) = (_copies?.Mirror.Disk ?? disk, _copies?.Mirror.Databases ?? databases);
        Machine = new MetadataMachine(ReplicaFolder.StateOf(folder), disk, databases, folder)
        {
            Listeners = listeners,
            Guard = _copies is null ? null : _copies.Mirror.Apply,
        };
        _space = new MetadataSpace(disk, folder, TimeProvider.System);
        _watch = new FolderWatch(disk, databases, folder)
        {
            IsAlone = settings.System.Timing == TimingProfile.Alone,
            Mirror = _copies?.Mirror,
        };
        var raft = new RaftReplicaSettings
        {
            Node = settings.System.Node,
            DbNodes = settings.System.DbNodes,
            ControlAddress = node => settings.System.Nodes.ContainsKey(node) ? settings.System.AkkaAddress(node) : null,
            DataPeer = node => settings.Peers.GetValueOrDefault(node),
            DataPath = folder,
            Machine = Machine,
            Client = client,
            Links = topology.Links,
            MaySplitMessages = () => Machine.ClusterFeatureLevel >= Feature.MessagePieces,
            Disk = disk,
            Databases = _watch,
            // Only an empty replica asks, so that a disk that hangs does not hold up every start.
            UsedDisk = fault is null && disk.Exists(Path.Combine(folder, IdentityFile.Name))
                ? null
                : UsedDisk.Among(disk, settings.StorageFolders.Values),
            AcceptLoss = settings.NewReplica,
            HasRoom = () => _space.HasRoom || CanLeaveFullDisk,
            Metrics = _raftMetrics,
            Shell = shell => shell with
            {
                History = new HistorySettings(disk, folder, history),
                Copy = MetadataCopies,
                Advice = advice,
                Compaction = settings.Compaction ?? shell.Compaction.On(_space.Budget.Space.TotalBytes),
                KeepsMore = () => Machine.ClusterFeatureLevel >= Feature.RaftHistory,
                SendsTables = () => Machine.ClusterFeatureLevel >= Feature.TableSnapshots,
            },
        };
        // A node that never has a peer need not wait for one, and sends no heartbeats.
        RaftReplicaSettings timed = settings.System.Timing != Hosting.TimingProfile.Alone ? raft : raft with
        {
            BootstrapInterval = TimeSpan.FromMilliseconds(50),
            Shell = shell => raft.Shell(shell) with
            {
                TickInterval = TimeSpan.FromMilliseconds(400),
                Core = shell.Core with { ElectionTicks = 1 },
            },
        };
        Raft = OpenOrNote(settings, ref fault, () => settings.RepairsReplica ? RaftReplica.Open(timed) : Open(advice, timed))
            ?? RaftReplica.Unusable(timed, fault!);
        Raft.Admission = settings.Repair is null ? EmptyAdmission.Manual : EmptyAdmission.Pending;
        AwaitsPeers = Raft.Identity is { Boots: > 1 }
            && (settings.RepairsReplica || settings.Repair is { MayHaveUnknownPeers: true });
        Scrub = new ReplicaScrub(Raft, Machine, _copies?.Mirror, plainDisk, plainDatabases, TimeProvider.System)
        {
            MetadataCopies = () => MetadataCopies,
        };
        Raft.Group.HasDiskFault = () => _watch.Health.Trouble is not null;
        Raft.Group.SharesDiskCondition = () => Machine.ClusterFeatureLevel >= Feature.VoterDisks;
        Raft.Group.SharesLogMarks = () => Machine.ClusterFeatureLevel >= Feature.LogMarks;
        Machine.DiskFailed += _watch.Health.NoteTrouble;
        Machine.DiskFailed += _ => Scrub.BeginNow();
        Machine.Quarantined += _ => Scrub.BeginNow();
        _copies?.SourceDamaged += Scrub.BeginNow;
        if (fault is null)
            _copies?.Begin(Raft);
        _copies?.Mirror.Moved += Raft.Group.Fail;
        _watch.Start(Raft, TimeProvider.System);
        Local = new MetadataReplica(Raft.Group, Machine, _space);
        Endpoint = new MetadataEndpoint(Local, Raft.Group) { Refusal = Refusal };
        Machine.Damaged += Raft.Group.Fail;
        Raft.Serve(service.Handle);
        service.Handle(MetadataEndpoint.MessageKind, async (input, output, _, cancel) =>
        {
            ReadOnlyMemory<byte> request = await MessageBody.ReadAsync(input, MetadataRequestBytesMax, "metadata request", cancel)
                .ConfigureAwait(false);
            await output.WriteAsync(await Endpoint.HandleAsync(request, cancel).ConfigureAwait(false), cancel)
                .ConfigureAwait(false);
        });
    }

    public RaftReplica Raft { get; }

    public MetadataMachine Machine { get; }

    /// <summary>The copies on the data disks. Set before the actors start.</summary>
    public IMetadataCopies? MetadataCopies { get; set; }

    public ReplicaScrub Scrub { get; }

    public ReplicaDrive Drive { get; }

    public ReplicaReplacement Replacement { get; }

    /// <summary>True if it is an older copy, or has replaced one at this start.</summary>
    public bool WasRolledBack { get => field || Raft.Group.Fault?.Kind == ReplicaFaultKind.RolledBack; private set; }

    /// <summary>True until the <see cref="SoleVoterCheck"/> has passed.</summary>
    public bool AwaitsPeers { get; set; }

    /// <summary>True while it would acknowledge writes alone, and must not.</summary>
    public bool IsHeld
        => (AwaitsPeers || Raft.Group.Fault is not null) && Status is { IsSoleVoter: true, Phase: RaftPhase.Running };

    public bool IsHung => _watch.Health.IsStalled;

    /// <summary>The directory in which its calls fail or hang just now; null while they work.</summary>
    public string? TroubledDirectory => _watch.Health.Trouble is null ? null : _watch.Directory;

    /// <summary>What the node does about its fault, or what the operator must do; else empty.</summary>
    public string Outlook { get; set; } = "";

    /// <summary>The mirror on this node's disks; null if it has none.</summary>
    public NodeMirror? Copies => _copies;

    /// <summary>Commands and queries through this replica.</summary>
    public MetadataReplica Local { get; }

    /// <summary>Serves the commands and queries of other nodes.</summary>
    public MetadataEndpoint Endpoint { get; }

    public RaftStatus Status => Raft.Group.Status;

    /// <inheritdoc cref="MetadataSpace.Measure"/>
    public DiskSpace Space => _space.Measure();

    public bool Answers => Status is { Phase: RaftPhase.Running, Readable: true, Leader: not null }
        && !IsOutOfService && !IsHeld;

    public bool Leads => Status is { Phase: RaftPhase.Running, Role: RaftRole.Leader } && !IsHung;

    /// <summary>True if its disk or its files keep it from working. A leader serves what it can until it is replaced.</summary>
    public bool IsOutOfService => Status is { Phase: RaftPhase.Recovering or RaftPhase.Refused, Reason.Length: > 0 }
        || (_watch.Health.Trouble is not null && !Leads);

    /// <summary>True if it is out of service, and no other node has a replica.</summary>
    public bool StopsRequests => IsOutOfService && IsOnlyReplica;

    /// <summary>True while it is getting its state back and makes progress, and no other node has a replica.</summary>
    public bool IsRebuilding => Raft.Group.Rebuild.IsAdvancing && IsOnlyReplica && _watch.Health.Trouble is null
        && Raft.Group.ApplyFailure is null && Status.Phase is RaftPhase.Recovering or RaftPhase.Running;

    /// <summary>What is wrong with it; empty if nothing is.</summary>
    public string Reason => _watch.Health.Trouble is { } fault && Status.Phase is RaftPhase.Running or RaftPhase.Recovering
        ? $"its disk is failing ({fault}). Check the disk; the replica resumes by itself when the disk works again."
        : WithOutlook(Raft.Group.Fault?.Reason
            ?? (Status is { Phase: RaftPhase.Running, Abstains: true } ? MirrorSurvey.Waits : Status.Reason));

    /// <summary>True if this replica helped to make the cluster in this run of the program.</summary>
    public bool MadeClusterNow => Raft.Identity is { Boots: 1 } identity && identity.Initial.IsVoter(identity.Id);

    private bool CanLeaveFullDisk => _copies?.CanLeaveFullDisk == true;

    private bool IsOnlyReplica => (Status.IsSoleVoter && !WasRolledBack) || Raft.Settings.DbNodes.Count == 1;

    /// <summary>True if the drive of a data disk also holds this replica or one of its mirrors.</summary>
    public bool IsOn(string disk)
    {
        if (_copies?.Mirror.MemberDirectories.Contains(MirrorSettings.CopyOn(disk)) == true)
            return true;
        return _sharedDisk is null ? FileSystemOf(disk) == FileSystemOf(Raft.Settings.DataPath) : _sharedDisk == disk;

        string FileSystemOf(string directory) => _fileSystems.GetOrAdd(
            directory, static path => DiskQueue.Of(path).AnswerOr("", () => MountTable.Read().FileSystemOf(path)));
    }

    /// <summary>Adds the replica's actors to an actor system that is being built.</summary>
    public void Compose(AkkaConfigurationBuilder builder, IMetadata metadata, BackgroundJobs jobs, ILogger log)
    {
        var sessions = new SilentSessions(metadata, () => Leads, TimeProvider.System, log);
        builder.WithRaft(Raft);
        builder.WithActors((system, _) =>
        {
            system.ActorOf(MetadataEndpointActor.Props(Endpoint), MetadataEndpointActor.Name);
            system.ActorOf(JobActor.Props(jobs, sessions.Job), "session-reaper");
            if (_copies is not null)
                system.ActorOf(JobActor.Props(jobs, _copies.JobOf(Raft, Machine)), "metadata-copies");
        });
    }

    /// <param name="knownLevel">The feature level that the node has heard of. A replica that is behind may not know it.</param>
    public ReplicaReport Report(uint knownLevel = 0)
    {
        RaftStatus replica = Status;
        DiskSpace space = _space.Measure();
        bool isFull = !_space.HasRoom;
        bool tellsTroubles = Math.Max(knownLevel, Machine.ClusterFeatureLevel) >= Feature.ReplicaTroubles;
        var report = new ReplicaReport
        {
            Role = replica.Phase == RaftPhase.Running && IsOutOfService ? ReplicaRoles.Recovering : RoleOf(replica),
            Term = replica.Term,
            Leader = replica.Leader ?? 0,
            Commit = replica.Commit,
            Applied = replica.Applied,
            Incarnation = replica.Id.Incarnation,
            Reason = Reason,
            ApplyFailure = tellsTroubles ? Raft.Group.ApplyFailure ?? "" : "",
            Behind = tellsTroubles && replica is { Phase: RaftPhase.Running, IsBehind: true },
            SnapshotFailure = tellsTroubles ? replica.SnapshotFailure?.Reason ?? "" : "",
            LastIndex = replica.LastIndex,
            Members = replica.Members.ToWire(),
            Readable = replica.Readable && !IsOutOfService,
            Unverified = !Raft.IsVerified,
            Full = isFull,
            RefusesGrowth = Leads
                && (tellsTroubles && isFull && !CanLeaveFullDisk ? !Raft.Group.HaveOthersRoom : Raft.Group.AreOthersFull),
            BytesTotal = space.TotalBytes,
            BytesFree = space.FreeBytes,
            BytesReserved = new SpaceBudget(space).Floor(SpaceUse.Shards),
            MetadataFloor = new SpaceBudget(space).Floor(SpaceUse.Metadata),
            FileSystem = _space.FileSystem,
            Copies = (uint)(_copies?.SafeCopies ?? 0),
            CopiesWanted = (uint)(_copies?.Wanted ?? 0),
            CopiesPossible = (uint)(_copies?.Possible ?? 1),
            LastTerm = replica.LastTerm,
            Abstains = replica is { Phase: RaftPhase.Running, Abstains: true, Outside: false } && !IsOutOfService,
        };
        if (replica.ClusterId != Guid.Empty)
            report.ClusterId = ByteString.CopyFrom(replica.ClusterId.ToByteArray(bigEndian: true));
        report.Matches.AddRange(replica.Matches.Select(match => new ReplicaMatch { Replica = match.Key.ToWire(), Index = match.Value }));
        return report;
    }

    /// <summary>Closes the state. <see cref="Raft"/> and the listeners of the node must have ended.</summary>
    public void Dispose()
    {
        _watch.Dispose();

        // Closing flushes the state, and the journal has all that it would write.
        if (!IsHung)
            Machine.Dispose();
        _copies?.Dispose();
        _raftMetrics.Dispose();
    }

    /// <summary>The commands that recover the replica of a node.</summary>
    public static RecoveryAdvice AdviceOf(ClusterNodeSettings settings)
        => new(settings.System.Node) { Target = settings.RestoreOptions };

    private string? Refusal()
    {
        if (IsRebuilding && !Answers)
            return RebuildProgress.Refusal;
        if (IsOutOfService)
            return $"the metadata replica of node {Raft.Self.Node} is out of service: {Reason}";

        // Heartbeats may still arrive while what this replica forwards is lost. The caller asks a node that reaches the leader.
        if (Status.Leader is { } leader && _topology.View.Nodes.GetValueOrDefault(leader) is { IsHeardByOthers: true })
            return $"node {Raft.Self.Node} gets no response from the leader, node {leader}";
        return IsHeld || Status is { Phase: RaftPhase.Running, Readable: false, Outside: false, Leader: not null }
            ? RequestBook.CatchingUp
            : null;
    }

    private string WithOutlook(string reason)
        => reason.Length == 0 || Outlook is "" ? reason : $"{reason.TrimEnd('.')}. {Outlook}.";

    private NodeMirror? OpenCopies(ClusterNodeSettings settings, string folder, IDisk disk, IOrderedKvFactory databases)
    {
        WasRolledBack = Replacement.Finish();
        var copies = NodeMirror.Open(settings, folder, disk, databases);
        if (copies is null)
            JournalRewrite.Resume(disk, ReplicaFolder.JournalOf(folder));
        return copies;
    }

    // The replica of another node or of a newer version is a mistake of the operator, and still ends the node.
    private T? OpenOrNote<T>(ClusterNodeSettings settings, ref ReplicaFault? fault, Func<T?> open)
        where T : class
    {
        try
        {
            return fault is null ? open() : null;
        }
        catch (Exception error) when (settings.RepairsReplica
            && error is not IdentityException { Fault: not IdentityFault.Damaged }
            && (DiskHealth.IsDriveFault(error) || error is InvalidDataException or KvException { Failure: KvFailure.Damaged }))
        {
            ReplicaFaultKind kind = error is ReplicaRolledBackException ? ReplicaFaultKind.RolledBack : ReplicaFaultKind.Damaged;
            fault = new ReplicaFault(Drive.Probe() is null ? kind : ReplicaFaultKind.Unavailable, error.Message);
            return null;
        }
    }

    private static RaftReplica Open(RecoveryAdvice advice, RaftReplicaSettings settings)
    {
        try
        {
            return RaftReplica.Open(settings);
        }
        catch (IdentityException error) when (error.Fault == IdentityFault.Damaged)
        {
            throw new IdentityException(error.Fault, advice.For(error.Message, isSoleVoter: settings.DbNodes.Count == 1));
        }
    }

    private static string RoleOf(RaftStatus replica) => replica.Phase switch
    {
        RaftPhase.Halted => ReplicaRoles.Halted,
        RaftPhase.Running when replica.Outside => replica.Members.Voters.IsEmpty ? ReplicaRoles.Waiting : ReplicaRoles.Removed,
        RaftPhase.Running when replica.Abstains => ReplicaRoles.Recovering,
        RaftPhase.Running when replica.Members.Learners.Contains(replica.Id) => ReplicaRoles.Learner,
        RaftPhase.Running when replica.Role is RaftRole.PreCandidate or RaftRole.Candidate => ReplicaRoles.Candidate,
        RaftPhase.Running => replica.Role.ToString().ToLowerInvariant(),
        _ => replica.Phase.ToString().ToLowerInvariant(),
    };
}
