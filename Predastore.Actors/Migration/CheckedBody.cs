using System.Security.Cryptography;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Remotes;
using Predastore.Shards;

namespace Predastore.Actors.Migration;

/// <summary>
/// A body read from the source. Reading fails unless it has exactly the expected size, and hashes the bytes on the way.
/// </summary>
internal sealed class CheckedBody(Stream body, long size, ChecksumAlgorithm algorithm, bool hashes = true) : ForwardStream
{
    private readonly IncrementalHash? _md5 = hashes ? IncrementalHash.CreateHash(HashAlgorithmName.MD5) : null;
    private readonly ChecksumHash? _checksum = algorithm == ChecksumAlgorithm.ChecksumNone ? null : new ChecksumHash(algorithm);
    private long _read;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        int count = await body.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
        _read += count;
        if (_read > size || (count == 0 && !buffer.IsEmpty && _read < size))
        {
            throw new RemoteStoreException(
                RemoteStoreFault.Unreadable,
                $"The source announced {size} bytes, but sent {(_read > size ? "more" : _read)}. Check the object in the "
                + "source.");
        }

        _md5?.AppendData(buffer.Span[..count]);
        _checksum?.Append(buffer.Span[..count]);
        return count;
    }

    /// <summary>The size, MD5 and checksum of the body. Call it once, after the last read.</summary>
    public PartRow Finish() => new()
    {
        Size = (ulong)size,
        Etag = Convert.ToHexStringLower(_md5!.GetHashAndReset()),
        Checksum = _checksum is null
            ? null
            : new Checksum { Algorithm = algorithm, Value = ByteString.CopyFrom(_checksum.Finish()) },
    };

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            body.Dispose();
            _md5?.Dispose();
            _checksum?.Dispose();
        }

        base.Dispose(disposing);
    }
}
