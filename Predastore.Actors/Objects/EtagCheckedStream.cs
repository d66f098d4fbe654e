using System.Security.Cryptography;
using Predastore.Shards;

namespace Predastore.Actors.Objects;

/// <summary>Bytes that repair a version. It returns the last ones only if all match the ETag, so no others are stored.</summary>
/// <param name="bytes">The caller disposes it.</param>
/// <param name="size">Their number.</param>
/// <param name="etag">Of the stored version or part; null if the bytes are proved otherwise.</param>
/// <param name="mismatch">Makes the exception for other bytes.</param>
internal sealed class EtagCheckedStream(Stream bytes, long size, string? etag, Func<Exception> mismatch) : ForwardStream
{
    private readonly IncrementalHash _md5 = IncrementalHash.CreateHash(HashAlgorithmName.MD5);
    private long _remaining = size;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_remaining == 0 || buffer.IsEmpty)
            return 0;
        int read = await bytes.ReadAsync(buffer[..(int)Math.Min(buffer.Length, _remaining)], cancellationToken)
            .ConfigureAwait(false);
        _remaining -= read;
        if (etag is not null)
            _md5.AppendData(buffer.Span[..read]);
        return read > 0 && (_remaining > 0 || Matches()) ? read : throw mismatch();
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            _md5.Dispose();
        base.Dispose(disposing);
    }

    private bool Matches()
        => etag?.Equals(Convert.ToHexString(_md5.GetCurrentHash()), StringComparison.OrdinalIgnoreCase) != false;
}
