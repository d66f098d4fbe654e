using Predastore.Shards.Disk;

namespace Predastore.Host.Features.Figures;

/// <summary>The file with the records of a <see cref="FigureRing"/>. Its methods block, and throw if the disk fails.</summary>
/// <param name="disk">The file system.</param>
/// <param name="directory">The node directory. It is never created, because its drive may be unmounted.</param>
internal sealed class FigureFile(IDisk disk, string directory)
{
    public const string Name = "figures";

    private const int RecordsPerRead = 64;

    private readonly string _path = Path.Combine(directory, Name);

    /// <summary>All records that are intact.</summary>
    public FigureRing Load()
    {
        var ring = new FigureRing();
        if (!disk.ExistsOrThrow(_path))
            return ring;
        using IDiskFile file = disk.Open(_path, DiskOpenMode.ReadOnly);
        byte[] buffer = new byte[RecordsPerRead * FigureRing.RecordBytes];
        long records = Math.Min(FigureRing.Capacity, file.Length / FigureRing.RecordBytes);
        for (int first = 0; first < records; first += RecordsPerRead)
        {
            int read = ReadOrSkip(file, (long)first * FigureRing.RecordBytes, buffer) / FigureRing.RecordBytes;
            for (int at = 0; at < read; at++)
                _ = ring.TryLoad(first + at, buffer.AsSpan(at * FigureRing.RecordBytes, FigureRing.RecordBytes));
        }

        return ring;
    }

    public void Save(FigureRecord[] records)
    {
        bool isNew = !disk.Exists(_path);
        using IDiskFile file = disk.Open(_path, isNew ? DiskOpenMode.CreateNew : DiskOpenMode.Existing);
        foreach (FigureRecord record in records)
            file.Write(record.Offset, record.Bytes);

        // Without the sync, the kernel would write half a minute later, when the drive may be asleep again.
        file.Sync();
        if (isNew)
            disk.SyncDirectory(directory);
    }

    // A bad sector must not cost the rest of the file.
    private static int ReadOrSkip(IDiskFile file, long offset, byte[] buffer)
    {
        try
        {
            return file.Read(offset, buffer);
        }
        catch (IOException)
        {
            return 0;
        }
    }
}
