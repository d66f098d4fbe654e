using System.Buffers.Binary;
using Predastore.Shards.Codec;

namespace Predastore.Shards.Compression;

/// <summary>
/// A body in the format of <see cref="BlockLayout"/>, or unchanged if its first block does not shrink by an eighth. Every frame
/// is decompressed and compared before it is passed on, and a block whose frame differs is stored uncompressed. Between reads it
/// holds at most one block. It does not own the body.
/// </summary>
public sealed class CompressingStream : ForwardStream
{
    /// <summary>The largest body to compress, because the index stays in memory until the end: 1 MiB at this size.</summary>
    public const long BodyBytesMax = 64L << 30;

    private readonly Stream _body;
    private readonly FrameCompressor _compress;
    private readonly byte[] _header = new byte[BlockLayout.HeaderBytes];
    private readonly List<int> _lengths = [];
    private SharedBuffer? _buffer;
    private ReadOnlyMemory<byte> _headerLeft;
    private ReadOnlyMemory<byte> _payloadLeft;
    private int _indexed;
    private long _indexedOffset;

    private CompressingStream(Stream body, FrameCompressor compress) => (_body, _compress) = (body, compress);

    /// <summary>False if the body passes through unchanged.</summary>
    public bool IsCompressed { get; private set; }

    /// <summary>True once no more blocks will be read.</summary>
    public bool HasBodyEnded { get; private set; }

    /// <summary>The logical bytes of the blocks so far.</summary>
    public long Size { get; private set; }

    /// <summary>Stored bytes for each logical byte of the blocks so far.</summary>
    public double Ratio => IsCompressed ? _lengths.Sum(length => (double)length) / Size : 1;

    /// <summary>Reads the first block, which decides whether the body is compressed.</summary>
    public static async Task<CompressingStream> OpenAsync(Stream body, FrameCompressor compress, CancellationToken cancel)
    {
        var stream = new CompressingStream(body, compress);
        try
        {
            await stream.ReadBlockAsync(cancel).ConfigureAwait(false);
            return stream;
        }
        catch
        {
            await stream.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>The stored size to expect of a whole body: a quarter more than the blocks so far suggest. -1 stays -1.</summary>
    public long Estimate(long size) => size > 0 ? Math.Min(size, (long)(1.25 * size * Ratio)) : size;

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (!_headerLeft.IsEmpty)
            return ValueTask.FromResult(Take(ref _headerLeft, buffer));
        if (!_payloadLeft.IsEmpty)
            return ValueTask.FromResult(Take(ref _payloadLeft, buffer));
        Hold(null);
        if (!HasBodyEnded)
            return IsCompressed ? ReadNextBlockAsync(buffer, cancellationToken) : _body.ReadAsync(buffer, cancellationToken);
        if (_indexed >= _lengths.Count - 1)
            return ValueTask.FromResult(0);

        // An index entry is as long as a header.
        BinaryPrimitives.WriteInt64LittleEndian(_header, _indexedOffset += _lengths[_indexed++]);
        _headerLeft = _header;
        return ValueTask.FromResult(Take(ref _headerLeft, buffer));
    }

    /// <summary>No read may be under way.</summary>
    protected override void Dispose(bool disposing)
    {
        Hold(null);
        base.Dispose(disposing);
    }

    private async ValueTask<int> ReadNextBlockAsync(Memory<byte> buffer, CancellationToken cancel)
    {
        await ReadBlockAsync(cancel).ConfigureAwait(false);
        return await ReadAsync(buffer, cancel).ConfigureAwait(false);
    }

    // Each block gets a new buffer, because the MD5 of the body may still borrow the previous one.
    private async ValueTask ReadBlockAsync(CancellationToken cancel)
    {
        cancel.ThrowIfCancellationRequested();
        Memory<byte> block = (_buffer = new SharedBuffer(BlockLayout.BlockBytes)).Memory;
        int size = await _body.ReadAtLeastAsync(block, block.Length, throwOnEndOfStream: false, cancel).ConfigureAwait(false);
        HasBodyEnded = size < block.Length;
        Size += size;
        _payloadLeft = block[..size];
        if (size > 0)
            Encode(_payloadLeft.Span);
    }

    private void Encode(ReadOnlySpan<byte> logical)
    {
        var frame = new SharedBuffer(logical.Length);
        int length = _compress(logical, frame.GetSpan());
        int saved = logical.Length - BlockLayout.HeaderBytes - length;
        bool shrinks = length > 0 && saved >= (IsCompressed ? 0 : logical.Length / 8)
            && Restores(frame.GetSpan()[..length], logical);
        IsCompressed |= shrinks;
        if (IsCompressed)
        {
            length = shrinks ? length : logical.Length;
            BinaryPrimitives.WriteInt32LittleEndian(_header, length);
            BinaryPrimitives.WriteUInt32LittleEndian(_header.AsSpan(4), BlockLayout.ChecksumOf(_lengths.Count, logical));
            _headerLeft = _header;
            _lengths.Add(BlockLayout.HeaderBytes + length);
        }

        if (!shrinks)
        {
            frame.Release();
            return;
        }

        Hold(frame);
        _payloadLeft = frame.Memory[..length];
    }

    private static bool Restores(ReadOnlySpan<byte> frame, ReadOnlySpan<byte> logical)
    {
        byte[] array = TransferArrays.Pool.Rent(logical.Length);
        Span<byte> restored = array.AsSpan(0, logical.Length);
        bool isSame = Zstd.TryDecompress(frame, restored) && restored.SequenceEqual(logical);
        TransferArrays.Pool.Return(array);
        return isSame;
    }

    private void Hold(SharedBuffer? buffer) => Interlocked.Exchange(ref _buffer, buffer)?.Release();
}
