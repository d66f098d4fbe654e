using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;

namespace Predastore.Host.Deployment.Directories;

/// <summary>A single server as its next start would find it, for the commands that restore or convert one.</summary>
/// <param name="Home">The <c>_predastore</c> with the node directory.</param>
/// <param name="Disks">The shard directory of each disk ID.</param>
/// <param name="Map">Its one node, with these directories.</param>
/// <param name="Note">Null for a new store.</param>
/// <param name="LacksMetadata">See <see cref="HostDirectories.LacksMetadata"/>.</param>
internal sealed record SingleStore(
    string Home, IReadOnlyDictionary<uint, string> Disks, ClusterMap Map, StoreNote? Note, bool LacksMetadata)
{
    /// <inheritdoc cref="MemberLocation.Layouts"/>
    public IReadOnlyDictionary<uint, DiskLayout>? Layouts { get; private init; }

    /// <summary>The note as the directories have it. A new directory needs the same, or the start takes it for foreign.</summary>
    public StoreNote? StoredNote { get; private init; }

    public string NoteFile => Path.Combine(Home, StoreNote.FileName);

    public string Db => StorePaths.DbOf(Path.GetDirectoryName(Home)!, 1);

    /// <summary>Each <c>_predastore</c>, the home first.</summary>
    public IReadOnlyList<string> All => [.. Disks.Values.Select(disk => Path.GetDirectoryName(disk)!).Prepend(Home).Distinct()];

    /// <summary>Changes nothing, so the store may be running.</summary>
    /// <exception cref="StartupException">The directories are not exactly those of one store, and cannot become one.</exception>
    public static SingleStore Look(IReadOnlyList<string> directories, string? metadataDirectory = null)
    {
        HostDirectories found = HostDirectories.Read(directories, metadataDirectory, probes: false).WithoutForeign(null);
        if (found.State is { Definition.IsAlone: false })
        {
            throw new StartupException($"{directories[0]} belongs to a cluster, not to a single server; add hosts with "
                + "'s3d server --join', and restore with 's3d recover'", ExitCode.Usage);
        }

        MemberState state = found.State ?? StoreInput.StateOf(found, null);
        found = found.WithFormer(state.Self);
        var disks = new DiskAssignment(found, state.Self, declaredLost: state.Self.Disks, _ => null);
        if (found.All.FirstOrDefault(one => one.Refusal is not null) is { Refusal: { } refusal })
            throw new StartupException(refusal);
        if (disks.Fenced.Count > 0 || disks.Directories.Count != found.Data.Count(one => one.Disk is null || IsUsed(one)))
        {
            throw new StartupException($"this store has the disks {string.Join(' ', disks.Directories.Values)}; "
                + "specify the same directories, with an empty directory for a lost disk");
        }

        var home = HomeChoice.Of(found, state, disks);
        ClusterDefinition definition = state.Definition;
        MemberLocation here = state.Self.Location with { Home = home.BeforeMove, Directories = disks.Directories };
        return new SingleStore(
            StorePaths.OwnOf(home.BeforeMove),
            disks.Directories.ToDictionary(disk => disk.Key, disk => StorePaths.DiskOf(disk.Value)),
            DefinitionMap.Of(definition.With(state.Self with { Location = here }), "The store"),
            found is { Note: null, State: null } ? null
                : new(disks.Directories.Count, definition.Data, definition.Parity, definition.Region),
            found.LacksMetadata)
        { Layouts = state.Self.Location.Layouts, StoredNote = found.Note };

        bool IsUsed(FoundDirectory directory) => disks.InUse.Contains(directory.Path);
    }
}
