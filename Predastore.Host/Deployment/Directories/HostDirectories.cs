using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Files;

namespace Predastore.Host.Deployment.Directories;

/// <summary>
/// The directories of <c>s3d server</c> as a start finds them, and the node that they belong to. A directory of another node or
/// store has a <see cref="FoundDirectory.Refusal"/> and no content, so nothing is taken from it or written to it.
/// </summary>
/// <param name="Data">In the order of the command line.</param>
/// <param name="Metadata">That of <c>--metadata-dir</c>, which may be a data directory too.</param>
internal sealed record HostDirectories(IReadOnlyList<FoundDirectory> Data, FoundDirectory? Metadata)
{
    /// <summary>The metadata directory of the last start, if the command line no longer names it.</summary>
    public FoundDirectory? Former { get; init; }

    public IEnumerable<FoundDirectory> All
        => Data.Append(Metadata).Append(Former).OfType<FoundDirectory>().DistinctBy(one => one.Path);

    /// <summary>The directories that hold a data disk.</summary>
    public IReadOnlyList<FoundDirectory> Disks => [.. Data.Where(one => one.Disk is not null)];

    /// <summary>The newest intact member file.</summary>
    public MemberState? State => All.Select(one => one.State).MaxBy(state => state?.Serial);

    /// <summary>The disks are of one store, so notes that differ are damaged or outdated.</summary>
    public StoreNote? Note => All.Where(one => one.Note is not null).MaxBy(one => (
        one.IsNoteChecked, All.Count(same => same.Note == one.Note),
        one.Note == StoreNote.For(Data.Count, one.Note!.Region)))?.Note;

    public bool IsNew => !All.Any(one => one.IsClaimed);

    /// <summary>True if there are objects, and neither a replica nor a mirror of their metadata.</summary>
    public bool LacksMetadata => Disks.Count > 0 && !All.Any(one => one.Works && (one.HasReplica || one.HasMirror));

    /// <summary>Reads the directories. It changes nothing.</summary>
    /// <exception cref="StartupException">Two paths lead to one directory.</exception>
    public static HostDirectories Read(
        IReadOnlyList<string> data, string? metadata, IReadOnlyList<string>? minioDrives = null,
        bool allowsOtherFiles = false, bool probes = true)
    {
        FoundDirectory[] found = FoundDirectory.ReadAll(
            [.. data.Append(metadata).OfType<string>().Distinct()], probes,
            path => StoreFolders.RequireUsable(path, allowsOtherFiles || !data.Contains(path), minioDrives));

        // A store that already keeps its metadata under a second path of a data directory must go on starting.
        DirectoryAliases.Refuse(found
            .Where((one, index) => index < data.Count || one.State?.Definition.Find(one.State.Node)?.Location.Home != one.Path)
            .Select(one => (one.Path, one.Identity)));
        return new HostDirectories(found[..data.Count], Array.Find(found, one => one.Path == metadata));
    }

    /// <summary>Reads the working directories again.</summary>
    public HostDirectories Reread()
    {
        FoundDirectory[] now = FoundDirectory.ReadAll([.. All.Where(one => one.Works).Select(one => one.Path)], true, _ => { });
        return new([.. Data.Select(one => Now(one)!)], Now(Metadata)) { Former = Now(Former) };

        FoundDirectory? Now(FoundDirectory? before) => Array.Find(now, one => one.Path == before?.Path) ?? before;
    }

    /// <summary>The first objection of the <see cref="MountRules"/>; null if all directories are usable.</summary>
    public string? WhyUnusable(ClusterMember? member)
        => All.Select(one => MountRules.WhyUnusable(one, member)).FirstOrDefault(why => why is not null);

    /// <summary>The first directory whose <c>_predastore</c> has a file, intact or not.</summary>
    public FoundDirectory? FindWith(string file) => All.FirstOrDefault(one => one.Entries.Contains(file));

    /// <summary>Keeps the directories of the member at an address, or else of the store that has most of them. Pure.</summary>
    /// <exception cref="StartupException">Two stores have the same claim.</exception>
    public HostDirectories WithoutForeign(string? host)
    {
        FoundDirectory[] claimed = [.. All.Where(one => one.IsClaimed)];
        if (claimed.MaxBy(one => (ClaimOf(one), one.Disk is not null)) is not { } owner)
            return this;
        if (Array.Find(claimed, one => !AreOfOneNode(owner, one) && ClaimOf(one) == ClaimOf(owner)) is { } rival)
        {
            throw new StartupException($"{owner.Path} and {rival.Path} belong to " + (owner.State is { Definition.IsAlone: false }
                ? "different nodes; mount this host's own disks"
                : "different stores; run each with its own 's3d server'"));
        }

        return new HostDirectories([.. Data.Select(Fence)], Metadata is null ? null : Fence(Metadata));

        // A disk without a member file fits every node of its cluster, so it must not speak for them.
        (bool, int, bool) ClaimOf(FoundDirectory one) => (
            host is not null && one.State is { Definition.IsAlone: false } state
                && state.Definition.Find(state.Node)?.Location.Host == host,
            one.State is null && claimed.Any(other => other.State is not null && AreOfOneNode(one, other))
                ? 0
                : claimed.Count(other => AreOfOneNode(one, other)),
            Data.Contains(one));

        FoundDirectory Fence(FoundDirectory one) => !one.IsClaimed || AreOfOneNode(owner, one) ? one : new(one.Path)
        {
            Refusal = $"{one.Path} belongs to "
                + (one.State is { } its && its.Definition.Id == owner.State?.Definition.Id ? $"node {its.Node}" : "another store")
                + ", and was not touched; mount the right drive or an empty one",
        };
    }

    /// <summary>Adds the <see cref="Former"/> metadata directory. A copy of a store must not take that of the original.</summary>
    public HostDirectories WithFormer(ClusterMember member)
    {
        string home = member.Location.Home;
        if (All.Any(one => one.Path == home) || member.Disks.Any(id => member.Location.Directories.GetValueOrDefault(id) == home)
            || !IsInPlace(member))
            return this;
        FoundDirectory former = Read([], home).Metadata!;
        return former.IsClaimed && All.Where(one => one.IsClaimed).All(one => AreOfOneNode(one, former))
            ? this with { Former = former }
            : this;
    }

    /// <summary>False if all disks have other paths than the definition records.</summary>
    public bool IsInPlace(ClusterMember member)
        => Disks.Any(one => member.Location.Directories.GetValueOrDefault(one.Disk!.Value) == one.Path);

    private static bool AreOfOneNode(FoundDirectory one, FoundDirectory other)
    {
        bool? isOneCluster = one.Cluster is null || other.Cluster is null ? null : one.Cluster == other.Cluster;
        if (one.State is not { } first || other.State is not { } second)
            return isOneCluster ?? (one.Note is null || other.Note is null || one.Note == other.Note);

        // A single server that has lost its member files gets a new definition ID.
        return isOneCluster != false && first.Node == second.Node && (first.Definition.Id == second.Definition.Id
            || (isOneCluster == true && (first.Definition.IsAlone || second.Definition.IsAlone)));
    }
}
