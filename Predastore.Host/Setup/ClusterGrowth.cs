using System.Text.RegularExpressions;
using Predastore.Host.Config;

namespace Predastore.Host.Setup;

/// <summary>Adds hosts to the text of a cluster file, and keeps all else that it says. Pure.</summary>
internal sealed record ClusterGrowth
{
    /// <summary>Hosts with disks. Those that the file has already are left as they are.</summary>
    public IReadOnlyList<string> Hosts { get; init; } = [];

    /// <summary>The folders of each new host; none for those of the last host.</summary>
    public IReadOnlyList<string> Disks { get; init; } = [];

    /// <summary>A host that gets a metadata replica and no disk.</summary>
    public string? Voter { get; init; }

    /// <summary>Null to follow the recommendation, if the file has followed it so far.</summary>
    public (int Data, int Parity)? Shards { get; init; }

    /// <summary>Of earlier versions of the file. A removed node number or disk ID must not be used again.</summary>
    public HighestIds Used { get; init; } = HighestIds.None;

    /// <summary>What <c>s3d setup</c> would choose for the hosts of a file.</summary>
    public static ClusterLayout Recommended(ClusterFile file) => LayoutFor([.. DiskCounts(file)]);

    /// <exception cref="StartupException">The hosts cannot join this cluster.</exception>
    public string Apply(string text, ClusterFile file)
    {
        string[] known = [.. file.Nodes.Select(file.HostOf)];
        string[] fresh = [.. Hosts.Except(known)];
        string[] voters = Voter is null || known.Contains(Voter) ? [] : [Voter];
        _ = HostsAndDisks.ReadHosts([.. known.Distinct(), .. fresh, .. voters]);
        if (file.Storages.Any(disk => file.HostOf(disk.Node) == Voter))
            throw Wrong($"--witness {Voter} is a host with disks; specify a third machine");
        if (Disks.Count > 0 && Hosts.Count == 0)
            throw Wrong("--disk specifies the directories of new hosts; specify those hosts with --host");

        (string Path, int Weight)[] disks = Disks.Count > 0 ? [.. Disks.Select(path => (path, 1))] : DisksOfLast(file);
        ClusterLayout layout = LayoutFor([.. DiskCounts(file), .. fresh.Select(_ => Math.Max(1, disks.Length))]);
        // A new host is preferred, because an old one needs a restart to get a replica.
        int replicas = fresh.Length == 0 ? 0 : Math.Max(0, layout.Replicas - file.Dbs.Count);
        if (voters.Length > 0 && (file.Dbs.Count + replicas) % 2 == 1)
            throw Wrong(
                "--witness is useful only with an even number of metadata replicas, "
                    + $"and the cluster has {file.Dbs.Count + replicas}");

        (uint node, uint id) = Used.Including(file);
        bool isLocal = HostAddress.IsLoopback(known[0]);
        int control = file.ControlPort ?? file.Dbs[0].Address.Port, data = file.Nodes.Max(one => file.DataOf(one).Port);
        List<NewHost> hosts = [];
        foreach (string host in fresh)
        {
            hosts.Add(new NewHost(++node, host, control, isLocal ? ++data : data)
            {
                Db = hosts.Count < replicas ? ClusterText.DbPath : null,
                Disks = disks.Length == 0
                    ? [(++id, ClusterText.PathOf(id), 1)]
                    : [.. disks.Select(disk => (++id, ClusterText.PathOf(disk.Path, node, isLocal), disk.Weight))],
            });
        }

        hosts.AddRange(
            voters.Select(host => new NewHost(++node, host, control, isLocal ? ++data : data) { Db = ClusterText.DbPath }));
        IEnumerable<string> promoted = file.Nodes.Where(old => file.DbOf(old) is null).Take(replicas - fresh.Length)
            .Select(old => EntryText.Of(new DbEntry(old, file.ControlOf(old), ClusterText.DbPath, null, 1)));

        // Three hosts keep 2+1 when they get more disks, so that is no custom scheme either.
        ClusterLayout before = Recommended(file);
        bool follows = fresh.Length > 0 && ((file.Rs.Data, file.Rs.Parity) == (before.Data, before.Parity)
            || (file.Rs.Data, file.Rs.Parity, DiskCounts(file).Count()) == (2, 1, 3));
        (int k, int m) = Shards ?? (follows ? (layout.Data, layout.Parity) : (file.Rs.Data, file.Rs.Parity));
        if ((k, m) != (file.Rs.Data, file.Rs.Parity))
            text = Set(Set(text, "rs", "data", k), "rs", "parity", m);
        if (file.ControlPort is null && hosts.Any(host => host.Db is null))
            text = Set(text, "cluster", "port", control);
        string more = string.Concat([.. promoted, .. hosts.Select(ClusterText.Entries)]);
        return more.Length == 0 ? text : text.TrimEnd() + "\n" + more;
    }

    private static IEnumerable<int> DiskCounts(ClusterFile file)
        => file.Storages.CountBy(disk => disk.Node).Select(one => one.Value);

    private static ClusterLayout LayoutFor(int[] disksOfHosts) => ClusterLayout.For(disksOfHosts.Length, disksOfHosts.Min());

    // None if they are in the node's folder, or are those of an s3d server.
    private static (string Path, int Weight)[] DisksOfLast(ClusterFile file)
    {
        uint node = file.Storages.Max(disk => disk.Node);
        IReadOnlyList<StorageEntry> disks = file.StoragesOf(node);
        string ofNode = HostAddress.IsLoopback(file.HostOf(node)) ? ClusterText.PathOf("", node, isLocal: true) : "";
        return disks.All(disk => Path.IsPathRooted(disk.Path) && disk.Path.EndsWith(ofNode, StringComparison.Ordinal)
            && !LocalPaths.Segments(disk.Path).Contains(LocalPaths.StoreFolder))
            ? [.. disks.Select(disk => (disk.Path[..^ofNode.Length], disk.Weight))]
            : [];
    }

    private static string Set(string text, string table, string key, int value)
    {
        string line = FormattableString.Invariant($"{key} = {value}");
        Match head = Regex.Match(text, $@"^[ \t]*\[[ \t]*{table}[ \t]*\].*\n", RegexOptions.Multiline);
        if (!head.Success)
        {
            return Regex.IsMatch(text, $@"^[ \t]*{table}[ \t]*[=.]", RegexOptions.Multiline)
                ? throw Wrong($"the cluster file has no line [{table}]; write that table with such a line, and one for each key")
                : $"{text.TrimEnd()}\n\n[{table}]\n{line}\n";
        }

        int at = head.Index + head.Length;
        Match old = Regex.Match(text[at..], $@"\A(?:(?![ \t]*\[).*\n)*?[ \t]*({key}[ \t]*=[ \t]*[0-9_]+)");
        return old.Success
            ? text.Remove(at + old.Groups[1].Index, old.Groups[1].Length).Insert(at + old.Groups[1].Index, line)
            : text.Insert(at, line + "\n");
    }

    private static StartupException Wrong(string message) => new(message, ExitCode.Usage);
}
