namespace Predastore.Shards.Disk;

/// <summary>Verifies the files of a database on disk, also while a writer has it open.</summary>
internal static class RocksVerifier
{
    private const int ChunkBytes = 1 << 20;
    private const int Confirmations = 4, TriesMax = 12;
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(10);

    /// <summary>Runs a check, and returns the damage that it finds every time; null if it passes once.</summary>
    /// <remarks>A reader that races with a flush or a compaction misses a file, but not the same file again.</remarks>
    /// <exception cref="IOException">The check could not tell.</exception>
    public static string? FindDamage(Action check)
    {
        string? last = null;
        for (int tries = 1, confirmed = 0; ; tries++)
        {
            try
            {
                check();
                return null;
            }
            catch (IOException error) when (error is KvException { Failure: KvFailure.Damaged } or FileNotFoundException
                or DirectoryNotFoundException || IsReadError(error.Message))
            {
                confirmed = IsMissingFile(error) && error.Message != last ? 1 : confirmed + 1;
                last = error.Message;
                if (confirmed == Confirmations)
                    return last;
                if (tries == TriesMax)
                    throw new IOException($"the database changes too fast to be verified: {last}", error);
                Thread.Sleep(RetryPause * tries);
            }
        }
    }

    /// <summary>True for a result of <see cref="FindDamage"/> that may be a bad sector, or a fault that passes.</summary>
    public static bool IsReadError(string? damage) => damage?.Contains("Input/output error", StringComparison.Ordinal) == true;

    /// <summary>Reads all tables of a database.</summary>
    /// <param name="directory">Has the database.</param>
    /// <param name="read">Gets the size of each piece that was read. It may wait, or throw to cancel.</param>
    /// <exception cref="IOException">A table is damaged or cannot be read.</exception>
    public static void VerifyTables(string directory, Action<int> read)
    {
        Dictionary<string, uint?> tables;
        using (RocksReader? reader = RocksReader.Open(directory))
        {
            tables = reader?.Tables() ?? [];

            // Tables of earlier releases have checksums only in their blocks.
            if (tables.ContainsValue(null))
            {
                reader!.VerifyBlocks();
                return;
            }
        }

        foreach ((string name, uint? written) in tables)
        {
            string path = Path.Combine(directory, name);
            try
            {
                Require(path, written, ChecksumOf(new FileDisk(), path, read));
            }
            catch (FileNotFoundException)
            {
                // It was there when the database was opened, so a compaction has read and replaced it since.
            }
        }
    }

    /// <summary>The CRC-32C of a whole file.</summary>
    public static uint ChecksumOf(IDisk disk, string path, Action<int> read)
    {
        using IDiskFile file = disk.Open(path, DiskOpenMode.ReadOnly);
        byte[] chunk = new byte[Math.Clamp(file.Length, 1, ChunkBytes)];
        uint checksum = 0;
        for (long at = 0; file.Read(at, chunk) is > 0 and int count; at += count)
        {
            checksum = Crc32C.Append(checksum, chunk.AsSpan(0, count));
            read(count);
        }

        return checksum;
    }

    /// <exception cref="KvException">The table does not have the checksum that it was written with.</exception>
    public static void Require(string path, uint? written, uint found)
    {
        if (written is not null && written != found)
            throw new KvException(KvFailure.Damaged, $"{path} has the checksum {found:x8}, but was written with {written:x8}");
    }

    private static bool IsMissingFile(IOException error)
        => error is FileNotFoundException || error.Message.Contains("No such file", StringComparison.Ordinal);
}
