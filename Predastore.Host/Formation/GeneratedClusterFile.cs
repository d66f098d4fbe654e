using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Predastore.Host.Config;
using Predastore.Host.Setup;
using Predastore.Host.Standalone;

namespace Predastore.Host.Formation;

/// <summary>A definition in the form of a cluster file, which is what nodes, backups and restores work with.</summary>
internal static class GeneratedClusterFile
{
    private const string StateLine = "# member: ";

    /// <summary>Lays the members over a file that has the settings.</summary>
    public static ClusterFile WithMembers(ClusterFile file, ClusterDefinition definition)
    {
        NewHost[] hosts = [.. HostsOf(definition)];
        return file with
        {
            IsAlone = false,
            IsGenerated = true,
            Rs = new RsTable(definition.Data, definition.Parity, 1),
            Cluster = file.Cluster with { Port = ClusterText.ControlPort },
            Dbs =
            [
                .. hosts.Where(host => host.Db is not null).Select(host => new DbEntry(
                    host.Node, new HostPort(host.Host, host.ControlPort), host.Db!, null, 1)),
            ],
            Storages =
            [
                .. hosts.SelectMany(host => host.Disks.Select(disk => new StorageEntry(
                    disk.Id, host.Node, new HostPort(host.Host, host.DataPort), disk.Path, disk.Weight, "", 1))),
            ],
        };
    }

    /// <summary>
    /// The text has no secret in plain: a cluster file needs an access key, so it gets one that no node accepts.
    /// </summary>
    public static byte[] TextOf(MemberState state, ClusterAuthority authority) => Encoding.UTF8.GetBytes(
        $"""
        # Generated for 's3d restore'. 's3d server' overwrites this file, and does not accept its access key.
        {StateLine}{Base64Url.EncodeToString(state.Encode())}
        version = 1
        region = "{state.Definition.Region}"

        [rs]
        data = {state.Definition.Data}
        parity = {state.Definition.Parity}

        [cluster]
        port = {ClusterText.ControlPort}

        [[auth]]
        access_key_id = "unused"
        secret_access_key = "{authority.Derive("unused access key")}"
        account_id = "{StoreNote.Account}"
        {string.Concat(HostsOf(state.Definition).Select(ClusterText.Entries))}
        """);

    /// <summary>
    /// Prepares the step that makes a restored node a member again, with the hosts and paths that the file has now.
    /// </summary>
    /// <returns>Null for a cluster file that was not generated.</returns>
    /// <exception cref="StartupException">The file was edited in a way that <c>s3d server</c> cannot run.</exception>
    public static Action? PrepareRestore(ClusterFile file, uint node)
    {
        string? line = Array.Find(
            ClusterFile.ReadText(file.Source).Split('\n'), one => one.StartsWith(StateLine, StringComparison.Ordinal));
        if (line?[StateLine.Length..] is not { } text)
            return null;
        if (!Base64Url.IsValid(text) || MemberState.TryDecode(Base64Url.DecodeFromChars(text)) is not { } saved
            || !saved.Definition.Members.Select(member => member.Node).SequenceEqual(file.Nodes))
            throw Edited(file);
        ClusterDefinition definition = file.Nodes.Aggregate(
            saved.Definition, (all, one) => all.Relocate(one, LocationIn(file, one)));

        // A copy on other hosts must never tell the original cluster that its nodes have moved.
        if (file.Nodes.All(one => saved.Definition.At(file.HostOf(one)) is null))
        {
            byte[] hosts = Encoding.UTF8.GetBytes(string.Join(' ', file.Nodes.Select(file.HostOf).Prepend(definition.Id)));
            definition = definition with { Id = Convert.ToHexStringLower(SHA256.HashData(hosts), 0, 16) };
        }

        var directories = new MemberDirectories([.. LocationIn(file, node).Directories.Values]);
        var state = new MemberState(node, definition) { Secrets = saved.Secrets, MasterKey = saved.MasterKey, IsJoining = true };
        if (directories.Read()?.Definition is not { } present)
            return () => directories.Create(state);

        // The present member files stay, so they must fit what is restored.
        return present.Id == definition.Id && file.Storages.All(disk => present.Find(disk.Node)?.Disks.Contains(disk.Id) == true)
            ? null
            : throw new StartupException(
                $"the present member files list other hosts or disks than {file.Source}; leave its hosts unedited, or "
                + $"move the files {NodeOptions.StoreFolder}/member aside on all hosts, and restore each", ExitCode.Usage);
    }

    private static MemberLocation LocationIn(ClusterFile file, uint node)
    {
        Dictionary<uint, string> directories = file.StoragesOf(node).ToDictionary(disk => disk.Id, disk
            => Path.IsPathRooted(disk.Path) && MemberDirectories.DirectoryOfDisk(disk.Path) is { } directory
                && MemberDirectories.DiskOf(directory) == disk.Path ? directory : throw Edited(file));
        string home = directories.Values.FirstOrDefault(one => file.DbOf(node) is not { } db || db.Path == DbOf(one, node))
            ?? throw Edited(file);
        return new MemberLocation(file.HostOf(node), directories, home, 0);
    }

    private static StartupException Edited(ClusterFile file) => new(
        $"{file.Source} was generated by 's3d server'; change only its hosts, and the part of its paths before "
        + NodeOptions.StoreFolder, ExitCode.Usage);

    private static string DbOf(string home, uint node) => Path.Combine(MemberDirectories.NodeOf(home, node), ClusterText.DbPath);

    private static IEnumerable<NewHost> HostsOf(ClusterDefinition definition) => definition.Members.Select(
        member => new NewHost(member.Node, definition.HostOf(member), ClusterText.ControlPort, ClusterText.DataPort)
        {
            Db = member.HasReplica ? DbOf(member.Location.Home, member.Node) : null,
            Disks =
            [
                .. member.Location.Directories.IntersectBy(member.Disks, disk => disk.Key)
                    .Select(disk => (disk.Key, MemberDirectories.DiskOf(disk.Value), 1)),
            ],
        });
}
