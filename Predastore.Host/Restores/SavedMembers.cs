using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Directories;
using Predastore.Shards;

namespace Predastore.Host.Restores;

/// <summary>Makes a member of a generated cluster file, which backups store, at new addresses and paths. Pure.</summary>
internal static class SavedMembers
{
    /// <summary>Null for a cluster file that was not generated.</summary>
    /// <exception cref="StartupException">Its record of the members is damaged.</exception>
    public static MemberState? Read(string text, string source)
    {
        string? line = Array.Find(
            text.Split('\n'), one => one.StartsWith(GeneratedClusterFile.StateLine, StringComparison.Ordinal));
        if (line?[GeneratedClusterFile.StateLine.Length..] is not { } encoded)
            return null;
        return (Base64Url.IsValid(encoded) ? MemberState.TryDecode(Base64Url.DecodeFromChars(encoded)) : null)
            ?? throw Edited(source);
    }

    /// <summary>A node with the hosts and paths that the file has now.</summary>
    /// <exception cref="StartupException">The file was edited in a way that <c>s3d server</c> cannot run.</exception>
    public static MemberState InFile(MemberState saved, ClusterFile file, uint node)
        => saved.Definition.Members.Select(member => member.Node).Order().SequenceEqual(file.Nodes)
            ? Move(saved, node, member => LocationIn(file, member))
            : throw Edited(file.Source);

    /// <summary>A node with the hosts and paths of a command line.</summary>
    /// <exception cref="StartupException">They do not fit the backup.</exception>
    public static MemberState OnHost(
        MemberState saved, uint node, IReadOnlyList<string> directories, string? metadata, IReadOnlyList<string> hosts)
    {
        ClusterMember[] all = [.. saved.Definition.Members.OrderBy(member => member.Node)];
        string nodes = string.Join(
            ", ", all.Select(one => $"node {one.Node} ({one.Location.Host}, {Plural.Count(one.Disks.Count, "disk")})"));
        ClusterMember own = (all is [var only] && node == 0 ? only : saved.Definition.Find(node))
            ?? throw Usage($"the backup has {nodes}; choose the one for this host with --node N");
        if (own.Location.IsFromFile)
            throw Usage($"node {own.Node} runs from a cluster file; specify that with --config instead of directories");
        if (own.Disks.Count != directories.Count)
            throw Usage($"node {own.Node} had {Plural.Count(own.Disks.Count, "disk")}; specify that many directories");
        if (hosts.Count > 0 && hosts.Count != all.Length)
            throw Usage($"the backup has {nodes}; give --hosts an address for each, in this order");
        MemberLocation here = own.Location with
        {
            Directories = own.Disks.Order().Zip(directories).ToDictionary(),
            Home = metadata ?? directories[0],
            Layouts = own.Location.Layouts?.ToDictionary(disk => disk.Key, disk => disk.Value with { IndexPath = null }),
        };
        return Move(saved, own.Node, member => (member.Node == own.Node ? here : member.Location) with
        {
            Host = hosts.ElementAtOrDefault(Array.IndexOf(all, member)) ?? member.Location.Host,
        });
    }

    private static MemberState Move(MemberState saved, uint node, Func<ClusterMember, MemberLocation> locate)
    {
        ClusterDefinition definition = saved.Definition.Members.Aggregate(
            saved.Definition, (all, member) => all.With(member with { Mounts = null }).Relocate(member.Node, locate(member)));
        string[] hosts = [.. definition.Members.Select(member => member.Location.Host)];

        // A copy on other hosts must never tell the original cluster that its nodes have moved.
        if (Array.TrueForAll(hosts, host => saved.Definition.At(host) is null))
        {
            byte[] name = Encoding.UTF8.GetBytes(string.Join(' ', hosts.Prepend(definition.Id)));
            definition = definition with { Id = Convert.ToHexStringLower(SHA256.HashData(name), 0, 16) };
        }

        return new MemberState(node, definition)
        {
            Secrets = saved.Secrets,
            MasterKey = saved.MasterKey,
            IsJoining = true,
            FollowedRecovery = definition.Recovery,
        };
    }

    private static MemberLocation LocationIn(ClusterFile file, ClusterMember member)
    {
        (uint node, MemberLocation before) = (member.Node, member.Location);
        if (before.IsFromFile)
            return before with { Host = file.HostOf(node) };
        Dictionary<uint, string> directories = file.StoragesOf(node)
            .ToDictionary(disk => disk.Id, disk => DirectoryOf(disk.Path, StorePaths.DiskOf));

        // The replica need not be on a data disk: it may have a drive of its own, or its disk was removed.
        string home = file.DbOf(node) is { } db
            ? DirectoryOf(db.Path, directory => StorePaths.DbOf(directory, node))
            : directories.Values.FirstOrDefault(one => one == before.Home) ?? directories.Values.First();
        return before with
        {
            Host = file.HostOf(node),
            Ports = PeerPorts.Of(file.ControlOf(node).Port, file.DataOf(node).Port).UnlessDefault(),
            Directories = directories,
            Home = home,
        };

        string DirectoryOf(string path, Func<string, string> pathIn)
        {
            string directory = Path.TrimEndingDirectorySeparator(
                path[..Math.Max(0, path.LastIndexOf(LocalPaths.StoreFolder, StringComparison.Ordinal))]);
            return Path.IsPathRooted(directory) && pathIn(directory) == path ? directory : throw Edited(file.Source);
        }
    }

    private static StartupException Edited(string source) => Usage(
        $"{source} was generated by 's3d server'; change only its hosts, and the part of its paths before "
        + $"{LocalPaths.StoreFolder}, or use 's3d recover', which needs no file");

    private static StartupException Usage(string message) => new(message, ExitCode.Usage);
}
