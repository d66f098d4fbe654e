using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Server;

namespace Predastore.Host.Deployment.Directories;

/// <summary>Derives the provisional definition of a single server from its note, or from empty directories.</summary>
internal static class StoreInput
{
    // This address only names the node. It does not listen on it.
    private const string Host = "127.0.0.1";

    /// <exception cref="StartupException">The directories are not those of one store, and cannot become one.</exception>
    public static MemberState StateOf(HostDirectories found, string? region)
    {
        StoreNote note = NoteOf(found) ?? StoreNote.For(found.Data.Count, region);
        if (found.Data.Count < note.Disks)
        {
            throw new StartupException(
                $"this store was created on {Count(note.Disks)}, but the command specifies {Count(found.Data.Count)}; "
                + "specify the same directories" + (note.Disks > 1 ? ", with an empty directory for a lost disk" : ""));
        }

        // An empty directory takes the place of a lost disk.
        Dictionary<uint, string> disks = found.Disks.DistinctBy(one => one.Disk)
            .ToDictionary(one => one.Disk!.Value, one => one.Path);
        var empty = new Queue<FoundDirectory>(found.Data.Where(one => one.Disk is null));
        for (uint id = 1; disks.Count < note.Disks && empty.Count > 0; id++)
        {
            if (!disks.ContainsKey(id))
                disks[id] = empty.Dequeue().Path;
        }

        var location = new MemberLocation(Host, disks, found.Data[0].Path, 0);
        return new MemberState(1, new($"{Guid.NewGuid():N}", note.Region, note.Data, note.Parity, SharedSettings.None)
        {
            IsAlone = true,
            Members = [new ClusterMember(1, [.. disks.Keys.Order()], "", location, HasReplica: true)],
            HighestNode = 1,
            HighestDisk = disks.Keys.Max(),
        });

        static string Count(int directories) => directories == 1 ? "one directory" : $"{directories} directories";
    }

    /// <summary>The note from which the definition is derived again if all member files are lost.</summary>
    public static StoreNote NoteOf(ClusterDefinition definition)
    {
        var usual = StoreNote.For(definition.Members[0].Disks.Count, definition.Region);
        return definition.IsSchemeChosen && definition.Data + definition.Parity <= usual.Disks
            ? usual with { Data = definition.Data, Parity = definition.Parity }
            : usual;
    }

    /// <summary>Refuses the start of a sole member that lacks more than it can rebuild.</summary>
    /// <exception cref="StartupException">It lacks its metadata, or too many disks.</exception>
    public static void RequireComplete(HostDirectories found, MemberState state, DiskAssignment disks, ServerSettings settings)
    {
        // Two halves of a store would each acknowledge writes that the other lacks.
        if (disks.Omitted.Count > state.Definition.Parity || found.Data.Count * 2 <= state.Self.Disks.Count)
        {
            throw new StartupException($"this store cannot run without {string.Join(" and ", disks.Omitted.Select(PathOf))}; "
                + "specify all its directories, with an empty directory for a lost disk");
        }

        if (!found.LacksMetadata)
            return;
        string target = DirectoryArguments.Of(settings.Folders, found.Metadata?.Path, settings.MasterKeyFiles);
        throw new StartupException(found.Data.FirstOrDefault(one => one.HasReplica)?.Failure
            ?? "these directories contain objects, but none has the metadata"
            + (found.State is null ? "" : $", which was in {state.Self.Location.Home}")
            + $"; mount and specify the other directories, or run 's3d recover {target}'");

        string PathOf(uint disk) => disks.Directories[disk];
    }

    private static StoreNote? NoteOf(HostDirectories found)
    {
        if (found.Note is { } note)
            return note;

        // A directory that cannot be read may hold the store.
        if (found.All.FirstOrDefault(one => !one.Works) is { } broken)
            throw new StartupException(broken.Refusal ?? broken.Failure!);
        if (found.Data.Count == 0)
            throw new StartupException("specify a data directory, or add --join HOST for a witness", ExitCode.Usage);
        if (found.FindWith(StoreNote.FileName) is not { } damaged)
            return null;
        string file = Path.Combine(StorePaths.OwnOf(damaged.Path), StoreNote.FileName);
        return StoreNote.Parse(File.ReadAllText(file), file);
    }
}
