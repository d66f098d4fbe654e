using System.Buffers.Binary;
using System.Runtime.CompilerServices;

namespace Predastore.Actors.Backups.Repositories;

/// <summary>
/// Reads a layer that <see cref="LayerWriter"/> wrote, fetching only the blocks that it needs. Not thread-safe.
/// </summary>
internal sealed class LayerReader(IRepositoryFiles files, Layer layer, RowsKey key)
{
    private const int ReadAheadBytesMax = 4 << 20, IndexesMax = 256;

    private readonly BlockCipher _cipher = new(key, layer.Name);
    private readonly Dictionary<int, Block[]> _indexes = [];

    /// <summary>The rows whose keys are not below <paramref name="from"/>, in order.</summary>
    /// <exception cref="InvalidDataException">A file is missing or damaged.</exception>
    public async IAsyncEnumerable<TableRow> ScanAsync(
        ReadOnlyMemory<byte> from, [EnumeratorCancellation] CancellationToken cancel)
    {
        // A lookup reads one block. A longer scan doubles its read-ahead with each read.
        int aheadBytes = 0;
        for (int file = await FileOfAsync(from, cancel).ConfigureAwait(false); file < layer.Files.Count; file++)
        {
            Block[] blocks = await IndexAsync(file, cancel).ConfigureAwait(false);
            int next = Math.Max(0, Array.FindLastIndex(blocks, block => block.First.Span.SequenceCompareTo(from.Span) <= 0));
            while (next < blocks.Length)
            {
                int start = blocks[next].Start;
                Block[] batch = [.. blocks.Skip(next).TakeWhile(block => block.Start - start <= aheadBytes)];
                byte[] bytes = await ReadAsync(file, start, batch[^1].End, cancel).ConfigureAwait(false);
                foreach (Block block in batch)
                {
                    foreach (TableRow row in Decode(file, block.Start, bytes.AsSpan((block.Start - start)..(block.End - start))))
                    {
                        if (row.CompareTo(from) >= 0)
                            yield return row;
                    }
                }

                (next, aheadBytes) = (next + batch.Length, Math.Min(ReadAheadBytesMax, 2 * bytes.Length));
            }
        }
    }

    // The last file that begins at or before a key.
    private async Task<int> FileOfAsync(ReadOnlyMemory<byte> wanted, CancellationToken cancel)
    {
        int low = 0;
        for (int high = wanted.IsEmpty ? 0 : layer.Files.Count - 1; low < high;)
        {
            int middle = (low + high + 1) / 2;
            Block[] blocks = await IndexAsync(middle, cancel).ConfigureAwait(false);
            (low, high) = blocks[0].First.Span.SequenceCompareTo(wanted.Span) <= 0 ? (middle, high) : (low, middle - 1);
        }

        return low;
    }

    private async Task<Block[]> IndexAsync(int file, CancellationToken cancel)
    {
        if (_indexes.TryGetValue(file, out Block[]? known))
            return known;
        TableFile stored = layer.Files[file];
        byte[] index = await ReadAsync(file, stored.IndexAt, stored.Bytes, cancel).ConfigureAwait(false);
        List<TableRow> rows = Decode(file, stored.IndexAt, index);
        List<int> starts = rows.ConvertAll(
            row => row.Value.Length == 4 ? BinaryPrimitives.ReadInt32BigEndian(row.Value.Span) : -1);
        starts.Add(stored.IndexAt);
        Block[] blocks = [.. rows.Select((row, at) => new Block(row.Key, starts[at], starts[at + 1]))];
        if (blocks.Any(block => block.Start < 0 || block.End <= block.Start))
            throw Damaged(file);
        if (_indexes.Count == IndexesMax)
            _indexes.Clear();
        return _indexes[file] = blocks;
    }

    private async Task<byte[]> ReadAsync(int file, int start, int end, CancellationToken cancel)
    {
        string name = RepositoryNames.TableFile(layer, file);
        byte[] bytes = await files.ReadAsync(name, start, end - start, cancel).ConfigureAwait(false)
            ?? throw Repository.Missing(files, name);
        return bytes.Length == end - start ? bytes : throw Damaged(file);
    }

    private List<TableRow> Decode(int file, int offset, ReadOnlySpan<byte> block)
        => TableRow.ReadAll(_cipher.Decrypt(file, offset, block)) ?? throw Damaged(file);

    private InvalidDataException Damaged(int file) => Repository.Damaged(files, RepositoryNames.TableFile(layer, file));

    private sealed record Block(ReadOnlyMemory<byte> First, int Start, int End);
}
