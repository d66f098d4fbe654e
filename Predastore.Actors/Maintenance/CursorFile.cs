using System.Buffers.Binary;
using Google.Protobuf;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Maintenance;

/// <summary>
/// Keeps the position of a job of a disk in a small file on that disk, so that the job continues after a restart. If the file is
/// lost or damaged, the job only starts again.
/// <code>
/// offset size
///      0    4  CRC32C of what follows, big-endian
///      4    n  the state, protobuf; at most 4 KiB
/// </code>
/// </summary>
internal sealed class CursorFile<TState>(IDisk disk, string folder, string name)
    where TState : IMessage<TState>, new()
{
    private const int BytesMax = 4096;
    private const int CrcBytes = 4;

    private static readonly MessageParser<TState> Parser = new(() => new TState());

    private readonly string _path = Path.Combine(folder, name);

    /// <summary>True to write only beside an identity file, and so never into the mount point of a disk that is gone.</summary>
    public bool NeedsIdentity { get; init; }

    /// <summary>The state, or a new one.</summary>
    public TState Read()
    {
        try
        {
            if (!disk.Exists(_path))
                return new TState();
            byte[] bytes = disk.ReadFile(_path, BytesMax);
            return bytes.Length >= CrcBytes && BinaryPrimitives.ReadUInt32BigEndian(bytes) == Crc32C.Of(bytes.AsSpan(CrcBytes))
                ? Parser.ParseFrom(bytes.AsSpan(CrcBytes))
                : new TState();
        }
        catch (Exception error) when (error is IOException or InvalidDataException or InvalidProtocolBufferException)
        {
            return new TState();
        }
    }

    /// <summary>Replaces the state.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public void Write(TState state)
    {
        if (NeedsIdentity && !disk.Exists(Path.Combine(folder, IdentityFile.Name)))
            throw new IOException($"{folder} has disappeared");
        byte[] bytes = new byte[CrcBytes + state.CalculateSize()];
        state.WriteTo(bytes.AsSpan(CrcBytes));
        BinaryPrimitives.WriteUInt32BigEndian(bytes, Crc32C.Of(bytes.AsSpan(CrcBytes)));
        disk.ReplaceFile(_path, bytes);
    }
}
