using System.Net.Sockets;
using Predastore.Host.Config;

namespace Predastore.Host.Deployment.Server;

/// <summary>Reads addresses and directories as the users of MinIO write them.</summary>
internal static class ServerWords
{
    /// <summary>The most disks of one store.</summary>
    public const int FoldersMax = 256;

    /// <summary>Stands for all addresses of this machine.</summary>
    public static string Everywhere => Socket.OSSupportsIPv6 ? "::" : "0.0.0.0";

    /// <summary>Reads <c>:9000</c>, <c>HOST:9000</c>, <c>[::1]:9000</c> or <c>9000</c>.</summary>
    /// <exception cref="StartupException">It is none of these.</exception>
    public static HostPort Address(Given given) => ListenText.TryParse(given.Text, Everywhere)
        ?? throw given.Wrong($"\"{given.Text}\" is not an address; write it like :9000 or 127.0.0.1:9000");

    /// <summary>The absolute paths that some words name. <c>/disk{1...4}</c> names four.</summary>
    /// <exception cref="StartupException">They cannot be the disks of one machine.</exception>
    public static IReadOnlyList<string> Folders(IEnumerable<string> words)
    {
        string[] folders = [.. words.SelectMany(RangeText.Expand).Take(FoldersMax + 1).Select(Folder)];
        if (folders.Length is 0 or > FoldersMax)
            throw Wrong(folders.Length == 0
                ? "specify a data directory: s3d server DIR, or set MINIO_VOLUMES"
                : $"specify at most {FoldersMax} directories");
        return HostsAndDisks.ReadDisks(folders);
    }

    private static string Folder(string word) => word switch
    {
        _ when string.IsNullOrWhiteSpace(word) || word.Any(char.IsControl)
            => throw Wrong("a directory name is empty or contains a control character"),
        _ when LocalPaths.WhyUnexpanded(word, ".") is { } why => throw Wrong($"directory {why}"),
        ['#', ..] when !Directory.Exists(word)
            => throw Wrong($"directory {word} looks like a comment; put comments on a line of their own, or write ./{word}"),
        ['-', ..] => throw Wrong($"'s3d server' has no flag {word} (s3d server --help lists the flags)"),
        _ when word.Contains("://", StringComparison.Ordinal)
            => throw Wrong(
                $"{word} is a URL; specify a local directory"),
        _ => Path.GetFullPath(word),
    };

    private static StartupException Wrong(string message) => new(message, ExitCode.Usage);
}
