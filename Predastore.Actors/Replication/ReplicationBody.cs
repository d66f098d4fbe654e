using System.Buffers.Binary;
using System.Security.Cryptography;
using Predastore.Shards;
using Predastore.Shards.Codec;

namespace Predastore.Actors.Replication;

/// <summary>Stored bytes on their way out, and then their checksum.</summary>
/// <param name="bytes">The caller disposes them.</param>
/// <param name="pace">Waits for the limit of the remote.</param>
internal sealed class ReplicationBody(Stream bytes, Func<long, CancellationToken, Task> pace) : ForwardStream
{
    public const int TrailerBytes = sizeof(ulong);

    private Crc _crc = Crc.Start(CrcKind.Crc64Nvme);
    private ReadOnlyMemory<byte>? _trailer;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_trailer is null && !buffer.IsEmpty)
        {
            int read = await bytes.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
            _crc.Append(buffer.Span[..read]);
            await pace(read, cancellationToken).ConfigureAwait(false);
            if (read > 0)
                return read;
            byte[] trailer = new byte[TrailerBytes];
            BinaryPrimitives.WriteUInt64BigEndian(trailer, _crc.Value);
            _trailer = trailer;
        }

        if (_trailer is not { } left)
            return 0;
        int count = Math.Min(buffer.Length, left.Length);
        left[..count].CopyTo(buffer);
        _trailer = left[count..];
        return count;
    }
}

/// <summary>Stored bytes on their way in. It gives the last of them only if the checksum behind them is right.</summary>
/// <param name="body">The caller disposes it.</param>
/// <param name="size">Without the checksum.</param>
/// <param name="etag">If given, it must be the MD5 of the bytes too.</param>
internal sealed class CheckedReplicationBody(Stream body, long size, string? etag = null) : ForwardStream
{
    private readonly IncrementalHash? _md5 = etag is null ? null : IncrementalHash.CreateHash(HashAlgorithmName.MD5);
    private Crc _crc = Crc.Start(CrcKind.Crc64Nvme);
    private long _left = size;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_left == 0 || buffer.IsEmpty)
            return 0;
        int read = await body.ReadAsync(buffer[..(int)Math.Min(buffer.Length, _left)], cancellationToken).ConfigureAwait(false);
        _crc.Append(buffer.Span[..read]);
        _md5?.AppendData(buffer.Span[..read]);
        if (read > 0 && (_left -= read) > 0)
            return read;
        byte[] trailer = new byte[ReplicationBody.TrailerBytes];
        bool isWhole = read > 0 && (_md5 is null || Convert.ToHexStringLower(_md5.GetCurrentHash()) == etag)
            && await body.ReadAtLeastAsync(trailer, trailer.Length, throwOnEndOfStream: false, cancellationToken)
                .ConfigureAwait(false)
                == trailer.Length;
        return isWhole && BinaryPrimitives.ReadUInt64BigEndian(trailer) == _crc.Value ? read : throw Damaged();
    }

    public static ReplicationException Damaged()
        => new(Metadata.ReplicationFaultKind.Unreachable, "Bytes were damaged or cut off on their way to the target. Check the network.");

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            _md5?.Dispose();
        base.Dispose(disposing);
    }
}
