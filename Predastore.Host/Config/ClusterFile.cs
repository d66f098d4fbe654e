using Predastore.Shards;

namespace Predastore.Host.Config;

/// <summary>
/// The one file that describes a cluster, checked. It is the same on every node; flags override what differs. Its
/// <c>[rs]</c>, <c>[[db]]</c> and <c>[[storage]]</c> are bootstrap input: once a cluster exists, Raft is the authority.
/// </summary>
public sealed record ClusterFile
{
    /// <summary>Where it was read from, as the operator named it.</summary>
    public required string Source { get; init; }

    /// <summary>What it was parsed from. It has secrets, so records must not print it.</summary>
    internal string Text { get; init; } = "";

    /// <summary>The S3 region that requests are signed for.</summary>
    public required string Region { get; init; }

    public required RsTable Rs { get; init; }

    /// <summary>Metadata replicas, by node number.</summary>
    public required IReadOnlyList<DbEntry> Dbs { get; init; }

    /// <summary>Disks, by storage id.</summary>
    public required IReadOnlyList<StorageEntry> Storages { get; init; }

    public required IReadOnlyList<AuthEntry> Auths { get; init; }

    public required IReadOnlyList<BucketEntry> Buckets { get; init; }

    public required S3Table S3 { get; init; }

    public required ClusterTable Cluster { get; init; }

    public required TlsTable Tls { get; init; }

    /// <summary>Null if the nodes show no metrics, unless a flag says otherwise.</summary>
    public MetricsTable? Metrics { get; init; }

    /// <summary>Null if there is no Vault.</summary>
    public VaultTable? Vault { get; init; }

    /// <summary>Null if the nodes take no requests from NATS.</summary>
    public NatsTable? Nats { get; init; }

    /// <summary>Null if the cluster makes no backups by itself.</summary>
    public BackupTable? Backup { get; init; }

    /// <summary>True for the store of <c>s3d server</c>: one node that has no file, no certificate and no port for other nodes.</summary>
    public bool IsAlone { get; init; }

    /// <summary>True for a cluster that <c>s3d server</c> formed: it has no certificate files, and nobody edits its file.</summary>
    public bool IsGenerated { get; init; }

    /// <summary>True if the node was started with this file, and false if <c>s3d server</c> has derived it.</summary>
    public bool IsFromFile => !IsAlone && !IsGenerated;

    public required TransportChoice Transport { get; init; }

    /// <summary>The port for sealed fragments without a second encryption; null for none.</summary>
    public int? PlainReadsPort { get; init; }

    /// <summary>The node numbers the file names, ascending.</summary>
    public IReadOnlyList<uint> Nodes =>
        [.. Dbs.Select(db => db.Node).Concat(Storages.Select(storage => storage.Node)).Distinct().Order()];

    /// <summary>The metadata replica of a node, or null.</summary>
    public DbEntry? DbOf(uint node) => Dbs.FirstOrDefault(db => db.Node == node);

    /// <summary>The disks of a node, by storage id; empty for a node that has none.</summary>
    public IReadOnlyList<StorageEntry> StoragesOf(uint node) => [.. Storages.Where(storage => storage.Node == node)];

    /// <summary>Where the control plane (Akka.Remote) of a node is dialled: its <c>[[db]]</c> port, else <c>[cluster] port</c>.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The file names no such node.</exception>
    public HostPort ControlOf(uint node) =>
        DbOf(node) is { } db ? db.Address
        : StoragesOf(node) is [var first, ..] && (first.ControlPort ?? Cluster.Port) is int port
            ? new HostPort(first.Address.Host, port)
        : throw new ArgumentOutOfRangeException(nameof(node), node, "the cluster file does not list this node");

    /// <summary>Where the data plane of a node is dialled: the address of its disks, else the <c>data_port</c> of its <c>[[db]]</c> entry.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The file names no such node.</exception>
    public HostPort DataOf(uint node) =>
        StoragesOf(node) is [var first, ..] ? first.Address
        : DbOf(node) is { DataPort: int port } db ? new HostPort(db.Address.Host, port)
        : throw new ArgumentOutOfRangeException(nameof(node), node, "the cluster file does not list this node");

    /// <summary>The host a node is known by: its control-plane host.</summary>
    public string HostOf(uint node) => ControlOf(node).Host;

    /// <summary>What every node must agree on, key by key.</summary>
    public IReadOnlyDictionary<string, string> SharedKeys() => ClusterFileKeys.Of(this);

    /// <summary>SHA-256 of what every node must agree on; see <see cref="ClusterFileDigest"/>.</summary>
    public byte[] SharedDigest() => ClusterFileDigest.Compute(this);

    /// <summary>Reads and checks a file.</summary>
    /// <exception cref="ClusterFileException">The content is wrong; the message names file and line.</exception>
    /// <exception cref="StartupException">The file cannot be read.</exception>
    public static ClusterFile Load(string path) => Parse(ReadText(path), path);

    /// <summary>Reads the text of a file.</summary>
    /// <exception cref="ClusterFileException">It is no text.</exception>
    /// <exception cref="StartupException">It cannot be read.</exception>
    internal static string ReadText(string path)
    {
        string text;
        try
        {
            var info = new FileInfo(path);
            // A file in a folder that this user may not enter looks like none. Asking for its attributes tells them apart.
            if (!info.Exists && IsDenied(path))
                throw new UnauthorizedAccessException(
                    $"permission denied for user {Environment.UserName}; give that user access to its directory");
            if (!info.Exists)
                throw new StartupException(
                    $"the cluster file {path} does not exist; specify one with --config (examples are in config/)");
            if (info.Length > FileBytesMax)
                throw new StartupException($"the cluster file {path} has {info.Length} bytes; the limit is {FileBytesMax}");
            text = TextFile.Read(path);
        }
        catch (TextFileException e)
        {
            throw new ClusterFileException(path, e.Line, e.Message);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new StartupException($"cannot read the cluster file {path}: {e.Message}");
        }
        return text;
    }

    private static bool IsDenied(string path)
    {
        try
        {
            _ = File.GetAttributes(path);
            return false;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return error is UnauthorizedAccessException;
        }
    }

    /// <summary>Checks the text of a file; pure.</summary>
    /// <exception cref="ClusterFileException">The content is wrong; the message names file and line.</exception>
    public static ClusterFile Parse(string text, string source)
    {
        ClusterFile file = ClusterFileParser.Parse(text, source);
        ClusterFileRules.Check(file);
        return file;
    }

    private const int FileBytesMax = 1 << 20;
}
