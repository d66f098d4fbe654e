using System.Diagnostics.Metrics;
using Predastore.Actors.Client;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;
using Predastore.Shards.Disk;
using Predastore.Shards.Segments;

namespace Predastore.Actors.Nodes;

/// <summary>Numbers of this node that are read when somebody asks for them, and cost nothing otherwise.</summary>
internal sealed class NodeMetrics(ClusterNode node, ClusterNodeSettings settings, NodeReplica? replica, MaintenanceProgress done)
{
    // Bounds the work of a scrape while the heal queue is long.
    private const uint HealsPerPartitionMax = 50;

    // One scrape asks for several numbers of the same rows.
    private static readonly TimeSpan RowsFresh = TimeSpan.FromSeconds(1);

    private readonly Lock _rowsLock = new();
    private (long At, QueryResult? Rows) _rowsRead;

    public Meter MakeMeter()
    {
        Meter meter = settings.Meters.Create("Node");
        Gauge(meter, "predastore.build.info", null, "The s3d version, and the highest feature level that it supports. "
            + "The value is always 1.", () =>
            [new Measurement<double>(1, new("version", FeatureLevels.Version), new("feature_level", FeatureLevels.Max))]);
        Gauge(meter, "predastore.node.ready", null, "1 while this node serves requests.",
            () => One(node.IsReady && !node.Topology.Links.IsOutdone ? 1 : 0));
        Gauge(meter, "predastore.certificate.expiry.timestamp", "s", "When a certificate of the node expires, as Unix time.", () =>
            from one in new (string Use, DateTimeOffset? Ends)[] { ("node", settings.System.Trust?.Certificate.NotAfter), ("s3", node.Reports.S3CertificateEnds()) }
            where one.Ends is not null
            select new Measurement<double>(one.Ends!.Value.ToUnixTimeSeconds(), new KeyValuePair<string, object?>("use", one.Use)));
        Gauge(meter, "predastore.recovery.waiting", null, "1 while work is paused after a restore, a rollback or a clock jump.", () =>
            One(node.Reports.LastSeen is { } view && WaitsForAdministrator(view) ? 1 : 0));
        Gauge(meter, "predastore.metadata.diverged_replicas", null, "Metadata replicas whose state differs from the rest.", () =>
            One(node.Reports.LastSeen?.Holds.Divergence?.Suspects.Count ?? 0));
        ObservePeers(meter);
        ObserveDisks(meter);
        ObserveMaintenance(meter);
        if (replica is not null)
        {
            ObserveRaft(meter);
            ObserveCluster(meter);
            new WorkWatch(node.Reports, node.Space, RowsOfLeader).Observe(meter);
        }

        return meter;
    }

    private static bool WaitsForAdministrator(ClusterView view)
        => view.Holds.PausesJobs || view.Holds.KeepsUnknownShards
            || view.Counters.Clock?.HasJumped(TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds()) == true;

    private void ObservePeers(Meter meter)
    {
        Gauge(meter, "predastore.peer.up", null, "1 if the other node is a member of the cluster and reachable.", () =>
            node.Topology.View.Nodes.Values
                .Where(peer => peer.Node != node.Node && (peer.Alive || node.NodesInFile.Contains(peer.Node)))
                .Select(peer => Of("peer", peer.Node, peer.Alive ? 1 : 0)));
        Gauge(meter, "predastore.peer.slow", null, "1 while the other node responds much more slowly than the rest.", () =>
            node.NodesInFile.Where(peer => peer != node.Node)
                .Select(peer => Of("peer", peer, node.Topology.Slow.Nodes.Contains(peer) ? 1 : 0)));
        Gauge(meter, "predastore.clock.skew", "s", "Clock offset of the other node relative to this node; "
            + "negative if the other node is behind.", () =>
            node.ClocksAhead.Select(clock => Of("peer", clock.Key, clock.Value.TotalSeconds)));
    }

