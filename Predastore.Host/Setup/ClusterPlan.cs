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

    /// <summary>Reads hosts as people type them: separated by spaces or commas, in one or in several arguments.</summary>
    /// <exception cref="StartupException">They cannot form a cluster.</exception>
    public static IReadOnlyList<string> ReadHosts(IEnumerable<string> given)
    {
        string[] hosts = [.. RangeText.ExpandAll(Words(given, ' ', ',')).Select(HostAddress.Canonical)];
        if (hosts.Length == 0)
            throw Wrong("no host is given; specify each host with --host");
        foreach (string host in hosts)
        {
            if (HostAddress.IsWildcard(host))
                throw Wrong($"host {host} is a wildcard address, and other hosts cannot connect to it; "
                    + "specify the host's own name or address");
            if (!HostAddress.IsValid(host))
                throw Wrong($"host {host} is neither a host name nor an IP address; leave out scheme and port");
            if (HostAddress.IsLinkLocal(host))
                throw Wrong($"host {host} is a link-local address; use a global or unique local address");
        }

        if (hosts.GroupBy(host => host).FirstOrDefault(group => group.Count() > 1) is { Key: var twice })
            throw Wrong($"host {twice} is given twice; a host runs one node, which can have several disks (--disk)");
        if (hosts.FirstOrDefault(HostAddress.IsLoopback) is { } local && hosts.FirstOrDefault(host => !HostAddress.IsLoopback(host)) is { } remote)
            throw Wrong($"host {local} can only be reached from its own machine, but {remote} is another machine; "
                + "specify the name or address that the others use");
        return hosts;
    }

    /// <summary>Reads a flag that names one host; null if it is not given.</summary>
    /// <exception cref="StartupException">It does not name one.</exception>
    public static string? ReadHost(string? given, string flag) => given is null ? null
        : RangeText.ExpandAll(Words([given], ' ', ',')).Length == 1 ? ReadHosts([given])[0]
        : throw Wrong($"{flag} takes one host");

    /// <summary>Reads the folders of disks.</summary>
    /// <exception cref="StartupException">They cannot be the disks of one host.</exception>
    public static IReadOnlyList<string> ReadDisks(IEnumerable<string> given)
    {
        string[] disks = RangeText.ExpandAll(given.Select(disk => disk.Trim()).Where(disk => disk.Length > 0));
        if (disks.FirstOrDefault(disk => !Path.IsPathFullyQualified(disk)) is { } relative)
            throw Wrong($"disk {relative} is not an absolute path; write it like /mnt/disk1");
        disks = [.. disks.Select(disk => Path.TrimEndingDirectorySeparator(Path.GetFullPath(disk)))];
        for (int i = 0; i < disks.Length; i++)
            for (int j = 0; j < disks.Length; j++)
                if (i != j && LocalPaths.IsWithin(disks[i], disks[j]))
                    throw Wrong(disks[i] == disks[j] ? $"disk {disks[i]} is given twice" : $"disk {disks[i]} is inside "
                        + $"{disks[j]}; give each disk a directory of its own");
        return disks;
    }

    /// <summary>Reads a layout such as <c>4+2</c>.</summary>
    /// <exception cref="StartupException">It is none.</exception>
    public static (int Data, int Parity) ReadShards(string given) =>
        given.Split('+') is [var data, var parity] && int.TryParse(data, out int k) && int.TryParse(parity, out int m) && k > 0 && m >= 0
            ? (k, m)
            : throw Wrong($"--shards {given} is not an erasure coding scheme; write data and parity shards like 4+2");

    private static IEnumerable<string> Words(IEnumerable<string> given, params char[] separators) =>
        given.SelectMany(text => text.Split(separators, StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries));

    private static StartupException Wrong(string message) => new(message, ExitCode.Usage);
}
