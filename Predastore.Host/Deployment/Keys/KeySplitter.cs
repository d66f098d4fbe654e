using System.Security.Cryptography;
using System.Text;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Files;
using Predastore.Shards.Disk;

namespace Predastore.Host.Deployment.Keys;

/// <summary>
/// Keeps a share of the <see cref="HostKey"/> on each drive, and the key files encrypted, so that one drive alone opens nothing.
/// When a drive has left, the others get a new generation of shares, with which its share does not fit. Invariants: no file is
/// encrypted before all drives have a share, and no share is dropped before all drives have the newest.
/// </summary>
/// <param name="stateDirectory">See <see cref="HostState"/>.</param>
internal sealed class KeySplitter(string? stateDirectory)
{
    public Func<MountTable> ReadMounts { get; init; } = MountTable.Read;

    /// <summary>The directory of the share outside the data drives, as of the last update; null for none.</summary>
    public string? OnHost { get; private set; }

    /// <summary>Deletes all keys from the <c>_predastore</c> of a removed disk.</summary>
    public static void Erase(string own)
    {
        foreach (string file in SecretsIn(own).Append(ShareFile.PathIn(own)))
            KeyFiles.Delete(file);
    }

    /// <summary>Splits the key of a host that has none yet, so that it is never written in plain.</summary>
    /// <param name="directories">Those of the command line.</param>
    /// <param name="data">The data directories among them.</param>
    /// <param name="tolerance">Of the store.</param>
    public void Begin(IEnumerable<string> directories, IEnumerable<string> data, Tolerance tolerance)
    {
        string[] all = [.. directories.Select(StorePaths.OwnOf)];
        Update(new(all, all, [.. data.Select(StorePaths.OwnOf)]), tolerance, mayBegin: true);
    }

    /// <summary>Brings shares and files in line with the drives. After an error, the next call does the rest.</summary>
    /// <param name="places">The directories.</param>
    /// <param name="tolerance">Of the store.</param>
    /// <param name="mayBegin">True if a host whose key files are plain may encrypt them.</param>
    /// <param name="masterKeys">The IDs of those in use; empty if unknown. With others, the host key changes too.</param>
    public void Update(KeyPlaces places, Tolerance tolerance, bool mayBegin, string masterKeys = "")
    {
        HostKey[] keys = KeyFiles.KeysOf(places.All[0]);
        if (keys is [] && !(mayBegin && places.IsComplete && places.Data.Count >= SplitRules.DrivesMin))
            return;

        // The files of a copy name the share of the original, which is not ours to change.
        Dictionary<string, ShareFile?> found = places.Usable.ToDictionary(own => own, ShareFile.ReadIn);
        ShareFile[] inPlace = [.. found.Where(one => one.Value?.Directory == one.Key).Select(one => one.Value!)];
        string? former = inPlace.Select(file => file.OnHost).FirstOrDefault(path => path is not null);
        MountTable mounts = ReadMounts();
        string? state = new[] { former is not null && ShareFile.ReadIn(former) is not null ? former : null, StatePlace(places) }
            .FirstOrDefault(path => path is not null && mounts.IsPersistent(path)
                && !places.Data.Any(own => ShareDrive(mounts, own, path)));
        int[] disks = [.. Drives(mounts, places.Data).Select(drive => drive.Count)];
        KeySplit split = SplitRules.For(disks, tolerance, hasStateDrive: state is not null);
        if (keys is [] && (split == KeySplit.None || disks.Length < SplitRules.DrivesMin))
            return;
        if (split == KeySplit.None && places is { IsComplete: true, IsHomeLeaving: false })
        {
            Join(places, former);
            return;
        }

        OnHost = !places.IsComplete ? former : split == KeySplit.DrivesAndHost ? state : null;
        if (OnHost is not null)
            found[OnHost] = ShareFile.ReadIn(OnHost);

        // Whoever has had two drives knows the host key, and must not open a later master key with one.
        string covered = found.Values.Select(file => file?.MasterKeys).FirstOrDefault(ids => ids?.Length > 0) ?? masterKeys;
        bool isRotated = masterKeys.Length > 0 && covered != masterKeys && places.IsComplete
            && found.Values.All(file => file is not { Shares.Length: > 1 });
        bool isNewKey = keys is [] || isRotated;
        HostKey key = isNewKey ? HostKey.Generate() : keys[0];
        Dictionary<string, ShareFile> next = Plan(key, places, found, Drives(mounts, found.Keys), OnHost, covered);
        bool isShared = TryEach(next.Values, file => file.Write());
        if (isNewKey && !isShared)
            return;
        KeyFiles.Use(places.All, [.. keys.Prepend(key).Distinct()]);
        if (!TryEach(places.Usable.SelectMany(SecretsIn), file => KeyFiles.Convert(file, key)) || !isShared || !places.IsComplete)
            return;
        covered = isNewKey ? masterKeys : covered;
        if (TryEach(next.Values, file => (file with { Shares = file.Shares[^1..], MasterKeys = covered }).Write())
            && former != OnHost)
            DeleteOnHost(former);
    }

