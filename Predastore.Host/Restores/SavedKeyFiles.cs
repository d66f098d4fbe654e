using Predastore.Host.Config;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Files;
using Predastore.Shards.Crypto;

namespace Predastore.Host.Restores;

/// <summary>The key files that an operator brings to a backup or a recovery. They are only read.</summary>
internal static class SavedKeyFiles
{
    /// <summary>Ends the refusal of a command that got no key.</summary>
    public const string OrPassphrase = ", or give the recovery passphrase with --passphrase-file FILE";

    /// <exception cref="MasterKeyException">A file is refused.</exception>
    public static MasterKeys Load(IReadOnlyList<string> files)
    {
        try
        {
            return KeyFiles.Load(files);
        }
        catch (MasterKeyException error) when (error.LacksKey)
        {
            throw new MasterKeyException($"{error.Message} Give the path of your saved copy of the key, or of "
                + $"{LocalPaths.StoreFolder}/{StoreKeys.MasterName} in a surviving data directory. "
                + "A new key cannot decrypt the data.", error);
        }
    }

    /// <summary>True if a file has all keys of the others.</summary>
    public static bool AreIn(string file, IEnumerable<string> saved)
        => RawKeys.Except(RawKeys.Split(MemberKeys.Read(saved)), RawKeys.Split(MemberKeys.Read([file]))) is [];

    /// <summary>Refuses a key file of a store that <see cref="Install"/> must not write.</summary>
    /// <exception cref="StartupException">It is a link, or would get too many keys.</exception>
    public static void RequireInstallable(string file, IEnumerable<string> saved)
    {
        // The target of a link may be the operator's only saved file.
        if (StoreFiles.IsLink(file))
            throw new StartupException($"{file} is a link to a key elsewhere; remove --install-key", ExitCode.Usage);
        if (MemberKeys.Read([file, .. saved]).Length > MasterKeys.KeysMax * MasterKey.SizeBytes)
        {
            throw new StartupException(
                $"{file} would get more than {MasterKeys.KeysMax} keys; name only the key files that this restore needs",
                ExitCode.Usage);
        }
    }

    /// <summary>Adds the keys to the key file of a store. No byte of that file is lost.</summary>
    public static void Install(string file, IEnumerable<string> saved)
    {
        byte[] keys = MemberKeys.Read([file, .. saved]);
        if (File.Exists(file) && new FileInfo(file).Length % MasterKey.SizeBytes != 0)
        {
            keys = MemberKeys.Read(saved);
            File.Move(file, $"{file}.damaged-{Guid.NewGuid():N}");
        }

        KeyFiles.Replace(file, keys);
    }
}
