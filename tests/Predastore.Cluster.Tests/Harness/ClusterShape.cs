namespace Predastore.Cluster.Tests.Harness;

/// <summary>What cluster a test wants.</summary>
/// <param name="Nodes">Nodes, numbered from 1; each has one process.</param>
/// <param name="Data">K of RS(K,M).</param>
/// <param name="Parity">M of RS(K,M).</param>
public sealed record ClusterShape(int Nodes, int Data, int Parity)
{
    /// <summary>Three nodes, RS(2,1).</summary>
    public static ClusterShape Three => new(3, 2, 1);

    /// <summary>Five nodes, RS(3,2).</summary>
    public static ClusterShape Five => new(5, 3, 2);

    /// <summary>Metadata replicas: on the first nodes.</summary>
    public int Replicas { get; init; } = Nodes;

    /// <summary>Nodes before this one have no storage.</summary>
    public int FirstStorageNode { get; init; } = 1;

    /// <summary>Storage ids a node has: N, N+100, N+200...</summary>
    public int DisksPerNode { get; init; } = 1;

    /// <summary><c>auto</c>, <c>quic</c> or <c>tls</c>. CHAOS_TRANSPORT sets the default.</summary>
    public string Transport { get; init; } = System.Environment.GetEnvironmentVariable("CHAOS_TRANSPORT") ?? "auto";

    /// <summary>The port for plain reads on each node's address; null for none.</summary>
    public int? PlainReadsPort { get; init; }

    /// <summary>The largest object that is stored as copies; null for the default.</summary>
    public int? CopiesUpToKib { get; init; }

    /// <summary>Least severe log line; tests that search logs for secrets want Trace.</summary>
    public string LogLevel { get; init; } = "Information";

    /// <summary>Environment variables of the processes, such as a limit on the heap.</summary>
    public IReadOnlyDictionary<string, string> Environment { get; init; } = new Dictionary<string, string>();

    /// <summary><c>s3d server</c> forms the cluster, and chooses its scheme. Only clients read the cluster file.</summary>
    public bool Formed { get; init; }

    /// <summary>Nodes reach each other over relays, which a test can cut and slow down: <see cref="S3Cluster.Links"/>.</summary>
    public bool Relayed { get; init; }

    /// <summary>The nodes run in a network namespace of their own: <see cref="S3Cluster.Namespace"/>.</summary>
    public bool Isolated { get; init; }

    /// <summary>Size of a file system of its own that every node has for its data; 0 for folders on the disk of the tests.</summary>
    public long NodeDiskBytes { get; init; }

    /// <summary>The <c>s3d.dll</c> that nodes run unless <see cref="S3Cluster.UseProgram"/> says otherwise; null for that of the tests.</summary>
    public string? Program { get; init; }

    /// <summary>Variables of one node's process, over those of all.</summary>
    public Func<ClusterFolder, int, IReadOnlyDictionary<string, string>>? NodeEnvironment { get; init; }

    /// <summary>A program, with its arguments, that becomes the node's process.</summary>
    public IReadOnlyList<string> Prefix { get; init; } = [];

    /// <summary>Values laid over those of <c>hocon/</c>.</summary>
    public string Hocon { get; init; } = "";

    /// <summary>TOML added at the end of the cluster file, such as <c>[[bucket]]</c> or more <c>[[auth]]</c>.</summary>
    public string MoreToml { get; init; } = "";
}
