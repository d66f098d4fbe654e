using System.IO.Compression;
using System.IO.Hashing;

namespace Predastore.Http.Minio;

/// <summary>An archive cannot be taken over. The message names the file and the entry, the cause, and what to do.</summary>
public sealed class MinioArchiveException(string message) : Exception(message);

/// <summary>A file in an archive.</summary>
/// <param name="Folder">The folder that it lies in; empty for none.</param>
/// <param name="Name">Without folders.</param>
/// <param name="Path">As the archive has it, for messages.</param>
/// <param name="Bytes">Its content.</param>
internal sealed record ArchiveFile(string Folder, string Name, string Path, byte[] Bytes);

/// <summary>One of the two archives.</summary>
/// <param name="Flag">That names it.</param>
/// <param name="Command">That writes it.</param>
/// <param name="Names">Its files.</param>
internal sealed record ArchiveKind(string Flag, string Command, IReadOnlyList<string> Names)
{
    public static readonly ArchiveKind Iam = new("--iam", "mc admin cluster iam export ALIAS",
        ["policies.json", "users.json", "groups.json", "svcaccts.json", "user_mappings.json", "group_mappings.json", "stsuser_mappings.json"]);

    public static readonly ArchiveKind Buckets = new("--buckets", "mc admin cluster bucket export ALIAS",
        ["policy.json", .. MinioBuckets.Documents.Keys, "quota.json"]);

    public bool Has(string[] path) => Names.Contains(path[^1]);
}

/// <summary>
/// Reads the zip files that mc writes, also those that somebody has unpacked, changed and packed again: below another folder, on Windows or on
/// a Mac. Sizes are bounded by what comes out, whatever the archive says of itself.
/// </summary>
internal static class MinioArchive
{
    /// <summary>Of the archive itself, and of all files that are read from it.</summary>
    public const long BytesMax = 256 << 20;

    /// <summary>Of one file.</summary>
    public const int FileBytesMax = 64 << 20;

    private const int EntriesMax = 1_000_000;
    private const int BufferBytesMin = 4 << 10, BufferBytesMax = 16 << 10;

    // What people give instead, by its first bytes.
    private static readonly (byte[] Start, string What)[] Others =
    [
        ([0x1F, 0x8B], "a gzip file"), ([0x37, 0x7A, 0xBC, 0xAF], "a 7-Zip archive"), ([.. "Rar!"u8], "a RAR archive"),
        ([.. "{"u8], "JSON"), ([.. "<"u8], "a web page or XML"),
    ];

    /// <summary>Reads the files that an archive of this kind has, whatever folders they lie in.</summary>
    /// <exception cref="MinioArchiveException">It is no such archive, or damaged, encrypted or too large.</exception>
    public static IReadOnlyList<ArchiveFile> Read(string path, ArchiveKind kind)
    {
        try
        {
            using FileStream file = File.OpenRead(path);
            return Read(path, file, kind);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw Error(path, Directory.Exists(path) ? "it is a directory; pack it with 'zip -r FILE.zip DIRECTORY', "
                + "or specify the file that mc wrote" : $"it cannot be read: {error.Message}");
        }
    }

    /// <summary>As the other, from its content.</summary>
    public static IReadOnlyList<ArchiveFile> Read(string path, Stream content, ArchiveKind kind)
    {
        if (content.Length > BytesMax)
            throw Error(path,
                $"it has {content.Length:N0} bytes, and the limit is {BytesMax:N0}; check that it is the file that mc wrote");
        try
        {
            using var archive = new ZipArchive(content, ZipArchiveMode.Read, leaveOpen: true);
            return Read(path, archive, kind) is { Count: > 0 } files ? files : throw Error(path, Misses(archive, kind));
        }
        catch (InvalidDataException error)
        {
            throw Error(path, Explain(content) ?? $"it is not a complete zip archive ({error.Message.TrimEnd('.')}); "
                + "export it again, or copy it again");
        }
    }

    private static List<ArchiveFile> Read(string path, ZipArchive archive, ArchiveKind kind)
    {
        if (archive.Entries.Count > EntriesMax)
            throw Error(path, $"it has {archive.Entries.Count:N0} files, and the limit is {EntriesMax:N0}; "
                + "check that it is the file that mc wrote");
        var files = new List<ArchiveFile>();
        long left = BytesMax;
        foreach (ZipArchiveEntry entry in archive.Entries)
        {
            string[] parts = PartsOf(entry);
            if (!kind.Has(parts))
                continue;
            if (entry.IsEncrypted)
                throw Error(path, $"{entry.FullName} is encrypted; unpack the archive with its password, and pack it again without one");
            byte[] bytes = Read(path, entry, Math.Min(left, FileBytesMax));
            left -= bytes.Length;
            files.Add(new ArchiveFile(parts.Length > 1 ? parts[^2] : "", parts[^1], entry.FullName, bytes));
        }

        return files;
    }

    // Old programs on Windows write backslashes. A Mac adds a tree of its own, with files that are none.
    private static string[] PartsOf(ZipArchiveEntry entry) => entry.FullName.Replace('\\', '/').Split('/') is var parts && parts[0] != "__MACOSX" ? parts : [""];

    private static string Misses(ZipArchive archive, ArchiveKind kind)
    {
        ArchiveKind other = kind == ArchiveKind.Iam ? ArchiveKind.Buckets : ArchiveKind.Iam;
        if (archive.Entries.Any(entry => other.Has(PartsOf(entry))))
            return $"it is the output of '{other.Command}'; pass it with {other.Flag}";
        if (archive.Entries.FirstOrDefault(entry => entry.Name.EndsWith(".zip", StringComparison.OrdinalIgnoreCase)) is { } inner)
            return $"it contains another archive, {inner.FullName}; unpack it, and specify the inner archive";
        return $"it contains none of {string.Join(", ", kind.Names)}; specify the file that '{kind.Command}' writes";
    }

    private static byte[] Read(string path, ZipArchiveEntry entry, long bytesMax)
    {
        using var content = new MemoryStream();
        try
        {
            using Stream from = entry.Open();
            byte[] buffer = new byte[Math.Clamp(entry.Length, BufferBytesMin, BufferBytesMax)];
            for (int read; (read = from.Read(buffer)) > 0;)
            {
                if (content.Length + read > bytesMax)
                    throw Error(path, $"{entry.FullName} is too large: the unpacked limits are {FileBytesMax:N0} bytes per file "
                        + $"and {BytesMax:N0} in total; check that it is the file that mc wrote");
                content.Write(buffer, 0, read);
            }
        }
        catch (InvalidDataException error)
        {
            throw Error(path, $"{entry.FullName} cannot be unpacked ({error.Message.TrimEnd('.')}); export it again, or pack it again as an ordinary zip archive");
        }

        // A damaged secret would be a key that does not work.
        byte[] bytes = content.ToArray();
        return Crc32.HashToUInt32(bytes) == entry.Crc32 ? bytes : throw Error(path, $"{entry.FullName} is damaged: its checksum is wrong; export it again, or copy it again");
    }

    private static MinioArchiveException Error(string path, string problem) => new($"{path}: {problem}.");

    private static string? Explain(Stream content)
    {
        byte[] start = new byte[8];
        content.Position = 0;
        int read = content.ReadAtLeast(start, start.Length, throwOnEndOfStream: false);
        if (read == 0)
            return "it is empty; export it again";
        string? other = Array.Find(Others, other => start.AsSpan(0, read).StartsWith(other.Start)).What;
        return other is null ? null : $"it is {other}, not a zip archive; give the file that mc wrote";
    }
}
