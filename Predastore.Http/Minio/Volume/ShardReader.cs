using System.Runtime.CompilerServices;
using Predastore.Actors.Migration;
using Predastore.Shards;
using Predastore.Shards.Codec;

namespace Predastore.Http.Minio.Volume;

/// <summary>
/// Undoes the erasure coding of one version. Each block is cut into K cells, padded with zeros, and a part file repeats a bit rot
/// checksum and the drive's cell. No byte is returned before the checksums of its block have been verified. A block is
/// reconstructed from whichever K drives have it intact, so shards may be damaged in different places.
/// </summary>
/// <param name="calls">Reaches the drives.</param>
/// <param name="bucket">The bucket.</param>
/// <param name="key">The key.</param>
/// <param name="voted">The version.</param>
internal sealed class ShardReader(DriveCalls calls, string bucket, StoredKey key, VotedVersion voted)
{
    private const int HashBytes = HighwayHash.SizeBytes, StepBytes = 2 << 20;

    private readonly XlVersion _version = voted.Version;
    private readonly int _k = voted.Version.DataShards, _total = voted.Version.Distribution.Count;

    /// <summary>
    /// True to read one shard more than needed, which must agree with the others. A checksum does not name the place of its cell,
    /// so only that or the ETag reveals shards that were mixed up.
    /// </summary>
    public bool Confirms { get; init; }

    // It spares MinIO's own files, because a start would fail on them before any deletion.
    private bool IsSwapPlanted => Planted.Has(PlantedBug.MinioShardsSwapped) && _k > 1 && bucket != MinioDrive.SystemBucket;

    /// <summary>The stored bytes of a part, from an offset on. The blocks are read only as far as they are requested.</summary>
    /// <param name="part">The part.</param>
    /// <param name="offset">The first byte.</param>
    /// <param name="likelyEnd">No block after this offset is read ahead.</param>
    /// <param name="cancel">Cancels the read.</param>
    /// <exception cref="InvalidDataException">Too few drives have a block.</exception>
    public async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(
        XlPart part, long offset, long likelyEnd, [EnumeratorCancellation] CancellationToken cancel = default)
    {
        int blockBytes = _version.BlockBytes;
        byte[]? rebuilt = null;
        for (long block = offset / blockBytes, skip = offset % blockBytes; block * blockBytes < part.StoredSize;)
        {
            long start = block * blockBytes, wanted = Math.Clamp(likelyEnd - start, 1, StepBytes);
            int bytes = (int)Math.Min((wanted + blockBytes - 1) / blockBytes * blockBytes, part.StoredSize - start);
            using var step = new Step(this, part, block, bytes);
            await step.LoadAsync(cancel);
            for (int index = 0; index < step.Blocks; index++, block++)
            {
                int left = step.BytesOf(index);
                foreach (ReadOnlyMemory<byte> cell in DataCells(step.CellsOf(index), ref rebuilt))
                {
                    int count = Math.Min(left, cell.Length), skipped = (int)Math.Min(skip, count);
                    (left, skip) = (left - count, skip - skipped);
                    if (count > skipped)
                        yield return cell[skipped..count];
                }
            }
        }
    }

    /// <summary>Names a part of which too few drives have a file of the full length; null if there is none.</summary>
    public async Task<string?> FindIncompletePartAsync(CancellationToken cancel)
    {
        foreach (XlPart part in _version.Parts.Where(part => part.StoredSize > 0))
        {
            string?[] faults = await Task.WhenAll(Holders().Select(async holder =>
            {
                ShardRange last = RangeOf(holder.Copy, part, FileBytes(part.StoredSize) - 1, 1);
                DriveResponse response = await CallAsync(holder.Drive, last, new byte[1], cancel);
                return response.Failure.Length > 0 ? response.Failure
                    : response.ShardBytes == 0 ? $"{NameOf(holder.Drive, last)} is truncated" : null;
            }));
            if (faults.Count(fault => fault is null) is var whole && whole < _k)
                return Shortage($"part {part.Number}", whole, _k, faults.OfType<string>().FirstOrDefault());
        }

        return null;
    }

    private static string Shortage(string what, int shards, int needed, string? fault)
        => $"{what} has only {shards} of the {needed} necessary shards{(fault is null ? "" : $": {fault}")}";

    private int CellBytes(int blockBytes) => (blockBytes + _k - 1) / _k;

    // What one drive has of that many bytes, from the start of a block.
    private long FileBytes(long storedBytes)
    {
        (long blocks, long rest) = Math.DivRem(storedBytes, _version.BlockBytes);
        return (blocks * (HashBytes + CellBytes(_version.BlockBytes))) + (rest > 0 ? HashBytes + CellBytes((int)rest) : 0);
    }

    private ShardRange RangeOf(XlVersion copy, XlPart part, long offset, int length) => new()
    {
        Key = key.Key,
        VersionId = copy.Id,
        ModifiedNs = copy.ModifiedNs,
        DataDirectory = $"{copy.DataDirectory}",
        Part = part.Number,
        Offset = offset,
        Length = (uint)length,
        MayBeInline = copy.Parts.Count == 1,
    };

    private string NameOf(DriveSlot drive, ShardRange range)
        => $"{drive.State?.Path}/{bucket}/{KeyTree.StoredName(range.Key)}/{range.DataDirectory}/part.{range.Part}";

