using System.Reflection;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Actors.Topology;
using Predastore.Host.Config;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Problems;
using Predastore.Shards.Transport;

namespace Predastore.Host.Status;

/// <summary>Inputs -> what <c>GET /_/status</c> answers. Pure. What is in force comes from the metadata group, the rest from the map.</summary>
internal static class ClusterStatusOf
{
    private static readonly string Version =
        typeof(ClusterStatusOf).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion ?? "0";

    public static ClusterStatus Make(ClusterMap map, StatusInputs inputs, IReadOnlyList<TransportStatus> transports)
    {
        ClusterStatus status = Figures(map, inputs, transports);
        return ProblemList.With(status, StatusProblems.Of(status, map, inputs));
    }

    private static ClusterStatus Figures(ClusterMap map, StatusInputs inputs, IReadOnlyList<TransportStatus> transports) => new()
    {
        Cluster = map.Name,
        StartedAs = inputs.Facts.StartedAs,
        ClusterId = ClusterId(inputs),
        AnsweredBy = inputs.Node,
        Version = Version,
        FeatureLevel = inputs.Rows?.Cluster?.FeatureLevel,
        MasterKeys = MasterKeysOf.Make(inputs.Rows, inputs.Reports, inputs.Node),
        Raft = Raft(map, inputs),
        Ring = Ring(map, inputs) with { ShardsPerNode = inputs.LastSeen?.Spread.PerNode, ShardsPerZone = inputs.LastSeen?.Spread.PerZone },
        Nodes = [.. map.Nodes.Select(number => Node(map, number, inputs))],
        Storages = [.. StorageIds(map, inputs).Select(id => Storage(map, id, inputs))],
        Transports = [.. map.Nodes.Where(number => number != inputs.Node).Select(number => Transport(number, transports))],
        BrokenLinks = BrokenLinksOf.Make(map, inputs),
        Maintenance = MaintenanceStatusOf.Make(inputs.Rows, inputs.Reports) with { Work = RedundancyStatusOf.Work(inputs) },
        Redundancy = RedundancyStatusOf.Make(map, inputs),
        Damage = DamageStatus.Of(inputs.Rows),
        Replication = inputs.Replication,
        Rewind = RewindStatusOf.Make(inputs.Rewind, inputs.Space?.UsableBytes),
        Conversion = ConversionStatus.Of(inputs.View, id => Storage(map, id, inputs).State
            is not (DiskStates.Unreachable or DiskStates.Fenced or DiskStates.Full)),
        Space = SpaceStatusOf.Make(inputs.Space),
        Sessions = [.. (inputs.Rows?.Sessions ?? []).Where(session => !session.Closed)
            .Select(session => new SessionStatus(session.Id, session.Node, session.Low, session.Epoch))],
        Warnings = [],
    };

    // Without a majority nobody answers for the group, and each replica still knows whose it is.
    private static string? ClusterId(StatusInputs inputs) =>
        inputs.Rows?.Cluster is { } cluster ? Convert.ToHexStringLower(cluster.ClusterId.Span)
        : inputs.LastSeen is { } seen ? Convert.ToHexStringLower(seen.ClusterId.ToByteArray(bigEndian: true))
        : inputs.Reports.Values.FirstOrDefault(report => report.Replica?.ClusterId.Length > 0) is { } report
            ? Convert.ToHexStringLower(report.Replica.ClusterId.Span)
        : null;

    private static RaftStatus Raft(ClusterMap map, StatusInputs inputs)
    {
        ReplicaReport[] replicas = [.. inputs.Reports.Values.Select(report => report.Replica).OfType<ReplicaReport>()];
        var voters = inputs.Members.Voters;
        ReplicaReport? copied = voters.Length > 1 ? null : Array.Find(replicas, replica => replica.CopiesWanted > 1);
        var tolerance = new MetadataTolerance(map, inputs);
        return new RaftStatus(
            inputs.LeaderNode, replicas.Select(replica => replica.Term).DefaultIfEmpty().Max(),
            replicas.Select(replica => replica.Commit).DefaultIfEmpty().Max(),
            voters.Length > 0 ? voters.Length : map.Dbs.Count,
            voters.Length > 0 ? voters.Count(inputs.Votes) : map.Dbs.Count(db => inputs.VotesWithoutReport(db.Node)))
        {
            VotersBehind = voters.Count(inputs.IsBehind),
            Copies = (int?)copied?.Copies,
            CopiesWanted = (int?)copied?.CopiesWanted,
            DisksSpared = tolerance.Disks,
            HostsSpared = tolerance.Hosts,
            DivergedNodes = inputs.Rows?.Holds?.Divergence?.Nodes,
        };
    }

    private static RingStatus Ring(ClusterMap map, StatusInputs inputs) =>
        inputs.Rows?.Rings.FirstOrDefault() is { } ring ? new RingStatus(ring.Epoch, (int)ring.DataShards, (int)ring.ParityShards)
        : inputs.LastSeen is { } seen ? new RingStatus(seen.Epoch, seen.Geometry.K, seen.Geometry.M)
        : new RingStatus(0, map.Rs.Data, map.Rs.Parity);

