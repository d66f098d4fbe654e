using System.Collections.Concurrent;
using Predastore.Shards.Crypto;
using Predastore.Shards.Disk;

namespace Predastore.Host.Files;

/// <summary>
/// Reads and writes files with keys. A host that has split its <see cref="HostKey"/> stores the file NAME encrypted, as
/// <c>NAME.locked</c>, and all other code still calls it NAME. A plain file NAME is the operator's, and counts instead until
/// it has been encrypted. Thread-safe.
/// </summary>
internal static class KeyFiles
{
    public const string LockedSuffix = ".locked";

    // The host keys of the directories of this process, the one for writing first. A failing drive then takes none away.
    private static readonly ConcurrentDictionary<string, HostKey[]> Opened = [];

    // One for each directory, because a drive may hang.
    private static readonly ConcurrentDictionary<string, Lock> Editing = [];

    /// <summary>Combines the shares of a host. Other data directories may be those of an original, and do not count.</summary>
    /// <param name="directories">Each <c>_predastore</c> of the command line.</param>
    public static void Open(IReadOnlyList<string> directories)
    {
        ShareFile[] files = [.. directories.Select(ShareFile.ReadIn).OfType<ShareFile>()];
        IEnumerable<ShareFile?> onHost = files.Select(file => file.OnHost).OfType<string>().Distinct().Select(ShareFile.ReadIn);
        KeyShare[] shares = [.. files.Concat(onHost).SelectMany(file => file?.Shares ?? [])];

        // After an interrupted change of the key, the newer one counts if all drives have it.
        Use(directories, [.. HostKey.Combine(shares).OrderByDescending(key => (
            files.Count(file => file.Shares.Any(share => share.Key == key.Id)),
            files.Count(file => file.Shares.LastOrDefault()?.Key == key.Id)))]);
    }

    /// <summary>From now on, the files of these directories are written under the first key, or plain if there is none.</summary>
    public static void Use(IEnumerable<string> directories, HostKey[] keys)
    {
        foreach (string directory in directories)
            Opened[Path.GetFullPath(directory)] = keys;
    }

    /// <summary>The host keys of a directory. If it was not opened, its share says where the others are.</summary>
    public static HostKey[] KeysOf(string directory)
    {
        if (Opened.TryGetValue(Path.GetFullPath(directory), out HostKey[]? opened))
            return opened;
        if (ShareFile.ReadIn(directory) is not { } own || DirectoryIdentity.Of(own.Directory) != DirectoryIdentity.Of(directory))
            return [];
        return own.Others.Append(own.OnHost).OfType<string>()
            .Select(other => HostKey.Combine([.. own.Shares, .. ShareFile.ReadIn(other)?.Shares ?? []]))
            .FirstOrDefault(keys => keys.Length > 0, []);
    }

    /// <summary>True if only the encrypted form of a file exists.</summary>
    public static bool IsLocked(string file) => !Path.Exists(file) && File.Exists(file + LockedSuffix);

    /// <summary>The file that holds the content, whether it can be decrypted or not.</summary>
    public static string PathOf(string file) => IsLocked(file) ? file + LockedSuffix : file;

    /// <summary>False also for a file that cannot be decrypted.</summary>
    public static bool Exists(string file) => Path.Exists(file) || ReadLocked(file) is not null;

    /// <summary>Null if the file is missing, or cannot be decrypted.</summary>
    /// <exception cref="IOException">The disk cannot return it.</exception>
    public static byte[]? Read(string file)
    {
        try
        {
            return File.Exists(file) ? File.ReadAllBytes(file) : ReadLocked(file);
        }
        catch (FileNotFoundException)
        {
            // It has just been encrypted.
            return ReadLocked(file);
        }
    }

    /// <summary>As <see cref="MasterKeys.Load(IReadOnlyList{string})"/>.</summary>
    public static MasterKeys Load(IReadOnlyList<string> files) => MasterKeys.Load(files, ReadLocked);

    /// <summary>The content of an encrypted file; null if there is none, or if it cannot be decrypted.</summary>
    public static byte[]? ReadLocked(string file)
    {
        if (!File.Exists(file + LockedSuffix))
            return null;
        byte[] locked = File.ReadAllBytes(file + LockedSuffix);
        return KeysOf(DirectoryOf(file)).Select(key => key.TryDecrypt(locked)).FirstOrDefault(content => content is not null);
    }

    /// <summary>As <see cref="PrivateFile.Replace"/>.</summary>
    public static void Replace(string file, ReadOnlySpan<byte> content)
    {
        lock (LockOf(file))
        {
            if (KeysOf(DirectoryOf(file)) is not [var key, ..])
            {
                PrivateFile.Replace(file, content);
                return;
            }

            PrivateFile.Replace(file + LockedSuffix, key.Encrypt(content));
            DeleteDurably(file);
        }
    }

    public static void Move(string file, string to) => File.Move(PathOf(file), to + PathOf(file)[file.Length..]);

    public static void Delete(string file)
    {
        DeleteDurably(file + LockedSuffix);
        DeleteDurably(file);
    }

    /// <summary>Stores a file under a host key, or plain for null. It keeps its time, so this looks like no edit.</summary>
    public static void Convert(string file, HostKey? key)
    {
        lock (LockOf(file))
        {
            string from = PathOf(file), to = key is null ? file : file + LockedSuffix;
            bool isDone = from == to && (key is null || key.TryDecrypt(File.ReadAllBytes(to)) is not null);

            // An empty file is one that the operator is just writing.
            if (Read(file) is not [_, ..] content)
                return;
            if (!isDone)
            {
                DateTime time = File.GetLastWriteTimeUtc(from);
                PrivateFile.Replace(to, key?.Encrypt(content) ?? content);
                File.SetLastWriteTimeUtc(to, time);
            }

            DeleteDurably(key is null ? file + LockedSuffix : file);
        }
    }

    private static void DeleteDurably(string path)
    {
        if (!File.Exists(path))
            return;
        File.Delete(path);
        new FileDisk().SyncDirectory(DirectoryOf(path));
    }

    private static Lock LockOf(string file) => Editing.GetOrAdd(DirectoryOf(file), _ => new Lock());

    private static string DirectoryOf(string file) => Path.GetDirectoryName(Path.GetFullPath(file))!;
}
