using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Files;
using Predastore.Shards.Crypto;

namespace Predastore.Host.Deployment.Keys;

/// <summary>The master key files of a cluster member. A key file is never overwritten.</summary>
internal static class MemberKeys
{
    public static byte[] Read(IEnumerable<string> files)
        => RawKeys.Join(files.SelectMany(file => KeysIn(StoreFiles.Read(file))).DistinctBy(RawKeys.Hex));

    public static IEnumerable<ulong> IdsIn(byte[] keys) => KeysIn(keys).Select(RawKeys.IdOf);

    /// <summary>Reads the state and the authority of a member, which may be running.</summary>
    /// <exception cref="StartupException">The directories are not those of a member, or the master key is missing.</exception>
    public static (MemberState State, ClusterAuthority Authority) Open(
        IReadOnlyList<string> directories, IEnumerable<string> keyFiles)
    {
        foreach (string directory in directories)
            StoreFolders.RequireUsable(directory);
        MemberState state = new MemberDirectories(directories).Read() ?? throw new StartupException(
            $"{directories[0]} is not a data directory of a cluster member; to let hosts join a single server, "
            + "restart it with --advertise and the address at which they reach it", ExitCode.Usage);
        byte[] keys = Read(directories.Select(StoreKeys.MasterFileOf).Concat(keyFiles));
        ClusterAuthority authority = ClusterAuthority.CurrentOf(state, keys) ?? throw new StartupException(
            $"the master key of {directories[0]} is missing or wrong; specify it with --encryption-key-file");
        return (state, authority);
    }

    /// <summary>Stores the keys that the cluster has sent, unless this host already has them.</summary>
    /// <exception cref="StartupException">The key file has other keys.</exception>
    public static void Install(byte[] keys, IReadOnlyList<string> named, string directory)
    {
        string[] files = [.. named.DefaultIfEmpty(StoreKeys.MasterFileOf(directory))];
        if (!KeyFiles.Exists(files[0]))
            KeyFiles.Replace(files[0], keys);
        else if (!IdsIn(Read(files)).Intersect(IdsIn(keys)).Any())
            throw new StartupException($"{files[0]} is not the master key of this cluster; move it away, and start again");
    }

    private static IEnumerable<byte[]> KeysIn(byte[] file)
        => file.Chunk(MasterKey.SizeBytes).Where(key => key.Length == MasterKey.SizeBytes);
}
