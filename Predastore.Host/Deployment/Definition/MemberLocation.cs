using System.Text.Json.Serialization;
using Predastore.Host.Config;

namespace Predastore.Host.Deployment.Definition;

/// <summary>Where a member runs. Only that member changes it, so a new address spreads without a quorum.</summary>
/// <param name="Host">The name or address that the other hosts connect to.</param>
/// <param name="Directories">The data directory of each disk ID.</param>
/// <param name="Home">The data directory that also holds the node directory.</param>
/// <param name="Revision">The higher one is newer.</param>
internal sealed record MemberLocation(string Host, IReadOnlyDictionary<uint, string> Directories, string Home, long Revision)
{
    /// <summary>Null for the default ports.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public PeerPorts? Ports { get; init; }

    [JsonIgnore]
    public PeerPorts PortsInUse => Ports ?? PeerPorts.Default;

    /// <summary>Its membership port.</summary>
    [JsonIgnore]
    public HostPort Contact => new(Host, PortsInUse.Membership);

    [JsonIgnore]
    public HostPort Control => new(Host, PortsInUse.Control);

    /// <summary>True if it runs from a cluster file. Then it has no home, and its paths may be relative.</summary>
    [JsonIgnore]
    public bool IsFromFile => Home.Length == 0;

    /// <summary>The host of the data port, if a cluster file gave it another one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? DataHost { get; init; }

    /// <summary>The directory of the metadata replica; null if it is in the node directory.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? Db { get; init; }

    /// <summary>By disk ID, for the disks that differ from the defaults.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public IReadOnlyDictionary<uint, DiskLayout>? Layouts { get; init; }

    /// <summary>True if only the revisions may differ.</summary>
    public bool IsSameAs(MemberLocation other)
        => this == other with { Directories = Directories, Layouts = Layouts, Revision = Revision }
            && Directories.ToHashSet().SetEquals(other.Directories)
            && (Layouts?.ToHashSet() ?? []).SetEquals(other.Layouts?.AsEnumerable() ?? []);
}

/// <summary>How a member uses a disk.</summary>
/// <param name="Weight">Its share of the data.</param>
/// <param name="Zone">Its failure domain above the host; empty for none.</param>
/// <param name="IndexPath">The directory of its index; null if the disk holds it.</param>
/// <param name="Path">The directory of its shards as a cluster file named it; null if it is in the data directory.</param>
internal sealed record DiskLayout(int Weight = 1, string Zone = "", string? IndexPath = null, string? Path = null);
