using System.Buffers.Binary;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Predastore.Host.Deployment.Definition;

namespace Predastore.Host.Deployment.Joining;

/// <summary>
/// The protocol of the membership port: TLS 1.3, four <see cref="Handshake"/> frames, one request and one response. A frame is a
/// big-endian length of four bytes, and JSON.
/// </summary>
internal static class PeerFrames
{
    /// <summary>For a whole exchange.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    public static readonly SslApplicationProtocol Protocol = new("predastore-membership/1");

    private const int HandshakeBytesMax = 4 << 10, MessageBytesMax = 2 * ClusterDefinition.BytesMax;

    public static string NewNonce() => RandomNumberGenerator.GetHexString(48);

    /// <summary>True for what a peer or the network can cause.</summary>
    public static bool IsPeerFault(Exception error) => error is IOException or SocketException or AuthenticationException
        or InvalidDataException or JsonException or CryptographicException or OperationCanceledException;

    public static async Task WriteAsync<T>(Stream stream, T message, JsonTypeInfo<T> form, CancellationToken cancel)
    {
        byte[] frame = [0, 0, 0, 0, .. JsonSerializer.SerializeToUtf8Bytes(message, form)];
        BinaryPrimitives.WriteInt32BigEndian(frame, frame.Length - sizeof(int));
        await stream.WriteAsync(frame, cancel);
    }

    public static async Task<T> ReadAsync<T>(Stream stream, JsonTypeInfo<T> form, CancellationToken cancel)
    {
        byte[] head = new byte[sizeof(int)];
        await stream.ReadExactlyAsync(head, cancel);
        uint length = BinaryPrimitives.ReadUInt32BigEndian(head);
        if (length > (typeof(T) == typeof(Handshake) ? HandshakeBytesMax : MessageBytesMax))
            throw new InvalidDataException($"a frame of {length} bytes is too long");
        byte[] json = new byte[length];
        await stream.ReadExactlyAsync(json, cancel);
        return JsonSerializer.Deserialize(json, form) ?? throw new InvalidDataException("a frame is null");
    }
}
