using Predastore.Actors.Raft.Mirror;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Joining;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Deployment.Members;
using Predastore.Host.Deployment.Server;
using Predastore.Host.Files;
using Predastore.Shards.Disk;

namespace Predastore.Host.Deployment.Directories;

/// <summary>Carries out what one start has decided about the directories: the home, the disks and their indexes.</summary>
internal sealed class HostStorage
{
    private readonly FileDisk _disk = new();
    private readonly HostDirectories _found;
    private readonly MemberState _state;
    private readonly ServerSettings _settings;
    private readonly HomeChoice _choice;
    private readonly FoundDirectory? _index;
    private readonly DiskFlags _flags;
    private readonly List<string> _problems = [];

    /// <summary>Decides, and writes nothing except to finish an interrupted move.</summary>
    /// <exception cref="StartupException">The node is running, or cannot start on these directories.</exception>
    public HostStorage(HostDirectories found, MemberState state, ServerSettings settings, DiskFlags flags)
    {
        found = (flags.MetadataDirectory is null ? found with { Metadata = null } : found).WithFormer(state.Self);
        string[] working = [.. found.All.Where(one => one.Works).Select(one => one.Path)];
        foreach (string directory in working)
        {
            FolderLocks.RequireFree(StorePaths.DbOf(directory, state.Node));
            FolderLocks.RequireFree(StorePaths.DiskOf(directory));
        }

        if (new HomeMove(_disk, state.Node).Resume(working))
            found = found.Reread();
        (_found, _state, _settings, _flags) = (found, state, settings, flags);
        Disks = DisksOf(state.Self);
        if (state.Definition.Members.Count == 1)
            StoreInput.RequireComplete(found, state, Disks, settings);
        _choice = HomeChoice.Of(found, state, Disks);
        Home = _choice.BeforeMove;
        if (_choice.Problem is { } problem)
            Report("--metadata-dir", problem, $"the metadata is in {Home}");
        _index = flags.IndexDirectory is { } index ? HostDirectories.Read([], index).Metadata : null;
        if (_index is not null && MountRules.WhyUnusable(_index, found.IsNew ? null : state.Self) is { } why)
        {
            _flags = flags with { IndexDirectory = null };
            Report("--index-dir", why, "the indexes are on the data disks");
        }

        if (flags.Weights.Count > 0)
            AdmissionRules.RequireWithinLimits(state.Definition.Relocate(state.Node, Locate(state.Self)));
    }

    /// <summary>Where the node directory is now.</summary>
    public string Home { get; private set; }

    /// <summary>The <c>_predastore</c> from which this start has moved the metadata, if the host no longer uses it.</summary>
    public string? FormerHome { get; private set; }

    public DiskAssignment Disks { get; private set; }

    /// <summary>The directories that get the keys and the member file, the home first.</summary>
    public IReadOnlyList<string> Own => [.. Disks.InUse.Prepend(Home).Distinct()];

    /// <summary>True if the operator has given the metadata a drive of its own, so that no data disk may slow it down.</summary>
    public bool HasMetadataDrive => _found.Data.All(one => one.Path != Home);

    public bool NeedsMove => Home != _choice.Wanted;

    /// <summary>The directories of the command line that the node does not use as requested.</summary>
    public IReadOnlyList<string> Problems =>
    [
        .. _problems,
        .. Disks.Unused.Where(one => one.Key != Home).Select(one => $"it does not use {one.Key} as a disk: {one.Value}"),
    ];

    /// <summary>Null if the flags leave the disk at its defaults.</summary>
    public static DiskLayout? LayoutOf(DiskFlags flags, string directory) => flags.LayoutFlag is null ? null : new(
        flags.WeightOf(directory), flags.Zone ?? "",
        flags.IndexDirectory is { } index ? StorePaths.IndexesOf(index) : null);

    /// <summary>True if the other hosts must fill an empty replica, because neither the home nor a mirror has one.</summary>
    public bool NeedsNewReplica(MemberState state) => state.Self.HasReplica && state.Definition.Members.Count > 1
        && !File.Exists(Path.Combine(StorePaths.DbOf(Home, state.Node), IdentityFile.Name))
        && !MirrorSettings.IsOn(Disks.InUse.Select(StorePaths.DiskOf));

