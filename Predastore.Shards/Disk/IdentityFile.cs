using System.Buffers.Binary;

namespace Predastore.Shards.Disk;

/// <summary>What a data path belongs to.</summary>
public enum IdentityKind
{
    /// <summary>A metadata replica; <see cref="DiskIdentity.Number"/> is its node number.</summary>
    Replica = 1,

    /// <summary>A disk of shards; <see cref="DiskIdentity.Number"/> is its storage id.</summary>
    Storage = 2,
}

/// <summary>Who a data path is.</summary>
/// <param name="ClusterId">The cluster.</param>
/// <param name="Kind">Replica or storage.</param>
/// <param name="Number">Node number of a replica, storage id of a disk.</param>
/// <param name="DiskUuid">Random, made with the file; names this very disk.</param>
/// <param name="Incarnation">Counts the lives of a replica: an emptied one returns under a new incarnation.</param>
/// <param name="Boots">Grows with every start and while the program runs; behind what Raft has seen, this is an older copy.</param>
public sealed record DiskIdentity(Guid ClusterId, IdentityKind Kind, uint Number, Guid DiskUuid, ulong Incarnation, ulong Boots);

/// <summary>Why an identity file was refused.</summary>
public enum IdentityFault
{
    /// <summary>Wrong length, magic or checksum.</summary>
    Damaged,

    /// <summary>Written by a newer program.</summary>
    UnknownFormat,

    /// <summary>The disk belongs to another cluster.</summary>
    ForeignCluster,

    /// <summary>A replica's path given as storage, or the other way round.</summary>
    WrongKind,

    /// <summary>Another node number or storage id.</summary>
    WrongNumber,
}

/// <summary>A data path that may not be used as what the configuration says it is. The message says what to do.</summary>
public sealed class IdentityException(IdentityFault fault, string message) : IOException(message)
{
    /// <summary>Why.</summary>
    public IdentityFault Fault { get; } = fault;
}

/// <summary>
/// The file <c>identity</c> at the top of every data path, which keeps foreign, swapped and restored disks out.
/// <code>
/// offset size  field (big-endian)
///      0    8  magic "PREDAIDN"
///      8    4  format, 1
///     12    4  kind, 1 replica, 2 storage
///     16   16  cluster id
///     32    4  number: node number or storage id
///     36    4  reserved, 0
///     40   16  disk uuid
///     56    8  incarnation
///     64    8  boots
///     72    4  CRC32C of bytes 0..71
/// </code>
/// </summary>
public static class IdentityFile
{
    /// <summary>Name of the file in the data path.</summary>
    public const string Name = "identity";

    /// <summary>Size of the file in bytes.</summary>
    public const int Bytes = 76;

    /// <summary>Format written.</summary>
    public const uint Format = 1;

    private static ReadOnlySpan<byte> Magic => "PREDAIDN"u8;

    /// <summary>The identity in a data path, or null if it holds none.</summary>
    /// <exception cref="IdentityException">The file is there and cannot be trusted.</exception>
    public static DiskIdentity? TryRead(IDisk disk, string dataPath)
    {
        var path = Path.Combine(dataPath, Name);
        return disk.Exists(path) ? Decode(ReadBytes(disk, path), path) : null;
    }

    /// <summary>
    /// The identity in a data path, checked against what the configuration expects there; null if the path holds none.
    /// </summary>
    /// <exception cref="IdentityException">Damaged, or the disk is another one.</exception>
    public static DiskIdentity? TryRead(IDisk disk, string dataPath, Guid clusterId, IdentityKind kind, uint number)
        => TryRead(disk, dataPath) is { } found ? Require(found, dataPath, clusterId, kind, number) : null;

    /// <summary>Returns an identity if it is what the configuration expects in a data path.</summary>
    /// <exception cref="IdentityException">The disk is another one.</exception>
    public static DiskIdentity Require(DiskIdentity found, string dataPath, Guid clusterId, IdentityKind kind, uint number)
    {
        if (found.ClusterId != clusterId)
        {
            throw new IdentityException(IdentityFault.ForeignCluster,
                $"{dataPath} belongs to cluster {found.ClusterId}, but this node belongs to {clusterId}: "
                + "give this node its own path. If the path is right, mount or restore the metadata directories of its cluster");
        }
        if (found.Kind != kind)
        {
            throw new IdentityException(IdentityFault.WrongKind,
                $"{dataPath} belongs to a {Describe(found.Kind)}, but the cluster file uses it for a {Describe(kind)}: correct the path");
        }
        if (found.Number != number)
        {
            throw new IdentityException(IdentityFault.WrongNumber,
                $"{dataPath} belongs to {Describe(kind)} {found.Number}, but the cluster file uses it for {number}: correct the path or the id");
        }
        return found;
    }

