using System.Formats.Tar;
using System.IO.Compression;
using System.Text;

namespace Predastore.Cluster.Tests.Upgrades;

/// <summary>The files of a stopped cluster and its <see cref="ClusterPicture"/>, as a tar compressed with Brotli.</summary>
internal static class GoldenArchive
{
    private const string PictureName = "picture.txt";

    // What RocksDB writes for people: LOG and LOG.old.N.
    private const string DatabaseLog = "LOG";
    private const int BlockBytes = 64 << 10;

    public static IEnumerable<string> FilesOf(string directory)
        => Directory.EnumerateFiles(directory, "*", SearchOption.AllDirectories)
            .Where(file => !Path.GetFileName(file).StartsWith(DatabaseLog, StringComparison.Ordinal));

    /// <summary>Stores the files under their paths relative to <paramref name="root"/>.</summary>
    public static void Pack(string path, string root, IEnumerable<string> files, IEnumerable<string> picture)
    {
        using var brotli = new BrotliStream(File.Create(path), CompressionLevel.SmallestSize);
        using var tar = new TarWriter(brotli);
        Add(tar, PictureName, new MemoryStream(Encoding.UTF8.GetBytes(string.Join('\n', picture))));
        foreach (string file in files.Order(StringComparer.Ordinal))
        {
            using FileStream bytes = File.OpenRead(file);
            Add(tar, Path.GetRelativePath(root, file), bytes);
        }
    }

    /// <summary>Extracts the files, and returns the picture.</summary>
    public static IReadOnlyList<string> Unpack(string path, string root)
    {
        using var tar = new TarReader(new BrotliStream(File.OpenRead(path), CompressionMode.Decompress));
        while (tar.GetNextEntry() is { } entry)
        {
            string file = Path.Combine(root, entry.Name);
            Directory.CreateDirectory(Path.GetDirectoryName(file)!);
            CopySparse(entry.DataStream ?? Stream.Null, file);
        }

        return File.ReadAllLines(Path.Combine(root, PictureName));
    }

    private static void Add(TarWriter tar, string name, Stream bytes) => tar.WriteEntry(
        new PaxTarEntry(TarEntryType.RegularFile, name) { DataStream = bytes, ModificationTime = DateTimeOffset.UnixEpoch });

    // Segments are mostly empty: what is nothing but zeros takes no space.
    private static void CopySparse(Stream from, string path)
    {
        File.Delete(path);
        using var to = new FileStream(path, new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.Write,
            UnixCreateMode = OperatingSystem.IsWindows() ? null : UnixFileMode.UserRead | UnixFileMode.UserWrite,
        });
        byte[] block = new byte[BlockBytes];
        while (from.ReadAtLeast(block, BlockBytes, throwOnEndOfStream: false) is var read and > 0)
        {
            if (block.AsSpan(0, read).ContainsAnyExcept((byte)0))
                to.Write(block, 0, read);
            else
                to.Seek(read, SeekOrigin.Current);
        }

        to.SetLength(to.Position);
    }
}
