using System.Buffers.Binary;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Raft;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Replica;

/// <summary>
/// The files of a checkpoint as a stream (see <see cref="TableFormat"/>). A table must have the checksum that it was written
/// with, so damage does not spread. It deletes each file that it has read, because the database may have replaced it. One thread.
/// </summary>
internal sealed class TableSource : ISnapshotSource
{
    private readonly IDisk _disk;
    private readonly string _directory;
    private readonly IReadOnlyDictionary<string, uint?> _tables;
    private readonly Action<KvException> _damaged;
    private readonly Queue<string> _names;
    private ReadOnlyMemory<byte> _framing;
    private IDiskFile? _file;
    private long _offset, _length;
    private uint _checksum;

    /// <summary>Takes over the directory, unless it throws.</summary>
    public TableSource(IDisk disk, string directory, KvCheckpoint checkpoint, Action<KvException> damaged)
    {
        (_disk, _directory, _tables, _damaged) = (disk, directory, checkpoint.Tables, damaged);
        (ulong index, ulong term) = MetadataReader.AppliedOf(checkpoint.Mark);
        Position = new LogPosition(index, term);

        // The newest tables go first, because compactions replace them soonest. The files that name the tables go last.
        _names = new([
            .. _tables.Keys.OrderDescending(StringComparer.Ordinal),
            .. disk.List(directory).Where(TableFormat.IsPart).Except(_tables.Keys).OrderDescending(StringComparer.Ordinal),
        ]);
        _framing = TableFormat.Header(Position, _names.Sum(LengthOf), _names.Count);
    }

    public LogPosition Position { get; }

    public int Read(Span<byte> buffer)
    {
        if (_framing.IsEmpty && _offset < _length)
            return ReadContent(buffer[..(int)Math.Min(buffer.Length, _length - _offset)]);
        if (_framing.IsEmpty && _names.Count > 0)
            _framing = _file is null ? BeginFile() : EndFile();
        int count = Math.Min(buffer.Length, _framing.Length);
        _framing.Span[..count].CopyTo(buffer);
        _framing = _framing[count..];
        return count;
    }

    public void Dispose()
    {
        _file?.Dispose();
        try
        {
            _disk.DeleteDirectory(_directory);
        }
        catch (IOException)
        {
            // The next opening of the state deletes it.
        }
    }

    private string PathOf(string name) => Path.Combine(_directory, name);

    private long LengthOf(string name)
    {
        using IDiskFile file = _disk.Open(PathOf(name), DiskOpenMode.ReadOnly);
        return file.Length;
    }

    private byte[] BeginFile()
    {
        _file = _disk.Open(PathOf(_names.Peek()), DiskOpenMode.ReadOnly);
        (_offset, _length, _checksum) = (0, _file.Length, 0);
        return TableFormat.FileHeader(_names.Peek(), _length);
    }

    private int ReadContent(Span<byte> buffer)
    {
        if (_file!.Read(_offset, buffer) < buffer.Length)
            throw new IOException($"{PathOf(_names.Peek())} has become shorter");
        (_offset, _checksum) = (_offset + buffer.Length, Crc32C.Append(_checksum, buffer));
        return buffer.Length;
    }

    private byte[] EndFile()
    {
        string name = _names.Peek();
        try
        {
            RocksVerifier.Require(PathOf(name), _tables.GetValueOrDefault(name), _checksum);
        }
        catch (KvException error)
        {
            _damaged(error);
            throw;
        }

        _file!.Dispose();
        _file = null;
        _disk.DeleteFile(PathOf(_names.Dequeue()));
        byte[] trailer = new byte[TableFormat.ChecksumBytes];
        BinaryPrimitives.WriteUInt32BigEndian(trailer, _checksum);
        return trailer;
    }
}