    private ReadOnlyMemory<byte>[] DataCells(ReadOnlyMemory<byte>[] cells, ref byte[]? rebuilt)
    {
        int[] present = [.. Enumerable.Range(0, _total).Where(shard => !cells[shard].IsEmpty)];
        int[] wanted = [.. Enumerable.Range(0, _k).Except(present), .. present.Skip(_k).Take(Confirms ? 1 : 0)];
        if (wanted.Length == 0)
            return cells[.._k];
        int size = cells[present[0]].Length;
        byte[] buffer = rebuilt = rebuilt?.Length >= size * wanted.Length ? rebuilt : new byte[size * wanted.Length];
        Memory<byte>[] outputs = [.. wanted.Select((_, index) => buffer.AsMemory(index * size, size))];
        ReedSolomon.For(_k, _total - _k)
            .Reconstruct(cells, present.Aggregate(0u, (mask, shard) => mask | (1u << shard)), wanted, outputs);
        foreach ((int shard, Memory<byte> output) in wanted.Zip(outputs))
        {
            if (shard >= _k && !output.Span.SequenceEqual(cells[shard].Span))
                throw new InvalidDataException("a spare shard contradicts the others");
            cells[shard] = output;
        }

        return cells[.._k];
    }

    // The drives that have the version, with data shards first.
    private IEnumerable<(int Shard, DriveSlot Drive, XlVersion Copy)> Holders() =>
        from one in voted.Copies.Index()
        where one.Item is not null && one.Item.BlockBytes == _version.BlockBytes
        let shard = one.Item!.Distribution[one.Index]
        let planted = IsSwapPlanted && shard < 2 ? 1 - shard : shard
        orderby planted
        select (planted, key.SetOf(voted)[one.Index], one.Item);

    // Some consecutive blocks, with one request for each drive.
    private sealed class Step(ShardReader reader, XlPart part, long firstBlock, int bytes) : IDisposable
    {
        private readonly int _blockBytes = reader._version.BlockBytes, _k = reader._k;
        private readonly List<byte[]> _buffers = [];
        private ReadOnlyMemory<byte>[][] _cells = [];
        private string? _fault;

        public int Blocks => (bytes + _blockBytes - 1) / _blockBytes;

        public int BytesOf(int index) => Math.Min(_blockBytes, bytes - (index * _blockBytes));

        /// <summary>By shard; empty if it was not read, or is damaged.</summary>
        public ReadOnlyMemory<byte>[] CellsOf(int index) => _cells[index];

        public async Task LoadAsync(CancellationToken cancel)
        {
            _cells = [.. Enumerable.Range(0, Blocks).Select(_ => new ReadOnlyMemory<byte>[reader._total])];
            int needed = Math.Min(_k + (reader.Confirms ? 1 : 0), reader._total);
            var holders = new Queue<(int Shard, DriveSlot Drive, XlVersion Copy)>(reader.Holders());
            while (_cells.Min(Intact) is var least && least < needed)
            {
                if (holders.Count == 0)
                {
                    long block = firstBlock + Array.FindIndex(_cells, cells => Intact(cells) == least) + 1;
                    throw new InvalidDataException(Shortage($"block {block} of part {part.Number}", least, needed, _fault));
                }

                await Task.WhenAll(Enumerable.Range(0, Math.Min(needed - least, holders.Count))
                    .Select(_ => LoadAsync(holders.Dequeue(), cancel)).ToList());
            }

            static int Intact(ReadOnlyMemory<byte>[] cells) => cells.Count(cell => !cell.IsEmpty);
        }

        public void Dispose() => _buffers.ForEach(TransferArrays.Pool.Return);

        private async Task LoadAsync((int Shard, DriveSlot Drive, XlVersion Copy) holder, CancellationToken cancel)
        {
            (int stride, int length) = ((int)reader.FileBytes(_blockBytes), (int)reader.FileBytes(bytes));
            ShardRange range = reader.RangeOf(holder.Copy, part, firstBlock * stride, length);
            byte[] buffer = TransferArrays.Pool.Rent(length);
            DriveResponse response = await reader.CallAsync(holder.Drive, range, buffer.AsMemory(0, length), cancel);

            // A drive that hangs may still write to the buffer, so that is not returned.
            if (response.Failure.Length > 0)
            {
                _fault ??= response.Failure;
                return;
            }

            lock (_buffers)
                _buffers.Add(buffer);
            for (int index = 0; index < Blocks; index++)
            {
                (int start, int size) = (index * stride, reader.CellBytes(BytesOf(index)));
                ReadOnlyMemory<byte> cell = buffer.AsMemory(start + HashBytes, size);
                if (start + HashBytes + size > response.ShardBytes)
                    _fault ??= $"{reader.NameOf(holder.Drive, range)} is truncated";
                else if (!buffer.AsSpan(start).StartsWith(HighwayHash.OfBlock(cell.Span)))
                    _fault ??= $"in {reader.NameOf(holder.Drive, range)}, block {firstBlock + index + 1} does not match its "
                        + "bitrot checksum";
                else
                    _cells[index][holder.Shard] = cell;
            }
        }
    }

    private Task<DriveResponse> CallAsync(DriveSlot drive, ShardRange range, Memory<byte> buffer, CancellationToken cancel)
        => calls.CallAsync(drive, new DriveRequest { Bucket = bucket, ReadShard = range }, buffer, cancel);
}
