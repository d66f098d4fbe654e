using System.Globalization;
using System.Text.RegularExpressions;
using Predastore.Host.Config;

namespace Predastore.Host.Deployment.Server;

/// <summary>The hosts and directories of <c>http://host{1...4}/data{1...2}</c>. Pure.</summary>
/// <param name="Directories">By host.</param>
/// <param name="IsHttps">The scheme of S3. Traffic between hosts is always encrypted.</param>
/// <param name="Port">The S3 port, if the URLs name one.</param>
internal sealed partial record HostList(ILookup<string, string> Directories, bool IsHttps, int? Port)
{
    public const int DisksMax = 1024;

    /// <summary>Sorted, with host2 before host10. The first one founds the cluster.</summary>
    public IReadOnlyList<string> Hosts { get; } =
        [.. Directories.Select(host => host.Key).OrderBy(host => host.Length).ThenBy(host => host, StringComparer.Ordinal)];

    /// <summary>The number of directories of each host.</summary>
    public int[] DiskCounts => [.. Directories.Select(host => host.Count())];

    /// <exception cref="StartupException">The words do not describe a cluster.</exception>
    public static HostList Parse(IEnumerable<string> words)
    {
        GroupCollection[] urls =
        [
            .. words.SelectMany(RangeText.Expand).Take(DisksMax + 1).Select(word => Url().Match(word) is { Success: true } url
                ? url.Groups
                : throw Wrong($"{word} is not a URL like http://host1/data or http://[fd00::1]/data; "
                    + "write all directories of a cluster that way")),
        ];
        if (urls.Length > DisksMax)
            throw Wrong($"specify at most {DisksMax} directories");
        if (urls.DistinctBy(url => (url["scheme"].Value, url["port"].Value)).Count() != 1)
        {
            throw Wrong("the URLs differ in scheme or port; use the same for all hosts. "
                + "For a cluster on one machine, use the hosts 127.0.0.{1...3}, and give each process its own --address");
        }

        var list = new HostList(
            urls.ToLookup(url => HostAddress.Canonical(url["host"].Value), url => url["path"].Value),
            urls[0]["scheme"].Value == "https",
            urls[0]["port"].Success ? int.Parse(urls[0]["port"].Value, CultureInfo.InvariantCulture) : null);
        if (HostsAndDisks.ReadHosts(list.Hosts) is [var only])
            throw Wrong($"{only} is the only host; for a single server, specify its directories without the URL prefix");
        foreach (IGrouping<string, string> host in list.Directories)
            _ = ServerWords.Folders(host);
        return list;
    }

    private static StartupException Wrong(string message) => new(message, ExitCode.Usage);

    [GeneratedRegex(
        @"\A(?<scheme>https?)://(\[(?<host>[0-9a-fA-F:.]+)\]|(?<host>[^/:,\s]+))(:(?<port>[0-9]{1,5}))?(?<path>/.+)\z")]
    private static partial Regex Url();
}
