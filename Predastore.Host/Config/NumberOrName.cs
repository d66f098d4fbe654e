using System.Globalization;
using Predastore.Http.Protocol;

namespace Predastore.Host.Config;

/// <summary>A node or a disk that an option may mean.</summary>
internal readonly record struct Named(uint Number, string Name);

/// <summary>
/// The value of an option that selects a node or a disk. Digits are always the number, and need no list. A name may be
/// shortened, but only while it fits one: a command must never guess which disk to drain. Pure.
/// </summary>
/// <param name="Option">For errors.</param>
/// <param name="Word">What the operator wrote.</param>
internal sealed record NumberOrName(string Option, string Word)
{
    private const int ListedMax = 12;

    /// <summary>Null for a name.</summary>
    public uint? Number => uint.TryParse(Word, CultureInfo.InvariantCulture, out uint number) ? number : null;

    /// <summary>Takes <c>host2.example.com</c> also as <c>host2</c> and as <c>node-2</c>.</summary>
    /// <exception cref="StartupException">The name fits no node, or several.</exception>
    public uint NodeAmong(IEnumerable<Named> nodes)
        => Among("node", nodes, node => Word == $"node-{node.Number}" || IsHost(Word, node.Name));

    /// <summary>Takes <c>host2.example.com:/mnt/a</c> also as <c>host2:/mnt/a/</c> and as <c>/mnt/a</c>.</summary>
    /// <exception cref="StartupException">The name fits no disk, or several.</exception>
    public uint DiskAmong(IEnumerable<Named> disks) => Among("disk", disks, disk =>
    {
        (string host, string path) = Split(disk.Name);
        (string wantedHost, string wantedPath) = Split(Word);
        return Word == $"disk-{disk.Number}" || IsPath(Word, path) || (IsPath(wantedPath, path) && IsHost(wantedHost, host));
    });

    private static bool IsPath(string word, string path) => word != "" && word.TrimEnd('/') == path.TrimEnd('/');

    private static bool IsHost(string word, string name)
    {
        string host = name.LastIndexOf(':') is var port && port > name.LastIndexOf(']') ? name[..port] : name;
        bool isDomain = Uri.CheckHostName(host) == UriHostNameType.Dns;
        return ((string[])[name, host, host.Trim('[', ']'), isDomain ? host.Split('.')[0] : host])
            .Contains(word, StringComparer.OrdinalIgnoreCase);
    }

    // The host may be [::1] or have a port, and the path may have colons.
    private static (string Host, string Path) Split(string name)
    {
        int end = name.IndexOf(':', name.StartsWith('[') ? Math.Max(0, name.IndexOf(']', StringComparison.Ordinal)) : 0);
        if (end >= 0 && name.IndexOf(':', end + 1) is > 0 and int next
            && ushort.TryParse(name.AsSpan()[(end + 1)..next], NumberStyles.None, CultureInfo.InvariantCulture, out _))
            end = next;
        return end < 0 ? ("", name) : (name[..end], name[(end + 1)..]);
    }

    private static string List(string kind, Named[] all)
        => string.Join(", ", all.Take(ListedMax).Select(one => $"{one.Name} ({kind} {one.Number})"))
            + (all.Length > ListedMax ? $" and {all.Length - ListedMax} more" : "");

    private uint Among(string kind, IEnumerable<Named> candidates, Func<Named, bool> fits)
    {
        if (Number is { } number)
            return number;
        Named[] all = [.. candidates];
        Named[] found = Array.FindAll(all, one => one.Name == Word) is [_, ..] exact ? exact : [.. all.Where(fits)];
        return found is [var only] ? only.Number : throw new StartupException(SafeText.Line(found is []
            ? $"{Option}: no {kind} has the name '{Word}'; " + (all is [] ? "there are none" : $"choose from {List(kind, all)}")
            : $"{Option}: '{Word}' is ambiguous; choose from {List(kind, found)}"), ExitCode.Usage);
    }
}
