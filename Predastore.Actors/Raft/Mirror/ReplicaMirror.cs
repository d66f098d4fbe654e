using Predastore.Actors.Raft.Bootstrap;
using Predastore.Actors.Raft.Journal;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Raft.Mirror;

/// <summary>Where the copies of a replica may lie.</summary>
/// <param name="Folder">The replica's own folder.</param>
/// <param name="Disks">The folders of the node's disks.</param>
public sealed record MirrorSettings(string Folder, IReadOnlyList<string> Disks)
{
    /// <summary>Begins the name of a directory where a restore keeps older metadata. Only the operator deletes it.</summary>
    public const string SetAsidePrefix = "set-aside-";

    /// <summary>The one of <see cref="Disks"/> that has the own folder as well; null if that lies on a disk of its own.</summary>
    public string? SharedDisk { get; init; }

    /// <summary>How many places the operator has declared lost.</summary>
    public int DeclaredLost { get; init; }

    /// <summary>True if other voters must confirm a start that misses a copy.</summary>
    public bool NeedsConfirmation { get; init; }

    /// <summary>True if an empty own folder begins a new replica, whatever an earlier one has left on the disks.</summary>
    public bool IsNewReplica { get; init; }

    /// <summary>How long a disk may hold up the others.</summary>
    public TimeSpan Patience { get; init; } = DiskDeadlines.Mirror;

    /// <summary>The folder for a copy on a disk.</summary>
    public static string CopyOn(string disk) => Path.Combine(disk, "metadata");

    /// <summary>True if one of these disks knows of copies.</summary>
    public static bool IsOn(IEnumerable<string> disks)
        => disks.Any(disk => File.Exists(Path.Combine(CopyOn(disk), MirrorStamp.FileName)));
}

/// <summary>
/// Keeps the folder of a replica on several disks of its machine. The replica uses <see cref="Disk"/> and
/// <see cref="Databases"/>, and sees one folder. Each copy is an ordinary folder of a replica. Thread-safe.
/// </summary>
internal sealed class ReplicaMirror : IDisposable
{
    /// <summary>An empty file in each copy, while the replica <see cref="IsUnconfirmed"/>.</summary>
    public const string UnconfirmedName = "unconfirmed";

    private readonly MirrorSet _set;
    private readonly MirrorDatabases _databases;
    private readonly MirrorKeeper _keeper;
    private readonly Lock _keeping = new();

    /// <summary>Finds the current copies.</summary>
    /// <exception cref="IOException">Nobody can tell which they are, or all have failed.</exception>
    public ReplicaMirror(MirrorSettings settings, IDisk disk, IOrderedKvFactory databases, TimeProvider time)
    {
        MirrorPlace[] places =
        [
            new(settings.Folder, settings.SharedDisk),
            .. settings.Disks.Where(folder => folder != settings.SharedDisk)
                .Select(folder => new MirrorPlace(MirrorSettings.CopyOn(folder), folder)),
        ];
        (string Folder, MirrorStamp? Stamp)[] found =
            [.. places.Select(place => (place.Folder, MirrorStamp.Read(disk, place.Folder)))];
        ulong? own = IdentityOf(disk, databases, places[0])?.Incarnation;
        var newest = own is null && settings.IsNewReplica ? null : MirrorChoice.Newest(found, own, settings.DeclaredLost);
        foreach ((MirrorPlace place, (_, MirrorStamp? stamp)) in places.Zip(found))
        {
            place.Id = stamp is not null && stamp.Replica == newest?.Replica ? stamp.Self : 0;
            place.IsSuspect = stamp is null && newest is not null;
        }

        Patience = settings.Patience;
        _set = new MirrorSet(disk, places, newest, settings.Patience);
        _databases = new MirrorDatabases(_set, databases, settings.Patience);
        _keeper = new MirrorKeeper(_set, _databases, settings.Patience, time);
        Disk = new MirrorDisk(_set);
        _set.Dropped += place =>
        {
            if (_databases.States.Any(state => state.Place == place))
                Moved?.Invoke($"the metadata moves from {place.Folder} to its copy in {_set.Primary.Folder}");
        };

        // The next stamp no longer names the missing member, so the doubt must be durable first.
        if (settings.NeedsConfirmation && newest?.Members.Length > _set.Members.Count)
            _set.Each(place => disk.ReplaceFile(place[UnconfirmedName], []));
        Level(disk, databases);
        IsUnconfirmed = Disk.Exists(places[0][UnconfirmedName]);
        if (IsUnconfirmed && !settings.NeedsConfirmation)
            Confirm();
    }