    // The files of a directory that hold keys, by the names that KeyFiles takes. A link leads to the operator's own place.
    private static string[] SecretsIn(string own)
    {
        string[] files = [];
        string beingWritten = $".{Environment.ProcessId}.tmp";
        StoreFiles.Try(() => files = [.. new[] { StoreKeys.MasterName, StoreKeys.RootName }
            .SelectMany(name => Directory.GetFiles(own, $"{name}*"))
            .Where(file => !StoreFiles.IsLink(file) && !file.EndsWith(beingWritten, StringComparison.Ordinal))
            .Select(file => Path.GetExtension(file) == KeyFiles.LockedSuffix ? Path.ChangeExtension(file, null) : file)
            .Distinct().Where(file => !StoreFiles.IsLink(file))]);
        return files;
    }

    private static void Join(KeyPlaces places, string? onHost)
    {
        // A disk that is being drained must not get the plain key.
        string[] staying = [.. places.Data.Prepend(places.All[0]).Distinct()];
        if (!TryEach(staying.SelectMany(SecretsIn), file => KeyFiles.Convert(file, key: null)))
            return;
        KeyFiles.Use(places.All, []);
        DeleteOnHost(onHost);
        TryEach(places.Usable, own =>
        {
            KeyFiles.Delete(ShareFile.PathIn(own));
            if (!staying.Contains(own))
                Erase(own);
        });
    }

    private static void DeleteOnHost(string? directory)
    {
        if (directory is not null)
            StoreFiles.Try(() => KeyFiles.Delete(ShareFile.PathIn(directory)));
    }

    private static bool TryEach<T>(IEnumerable<T> items, Action<T> step)
    {
        List<T> all = [.. items];
        int done = 0;
        foreach (T item in all)
        {
            StoreFiles.Try(() =>
            {
                step(item);
                done++;
            });
        }

        return done == all.Count;
    }

    // Each file keeps its older shares, and ends with one of the newest generation.
    private static Dictionary<string, ShareFile> Plan(
        HostKey key, KeyPlaces places, Dictionary<string, ShareFile?> found, List<List<string>> drives, string? onHost,
        string masterKeys)
    {
        long generation = found.Values.SelectMany(file => file?.Shares ?? []).Where(share => share.Key == key.Id)
            .Select(share => share.Generation).DefaultIfEmpty().Max();
        bool isSettled = found.Values.All(file => file is null || file.Shares is [var only] && only.Generation == generation);
        Guid?[] points = [.. drives.SelectMany(drive => drive.Select(own => Newest(own)?.X).Distinct())];
        bool isRight = points.OfType<Guid>().Distinct().Count() == drives.Count && points.Length == drives.Count
            && places.Usable.All(own => found[own] is { WasComplete: true } file && file.OnHost == onHost
                && file.Others.Length + 1 == places.All.Count);
        if (places.IsComplete && isSettled && !isRight)
            generation++;

        Dictionary<string, ShareFile> next = [];
        foreach (List<string> drive in drives)
        {
            Guid x = drive.Select(own => Newest(own)?.X).FirstOrDefault(known => known is not null) ?? Guid.NewGuid();
            foreach (string own in drive)
            {
                KeyShare? newest = Newest(own);
                IEnumerable<KeyShare> older = found[own]?.Shares.Where(share => share != newest) ?? [];
                next[own] = new ShareFile(
                    [.. older, key.ShareOf(generation, newest?.X ?? x)], own, [.. places.All.Where(other => other != own)],
                    onHost, places.IsComplete, masterKeys);
            }
        }

        return next;

        KeyShare? Newest(string own)
            => found[own]?.Shares.LastOrDefault(share => (share.Key, share.Generation) == (key.Id, generation));
    }

    // Without a mount table, all paths are on one drive.
    private static bool ShareDrive(MountTable mounts, string one, string other)
        => mounts.FileSystemOf(one) == mounts.FileSystemOf(other) || mounts.ShareDrive(one, other);

    private static List<List<string>> Drives(MountTable mounts, IEnumerable<string> directories)
    {
        List<List<string>> drives = [];
        foreach (string directory in directories)
        {
            List<List<string>> same = drives.FindAll(drive => drive.Exists(other => ShareDrive(mounts, other, directory)));
            drives = [.. drives.Except(same), [.. same.SelectMany(drive => drive), directory]];
        }

        return drives;
    }

    // Each set of directories has a place of its own, so a copy of the store never takes that of the original.
    private string? StatePlace(KeyPlaces places) => stateDirectory is null ? null : Path.Combine(
        stateDirectory,
        "key-" + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', places.All.Order())))[..8]));
}
