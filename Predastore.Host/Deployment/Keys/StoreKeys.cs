using System.Security.Cryptography;
using System.Text;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Files;
using Predastore.Shards.Crypto;
using Predastore.Shards.Disk;

namespace Predastore.Host.Deployment.Keys;

/// <summary>The keys that the store of <c>s3d server</c> keeps beside its data.</summary>
/// <param name="home">The folder that has them.</param>
internal sealed class StoreKeys(string home)
{
    public const string MasterName = "master.key", RootName = "root.key";

    private const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    public string MasterFile => Path.Combine(home, MasterName);

    /// <summary>True if the store has made a root key.</summary>
    public bool HasRoot => KeyFiles.Exists(RootFile);

    private string RootFile => Path.Combine(home, RootName);

    /// <summary>The master key file in a directory of the command line.</summary>
    public static string MasterFileOf(string directory) => Path.Combine(StorePaths.OwnOf(directory), MasterName);

    /// <summary>True if the operator has named the master key's files, or has put a link in the place of the home's.</summary>
    public static bool IsKeptElsewhere(IReadOnlyList<string> named, string file) => named.Count > 0 || StoreFiles.IsLink(file);

    /// <summary>The master key files of the store. Only a new store gets a new key.</summary>
    /// <param name="named">Files in other places.</param>
    /// <param name="isNew">True if no data depends on a key yet.</param>
    /// <exception cref="StartupException">The key is missing.</exception>
    public string[] Masters(IReadOnlyList<string> named, bool isNew)
    {
        if (isNew && FilesOf(named)[0] is var first && !KeyFiles.Exists(first))
        {
            if (first == MasterFile && KeyFiles.KeysOf(home) is not [])
                KeyFiles.Replace(first, RandomNumberGenerator.GetBytes(MasterKey.SizeBytes));
            else
                MasterKeyFile.Create(first);
        }

        string[] files = Existing(named);
        if (files.Contains(MasterFile))
            MakePrivate(KeyFiles.PathOf(MasterFile));
        if (StoreFiles.SpareOf(MasterFile) is var spare && File.Exists(spare))
            StoreFiles.Try(() => MakePrivate(spare));
        return files;
    }

    /// <summary>As <see cref="Masters"/> for a store that exists. It changes nothing.</summary>
    /// <exception cref="StartupException">The key is missing.</exception>
    public string[] Existing(IReadOnlyList<string> named) => Array.Find(FilesOf(named), file => !KeyFiles.Exists(file)) switch
    {
        null => FilesOf(named),
        var split when KeyFiles.IsLocked(split) => throw new StartupException(
            "the master key is split across the drives of this host, and needs two of them; mount another one, or copy the file "
            + $"of 's3d admin master-key export' to {split}"),
        var missing => throw new StartupException(
            $"the master key {missing} is missing, and the data cannot be decrypted without it; "
            + "put it back, or specify it with --encryption-key-file"),
    };

    /// <summary>The root key that the store has made. It makes one now if it has none.</summary>
    /// <exception cref="StartupException">The file is damaged.</exception>
    public RootKey Root()
    {
        if (!HasRoot)
        {
            string id = RandomNumberGenerator.GetString("ABCDEFGHIJKLMNOPQRSTUVWXYZ234567", 20);
            string secret = RandomNumberGenerator.GetHexString(40, lowercase: true);
            KeyFiles.Replace(RootFile, Encoding.UTF8.GetBytes($"{RootKey.User}={id}\n{RootKey.Password}={secret}\n"));
        }

        return ParseRoot(KeyFiles.Read(RootFile) ?? []) is { } key
            ? key with { Source = RootFile }
            : throw new StartupException($"{RootFile} has no key; delete it in each directory, "
                + "and the store generates a new one");
    }

    /// <summary>The key in the bytes of a <c>root.key</c>; null if they hold no valid one.</summary>
    public static RootKey? TryParseRoot(byte[] file)
    {
        try
        {
            return ParseRoot(file);
        }
        catch (StartupException)
        {
            return null;
        }
    }

    private static RootKey? ParseRoot(byte[] file)
    {
        using var text = new StreamReader(new MemoryStream(file));
        ILookup<string, string> lines = text.ReadToEnd().Split('\n', '\r').Select(line => line.Trim().Split('=', 2))
            .ToLookup(pair => pair[0], pair => pair.ElementAtOrDefault(1) ?? "");
        return RootKey.Find(name => lines[name].FirstOrDefault());
    }

    private string[] FilesOf(IReadOnlyList<string> named)
        => [.. named.Concat(named.Count == 0 || AddsTo(named) ? [MasterFile] : []).Distinct()];

    // Any directory may become the home, also one with a leftover copy of the named keys.
    private bool AddsTo(IReadOnlyList<string> named)
    {
        bool adds = KeyFiles.Exists(MasterFile);
        StoreFiles.Try(() => adds = adds && (KeysIn(MasterFile) is not [_, ..] own
            || RawKeys.Except(own, [.. named.SelectMany(KeysIn)]) is not []));
        return adds;

        static byte[][] KeysIn(string file) => RawKeys.Split(StoreFiles.Read(file));
    }

    // Kubernetes opens all files of a volume to a group at each start, and the user id may be another one by then.
    private static void MakePrivate(string file)
    {
        if (OperatingSystem.IsWindows() || new FileInfo(file).LinkTarget is not null
            || (File.GetUnixFileMode(file) & ~Private) == 0 || UnixModes.AreIgnoredFor(file))
            return;

        // Only the owner may change the mode. Anybody else has to write a new file, which a full disk refuses.
        if (!UnixModes.TryMakePrivate(file))
            PrivateFile.Replace(file, File.ReadAllBytes(file));
    }
}
