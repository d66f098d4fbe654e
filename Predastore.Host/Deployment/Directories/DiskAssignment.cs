using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;

namespace Predastore.Host.Deployment.Directories;

/// <summary>Decides which directory is which disk of a member, and which directories become additional disks. Pure.</summary>
internal sealed class DiskAssignment
{
    /// <param name="found">The directories.</param>
    /// <param name="member">The disks that the cluster knows.</param>
    /// <param name="declaredLost">Disks that take any empty directory.</param>
    /// <param name="diskAt">The disk in a directory that the command line omits.</param>
    /// <exception cref="StartupException">Two directories hold the same disk.</exception>
    public DiskAssignment(HostDirectories found, ClusterMember member, IEnumerable<uint> declaredLost, Func<string, uint?> diskAt)
    {
        List<FoundDirectory> free = [.. found.Data];
        foreach (FoundDirectory disk in found.Disks.Where(one => member.Disks.Contains(one.Disk!.Value)))
        {
            if (Directories.TryGetValue(disk.Disk!.Value, out string? twin))
                throw new StartupException($"{twin} and {disk.Path} are copies of one disk; specify only the current one");
            Assign(disk.Disk.Value, disk);
        }

        foreach (uint id in Missing())
        {
            if (free.Find(one => one.Path == PathOf(id)) is { } slot)
                Assign(id, slot);
        }

        foreach (uint id in Missing())
        {
            bool isLost = declaredLost.Contains(id) || !found.IsInPlace(member);
            if (!isLost && PathOf(id) is { } old && diskAt(old) == id)
                Omit(id, $"{old} still holds the disk; add it again, or replace it with an empty directory and --new-disk {id}");
            else if (free.Find(one => one.Disk is null && (isLost || WasDisk(one) || WhyNoDisk(one) is null)) is { } empty)
                Assign(id, empty);
            else
                Omit(id, $"add {PathOf(id) ?? "it"} again, or an empty directory if the disk is lost");
        }

        foreach (FoundDirectory extra in free)
        {
            string? why = WhyOccupied(extra) ?? WhyNoDisk(extra)
                ?? (Omitted.Count > 0 ? $"it may be a mistyped path of disk {Omitted[0]}, which the command line omits" : null);
            if (why is null)
                Additional.Add(extra.Path);
            else
                Unused[extra.Path] = why;
        }

        uint[] Missing() => [.. member.Disks.Except(Directories.Keys)];

        string? PathOf(uint id) => member.Location.Directories.GetValueOrDefault(id);

        // Mount points may have been swapped.
        bool WasDisk(FoundDirectory one) => member.Disks.Any(id => PathOf(id) == one.Path);

        string? WhyNoDisk(FoundDirectory one) => MountRules.WhyNoDisk(one, member, found.Disks);

        string? WhyOccupied(FoundDirectory one) => one.Disk is uint id && !member.Disks.Contains(id)
            ? $"{one.Path} holds disk {id}, which is not a disk of this node; remove it from the command line, or empty it"
            : one.Refusal;

        // The node itself watches a disk that fails or is not mounted, and takes it when it works.
        void Assign(uint id, FoundDirectory directory)
        {
            free.Remove(directory);
            Directories[id] = directory.Path;
            if ((directory.Hangs ? directory.Failure : WhyOccupied(directory)) is { } why)
                Fenced[id] = $"{why}, and restart the node";
        }

        void Omit(uint id, string advice)
        {
            Omitted.Add(id);
            Directories[id] = PathOf(id) is { } old && !Directories.ContainsValue(old) ? old : Path.GetFullPath($"/missing-{id}");
            Fenced[id] = $"its directory is not on the command line: {advice}";
        }
    }

    /// <summary>The directory of each disk of the member.</summary>
    public SortedDictionary<uint, string> Directories { get; } = [];

    /// <summary>The disks whose directories the node must not touch, with the reason.</summary>
    public Dictionary<uint, string> Fenced { get; } = [];

    /// <summary>The fenced disks for which the command line has no directory.</summary>
    public List<uint> Omitted { get; } = [];

    /// <summary>Empty directories that need a disk ID.</summary>
    public List<string> Additional { get; } = [];

    /// <summary>The remaining directories, with the reason.</summary>
    public Dictionary<string, string> Unused { get; } = [];

    /// <summary>The directories that the node opens.</summary>
    public IEnumerable<string> InUse => Directories.Where(disk => !Fenced.ContainsKey(disk.Key)).Select(disk => disk.Value);
}
