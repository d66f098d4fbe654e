namespace Predastore.Host.Config;

/// <summary>
/// A cluster file, checked: a map, access keys, buckets and settings. It is one input of a start, and the form in which backups
/// keep the members. Its map is a proposal: once a cluster exists, Raft is the authority.
/// </summary>
internal sealed record ClusterFile : ClusterMap
{
    public required IReadOnlyList<AuthEntry> Auths { get; init; }

    public required IReadOnlyList<BucketEntry> Buckets { get; init; }

    /// <summary>The tables of <see cref="NodeSetting"/> and of <see cref="FileSetting"/>.</summary>
    public required SettingValues Settings { get; init; }

    /// <summary>Reads and checks a file.</summary>
    /// <exception cref="ClusterFileException">The content is wrong; the message names file and line.</exception>
    /// <exception cref="StartupException">The file cannot be read.</exception>
    public static ClusterFile Load(string path) => Parse(SettingsFile.ReadText(path), path);

    /// <summary>Checks the text of a file; pure.</summary>
    /// <exception cref="ClusterFileException">The content is wrong; the message names file and line.</exception>
    public static ClusterFile Parse(string text, string source)
    {
        ClusterFile file = ClusterFileParser.Parse(text, source);
        ClusterFileRules.Check(file);
        return file;
    }

    public T Of<T>(SettingRow<T> row) => Settings.Of(row);

    /// <summary>Every name and address under which somebody may dial a node, virtual-host buckets included.</summary>
    public IReadOnlyList<string> NamesOf(uint node)
    {
        List<string> hosts = [ControlOf(node).Host, DataOf(node).Host];
        if (Of(NodeSetting.Bind) is { } bind && !HostAddress.IsWildcard(bind))
            hosts.Add(bind);
        foreach (string domain in Of(NodeSetting.Domains).Concat(Of(NodeSetting.WebsiteDomains)))
            hosts.AddRange([domain, "*." + domain]);
        return [.. hosts.Distinct(StringComparer.OrdinalIgnoreCase)];
    }
}
