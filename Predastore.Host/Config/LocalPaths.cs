namespace Predastore.Host.Config;

/// <summary>Questions about paths, answered with the separators and case rules of this operating system.</summary>
internal static class LocalPaths
{
    /// <summary>What <c>s3d server</c> keeps in each of its directories. No bucket can have this name.</summary>
    public const string StoreFolder = "_predastore";

    private static readonly char[] Separators = [Path.DirectorySeparatorChar, Path.AltDirectorySeparatorChar];

    public static string[] Segments(string path) => path.Split(Separators);

    /// <summary>True if a path is a directory itself, or is below it. Links are not resolved.</summary>
    public static bool IsWithin(string path, string directory) => AsPrefix(path).StartsWith(
        AsPrefix(directory), OperatingSystem.IsWindows() ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal);

    /// <summary>
    /// Explains why a path like <c>~/data</c>, which was written for a shell, cannot be used. Returns null for other paths, and
    /// if a directory has that literal name, because it may hold data.
    /// </summary>
    public static string? WhyUnexpanded(string path, string baseDirectory)
        => path is ['~' or '$' or '"' or '\'', ..] && !Directory.Exists(Path.Combine(baseDirectory, Segments(path)[0]))
            ? $"{path} begins with {path[0]}, which only a shell interprets; write the full path"
            : null;

    private static string AsPrefix(string path) => Path.GetFullPath(path).TrimEnd(Separators) + Path.DirectorySeparatorChar;

    /// <summary>A directory that does not exist yet will be on the disk of this one.</summary>
    public static string NearestExisting(string path)
        => !Directory.Exists(path) && Path.GetDirectoryName(path) is { } parent ? NearestExisting(parent) : path;
}
