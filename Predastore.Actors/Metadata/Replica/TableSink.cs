using System.Buffers.Binary;
using Predastore.Actors.Raft;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Replica;

/// <summary>Receives the files of a database into a new directory (see <see cref="TableFormat"/>). One thread.</summary>
internal sealed class TableSink(IDisk disk, IncomingState state) : ISnapshotSink
{
    // Else the sync at the end of a large file would look like a connection that hangs.
    private const long BytesPerSync = 64 << 20;

    private readonly byte[] _framing = new byte[Math.Max(TableFormat.HeaderBytes, TableFormat.FileHeaderBytes)];
    private Part _expected = Part.Header;
    private int _framed, _filesLeft;
    private long _bytesLeft, _offset, _length, _synced;
    private uint _checksum;
    private IDiskFile? _file;

    private enum Part
    {
        Header,
        FileHeader,
        Content,
        Checksum,
        Done,
    }

    public void Write(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            bytes = bytes[(_expected switch
            {
                Part.Header => Frame(bytes, TableFormat.HeaderBytes),
                Part.FileHeader => Frame(bytes, TableFormat.FileHeaderBytes),
                Part.Content => Store(bytes[..(int)Math.Min(bytes.Length, _length - _offset)]),
                Part.Checksum => Frame(bytes, TableFormat.ChecksumBytes),
                _ => throw new InvalidDataException("bytes follow the end of the snapshot"),
            })..];
        }
    }

    public string Complete()
    {
        if (_expected != Part.Done || _bytesLeft != 0)
            throw new InvalidDataException("the snapshot is truncated");
        disk.SyncDirectory(state.Directory);
        try
        {
            return state.Complete(schema: null);
        }
        catch (KvException error) when (error.Failure == KvFailure.Damaged)
        {
            throw new InvalidDataException($"the files of the snapshot make no database: {error.Message}", error);
        }
    }

    public void Dispose()
    {
        _file?.Dispose();
        state.Dispose();
    }

    private int Frame(ReadOnlySpan<byte> bytes, int wanted)
    {
        int count = Math.Min(bytes.Length, wanted - _framed);
        bytes[..count].CopyTo(_framing.AsSpan(_framed));
        _framed = (_framed + count) % wanted;
        if (_framed == 0)
        {
            ReadOnlySpan<byte> whole = _framing.AsSpan(0, wanted);
            _expected = _expected switch
            {
                Part.Header => Begin(whole),
                Part.FileHeader => BeginFile(whole),
                _ => EndFile(whole),
            };
        }

        return count;
    }

    private Part Begin(ReadOnlySpan<byte> header)
    {
        (_bytesLeft, _filesLeft) = TableFormat.ReadHeader(header, state.Position);
        var budget = SpaceBudget.Of(disk, state.Directory);

        // The replica cannot work without it, so it may go below all floors. But the journal must still be able to record it.
        return budget.Space.TotalBytes > 0 && _bytesLeft > budget.LastResortRoom
            ? throw new DiskFullException($"the snapshot has {_bytesLeft >> 20} MiB, and {state.Directory} has room for only "
                + $"{budget.LastResortRoom >> 20} MiB; free space on that disk, or replace it with a larger one")
            : Part.FileHeader;
    }

    private Part BeginFile(ReadOnlySpan<byte> header)
    {
        (string name, _length) = TableFormat.ReadFileHeader(header, _bytesLeft);
        string path = Path.Combine(state.Directory, name);
        _file = disk.Exists(path)
            ? throw new InvalidDataException($"the snapshot has the file {name} twice")
            : disk.Open(path, DiskOpenMode.CreateNew);
        (_bytesLeft, _offset, _synced, _checksum) = (_bytesLeft - _length, 0, 0, 0);
        return _length == 0 ? Part.Checksum : Part.Content;
    }

    private int Store(ReadOnlySpan<byte> bytes)
    {
        _file!.Write(_offset, bytes);
        (_offset, _checksum) = (_offset + bytes.Length, Crc32C.Append(_checksum, bytes));
        if (_offset == _length || _offset - _synced >= BytesPerSync)
        {
            _file.Sync();
            _synced = _offset;
        }

        _expected = _offset == _length ? Part.Checksum : Part.Content;
        return bytes.Length;
    }

    private Part EndFile(ReadOnlySpan<byte> checksum)
    {
        if (BinaryPrimitives.ReadUInt32BigEndian(checksum) != _checksum)
            throw new InvalidDataException("a file of the snapshot is damaged");
        _file!.Dispose();
        _file = null;
        return --_filesLeft == 0 ? Part.Done : Part.FileHeader;
    }
}