    private static NodeStatus Node(ClusterMap map, uint number, StatusInputs inputs)
    {
        List<string> roles = [];
        if (map.DbOf(number) is not null)
            roles.Add("db");
        if (map.StoragesOf(number).Count > 0)
            roles.Add("storage");
        roles.Add("gate");
        NodeView? seen = inputs.Topology.Nodes.GetValueOrDefault(number);
        string state = seen is null ? NodeStates.Down
            : seen.Alive ? NodeStates.Up : seen.Up ? NodeStates.Unreachable : NodeStates.Down;
        NodeReport? report = inputs.Reports.GetValueOrDefault(number);
        string host = inputs.Files.TryGetValue(number, out IReadOnlyDictionary<string, string>? own) ? ClusterFileKeys.ControlOf(own, number) ?? "" : "";
        return new NodeStatus(number, host.Length > 0 ? host : map.ControlOf(number).ToString(), roles, state, report?.Replica is { } replica
            ? new ReplicaStatus(replica.Role, replica.Term, replica.Commit, replica.Applied)
            {
                CatchingUp = replica.Behind || (replica.Role is ReplicaRoles.Follower && !replica.Readable),
            }
            : null)
        {
            Name = inputs.NamesIn(map).OfNode(number),
            StartedAt = report?.StartedMs is > 0 and var started ? DateTimeOffset.FromUnixTimeMilliseconds(started) : null,
            Version = report?.Version is { Length: > 0 } version ? version : null,
            // A program that knows only the first level leaves the range out.
            LevelMin = report is null ? null : Math.Max(report.LevelMin, 1),
            LevelMax = report is null ? null : Math.Max(report.LevelMax, 1),
            Stopping = report?.Stopping == true,
            MaintenanceUntil = RedundancyStatusOf.MaintenanceUntil(number, inputs),
            ClockAheadMs = inputs.ClocksAheadMs.TryGetValue(number, out long ahead) ? ahead : null,
            CertificateEnds = new[] { report?.CertificateEndsMs, report?.S3CertificateEndsMs }.Where(ms => ms > 0).Min() is { } ends
                ? DateTimeOffset.FromUnixTimeMilliseconds(ends)
                : null,
            Jobs = report?.Jobs is { Count: > 0 } jobs ? [.. jobs.Select(Job)] : null,
        };
    }

    private static JobStatus Job(JobReport job) => new(
        job.Name, job.Place, job.State, job.Progress.Length > 0 ? job.Progress : null, job.Rounds, job.Faults,
        job.Faults > 0 ? job.LastFault : null, job.Faults > 0 ? DateTimeOffset.FromUnixTimeMilliseconds(job.LastFaultMs) : null);

    // A disk that another node's newer file has is a disk of the cluster, too.
    private static IEnumerable<uint> StorageIds(ClusterMap map, StatusInputs inputs) => map.Storages.Select(storage => storage.Id)
        .Concat((inputs.Rows?.Storages ?? []).Where(row => row.State != StorageState.StorageRemoved).Select(row => row.Id))
        .Distinct().Order();

    private static StorageStatus Storage(ClusterMap map, uint id, StatusInputs inputs)
    {
        StorageEntry? entry = map.Storages.FirstOrDefault(storage => storage.Id == id);
        StorageRow? row = inputs.Rows?.Storages.FirstOrDefault(storage => storage.Id == id);
        RingMember? member = inputs.Rows?.Rings.FirstOrDefault()?.Members.FirstOrDefault(storage => storage.StorageId == id);
        uint node = row?.Node ?? entry!.Node;
        StorageReport? disk = inputs.Reports.GetValueOrDefault(node)?.Storages.FirstOrDefault(storage => storage.Id == id);
        string state = row?.State == StorageState.StorageRemoved ? DiskStates.Removed
            : disk is null ? DiskStates.Unreachable
            : disk.FencedSegments > 0 || disk.Failure.Length > 0 ? DiskStates.Fenced
            : disk.Space != DiskStates.Normal ? disk.Space
            : row?.State switch
            {
                StorageState.StorageHealing => DiskStates.Healing,
                StorageState.StorageDraining => DiskStates.Draining,
                _ => DiskStates.Ok,
            };

        // A disk that is out of service has no numbers.
        StorageReport? open = disk is { BytesTotal: 0, Failure.Length: > 0 } ? null : disk;
        return new StorageStatus(
            id, node, state, open?.BytesTotal, open?.BytesFree, open?.BytesLive, open?.Shards,
            (int?)member?.Weight ?? entry?.Weight ?? 0, member?.Zone ?? entry?.Zone ?? "")
        {
            Name = inputs.NamesIn(map).OfDisk(id, node),
            Path = inputs.NamesIn(map).PathOf(id),
            Device = disk?.Device is { Length: > 0 } device ? device : null,
            Serial = inputs.NamesIn(map).SerialOf(id),
            Scrub = MaintenanceStatusOf.Make(disk?.Scrub),
            Unused = inputs.View is { } view && member is null && view.Use.GetValueOrDefault(id) == 0,
            FileSystem = open?.FileSystem is { Length: > 0 } shared ? shared : null,
        };
    }

    private static PeerTransportStatus Transport(uint number, IReadOnlyList<TransportStatus> transports)
    {
        TransportStatus? status = transports.FirstOrDefault(transport => transport.Peer.Node == number);
        string kind = status?.Kind switch
        {
            TransportKind.Quic => "quic",
            TransportKind.Tls => "tls",
            TransportKind.InProcess => "in-process",
            _ => "none",
        };
        return new PeerTransportStatus(number, kind, status?.FellBack == true ? status.LastError : null);
    }
}
