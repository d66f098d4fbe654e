using Predastore.Host.Config;
using Predastore.Shards.Disk;

namespace Predastore.Host.Files;

/// <summary>
/// Refuses two paths that lead to one directory, as when a volume is mounted twice. New directories have no identity files that
/// would show it, and the locks of one process do not exclude each other. The store would count one drive as two.
/// </summary>
internal static class DirectoryAliases
{
    /// <summary>Looks at all paths at once, and leaves out a drive that fails or hangs. It changes nothing.</summary>
    /// <exception cref="StartupException">Two different paths are one directory.</exception>
    public static void Refuse(IEnumerable<string> directories)
    {
        string[] paths = [.. directories.Distinct()];
        Task<DirectoryIdentity?>[] looks = [.. paths.Select(path => DiskQueue.Of(path).Call(() => DirectoryIdentity.Of(path)))];
        Task.WaitAny([Task.WhenAll(looks)], DiskDeadlines.Look);
        Refuse(paths.Zip(looks, (path, look) => (path, look.IsCompletedSuccessfully ? look.Result : null)));
    }

    /// <exception cref="StartupException">Two different paths are one directory.</exception>
    public static void Refuse(IEnumerable<(string Path, DirectoryIdentity? Identity)> directories)
    {
        Dictionary<DirectoryIdentity, string> seen = [];
        foreach ((string path, DirectoryIdentity? identity) in directories)
        {
            if (identity is not null && !seen.TryAdd(identity, path) && seen[identity] != path)
                throw new StartupException(DirectoryIdentity.Refusal(seen[identity], path));
        }
    }
}
