using System.Security.Cryptography;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Shards.Codec;

namespace Predastore.Http.Protocol;

/// <summary>
/// The digests of one body: MD5 for the ETag, one checksum, and SHA-256 where the signature declares it. Fed once, in order. Not
/// thread-safe.
/// </summary>
public sealed class BodyDigest : IDisposable
{
    private static readonly Md5Lockstep Lockstep = new();

    private readonly Md5Lockstep.Message _md5;
    private readonly IncrementalHash? _sha256;
    private readonly ChecksumHash? _checksum;

    /// <param name="algorithm">The checksum wanted.</param>
    /// <param name="withSha256">True if the payload's SHA-256 is to be checked.</param>
    /// <param name="sizeHint">Expected bytes, or -1.</param>
    public BodyDigest(ChecksumAlgorithm algorithm, bool withSha256, long sizeHint = 0)
    {
        _md5 = Lockstep.Begin(sizeHint);
        Algorithm = algorithm;
        if (withSha256 || algorithm == ChecksumAlgorithm.ChecksumSha256)
            _sha256 = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);

        // No byte is hashed twice by the same algorithm.
        if (algorithm is not (ChecksumAlgorithm.ChecksumSha256 or ChecksumAlgorithm.ChecksumMd5))
            _checksum = new ChecksumHash(algorithm);
    }

    /// <summary>The checksum's algorithm.</summary>
    public ChecksumAlgorithm Algorithm { get; }

    /// <summary>Bytes fed so far.</summary>
    public long Length { get; private set; }

    /// <summary>MD5, 16 B; after <see cref="Finish"/>. It is computed when it is first read, so that other uploads can join in until then.</summary>
    public byte[] Md5 => _md5.Finish();

    /// <summary>SHA-256, 32 B, if it was wanted; after <see cref="Finish"/>.</summary>
    public byte[]? Sha256 { get; private set; }

    /// <summary>The checksum of the whole body; after <see cref="Finish"/>.</summary>
    public Checksum Checksum { get; private set; } = new();

    /// <inheritdoc cref="Md5Lockstep.Message.Append"/>
    public void Append(ReadOnlyMemory<byte> bytes)
    {
        Length += bytes.Length;
        _md5.Append(bytes);
        _checksum?.Append(bytes.Span);
        _sha256?.AppendData(bytes.Span);
    }

    /// <summary>Takes the results; once, at the end.</summary>
    public void Finish()
    {
        Sha256 = _sha256?.GetHashAndReset();
        byte[] value = _checksum?.Finish() ?? (Algorithm == ChecksumAlgorithm.ChecksumMd5 ? Md5 : Sha256!);
        Checksum = new Checksum { Algorithm = Algorithm, Type = ChecksumType.ChecksumFullObject, Value = ByteString.CopyFrom(value) };
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _md5.Dispose();
        _sha256?.Dispose();
        _checksum?.Dispose();
    }
}