    /// <summary>
    /// Why a data path that is in use is not what it was, or null. A file that is there and cannot be read now proves nothing:
    /// the process may only lack descriptors.
    /// </summary>
    public static string? WhyGone(IDisk disk, string dataPath, Func<DiskIdentity, bool> isSame, Func<DiskIdentity?>? read = null)
    {
        try
        {
            return (read is null ? TryRead(disk, dataPath) : read()) is not { } found ? $"{Path.Combine(dataPath, Name)} is gone"
                : isSame(found) ? null
                : $"{dataPath} is another disk now";
        }
        catch (IOException)
        {
            return null;
        }
    }

    /// <summary>Writes the identity durably, replacing an older one atomically. The data path must exist.</summary>
    public static void Write(IDisk disk, string dataPath, DiskIdentity identity)
        => disk.ReplaceFile(Path.Combine(dataPath, Name), Encode(identity));

    /// <summary>Raises the boot count durably: a copy of the data path that was taken before is behind it.</summary>
    /// <returns>The identity as it is written now.</returns>
    public static DiskIdentity CountBoot(IDisk disk, string dataPath, DiskIdentity identity)
    {
        DiskIdentity counted = identity with { Boots = identity.Boots + 1 };
        Write(disk, dataPath, counted);
        return counted;
    }

    /// <summary>The bytes of the file.</summary>
    public static byte[] Encode(DiskIdentity identity)
    {
        var bytes = new byte[Bytes];
        var span = bytes.AsSpan();
        Magic.CopyTo(span);
        BinaryPrimitives.WriteUInt32BigEndian(span[8..], Format);
        BinaryPrimitives.WriteUInt32BigEndian(span[12..], (uint)identity.Kind);
        identity.ClusterId.TryWriteBytes(span[16..], bigEndian: true, out _);
        BinaryPrimitives.WriteUInt32BigEndian(span[32..], identity.Number);
        identity.DiskUuid.TryWriteBytes(span[40..], bigEndian: true, out _);
        BinaryPrimitives.WriteUInt64BigEndian(span[56..], identity.Incarnation);
        BinaryPrimitives.WriteUInt64BigEndian(span[64..], identity.Boots);
        BinaryPrimitives.WriteUInt32BigEndian(span[72..], Crc32C.Of(span[..72]));
        return bytes;
    }

    /// <summary>Reads the bytes of a file; <paramref name="path"/> is for messages.</summary>
    /// <exception cref="IdentityException">Damaged, or of a newer format.</exception>
    public static DiskIdentity Decode(ReadOnlySpan<byte> bytes, string path)
    {
        if (bytes.Length < 12 || !bytes[..8].SequenceEqual(Magic))
            throw Damaged(path, "it is not an identity file");
        var format = BinaryPrimitives.ReadUInt32BigEndian(bytes[8..]);
        if (format > Format && !HasOnlyAnotherFormat(bytes))
        {
            throw new IdentityException(IdentityFault.UnknownFormat,
                $"{path} has format {format}, but this version of s3d reads formats up to {Format}: install a newer version");
        }
        if (bytes.Length != Bytes || format == 0)
            throw Damaged(path, $"{bytes.Length} bytes of format {format}, expected {Bytes} of format {Format}");
        if (BinaryPrimitives.ReadUInt32BigEndian(bytes[72..]) != Crc32C.Of(bytes[..72]))
            throw Damaged(path, "its checksum is wrong");
        var kind = (IdentityKind)BinaryPrimitives.ReadUInt32BigEndian(bytes[12..]);
        if (kind is not (IdentityKind.Replica or IdentityKind.Storage))
            throw Damaged(path, $"unknown kind {(uint)kind}");
        return new DiskIdentity(
            new Guid(bytes.Slice(16, 16), bigEndian: true),
            kind,
            BinaryPrimitives.ReadUInt32BigEndian(bytes[32..]),
            new Guid(bytes.Slice(40, 16), bigEndian: true),
            BinaryPrimitives.ReadUInt64BigEndian(bytes[56..]),
            BinaryPrimitives.ReadUInt64BigEndian(bytes[64..]));
    }

    // A flipped bit in the format field must not pass for the file of a newer program.
    private static bool HasOnlyAnotherFormat(ReadOnlySpan<byte> bytes) => bytes.Length == Bytes
        && BinaryPrimitives.ReadUInt32BigEndian(bytes[72..]) == Crc32C.Of([.. Magic, 0, 0, 0, (byte)Format, .. bytes[12..72]]);

    private static byte[] ReadBytes(IDisk disk, string path)
    {
        try
        {
            return disk.ReadFile(path, 4096);
        }
        catch (InvalidDataException e)
        {
            throw Damaged(path, e.Message);
        }
    }

    private static string Describe(IdentityKind kind) => kind == IdentityKind.Replica ? "metadata replica" : "data disk";

    private static IdentityException Damaged(string path, string why) => new(IdentityFault.Damaged,
        $"{path} is damaged ({why}): keep the directory, which may hold the only copy of its data, "
        + "and see docs/guides/recovery.md");
}