    private void ObserveDisks(Meter meter)
    {
        GaugeOfDisks("size", "By", "Size of the file system of a disk.", stats => stats.Disk.TotalBytes);
        GaugeOfDisks("free", "By", "Free space of the file system of a disk.", stats => stats.Disk.FreeBytes);
        GaugeOfDisks("live", "By", "Bytes used by live shards.", stats => stats.LiveBytes);
        GaugeOfDisks("dead", "By", "Bytes that compaction can free.", stats => stats.DeadBytes);
        GaugeOfDisks("shards", null, "Shards on a disk.", stats => stats.Shards);
        Gauge(meter, "predastore.disk.state", null, "1 for the state that a disk is in: ok, low, full, failed or offline.", () =>
            node.Disks.Ids.SelectMany(StatesOf));
        Gauge(meter, "predastore.disk.slow", null, "1 while a disk is much slower than the other disks.", () =>
            node.Disks.Ids.Select(id => Of("storage", id, node.Topology.Slow.Disks.Contains(id) ? 1 : 0)));

        void GaugeOfDisks(string name, string? unit, string what, Func<StoreStats, double> value) =>
            Gauge(meter, $"predastore.disk.{name}", unit, what, () => node.Disks.Open().Select(disk => Of("storage", disk.Key, value(disk.Value.Stats()))));
    }

    private void ObserveMaintenance(Meter meter)
    {
        Counter("healed", "By", "Bytes of shards that this node has rebuilt.", () => done.HealedBytes);
        Counter("moved", "By", "Bytes of shards that this node has copied to another disk.", () => done.MovedBytes);
        Counter("scrubbed", "By", "Bytes that this node has read and verified.", () => done.ScrubbedBytes);
        Counter("scrub.faults", null, "Damaged or missing shards that the scrub of this node has found.", () => done.ScrubFaults);
        Counter("maintenance.failures", null, "Heals and moves that failed and will be retried.", () => done.Failures);
        Gauge(meter, "predastore.scrub.progress_ratio", null, "Progress of the running scrub of a disk, from 0 to 1.", () =>
            node.Disks.Stores().Select(disk => Of("storage", disk.Id, (node.Scrubs.Report(disk.Id)?.Percent ?? 0) / 100.0)));
        Gauge(meter, "predastore.scrub.last_completed.timestamp", "s", "When the last scrub of a disk finished, as Unix time. "
            + "Absent until the first scrub finishes.", () =>
            node.Disks.Stores().Select(disk => (disk.Id, Scrub: node.Scrubs.Report(disk.Id))).Where(disk => disk.Scrub is { EndedMs: > 0 })
                .Select(disk => Of("storage", disk.Id, disk.Scrub!.EndedMs / 1000.0)));

        void Counter(string name, string? unit, string what, Func<long> value) =>
            meter.CreateObservableCounter($"predastore.{name}", value, unit, what);
    }

    private void ObserveRaft(Meter meter)
    {
        Raft("has_leader", "1 while this replica knows a leader.", raft => raft.Leader is null ? 0 : 1);
        Raft("is_leader", "1 on the leader.", raft => raft.Role == RaftRole.Leader ? 1 : 0);
        Raft("term", "The newest term that this replica has seen.", raft => raft.Term);
        Raft("commit_index", "Index of the last committed Raft log entry.", raft => raft.Commit);
        Raft("applied_index", "The last log entry that this replica has applied.", raft => raft.Applied);
        Raft("voters", "Voting metadata replicas.", raft => raft.Members.Voters.Length);
        Raft("voters_reachable", "Voting metadata replicas that this node can reach, including itself.", raft =>
            raft.Members.Voters.Count(voter => voter.Node == node.Node || node.Topology.View.IsAlive(voter.Node)));
        GaugeOfSpace("size", "Size of the file system that holds the metadata.", space => space.TotalBytes);
        GaugeOfSpace("free", "Free space of the file system that holds the metadata.", space => space.FreeBytes);

        void Raft(string name, string what, Func<RaftStatus, double> value) =>
            Gauge(meter, $"predastore.raft.{name}", null, what, () => One(value(replica!.Status)));

        void GaugeOfSpace(string name, string what, Func<DiskSpace, double> value) =>
            Gauge(meter, $"predastore.metadata.{name}", "By", what, () => One(value(replica!.Space)));
    }

