namespace Predastore.Host.Config;

/// <summary>Reads the hosts of a cluster and the directories of its disks from a command line.</summary>
internal static class HostsAndDisks
{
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
        if (hosts.FirstOrDefault(HostAddress.IsLoopback) is { } local
            && hosts.FirstOrDefault(host => !HostAddress.IsLoopback(host)) is { } remote)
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

    private static IEnumerable<string> Words(IEnumerable<string> given, params char[] separators) =>
        given.SelectMany(text => text.Split(separators, StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries));

    private static StartupException Wrong(string message) => new(message, ExitCode.Usage);
}
