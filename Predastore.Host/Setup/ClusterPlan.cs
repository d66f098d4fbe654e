using System.Security.Cryptography;
using Predastore.Host.Config;

namespace Predastore.Host.Setup;

/// <summary>A cluster that does not exist yet: the same disks on each host. <see cref="ClusterText"/> writes its cluster file.</summary>
internal sealed record ClusterPlan
{
    /// <summary>Where clients connect unless something else is asked for.</summary>
    public const int DefaultS3Port = 8443;

    public required IReadOnlyList<string> Hosts { get; init; }

    /// <summary>Absolute folders, one for each disk; none for one disk in the node's own folder.</summary>
    public IReadOnlyList<string> Disks { get; init; } = [];

    public required ClusterLayout Layout { get; init; }

    public string Name { get; init; } = "predastore";

    /// <summary>What most S3 programs sign for if nobody tells them.</summary>
    public string Region { get; init; } = "us-east-1";

    /// <summary>The account of the first access key, 12 digits.</summary>
    public string AccountId { get; init; } = RandomNumberGenerator.GetString("123456789", 12);

    public int S3Port { get; init; } = DefaultS3Port;

    /// <summary>Names of load balancers and services, which certificates need as well.</summary>
    public IReadOnlyList<string> Domains { get; init; } = [];

    /// <summary>The store that is the only host so far; null for a cluster that begins empty.</summary>
    public FormerServer? Server { get; init; }

    /// <summary>True if the hosts are loopback addresses, so that all nodes run on this machine.</summary>
    public bool IsLocal => HostAddress.IsLoopback(Hosts[0]);

    public int DisksPerHost => Math.Max(1, Disks.Count);

    /// <summary>Reads a layout such as <c>4+2</c>.</summary>
    /// <exception cref="StartupException">It is none.</exception>
    public static (int Data, int Parity) ReadShards(string given) =>
        given.Split('+') is [var data, var parity] && int.TryParse(data, out int k) && int.TryParse(parity, out int m) && k > 0 && m >= 0
            ? (k, m)
            : throw new StartupException($"--shards {given} is not an erasure coding scheme; write data and parity shards like 4+2", ExitCode.Usage);
}
