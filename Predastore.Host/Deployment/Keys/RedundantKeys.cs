using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Files;
using Predastore.Shards.Crypto;
using Predastore.Shards.Disk;
using static Predastore.Host.Deployment.Keys.KeyFileRules;
using static Predastore.Host.Deployment.Keys.RawKeys;

namespace Predastore.Host.Deployment.Keys;

/// <summary>The keys with which a node starts. <c>Root</c> is null for a member that takes it from the other hosts.</summary>
internal sealed record PreparedKeys(string[] MasterFiles, RootKey? Root, IReadOnlyList<string> Warnings);

/// <summary>
/// Keeps the <see cref="StoreFiles"/> and their spares in each directory, so that any disk may be lost and any file damaged. It
/// skips a directory that fails or is another store's, and writes no key to a disk that may not be mounted.
/// </summary>
/// <param name="directories">Each <c>_predastore</c>, the home first. The node reads the files of the home.</param>
/// <param name="named">Master key files that the operator has named. Their keys are not copied.</param>
/// <param name="note">The layout of a single server; null if the directories need no note.</param>
internal sealed class RedundantKeys(IReadOnlyList<string> directories, IReadOnlyList<string> named, StoreNote? note = null)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2), ReadyPoll = TimeSpan.FromMilliseconds(100);

    private readonly FileUpkeep _upkeep = new(
        directories,
        directories.SelectMany(own => new[] { MasterIn(own), RootIn(own), NoteIn(own) })
            .SelectMany(file => new[] { file, StoreFiles.SpareOf(file) })
            .SelectMany(file => new[] { file, file + KeyFiles.LockedSuffix })
            .Concat(directories.Select(ShareFile.PathIn)).Concat(named));

    // Directories of removed disks. They stay removed when their drives are unmounted.
    private readonly HashSet<string> _erased = [];

    // Read once: later damage to the file must not reach its spares.
    private byte[]? _rootKey;

    /// <summary>Null to leave the key files as they are, plain or encrypted.</summary>
    public KeySplitter? Splitter { get; init; }

    /// <summary>The home from which this start has moved the metadata, if it is no longer among the directories.</summary>
    public string? FormerHome { get; init; }

    /// <summary>False if the operator keeps the master key in a place of their own.</summary>
    public bool HoldsKey => !StoreKeys.IsKeptElsewhere(named, MasterIn(Home));

    private string Home => directories[0];

    private byte[][] Elsewhere => KeysOf(
        named.Append(MasterIn(Home)),
        file => file != MasterIn(Home) || StoreFiles.IsLink(file) ? StoreFiles.Read(file) : null);

    /// <summary>Repairs the files before a start, creates those of a new store, and copies them.</summary>
    /// <param name="isNew">True if no data depends on a key yet.</param>
    /// <param name="root">The root key of the environment. Without one, only a store with a note generates its own.</param>
    /// <exception cref="StartupException">The master key is missing, or the root key is invalid.</exception>
    public PreparedKeys Prepare(bool isNew, RootKey? root)
    {
        PrivateFile.CreateFolder(Home);
        List<string> warnings = Repair();
        var keys = new StoreKeys(Home);
        string[] masters = keys.Masters(named, isNew), ours = NotForeign();
        if (!masters.Contains(keys.MasterFile))
        {
            warnings.AddRange(ours.Select(MasterIn).Except(named).Select(KeyFiles.PathOf).Where(File.Exists)
                .Select(file => $"{file} lets anyone who steals that disk decrypt the data; delete it, "
                    + "unless --encryption-key-file leads to that same file"));
        }

        if (root is null && (keys.HasRoot || note is not null))
        {
            if (!isNew && !keys.HasRoot)
            {
                warnings.Add((KeyFiles.IsLocked(RootIn(Home))
                    ? "the generated root key needs two drives"
                    : $"{RootKey.User} is no longer set") + ", so a new root key replaces the old one");
            }

            root = keys.Root();
        }

        if (isNew && !File.Exists(NoteIn(Home)))
            note?.Write(NoteIn(Home));
        string[] mounted = [.. ours.Where(own => isNew || own == Home || ClusterOf(own) is not null)];
        Each(mounted, PrivateFile.CreateFolder);
        warnings.AddRange(Copy(ours, mounted, Spared(ours), isRunning: false));
        Each(mounted, own =>
        {
            if (note is not null && StoreNote.TryDecode(StoreFiles.Read(NoteIn(own))) is null)
                StoreFiles.Write(NoteIn(own), note.Encode());
        });
        return new PreparedKeys(masters, root, warnings);
    }

    /// <summary>Gives the home the keys that it lacks, and returns a warning for each damaged file.</summary>
    public List<string> Repair()
    {
        string[] ours = NotForeign();
        return Copy(ours, [Home], Spared(ours), isRunning: false);
    }

    /// <param name="node">The running node.</param>
    /// <param name="number">Its number.</param>
    /// <param name="savedKeys">The IDs of the master keys that the operator has saved.</param>
    public Job JobOf(ClusterNode node, uint number, Func<IReadOnlyList<string>> savedKeys) => new(
        "spare copies of key files", JobEffects.None, Interval, round => Task.Run(
        () =>
        {
            if (node is not { IsReady: true, Reports.LastSeen: { } seen })
            {
                round.Pause = ReadyPoll;
                return;
            }

            IReadOnlySet<ulong> needed = node.Masters.Keys.Needed;
            bool isSaved = needed.Count > 0 && !needed.Select(MasterKey.NameOf).Except(savedKeys()).Any();
            var disks = DiskFacts.Of(seen, number, isSaved);
            Maintain(seen.ClusterId, seen.Region, needed, seen.FeatureLevel >= Feature.SpareFiles, disks);
        },
        round.Cancel).WaitAsync(round.Cancel))
    { FirstPause = TimeSpan.Zero };

    /// <summary>One round of the job: fills new disks, copies added keys, and spares what the metadata has confirmed.</summary>
    public void Maintain(Guid cluster, string region, IReadOnlySet<ulong> needed, bool writesSpares, DiskFacts? disks = null)
        => _upkeep.Run(
            (cluster, region, string.Join(' ', needed.Order()), writesSpares, disks?.Digest,
                Splitter?.OnHost is { } onHost ? FileStamp.Of(ShareFile.PathIn(onHost)) : null),
            () => Update(cluster, region, needed, writesSpares, disks));

    private void Update(Guid cluster, string region, IReadOnlySet<ulong> needed, bool writesSpares, DiskFacts? disks)
    {
        string[] known = [.. directories.Append(FormerHome).OfType<string>().Distinct()];
        Dictionary<string, uint?> ids = known.ToDictionary(own => own, own => DiskIn(own, cluster));
        string[] removed = [.. known.Skip(1).Where(own => _erased.Contains(own) || disks?.IsRemoved(ids[own]) == true)];

        // A home that holds only metadata has no disk.
        string[] accepted = [.. directories.Except(removed).Where(
            own => ClusterOf(own) is { } id ? id == cluster : own == Home && StoreFolders.IsSetUp(own))];
        byte[][] confirmed = [.. KeysOf(accepted.Select(MasterIn), StoreFiles.Read).Concat(Spared(accepted))
            .Where(key => needed.Contains(IdOf(key))).OrderBy(IdOf)];
        string[] targets = [.. accepted.Where(own => own == Home || disks?.Stays(ids[own]) != false)];
        Copy(accepted, targets, confirmed, isRunning: true);
        byte[] layout = note is null ? [] : (note with { Region = region }).Encode();
        Each(targets, own =>
        {
            if (note is not null)
                StoreFiles.Write(NoteIn(own), layout);
            if (!writesSpares || needed.Count == 0)
                return;
            StoreFiles.WriteSpare(MasterIn(own), Join(Except(confirmed, Elsewhere)), isSecret: true);
            _rootKey ??= StoreFiles.IsLink(RootIn(own)) ? [] : StoreFiles.Read(RootIn(own));
            StoreFiles.WriteSpare(RootIn(own), _rootKey, isSecret: true);
            StoreFiles.WriteSpare(NoteIn(own), layout, isSecret: false);
        });
        if (disks is null)
            return;
        string[] data = [.. accepted.Where(own => disks.Stays(ids[own]))];
        var places = new KeyPlaces([.. directories.Except(removed)], accepted, data)
        {
            LacksDisk = disks.Own.Except(directories.Select(own => ids[own]).OfType<uint>()).Any(),
            IsHomeLeaving = ids[Home] is not null && !disks.Stays(ids[Home]),
        };
        Splitter?.Update(places, disks.Tolerance, disks.MayBegin && HoldsKey, string.Join(' ', needed.Order()));

        // The drive may go back to its vendor. But it keeps its keys while the node could not start without them.
        IEnumerable<KeyShare> shares =
            accepted.Append(Splitter?.OnHost).OfType<string>().SelectMany(own => ShareFile.ReadIn(own)?.Shares ?? []);
        bool isSafe = removed.Length > 0 && needed.Count > 0 && (KeyFiles.KeysOf(Home) is [] || HostKey.Combine(shares) is not [])
            && needed.IsSubsetOf(KeysOf(named.Append(MasterIn(Home)), StoreFiles.Read).Select(IdOf));
        Each(removed.Where(own => isSafe && ids[own] is not null), own =>
        {
            _erased.Add(own);
            KeySplitter.Erase(own);
        });
    }

    private List<string> Copy(string[] sources, string[] targets, byte[][] confirmed, bool isRunning)
    {
        List<string> repaired = [];
        byte[][] elsewhere = Elsewhere;
        Merge(MasterIn, (file, own, all) =>
        {
            byte[][] has = Split(own.Bytes), keys = [.. Masters(own, all, confirmed, elsewhere).Take(MasterKeys.KeysMax)];
            bool lacks = Except(confirmed, [.. has, .. elsewhere]) is not [];

            // A file whose keys cannot all be carried over may hold the only copy of a retired key.
            bool isUnusable = has is [] && new FileInfo(file) is { Exists: true, Length: >= MasterKey.SizeBytes };
            if (keys.Length > 0 && (isUnusable || (keys.Length == MasterKeys.KeysMax && Except(has, keys) is not [])))
                KeyFiles.Move(file, $"{file}.damaged-{Guid.NewGuid():N}");
            return (Join(keys), lacks && file == MasterIn(Home));
        });
        byte[]? spare = null;
        Each(sources, own => spare ??= StoreFiles.ReadSpare(RootIn(own)));
        Merge(RootIn, (_, own, all) =>
        {
            byte[] root = Root(own, all, spare);
            return (root, IsDamagedRoot(own.Bytes, root));
        });
        return repaired;

        void Merge(Func<string, string> fileIn, Func<string, KeyCopy, KeyCopy[], (byte[] Bytes, bool IsRepair)> rule)
        {
            Dictionary<string, KeyCopy> copies = [];
            Each(sources.Select(fileIn), file =>
            {
                if (!StoreFiles.IsLink(file))
                    copies[file] = new KeyCopy(StoreFiles.Read(file), File.GetLastWriteTimeUtc(KeyFiles.PathOf(file)));
            });
            if (isRunning && copies.GetValueOrDefault(fileIn(Home)) is { Bytes: [] } && !IsHomeNew(sources)
                && !KeyFiles.IsLocked(fileIn(Home)))
                return; // The operator is moving, rewriting or revoking the key.
            Each(targets.Select(fileIn).Where(copies.ContainsKey), file =>
            {
                (byte[] bytes, bool isRepair) = rule(file, copies[file], [.. copies.Values]);
                if (bytes is [] || bytes.AsSpan().SequenceEqual(copies[file].Bytes))
                    return;
                KeyFiles.Replace(file, bytes);
                if (isRepair)
                    repaired.Add($"{file} was damaged or missing, and has been repaired from a copy; check that disk");

                // A copy must not look like an edit.
                File.SetLastWriteTimeUtc(
                    KeyFiles.PathOf(file), copies.Values.Select(copy => copy.Time).Append(DateTime.UnixEpoch).Max());
            });
        }
    }

    private bool IsHomeNew(string[] all) => !StoreFolders.IsSetUp(Home) || (!HasSpare(Home) && all.Any(HasSpare));

    private string[] NotForeign()
    {
        Guid? cluster = ClusterOf(Home)
            ?? directories.Select(ClusterOf).OfType<Guid>().GroupBy(id => id).MaxBy(same => same.Count())?.Key;
        return [.. directories.Where(own => (ClusterOf(own) ?? cluster) == cluster)];
    }

    private static bool HasSpare(string own)
        => new[] { MasterIn(own), RootIn(own) }.Any(file => File.Exists(KeyFiles.PathOf(StoreFiles.SpareOf(file))));

    private static uint? DiskIn(string own, Guid cluster)
    {
        DiskIdentity? disk = null;
        StoreFiles.Try(() => disk = StoreFolders.IdentityOf(Path.Combine(own, StorePaths.DiskName)));
        return disk?.ClusterId == cluster ? disk?.Number : null;
    }

    private static Guid? ClusterOf(string own)
    {
        Guid? cluster = null;
        StoreFiles.Try(() => cluster = StoreFolders.ClusterOf(own));
        return cluster;
    }

    private static byte[][] Spared(string[] owns) => KeysOf(owns.Select(MasterIn), StoreFiles.ReadSpare);

    private static byte[][] KeysOf(IEnumerable<string> files, Func<string, byte[]?> read)
    {
        List<byte[]> keys = [];
        Each(files, file => keys.AddRange(Split(read(file) ?? [])));
        return [.. keys];
    }

    private static void Each(IEnumerable<string> paths, Action<string> step)
    {
        foreach (string path in paths)
            StoreFiles.Try(() => step(path));
    }

    private static string MasterIn(string own) => Path.Combine(own, StoreKeys.MasterName);

    private static string RootIn(string own) => Path.Combine(own, StoreKeys.RootName);

    private static string NoteIn(string own) => Path.Combine(own, StoreNote.FileName);
}
