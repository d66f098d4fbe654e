using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Predastore.Http.Minio;

/// <summary>
/// The encryption of MinIO's admin requests and of its stored configuration: fragments of 16 KiB, each with a tag of 16 bytes.
/// The last one may be shorter. The nonce of a fragment ends in its number from 1 on, 4 bytes little-endian. Its associated data
/// is one byte, 0x80 for the last fragment, and the tag of an empty fragment number 0.
/// </summary>
internal sealed class MinioFragments : IDisposable
{
    public const int NonceBytes = 8;

    private const int FragmentBytes = 16 << 10, TagBytes = MinioCipher.TagBytes;
    private const byte Last = 0x80;

    private readonly MinioCipher _cipher;
    private readonly byte[] _nonce = new byte[12], _associated = new byte[1 + TagBytes];

    public MinioFragments(byte[] key, ReadOnlySpan<byte> nonce, bool isChaCha)
    {
        nonce.CopyTo(_nonce);
        _cipher = new MinioCipher(key, isChaCha);
        _cipher.Encrypt(_nonce, [], [], _associated.AsSpan(1), []);
    }

    public byte[] Encrypt(ReadOnlySpan<byte> plain)
    {
        int fragments = Math.Max(1, (plain.Length + FragmentBytes - 1) / FragmentBytes);
        byte[] body = new byte[plain.Length + (fragments * TagBytes)];
        for (int at = 0; at < fragments; at++)
        {
            ReadOnlySpan<byte> part = plain[(at * FragmentBytes)..Math.Min(plain.Length, (at + 1) * FragmentBytes)];
            Span<byte> output = body.AsSpan(at * (FragmentBytes + TagBytes));
            Begin(at + 1, at == fragments - 1);
            _cipher.Encrypt(_nonce, part, output[..part.Length], output.Slice(part.Length, TagBytes), _associated);
        }

        return body;
    }

    /// <exception cref="CryptographicException">It is cut off or damaged, or has another key.</exception>
    public byte[] Decrypt(ReadOnlySpan<byte> body)
    {
        int fragments = Math.Max(1, (body.Length + FragmentBytes + TagBytes - 1) / (FragmentBytes + TagBytes));
        if (body.Length - ((fragments - 1) * (FragmentBytes + TagBytes)) < TagBytes)
            throw new CryptographicException("The last fragment is cut off.");
        byte[] plain = new byte[body.Length - (fragments * TagBytes)];
        for (int at = 0; at < fragments; at++)
        {
            Span<byte> part = plain.AsSpan((at * FragmentBytes)..Math.Min(plain.Length, (at + 1) * FragmentBytes));
            ReadOnlySpan<byte> input = body[(at * (FragmentBytes + TagBytes))..];
            Begin(at + 1, at == fragments - 1);
            _cipher.Decrypt(_nonce, input[..part.Length], input.Slice(part.Length, TagBytes), part, _associated);
        }

        return plain;
    }

    public void Dispose() => _cipher.Dispose();

    private void Begin(int number, bool isLast)
    {
        BinaryPrimitives.WriteInt32LittleEndian(_nonce.AsSpan(NonceBytes), number);
        _associated[0] = isLast ? Last : (byte)0;
    }
}
