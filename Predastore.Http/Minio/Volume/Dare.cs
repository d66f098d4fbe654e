using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;

namespace Predastore.Http.Minio.Volume;

/// <summary>
/// Decrypts DARE 2.0, the format of MinIO's encrypted objects. Members throw <see cref="InvalidDataException"/>. A stream is a
/// sequence of packages, and all but the last have 64 KiB of data:
/// <code>
/// offset size  field
///      0    1  0x20
///      1    1  cipher: 0 AES-256-GCM, 1 ChaCha20-Poly1305
///      2    2  length of the data minus 1, little-endian
///      4   12  nonce of the stream. Its top bit marks the last package, and its last 4 bytes are XORed with the package's number
///     16       data, and a tag of 16 bytes. The first 4 bytes of the package are the associated data
/// </code>
/// </summary>
internal static class Dare
{
    public const int DataBytes = 64 << 10, PackageBytes = HeaderBytes + DataBytes + TagBytes;

    private const int HeaderBytes = 16, TagBytes = 16, NonceAt = 4;
    private const byte Version = 0x20, LastBit = 0x80;

    /// <summary>Negative if no stream has this size.</summary>
    public static long PlainSize(long stored) => Math.DivRem(stored, PackageBytes) switch
    {
        (var whole, 0) => whole * DataBytes,
        (var whole, > HeaderBytes + TagBytes and var rest) => (whole * DataBytes) + rest - HeaderBytes - TagBytes,
        _ => -1,
    };

    /// <summary>The data of each package. Nothing is returned before it has been authenticated.</summary>
    /// <param name="stream">From the start of a package on.</param>
    /// <param name="key">The key of the stream.</param>
    /// <param name="first">The number of that package, from 0.</param>
    /// <param name="cancel">Cancels the read.</param>
    public static async IAsyncEnumerable<ReadOnlyMemory<byte>> DecryptAsync(
        IAsyncEnumerable<ReadOnlyMemory<byte>> stream, byte[] key, uint first,
        [EnumeratorCancellation] CancellationToken cancel = default)
    {
        await using var input = new PieceReader(stream);
        using var opener = new Opener(key, first);
        byte[] package = new byte[PackageBytes];
        while (!opener.HasEnded)
        {
            await input.TakeAsync(package.AsMemory(0, HeaderBytes), cancel);
            await input.TakeAsync(package.AsMemory(HeaderBytes, LengthOf(package) + TagBytes), cancel);
            yield return opener.Open(package);
        }

        if (await input.FillAsync(cancel))
            throw new InvalidDataException("its encrypted data continues after the last package");
    }

    /// <summary>Decrypts a whole stream, such as a key or an ETag.</summary>
    public static byte[] Decrypt(ReadOnlySpan<byte> stream, byte[] key)
    {
        using var opener = new Opener(key, 0);
        List<byte> plain = [];
        while (!opener.HasEnded)
        {
            int length = stream.Length < HeaderBytes ? int.MaxValue : HeaderBytes + LengthOf(stream) + TagBytes;
            plain.AddRange(opener.Open(length <= stream.Length ? stream[..length].ToArray() : throw PieceReader.CutOff()).Span);
            stream = stream[length..];
        }

        return stream.IsEmpty
            ? [.. plain]
            : throw new InvalidDataException("its encrypted data continues after the last package");
    }

    private static int LengthOf(ReadOnlySpan<byte> package) => BinaryPrimitives.ReadUInt16LittleEndian(package[2..]) + 1;

    private sealed class Opener(byte[] key, uint number) : IDisposable
    {
        private MinioCipher? _cipher;
        private byte[]? _streamNonce;

        public bool HasEnded { get; private set; }

        // Decrypts in place.
        public ReadOnlyMemory<byte> Open(byte[] package)
        {
            int length = LengthOf(package);
            HasEnded = (package[NonceAt] & LastBit) != 0;
            byte[] nonce = package[NonceAt..HeaderBytes], ofStream = [package[1], (byte)(nonce[0] & ~LastBit), .. nonce[1..]];
            if (package is not [Version, 0 or 1, ..])
                throw new InvalidDataException("its data is not encrypted with DARE 2.0");
            if ((!HasEnded && length != DataBytes) || !ofStream.AsSpan().SequenceEqual(_streamNonce ??= ofStream))
                throw new InvalidDataException("a package of its encrypted data does not belong to the others");
            BinaryPrimitives.WriteUInt32LittleEndian(
                nonce.AsSpan(8), BinaryPrimitives.ReadUInt32LittleEndian(nonce.AsSpan(8)) ^ number++);
            Memory<byte> data = package.AsMemory(HeaderBytes, length);
            try
            {
                (_cipher ??= new MinioCipher(key, isChaCha: package[1] == 1)).Decrypt(
                    nonce, data.Span, package.AsSpan(HeaderBytes + length, TagBytes), data.Span, package.AsSpan(0, NonceAt));
                return data;
            }
            catch (CryptographicException error)
            {
                throw new InvalidDataException("its encrypted data is damaged, or has another key", error);
            }
        }

        public void Dispose() => _cipher?.Dispose();
    }
}
