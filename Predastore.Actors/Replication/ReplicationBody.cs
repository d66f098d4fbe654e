using System.Buffers.Binary;
using Predastore.Shards;
using Predastore.Shards.Codec;

namespace Predastore.Actors.Replication;

/// <summary>An outgoing request body: stored data, followed by its CRC64NVME.</summary>
/// <param name="bytes">The data. The caller disposes it.</param>
/// <param name="throttle">Waits for the bandwidth limit of the remote.</param>
internal sealed class ReplicationBody(Stream bytes, Func<long, CancellationToken, Task> throttle) : ForwardStream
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
            await throttle(read, cancellationToken).ConfigureAwait(false);
            if (read > 0)
                return read;
            byte[] trailer = new byte[TrailerBytes];
            BinaryPrimitives.WriteUInt64BigEndian(trailer, _crc.Value);
            _trailer = trailer;
        }

        if (_trailer is not { } remaining)
            return 0;
        int count = Take(ref remaining, buffer);
        _trailer = remaining;
        return count;
    }
}

/// <summary>
/// An incoming request body. It returns the last bytes only if the trailing checksum is correct, so corrupt data is never stored.
/// </summary>
/// <param name="body">The caller disposes it.</param>
/// <param name="size">Without the checksum.</param>
internal sealed class CheckedReplicationBody(Stream body, long size) : ForwardStream
{
    private Crc _crc = Crc.Start(CrcKind.Crc64Nvme);
    private long _remaining = size;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_remaining == 0 || buffer.IsEmpty)
            return 0;
        int read = await body.ReadAsync(buffer[..(int)Math.Min(buffer.Length, _remaining)], cancellationToken)
            .ConfigureAwait(false);
        _crc.Append(buffer.Span[..read]);
        if (read > 0 && (_remaining -= read) > 0)
            return read;
        byte[] trailer = new byte[ReplicationBody.TrailerBytes];
        bool isComplete = read > 0
            && await body.ReadAtLeastAsync(trailer, trailer.Length, throwOnEndOfStream: false, cancellationToken)
                .ConfigureAwait(false)
                == trailer.Length;
        return isComplete && BinaryPrimitives.ReadUInt64BigEndian(trailer) == _crc.Value ? read : throw Damaged();
    }

    public static ReplicationException Damaged() => new(
        Metadata.ReplicationFaultKind.Unreachable,
        "Data was corrupted or truncated in transit to the target. Check the network.");
}
