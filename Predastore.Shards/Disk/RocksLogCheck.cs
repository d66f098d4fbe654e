using System.Buffers.Binary;

namespace Predastore.Shards.Disk;

/// <summary>
/// Checks the record types in a database's write-ahead logs and manifest before RocksDB reads them. A flipped bit can turn an ordinary record into
/// one of a recycled log, which no database here has. RocksDB 11.12 does not report that as damage: it reads the record again for ever, or takes it
/// for the end of the log. The format is in RocksDB's wiki, "Write Ahead Log File Format".
/// </summary>
internal static class RocksLogCheck
{
    private const int BlockBytes = 32 << 10;

    // Checksum 4, length 2 (little-endian), type 1.
    private const int HeaderBytes = 7;

    /// <summary>Reads all logs of a database, as opening it does.</summary>
    /// <exception cref="KvException">A record has a type that is never written here.</exception>
    public static void RequireOwnRecords(string directory)
    {
        foreach (var path in LogsIn(directory))
        {
            try
            {
                if (FindForeignRecord(path) is { } offset)
                    throw new KvException(KvFailure.Damaged, $"key-value database, open of {directory}: the record at byte {offset} of {Path.GetFileName(path)} is damaged");
            }
            catch (Exception e) when (e is (IOException and not KvException) or UnauthorizedAccessException)
            {
                // Let RocksDB report why: the file may not be readable, or another process has the database open.
            }
        }
    }

    /// <summary>Truncates each log before such a record, so that the rest can be read. For scratch copies only.</summary>
    public static void CutAtForeignRecords(string directory)
    {
        foreach (var path in LogsIn(directory))
        {
            if (FindForeignRecord(path) is not { } offset)
                continue;
            using var file = File.OpenWrite(path);
            file.SetLength(offset);
        }
    }

    private static IEnumerable<string> LogsIn(string directory) => Directory.EnumerateFiles(directory, "*.log")
        .Concat(Directory.EnumerateFiles(directory, "MANIFEST-*")).Where(path => !StrayFiles.IsStray(Path.GetFileName(path)));

    private static long? FindForeignRecord(string path)
    {
        using var file = File.OpenRead(path);
        var block = new byte[BlockBytes];
        for (long start = 0; ; start += BlockBytes)
        {
            var length = file.ReadAtLeast(block, BlockBytes, throwOnEndOfStream: false);
            for (var at = 0; at + HeaderBytes <= length;)
            {
                var type = block[at + 6];
                if (IsRecycled(type))
                    return start + at;
                var body = BinaryPrimitives.ReadUInt16LittleEndian(block.AsSpan(at + 4));

                // This space was reserved ahead, so nothing follows in this block.
                if (type == 0 && body == 0)
                    break;
                at += HeaderBytes + body;
            }
            if (length < BlockBytes)
                return null;
        }
    }

    // Whole, first, middle, last; sizes of timestamps; what is said of the log before.
    private static bool IsRecycled(byte type) => type is >= 5 and <= 8 or 11 or 131;
}