    /// <summary>True from a start without one of the members until <see cref="Confirm"/>, also across restarts.</summary>
    public bool IsUnconfirmed { get; private set; }

    /// <summary>True if the replica is only in its own folder, and no other place has a stamp of it.</summary>
    public bool IsPlain => _set.Members is [var only] && only == _set.Places[0]
        && _set.Places.Skip(1).All(place => place.Id == 0) && _set.Needed == 1;

    /// <summary>How long it waits for a member that hangs.</summary>
    public TimeSpan Patience { get; }

    /// <summary>Called if the copy that runs the state is dropped. The replica must then open its state anew.</summary>
    public event Action<string>? Moved;

    public IDisk Disk { get; }

    public IOrderedKvFactory Databases => _databases;

    /// <summary>How many copies are current.</summary>
    public int Copies => _set.Copies;

    /// <summary>How many there can be.</summary>
    public int Places => _set.Places.Count;

    /// <inheritdoc cref="MirrorSpace.WithRoom"/>
    public int PlacesWithRoom => MirrorSpace.WithRoom(_set).Length;

    /// <summary>Why places have no copy.</summary>
    public IEnumerable<string> Troubles => _set.Places.Select(place => place.Trouble).OfType<string>();

    /// <summary>The directories of the current copies.</summary>
    public string[] MemberDirectories => [.. _set.Members.Select(place => place.Folder)];

    /// <summary>
    /// The copies that the status may promise. A start needs a minimum of stamps too, so a disk that has replaced a lost one
    /// protects nothing until it has its stamp.
    /// </summary>
    /// <param name="failedDisks">The status already counts these as lost, as it does a place with a trouble.</param>
    public int SafeCopies(IReadOnlyCollection<string> failedDisks) => Math.Max(1, Copies - _set.Places.Count(
        place => _set.Needed > 1 && place is { Id: 0, Trouble: null, Disk: { } disk } && !failedDisks.Contains(disk)));

    /// <summary>Runs a change of the state. If its disk hangs, the next member takes over.</summary>
    public void Apply(ApplyStage stage, Action change) => _databases.Applying.Calls.RunShort(stage, change);

    /// <summary>Records that the copies in use have everything that the replica has promised.</summary>
    public void Confirm()
    {
        Disk.DeleteFile(_set.Places[0][UnconfirmedName]);
        IsUnconfirmed = false;
    }

    /// <summary>Drops a damaged copy, so that it is rebuilt from a sound one. False if it is the last.</summary>
    public bool Reject(string directory, string damage)
    {
        MirrorPlace place = _set.Places.First(one => one.Folder == directory);
        place.IsSuspect = true;
        return _set.Drop(place, damage);
    }

    /// <inheritdoc cref="MirrorSet.RepairStamps"/>
    public void RepairStamps() => _set.RepairStamps();

    /// <summary>Looks at the copies once, and makes those that are missing. That takes as long as the disks need.</summary>
    public void Keep(MirrorWish wish, CancellationToken cancel)
    {
        lock (_keeping)
            _keeper.Keep(wish, cancel);
    }

    public void Dispose() => _set.Dispose();

    private static DiskIdentity? IdentityOf(IDisk disk, IOrderedKvFactory databases, MirrorPlace place)
    {
        try
        {
            _ = ReplicaFolder.InitialOf(disk, databases, place.Folder);
            return IdentityFile.TryRead(disk, place.Folder);
        }
        catch (Exception error) when (error is IOException or InvalidDataException)
        {
            return null;
        }
    }

    // A crash may leave a new identity on some members only, and a small file may be damaged.
    private void Level(IDisk disk, IOrderedKvFactory databases)
    {
        MirrorPlace source = _set.Members.MaxBy(place => IdentityOf(disk, databases, place)?.Boots ?? 0)!;

        // If every member has a damaged file, none may overwrite the files that are sound on the others.
        bool isSound = IdentityOf(disk, databases, source) is not null || !disk.Exists(source[MirrorFiles.State]);
        string[] names = _set.Members.Count > 1 && isSound ? [.. MirrorFiles.Small(disk, source)] : [];
        _set.Each(place =>
        {
            JournalRewrite.Resume(disk, place[MirrorFiles.Journal]);
            IEnumerable<string> caches = place == _set.Primary ? [MirroredState.Outgoing] : MirrorFiles.Caches(disk, place);
            foreach (string name in caches.Concat(MirrorFiles.SentSnapshots(disk, place)))
                disk.DeleteDirectory(place[name]);
            foreach (string name in place == source ? [] : names)
                MirrorFiles.Copy(disk, name, source, place);
        });
    }
}
