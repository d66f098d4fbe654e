using Predastore.Actors.Hosting;
using Predastore.Actors.Nodes;
using Predastore.Shards.Transport;

namespace Predastore.Host.Config;

/// <summary>The nodes and disks of a cluster with their addresses, as one node sees them. Pure.</summary>
internal record ClusterMap
{
    public const string DefaultName = "predastore";

    /// <summary>The file that has this map, for messages and backups.</summary>
    public required string Source { get; init; }

    /// <summary>A name for people, in logs and status.</summary>
    public required string Name { get; init; }

    /// <summary>The S3 region that requests are signed for.</summary>
    public required string Region { get; init; }

    public required RsTable Rs { get; init; }

    /// <summary>The control port of nodes without a replica; null if every node has one.</summary>
    public required int? ControlPort { get; init; }

    /// <summary>Metadata replicas, by node number.</summary>
    public required IReadOnlyList<DbEntry> Dbs { get; init; }

    /// <summary>Disks, by storage id.</summary>
    public required IReadOnlyList<StorageEntry> Storages { get; init; }

    /// <summary>The node numbers, ascending.</summary>
    public IReadOnlyList<uint> Nodes =>
        [.. Dbs.Select(db => db.Node).Concat(Storages.Select(storage => storage.Node)).Distinct().Order()];

    /// <summary>The metadata replica of a node, or null.</summary>
    public DbEntry? DbOf(uint node) => Dbs.FirstOrDefault(db => db.Node == node);

    /// <summary>The disks of a node, by storage id; empty for a node that has none.</summary>
    public IReadOnlyList<StorageEntry> StoragesOf(uint node) => [.. Storages.Where(storage => storage.Node == node)];

    /// <summary>Where the control plane (Akka.Remote) of a node is dialled.</summary>
    /// <exception cref="ArgumentOutOfRangeException">There is no such node.</exception>
    public HostPort ControlOf(uint node) =>
        DbOf(node) is { } db ? db.Address
        : StoragesOf(node) is [var first, ..] && (first.ControlPort ?? ControlPort) is int port
            ? new HostPort(first.Address.Host, port)
        : throw new ArgumentOutOfRangeException(nameof(node), node, "the cluster has no such node");

    /// <summary>Where the data plane of a node is dialled.</summary>
    /// <exception cref="ArgumentOutOfRangeException">There is no such node.</exception>
    public HostPort DataOf(uint node) =>
        StoragesOf(node) is [var first, ..] ? first.Address
        : DbOf(node) is { DataPort: int port } db ? new HostPort(db.Address.Host, port)
        : throw new ArgumentOutOfRangeException(nameof(node), node, "the cluster has no such node");

    /// <summary>The host a node is known by: its control-plane host.</summary>
    public string HostOf(uint node) => ControlOf(node).Host;

    /// <summary>What every node must agree on, key by key.</summary>
    public IReadOnlyDictionary<string, string> SharedKeys() => ClusterFileKeys.Of(this);

    /// <summary>SHA-256 of what every node must agree on; see <see cref="ClusterFileDigest"/>.</summary>
    public byte[] SharedDigest() => ClusterFileDigest.Compute(this);

    /// <summary>The disks of a node, with absolute paths. Relative ones are below its directory.</summary>
    public DiskPath[] DisksOf(uint node, string folder) =>
    [
        .. StoragesOf(node).Select(entry => new DiskPath(
            entry.Id, Path.GetFullPath(entry.Path, folder),
            entry.IndexPath is { } index ? Path.GetFullPath(index, folder) : null)),
    ];

    /// <summary>What a running node takes from a map.</summary>
    public ClusterAddresses Addresses() => new(
        Nodes.ToDictionary(node => node, node => new ControlAddress(ControlOf(node).Host, ControlOf(node).Port)),
        [.. Dbs.Select(db => db.Node)],
        Nodes.ToDictionary(node => node, node => new Peer(node, DataOf(node).Host, DataOf(node).Port)),
        SharedDigest(), SharedKeys());

    /// <exception cref="StartupException">A disk of <c>--new-disk</c> is on none of these nodes.</exception>
    public void RequireNewDisks(IEnumerable<uint> nodes, SettingValues settings)
    {
        uint[] disks = [.. nodes.SelectMany(StoragesOf).Select(entry => entry.Id)];
        if (settings.Of(NodeSetting.NewDisks).Except(disks).ToArray() is [var unknown, ..])
        {
            throw new StartupException(
                $"--new-disk {unknown} is not a disk of this node; its disks are {string.Join(", ", disks)}");
        }
    }
}
