using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;
using Google.Protobuf;
using Predastore.Actors.Replication;
using Predastore.Http.Protocol;

namespace Predastore.Http.Replication;

/// <summary>
/// The start of the body of a replication request.
/// <code>
///   0   4  n, big-endian
///   4   n  ReplicationRequest; x-amz-content-sha256 is its hash
///  4+n     its body_bytes, up to the Content-Length
/// </code>
/// </summary>
internal static class ReplicationFrame
{
    public const int LengthBytes = 4;

    /// <summary>A part or an object of 5 GiB, with room for the encryption overhead and the checksum.</summary>
    public const long BodyBytesMax = 6L << 30;

    public static byte[] Of(ReplicationRequest request)
    {
        int length = request.CalculateSize();
        ArgumentOutOfRangeException.ThrowIfGreaterThan(length, ReplicationLimits.RequestBytesMax, nameof(request));
        byte[] frame = new byte[LengthBytes + length];
        BinaryPrimitives.WriteInt32BigEndian(frame, length);
        request.WriteTo(frame.AsSpan(LengthBytes));
        return frame;
    }

    /// <summary>Reads n.</summary>
    /// <exception cref="S3Exception">It is too large, or does not match the Content-Length.</exception>
    public static async Task<int> ReadLengthAsync(Stream from, long contentBytes, CancellationToken cancel)
    {
        byte[] bytes = new byte[LengthBytes];
        await FillAsync(from, bytes, cancel);
        uint length = BinaryPrimitives.ReadUInt32BigEndian(bytes);
        return length <= ReplicationLimits.RequestBytesMax && contentBytes - LengthBytes - length is >= 0 and <= BodyBytesMax
            ? (int)length
            : throw Malformed($"it declares {length} bytes, in a body of {contentBytes}");
    }

    /// <summary>Reads the request that follows n. It is parsed only if it is what was signed.</summary>
    /// <exception cref="S3Exception">It is truncated, was changed, or cannot be parsed.</exception>
    public static async Task<ReplicationRequest> ReadAsync(
        Stream from, int length, long contentBytes, byte[] sha256, CancellationToken cancel)
    {
        byte[] bytes = ArrayPool<byte>.Shared.Rent(length);
        try
        {
            await FillAsync(from, bytes.AsMemory(0, length), cancel);
            if (!SHA256.HashData(bytes.AsSpan(0, length)).AsSpan().SequenceEqual(sha256))
                throw Malformed("it is not the one that was signed");
            ReplicationRequest request = ReplicationRequest.Parser.ParseFrom(bytes, 0, length);
            return request.BodyBytes == (ulong)(contentBytes - LengthBytes - length)
                ? request
                : throw Malformed($"the Content-Length does not match the {request.BodyBytes} bytes that it announces");
        }
        catch (InvalidProtocolBufferException)
        {
            throw Malformed("it cannot be decoded");
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(bytes);
        }
    }

    private static async Task FillAsync(Stream from, Memory<byte> bytes, CancellationToken cancel)
    {
        if (await from.ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false, cancel) < bytes.Length)
            throw new S3Exception(S3Error.IncompleteBody);
    }

    private static S3Exception Malformed(string reason)
        => S3Error.InvalidRequest.Because($"The replication request is malformed: {reason}.");
}