    /// <summary>Brings the node directory to the wanted home. Returns true if it has moved.</summary>
    /// <exception cref="IOException">A drive has failed meanwhile. The next start goes on.</exception>
    public bool Arrange(TextWriter output)
    {
        bool hasMoved = NeedsMove && TryMove(output);
        string db = StorePaths.DbOf(Home, _state.Node);
        if (Disks.InUse.Contains(Home))
            MirrorRelocation.MakeOwn(_disk, db, StorePaths.DiskOf(Home));
        foreach (string old in _found.Disks.Where(one => one.Works).Select(one => one.Path).Intersect(Own.Skip(1)))
            MirrorRelocation.MakeMirror(_disk, StorePaths.DbOf(old, _state.Node), StorePaths.DiskOf(old), db);
        if (_flags.IndexDirectory is { } index)
            _disk.CreateDurableDirectory(StorePaths.IndexesOf(index));
        return hasMoved;
    }

    /// <summary>The location of a member on these directories. Other hosts may have reported a removed disk.</summary>
    public MemberLocation Locate(ClusterMember member)
    {
        if (!member.Disks.SequenceEqual(_state.Self.Disks))
            Disks = DisksOf(member);
        return member.Location with
        {
            Directories = Disks.Directories,
            Home = Home,
            Layouts = _flags.LayoutFlag is null && member.Location.Layouts is null ? null : Disks.Directories.ToDictionary(
                disk => disk.Key,
                disk => (Disks.Omitted.Contains(disk.Key) ? member.Location.Layouts?.GetValueOrDefault(disk.Key) : null)
                    ?? LayoutOf(_flags, disk.Value) ?? new DiskLayout()),
        };
    }

    public DirectorySetup SetupOf(LocalMember member, string? deferredFlag)
    {
        // A directory that is not mounted now keeps its record.
        SortedDictionary<string, FolderPlace> mounts = new(StringComparer.Ordinal);
        foreach (FoundDirectory one in _found.Data.Append(_found.Metadata).Append(_index).OfType<FoundDirectory>())
        {
            bool isMounted = MountRules.WhyUnusable(one, _found.IsNew ? null : member.Self) is null;
            if ((isMounted ? one.Place : member.Self.Mounts?.GetValueOrDefault(one.Path)) is { MountPoint: not "/" } place)
                mounts[one.Path] = place;
        }

        // Nobody could compare the data disks of a single server with the record.
        bool isUseless = member.Definition.IsAlone && (_found.Metadata ?? _index) is null;
        return new(
            member, [.. Disks.Additional.Select(one => (one, LayoutOf(_flags, one)))], isUseless ? null : mounts, deferredFlag)
        {
            Problems = Problems,
            DataHome = HasMetadataDrive || Home == _flags.MetadataDirectory ? null : Home,
        };
    }

    private DiskAssignment DisksOf(ClusterMember member) => new(
        _found, member, _state.ReplacesDisks ? member.Disks : _settings.Values.Of(NodeSetting.NewDisks),
        omitted => DiskQueue.Of(omitted).AnswerOr(null, () => StoreFolders.IdentityOf(StorePaths.DiskOf(omitted))?.Number));

    private bool TryMove(TextWriter output)
    {
        (string from, string to) = (StorePaths.OwnOf(Home), StorePaths.OwnOf(_choice.Wanted));
        output.WriteLine($"moving the metadata from {Home} to {_choice.Wanted}");

        // The old home may be the only directory with a new key, or with a link to a key.
        StoreFiles.Try(() =>
        {
            _disk.CreateDurableDirectory(to);
            foreach (string name in (string[])[StoreKeys.MasterName, StoreKeys.RootName])
            {
                if (StoreFiles.IsLink(Path.Combine(from, name)) && !Path.Exists(Path.Combine(to, name)))
                    File.CreateSymbolicLink(
                        Path.Combine(to, name), File.ResolveLinkTarget(Path.Combine(from, name), false)!.FullName);
            }

            new RedundantKeys([to, from], _settings.MasterKeyFiles).Repair();
        });
        if (new HomeMove(_disk, _state.Node).Run(Home, _choice.Wanted) is { } failure)
        {
            _problems.Add($"the metadata stays in {Home}, because it cannot be copied to {_choice.Wanted}: {failure}");
            return false;
        }

        if (Home == _found.Former?.Path && Home != _flags.IndexDirectory)
        {
            FormerHome = from;
            output.WriteLine($"{from} may still hold keys; delete it once the node is ready");
        }

        Home = _choice.Wanted;
        return true;
    }

    private void Report(string flag, string problem, string outcome) => _problems.Add(_found.IsNew
        ? throw new StartupException($"{flag}: {problem}")
        : $"{outcome} until a restart, because it cannot use {flag}: {problem}");
}