    // Only the leader has them, or every node would repeat them and a sum would be wrong.
    private void ObserveCluster(Meter meter)
    {
        Cluster("cluster.buckets", null, "Buckets.", rows => rows.Counters.Buckets);
        Cluster("cluster.versions", null, "Object versions, including delete markers.", rows => rows.Counters.Versions);
        Cluster("cluster.logical", "By", "Logical size of all objects, before erasure coding.", rows => rows.Counters.Bytes);
        Cluster("cluster.stored", "By", "Size of all objects after compression, before erasure coding.",
            rows => rows.Counters.StoredBytes);
        Cluster("heal.backlog.objects", null, "Objects with missing or damaged shards that "
            + "are waiting to be healed.", rows => rows.HealBacklog);
        Cluster("damaged.objects", null, "Objects and parts that lack shards, and are not lost.",
            rows => DamageCounts.Of(rows).Damaged);
        Cluster("lost.objects", null, "Lost objects that nobody has restored or given up.", rows => DamageCounts.Of(rows).Lost);
        Cluster("given_up.objects", null, "Objects and parts that were given up, and that a lock keeps.",
            rows => DamageCounts.Of(rows).GivenUp);
        Cluster("garbage.backlog.rows", null, "Deleted data that is waiting to "
            + "be removed from the disks.", rows => rows.GarbageBacklog);
        Cluster("open_uploads", null, "Incomplete multipart uploads.", rows => rows.Counters.OpenUploads);
        Cluster("at_risk.objects", null, "Objects that are waiting to be healed and cannot lose another shard.", rows => rows.HealBacklog == 0 ? 0 : CountAtRisk(rows));
        Gauge(meter, "predastore.move.remaining.rows", null, "Shards that still have to leave a draining disk.", () => RowsOfLeader() is not { } rows ? []
            : rows.Storages.Zip(rows.StorageUse, (disk, use) => Of("storage", disk.Id, disk.State == StorageState.StorageDraining ? use.DataRows : 0)));

        void Cluster(string name, string? unit, string what, Func<QueryResult, double> value) =>
            Gauge(meter, $"predastore.{name}", unit, what, () => RowsOfLeader() is { Counters: not null } rows ? One(value(rows)) : []);
    }

    private double CountAtRisk(QueryResult rows) => !rows.Counters.HasAllShapes ? SampleAtRisk()
        : rows.Shapes.Where(row => DataShape.Parse(row.Shape) is { Lacks: > 0 } shape && shape.Lacks >= shape.Code.M)
            .Sum(row => (double)row.Rows) - (rows.Counters.Loss?.LostRows ?? 0);

    private int SampleAtRisk() => Enumerable.Range(0, Metadata.Storage.KeySchema.Partitions)
        .SelectMany(partition => replica!.Machine.Answer(new Query { WalkHeals = new WalkHeals { Partition = (uint)partition, Limit = HealsPerPartitionMax } }).Heals)
        .Count(heal => replica!.Machine.Answer(new Query { GetData = new GetData { DataId = heal.DataId } }).Data is { } row
            && row.Missing.Union(heal.Shards).Count() >= row.ParityShards);

    private QueryResult? RowsOfLeader()
    {
        if (replica?.Status is not { Role: RaftRole.Leader, Readable: true })
            return null;
        lock (_rowsLock)
        {
            if (_rowsRead.Rows is null || TimeProvider.System.GetElapsedTime(_rowsRead.At) >= RowsFresh)
                _rowsRead = (TimeProvider.System.GetTimestamp(), replica!.Machine.Answer(new Query { GetCluster = new GetCluster() }));
            return _rowsRead.Rows;
        }
    }

    private IEnumerable<Measurement<double>> StatesOf(uint storageId)
    {
        string state = node.Disks.Open().GetValueOrDefault(storageId)?.Stats() switch
        {
            null => node.Disks.HasFailed(storageId) ? "failed" : "offline",
            { Failure: not null } or { FencedSegments: > 0 } => "failed",
            { Space: SpaceState.Full } => "full",
            { Space: SpaceState.Low } => "low",
            _ => "ok",
        };
        foreach (string each in (string[])["ok", "low", "full", "failed", "offline"])
            yield return new Measurement<double>(each == state ? 1 : 0, new("storage", storageId), new("state", each));
    }

    private static void Gauge(Meter meter, string name, string? unit, string what, Func<IEnumerable<Measurement<double>>> read) =>
        meter.CreateObservableGauge(name, read, unit, what);

    private static Measurement<double>[] One(double value) => [new(value)];

    private static Measurement<double> Of(string label, uint id, double value) => new(value, new KeyValuePair<string, object?>(label, id));
}
