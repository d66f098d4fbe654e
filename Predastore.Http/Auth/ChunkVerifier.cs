using System.Buffers;
using System.Security.Cryptography;
using Predastore.Http.Protocol;
using Predastore.Shards;
using Predastore.Shards.Codec;

namespace Predastore.Http.Auth;

/// <summary>
/// Hashes the chunks of a signed body and checks their signatures in order. With a permit, it collects up to eight chunks of
/// equal size and hashes them together, so it may report a bad chunk a few chunks later. When the final, empty chunk has ended,
/// every signature has been checked. One caller at a time.
/// </summary>
/// <param name="signer">The chain of signatures.</param>
/// <param name="permits">Bounds the bodies that hold a buffer; null to check each chunk at once.</param>
internal sealed class ChunkVerifier(ChunkSigner signer, SemaphoreSlim? permits) : IDisposable
{
    /// <summary>Larger chunks are not collected. The SDKs send chunks of 64 to 128 KiB.</summary>
    public const int ChunkBytesMax = 128 << 10;

    private const int BodyBytesMin = 512 << 10;
    private static readonly int BuffersMax = MachineLimits.Current.Scaled(16);

    private static readonly SemaphoreSlim SharedPermits = new(BuffersMax);
    private static readonly ArrayPool<byte> Buffers = ArrayPool<byte>.Create(Sha256Kernel.Lanes * ChunkBytesMax, BuffersMax);

    private readonly IncrementalHash _sha256 = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly List<string> _signatures = [];
    private byte[]? _buffer;
    private long _chunkBytes;
    private int _filled;

    /// <summary>A verifier that collects chunks if that is faster for a body of this size on this processor.</summary>
    public static ChunkVerifier For(ChunkSigner signer, long bodyBytes)
        => new(signer, bodyBytes >= BodyBytesMin && Sha256Batch.IsFaster ? SharedPermits : null);

    /// <exception cref="S3Exception">SignatureDoesNotMatch, for an earlier chunk.</exception>
    public void BeginChunk(long length)
    {
        if (length != _chunkBytes)
            CheckCollected();
        _chunkBytes = length;
        if (_buffer is null && length is > 0 and <= ChunkBytesMax && permits?.Wait(0) == true)
            _buffer = Buffers.Rent(Sha256Kernel.Lanes * (int)length);
    }

    public void Append(ReadOnlySpan<byte> bytes)
    {
        if (_buffer is null)
        {
            _sha256.AppendData(bytes);
            return;
        }

        bytes.CopyTo(_buffer.AsSpan(_filled));
        _filled += bytes.Length;
    }

    /// <exception cref="S3Exception">SignatureDoesNotMatch, for this chunk or an earlier one.</exception>
    public void EndChunk(string signature)
    {
        if (_buffer is null)
        {
            Check(_sha256.GetHashAndReset(), signature);
            return;
        }

        _signatures.Add(signature);
        if (_signatures.Count == Sha256Kernel.Lanes)
            CheckCollected();
    }

    public void Dispose()
    {
        _sha256.Dispose();
        ReturnBuffer();
    }

    private void CheckCollected()
    {
        if (_signatures.Count == 0)
            return;
        Span<byte> digests = stackalloc byte[Sha256Kernel.Lanes * SHA256.HashSizeInBytes];
        Sha256Batch.Hash(_buffer.AsSpan(0, _filled), _signatures.Count, digests);
        for (int i = 0; i < _signatures.Count; i++)
            Check(digests.Slice(i * SHA256.HashSizeInBytes, SHA256.HashSizeInBytes), _signatures[i]);
        _signatures.Clear();
        _filled = 0;
        ReturnBuffer();
    }

    private void Check(ReadOnlySpan<byte> sha256, string signature)
    {
        if (!signer.TryChunk(Convert.ToHexStringLower(sha256), signature))
            throw S3Error.SignatureDoesNotMatch.Because("The signature of a chunk does not match.");
    }

    private void ReturnBuffer()
    {
        if (Interlocked.Exchange(ref _buffer, null) is not { } buffer)
            return;
        Buffers.Return(buffer);
        permits!.Release();
    }
}
