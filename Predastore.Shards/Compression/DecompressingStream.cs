namespace Predastore.Shards.Compression;

/// <summary>
/// The logical bytes of all blocks, for a source that can only be read forward. It owns the source, and reads it to its end
/// before it passes on the last block. A read throws <see cref="InvalidDataException"/> for corrupted data.
/// </summary>
public sealed class DecompressingStream(Stream stored, BlockLayout layout) : ForwardStream
{
    private readonly byte[] _logical = new byte[Math.Clamp(layout.Size, 0, BlockLayout.BlockBytes)];
    private ReadOnlyMemory<byte> _left;
    private long _block;
    private long _storedBytes;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_left.IsEmpty && _block < layout.Blocks)
        {
            Memory<byte> block = _logical.AsMemory(0, layout.SizeOf(_block));
            _storedBytes += await BlockDecoder.ReadAsync(stored, _block, block, cancellationToken).ConfigureAwait(false);
            if (_block == layout.Blocks - 1)
            {
                if (_storedBytes != layout.IndexOffset)
                    throw new InvalidDataException("the compressed data does not have its recorded length");
                await stored.CopyToAsync(Null, cancellationToken).ConfigureAwait(false);
            }

            (_left, _block) = (block, _block + 1);
        }

        return Take(ref _left, buffer);
    }

    protected override void Dispose(bool disposing)
    {
        Array.Clear(_logical);
        stored.Dispose();
        base.Dispose(disposing);
    }
}
