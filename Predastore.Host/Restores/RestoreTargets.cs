using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Deployment.Server;
using Predastore.Host.Terminal;
using Predastore.Shards.Crypto;

namespace Predastore.Host.Restores;

/// <summary>Finds the <see cref="RestoreTarget"/> for each way in which a command line names a node.</summary>
internal static class RestoreTargets
{
    /// <summary>A node of a cluster file, which <c>s3d server</c> may have generated.</summary>
    public static RestoreTarget OfNode(ClusterFile file, uint node, SettingValues flags, bool replace)
    {
        if (!file.Nodes.Contains(node))
            throw Usage($"{file.Source} does not have node {node}; --node must be one of {string.Join(", ", file.Nodes)}");
        string[] keys = NamedKeys(flags);
        if (SavedMembers.Read(SettingsFile.ReadText(file.Source), file.Source) is not { } saved)
        {
            var own = new FileMember(file, node, flags);
            return new RestoreTarget(node, replace) { Member = own, SavedKeys = keys, Founder = file.Dbs.Min(db => db.Node) }
                .Load(own.Complete(), FileSetting.FolderOf(file, flags, node), () => LoadKeys(keys, []));
        }

        MemberState state = SavedMembers.InFile(saved, file, node);
        if (state.Self.Location.IsFromFile)
            throw Usage($"node {node} runs from a cluster file of its own; specify that with --config");
        string[] directories = DirectoriesOf(state);
        MemberState? present = new MemberDirectories(directories).Read();
        if (present is not null && (present.Definition.Id != state.Definition.Id
            || file.Storages.Any(disk => present.Definition.Find(disk.Node)?.Disks.Contains(disk.Id) != true)))
        {
            throw Usage($"the present member files list other hosts or disks than {file.Source}; use 's3d recover', or "
                + $"move the files {LocalPaths.StoreFolder}/member aside on all hosts, and restore each");
        }

        var member = new ServerMember(present ?? state, directories, keys);
        return new RestoreTarget(node, replace) { Member = member, SavedKeys = keys, Founder = file.Dbs.Min(db => db.Node) }
            .Load(file, StorePaths.NodeOf(directories[0], node), () => LoadKeys(keys, []));
    }

    /// <summary>A single server.</summary>
    public static RestoreTarget OfServer(string[] words, SettingValues flags, bool replace, string? metadata = null)
    {
        var found = SingleStore.Look(ServerWords.Folders(words), metadata);
        StoreNote note = found.Note ?? StoreNote.For(found.Disks.Count, null);
        string line = DirectoryArguments.After(words, metadata, []);
        return new RestoreTarget(1, replace) { Server = (found, note), ServerLine = line, SavedKeys = NamedKeys(flags) }.Load(
            found.Map, Path.GetDirectoryName(found.Db)!, () => LoadKeys(NamedKeys(flags), found.All));
    }

    /// <summary>A cluster member, as its next start would find it. Drives that do not work are left out.</summary>
    public static RestoreTarget OfHost(HostDirectories found, SettingValues flags, CommandContext context)
    {
        MemberState state = found.State!;
        found = found.WithFormer(state.Self);
        var disks = new DiskAssignment(found, state.Self, declaredLost: state.Self.Disks, _ => null);
        if (disks.Omitted.Count > 0 || disks.Additional.Count > 0)
        {
            throw Usage($"node {state.Node} has the disks {string.Join(' ', disks.Directories.Values)}; "
                + "specify the same directories, with an empty directory for a lost disk");
        }

        string home = HomeChoice.Of(found, state, disks).BeforeMove;
        List<FoundDirectory> usable = [];
        foreach (FoundDirectory one in found.All)
        {
            string? why = MountRules.WhyUnusable(one, state.Self) ?? disks.Unused.GetValueOrDefault(one.Path);
            if (why is null || one.Path == home)
                usable.Add(one);
            else
                context.Error.WriteLine($"s3d: warning: {one.Path} is left out: {why}");
        }

        string[] keys = NamedKeys(flags);
        string[] own = [.. usable.Where(one => one.IsClaimed).Select(one => one.Path).Prepend(home).Distinct()];
        MemberLocation here = state.Self.Location with
        {
            Home = home,
            Directories = disks.Directories
                .Where(disk => !disks.Fenced.ContainsKey(disk.Key) && usable.Exists(one => one.Path == disk.Value))
                .ToDictionary(),
        };
        ClusterMap file = MapOf(state.Definition.With(state.Self with { Location = here }));
        return new RestoreTarget(state.Node, replaces: true)
        {
            Member = new ServerMember(state, own, keys),
            SavedKeys = keys,
            Founder = file.Dbs.Min(db => db.Node),
            FormerReplicas = [.. own.Skip(1).Select(one => StorePaths.DbOf(one, state.Node)).Where(Directory.Exists)],
        }.Load(file, StorePaths.NodeOf(home, state.Node), () => LoadKeys(keys, [.. own.Select(StorePaths.OwnOf)]));
    }

    /// <summary>A member of a backup, on directories without a member file.</summary>
    public static RestoreTarget OfEmptyHost(MemberState state, SettingValues flags)
    {
        (string[] directories, string[] keys) = (DirectoriesOf(state), NamedKeys(flags));
        if (HostDirectories.Read(directories, null).WhyUnusable(null) is { } problem)
            throw new StartupException(problem);
        (ClusterMap file, MemberLocation at) = (MapOf(state.Definition), state.Self.Location);
        return new RestoreTarget(state.Node, replaces: true)
        {
            Member = new ServerMember(state, directories, keys),
            SavedKeys = keys,
            Founder = file.Dbs.Min(db => db.Node),
            ServerLine = DirectoryArguments.Of(
                at.Directories.Values, at.Directories.Values.Contains(at.Home) ? null : at.Home, []),
        }.Load(file, StorePaths.NodeOf(at.Home, state.Node), () => LoadKeys(keys, []));
    }

    private static string[] DirectoriesOf(MemberState state)
        => [.. state.Self.Location.Directories.Values.Prepend(state.Self.Location.Home).Distinct()];

    private static ClusterMap MapOf(ClusterDefinition definition) => DefinitionMap.Of(definition, "The cluster");

    private static string[] NamedKeys(SettingValues flags)
        => Array.ConvertAll(flags.Of(NodeSetting.MasterKeyFiles), Path.GetFullPath);

    // The copy of the key in one directory may be damaged, or older than the others.
    private static MasterKeys? LoadKeys(string[] named, IReadOnlyList<string> own)
    {
        Files.KeyFiles.Open(own);
        if (named.Length > 0)
            return SavedKeyFiles.Load(named);
        if (own.Count > 0)
            new RedundantKeys(own, []).Repair();
        List<MasterKey> all = [];
        foreach (string home in own)
        {
            try
            {
                all.AddRange(MasterKeyFile.ReadAll(new StoreKeys(home).MasterFile, Files.KeyFiles.ReadLocked));
            }
            catch (Exception error) when (error is MasterKeyException or IOException)
            {
                // The restore reports a key that is missing.
            }
        }

        MasterKey[] distinct = [.. all.DistinctBy(key => key.Id).Take(MasterKeys.KeysMax)];
        foreach (MasterKey spare in all.Except(distinct))
            spare.Dispose();
        return distinct.Length == 0 ? null : new MasterKeys(distinct);
    }

    private static StartupException Usage(string message) => new(message, ExitCode.Usage);
}
