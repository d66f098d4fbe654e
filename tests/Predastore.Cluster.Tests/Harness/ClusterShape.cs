namespace Predastore.Cluster.Tests.Harness;

/// <summary>What cluster a test wants. <c>s3d server</c> forms it, unless it <see cref="HasFile"/>.</summary>
/// <param name="Nodes">Nodes, numbered from 1; each has one process.</param>
/// <param name="Data">K of RS(K,M).</param>
/// <param name="Parity">M of RS(K,M).</param>
public sealed record ClusterShape(int Nodes, int Data, int Parity)
{
    /// <summary>Three nodes, RS(2,1).</summary>
    public static ClusterShape Three => new(3, 2, 1);

    /// <summary>Three nodes from a cluster file.</summary>
    public static ClusterShape ThreeOfFile => Three with { HasFile = true };

    /// <summary>Five nodes, RS(3,2).</summary>
    public static ClusterShape Five => new(5, 3, 2);

    /// <summary>One node with one disk.</summary>
    public static ClusterShape One => new(1, 1, 0);

    /// <summary>Metadata replicas: on the first nodes. Only with a file.</summary>
    public int Replicas { get; init; } = Nodes;

    /// <summary>Nodes before this one have no storage. Only with a file.</summary>
    public int FirstStorageNode { get; init; } = 1;

    /// <summary>The disks are numbered from 1, node by node.</summary>
    public int DisksPerNode { get; init; } = 1;

    public IEnumerable<int> Disks => Enumerable.Range(1, Nodes * DisksPerNode).Where(disk => NodeOf(disk) >= FirstStorageNode);

    /// <summary><c>auto</c>, <c>quic</c> or <c>tls</c>. CHAOS_TRANSPORT sets the default.</summary>
    public string Transport { get; init; } = System.Environment.GetEnvironmentVariable("CHAOS_TRANSPORT") ?? "auto";

    /// <summary>The port for plain reads on each node's address; null for none.</summary>
    public int? PlainReadsPort { get; init; }

    /// <summary>Lines of the table <c>[s3]</c>.</summary>
    public string S3Settings { get; init; } = "";

    public bool HasMetrics { get; init; }

    /// <summary>Least severe log line; tests that search logs for secrets want Trace.</summary>
    public string LogLevel { get; init; } = "Information";

    /// <summary>Environment variables of the processes, such as a limit on the heap.</summary>
    public IReadOnlyDictionary<string, string> Environment { get; init; } = new Dictionary<string, string>();

    /// <summary>The nodes run from a cluster file. Only a file can hide a node behind a relay, or use QUIC on loopback.</summary>
    public bool HasFile { get => field || Relayed || Transport != "auto"; init; }

    /// <summary>All servers share one master key file, and keep no key with their data.</summary>
    public bool HasKeyFile { get; init; }

    /// <summary>Nodes reach each other over relays, which a test can cut and slow down: <see cref="ServerHosts.Links"/>.</summary>
    public bool Relayed { get; init; }

    /// <summary>The nodes run in a network namespace of their own: <see cref="ServerHosts.Namespace"/>.</summary>
    public bool Isolated { get; init; }

    /// <summary>Size of a file system of its own that every node has for its data; 0 for folders on the disk of the tests.</summary>
    public long NodeDiskBytes { get; init; }

    /// <summary>The <c>s3d.dll</c> that nodes run unless <see cref="ServerHosts.UseProgram"/> says otherwise; null for that of the tests.</summary>
    public string? Program { get; init; }

    /// <summary>Variables of one node's process, over those of all.</summary>
    public Func<ClusterFolder, int, IReadOnlyDictionary<string, string>>? NodeEnvironment { get; init; }

    /// <summary>A program, with its arguments, that becomes the node's process.</summary>
    public IReadOnlyList<string> Prefix { get; init; } = [];

    /// <summary>Values laid over those of <c>hocon/</c>.</summary>
    public string Hocon { get; init; } = "";

    /// <summary>More tables of the settings, or of the cluster file.</summary>
    public string MoreToml { get; init; } = "";

    public int NodeOf(int disk) => ((disk - 1) / DisksPerNode) + 1;
}
