using System.Buffers.Binary;
using Predastore.Shards.Disk;

namespace Predastore.Shards.Segments;

/// <summary>
/// The file <c>index.sequence</c> of a disk: a <see cref="ChecksummedFile"/> with a commit sequence (8 bytes, big-endian) that
/// the index has reached. An index that is behind it is outdated. The file may lag or be lost, so it is never synced.
/// Not thread-safe.
/// </summary>
internal sealed class SequenceFile(IDisk disk, string directory)
{
    public const string Name = "index.sequence";

    private readonly string _path = Path.Combine(directory, Name);
    private ulong _written;

    /// <summary>Returns 0 if the file is missing or damaged.</summary>
    public ulong Read() => _written = ChecksummedFile.TryRead(disk, _path) is { Length: sizeof(ulong) } content
        ? BinaryPrimitives.ReadUInt64BigEndian(content)
        : 0;

    public bool Holds(ulong sequence) => sequence == _written;

    public void Write(ulong sequence)
    {
        if (Holds(sequence))
            return;
        Span<byte> content = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(content, sequence);
        byte[] bytes = ChecksummedFile.Encode(content);
        try
        {
            using IDiskFile file = disk.Open(_path, disk.Exists(_path) ? DiskOpenMode.Existing : DiskOpenMode.CreateNew);
            file.Write(0, bytes);
            if (file.Length > bytes.Length)
                file.SetLength(bytes.Length);
            _written = sequence;
        }
        catch (IOException)
        {
            // The disk may be full. The next call tries again.
        }
    }

    /// <summary>A rebuilt index does not know the sequences of deleted shards, so it may be behind the file.</summary>
    public void Delete()
    {
        if (!disk.Exists(_path))
            return;
        disk.DeleteFile(_path);
        disk.SyncDirectory(directory);
    }
}
