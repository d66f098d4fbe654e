using Predastore.Actors.Metadata;
using Predastore.Shards.Codec;
using Predastore.Shards.Compression;

namespace Predastore.Actors.Objects;

/// <summary>
/// Reads a range of a compressed write, one piece after the other. Large pieces are blocks of one stream of stored bytes. Small
/// pieces are for slow clients, and hold no stored bytes between reads: their block is kept if there is a permit for it, and
/// otherwise read again for each piece.
/// </summary>
/// <param name="context">Has the permits.</param>
/// <param name="stored">Reads the stored bytes; owned from here on.</param>
/// <param name="layout">Of the write.</param>
/// <param name="end">The logical offset after the range.</param>
/// <param name="isSmall">True for small pieces.</param>
internal sealed class CompressedReader(ReadContext context, DataReader stored, BlockLayout layout, long end, bool isSmall)
    : IPieceReader
{
    // Beyond this ratio, a stored piece lasts a client so long that peers would close the idle streams.
    private const int StreamedRatioMax = 8;

    private static readonly TimeSpan TurnMax = TimeSpan.FromSeconds(10);

    private StoredRange? _blocks;
    private KeptBlock? _kept;

    public int PieceBytes => BlockLayout.BlockBytes;

    public async Task<IPiece> ReadPieceAsync(long offset, int length, bool mayDefer, CancellationToken cancel)
    {
        (long block, long inBlock) = Math.DivRem(offset, BlockLayout.BlockBytes);
        try
        {
            if (isSmall)
                return await ReadSmallAsync(block, (int)inBlock, length, cancel).ConfigureAwait(false);
            _blocks ??= await OpenAsync(block, ((end - 1) / BlockLayout.BlockBytes) + 1, cancel).ConfigureAwait(false);
            SharedBuffer bytes = await DecodeAsync(_blocks, block, cancel).ConfigureAwait(false);
            return new MemoryPiece(bytes.Memory.Slice((int)inBlock, length), bytes);
        }
        catch (InvalidDataException error)
        {
            throw new StoreException(StoreFailure.Damaged, $"The object cannot be decompressed: {error.Message}.", error);
        }
    }

    public void Dispose()
    {
        _blocks?.Dispose();
        Interlocked.Exchange(ref _kept, null)?.Dispose();
        stored.Dispose();
    }

    private static MemoryPiece CopyOf(SharedBuffer block, int start, int length)
    {
        var copy = new SharedBuffer(length);
        block.Memory.Slice(start, length).CopyTo(copy.Memory);
        return new MemoryPiece(copy.Memory, copy);
    }

    private async Task<IPiece> ReadSmallAsync(long block, int start, int length, CancellationToken cancel)
    {
        if (_kept?.Number == block)
            return CopyOf(_kept.Bytes, start, length);
        Interlocked.Exchange(ref _kept, null)?.Dispose();

        // No holder of this permit waits for a client.
        using Permits.Lease turn = await context.BlockReads.QueueAsync(1, TurnMax, context.Hedge.Time, cancel)
            .ConfigureAwait(false) ?? throw new StoreException(StoreFailure.Busy, "This node is handling too many downloads.");
        using StoredRange range = await OpenAsync(block, block + 1, cancel).ConfigureAwait(false);
        using SharedBuffer bytes = await DecodeAsync(range, block, cancel).ConfigureAwait(false);
        if (context.KeptBlocks.TryTake(1) is { } permit)
        {
            bytes.Retain();
            _kept = new KeptBlock(block, bytes, permit);
        }

        return CopyOf(bytes, start, length);
    }

    private async Task<StoredRange> OpenAsync(long first, long after, CancellationToken cancel)
    {
        (long from, long to) = await layout.LocateAsync(first, after, async (offset, entries) =>
        {
            using var index = new StoredRange(stored, offset, offset + entries.Length);
            await index.ReadExactlyAsync(entries, cancel).ConfigureAwait(false);
        }).ConfigureAwait(false);
        long ratio = (after - first) * BlockLayout.BlockBytes / (to - from);
        if (!isSmall && to - from > stored.PieceBytes && ratio < StreamedRatioMax)
            stored.StreamUntil(to, context.TryStream);
        return new StoredRange(stored, from, to);
    }

    private async ValueTask<SharedBuffer> DecodeAsync(StoredRange range, long block, CancellationToken cancel)
    {
        using var bytes = new SharedBuffer(layout.SizeOf(block));
        await BlockDecoder.ReadAsync(range, block, bytes.Memory, cancel).ConfigureAwait(false);
        bytes.Retain();
        return bytes;
    }

    private sealed record KeptBlock(long Number, SharedBuffer Bytes, IDisposable Permit) : IDisposable
    {
        public void Dispose()
        {
            Bytes.Release();
            Permit.Dispose();
        }
    }
}
