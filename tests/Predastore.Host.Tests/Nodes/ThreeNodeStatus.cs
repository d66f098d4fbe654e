using Google.Protobuf;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Rewind;
using Predastore.Actors.Topology;
using Predastore.Host.Config;
using Predastore.Host.Status;
using Predastore.Host.Tests.Config;
using Predastore.Http.Admin;

namespace Predastore.Host.Tests.Nodes;

/// <summary>The inputs of the status of three healthy nodes with a vote and a disk each, for tests to change.</summary>
public abstract class ThreeNodeStatus
{
    private protected static readonly ClusterFile File = ClusterFile.Parse(Sample.Three, "x.toml");
    private protected static readonly DateTimeOffset Now = new(2026, 5, 1, 0, 0, 0, TimeSpan.Zero);
    private protected static readonly byte[] Id = [.. Enumerable.Range(0, 16).Select(i => (byte)i)];

    private protected Dictionary<uint, NodeReport> Reports { get; } = [];

    private protected Dictionary<uint, SpaceReport> Surveys { get; } = [];

    private protected QueryResult? Rows { get; set; } = NewRows();

    private protected RewindTotals? Rewind { get; set; }

    /// <summary>The nodes that respond on their peer port, although their report is missing.</summary>
    private protected List<uint> Silent { get; } = [];

    protected ThreeNodeStatus()
    {
        for (uint node = 1; node <= 3; node++)
            Reports[node] = Report(node, node == 1 ? "leader" : "follower", incarnation: node);
    }

    private protected void Count(params (byte[] Shape, ulong Rows)[] shapes)
    {
        Rows!.Counters = new Counters { ShapesCounted = ByteString.CopyFrom(0xFF) };
        Rows.Shapes.AddRange(
            shapes.Select(shape => new ShapeRow { Shape = ByteString.CopyFrom(shape.Shape), Rows = shape.Rows }));
        Rows.StorageUse.AddRange(Rows.Storages.Select(disk => new StorageUse { StorageId = disk.Id, DataRows = 42 }));
    }

    private protected static QueryResult NewRows()
    {
        var ring = new RingRow { Epoch = 1, DataShards = 2, ParityShards = 1 };
        var rows = new QueryResult
        {
            Cluster = new ClusterRow { ClusterId = ByteString.CopyFrom(Id), Region = "eu-west-1", FeatureLevel = 2 },
        };
        for (uint id = 1; id <= 3; id++)
        {
            ring.Members.Add(new RingMember { StorageId = id, Node = id, Host = $"127.9.9.{id}", Weight = 1 });
            rows.Storages.Add(new StorageRow { Id = id, Node = id });
        }

        rows.Rings.Add(ring);
        return rows;
    }

    private protected static NodeReport Report(uint node, string role, ulong incarnation) => new()
    {
        Node = node,
        Version = "1.2.3",
        LevelMin = 1,
        LevelMax = 2,
        Replica = new ReplicaReport
        {
            Role = role,
            Readable = true,
            Term = 5,
            Commit = 100,
            Applied = 100,
            Incarnation = incarnation,
            ClusterId = ByteString.CopyFrom(Id),
            Members = role == "waiting"
                ? new Configuration()
                : new Membership([new ReplicaId(1, 1), new ReplicaId(2, 2), new ReplicaId(3, 3)], []).ToWire(),
        },
        Storages = { new StorageReport { Id = node, Space = "normal", BytesTotal = 1000, BytesFree = 900, Shards = 42 } },
    };

    private protected ClusterStatus Make(
        Dictionary<uint, IReadOnlyDictionary<string, string>>? files = null, Dictionary<uint, long>? clocks = null)
        => ClusterStatusOf.Make(File, Inputs() with { Files = files ?? [], ClocksAheadMs = clocks ?? [] }, []);

    private protected StatusInputs Inputs()
        => new()
        {
            Node = 1,
            Facts = Sample.PlanOf(File).Self.Facts,
            Rows = Rows,
            Rewind = Rewind,
            LastSeen = null,
            Reports = Reports,
            Surveys = Surveys,
            Topology = new TopologyView(
                1, 1,
                File.Nodes.Select(node => new NodeView(node, File.HostOf(node), 6660, [], Responds(node), Responds(node), 1)),
                [1, 2, 3], []),
            Responding = [.. File.Nodes.Where(Responds)],
            Now = Now,
        };

    private bool Responds(uint node) => Reports.ContainsKey(node) || Silent.Contains(node);
}
