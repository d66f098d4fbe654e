using Predastore.Shards;

namespace Predastore.Actors.Backups.Repositories;

/// <summary>
/// Reads pieces from packs, with read-ahead for sequential access and an LRU cache of open packs. A concurrent prune may replace
/// a pack file by a compacted one, so a failed read looks the file up once more. Not thread-safe.
/// </summary>
internal sealed class PackReader(Repository repository)
{
    private const int AheadBytesMax = 4 << 20, CachedBytesMax = 256 << 20, EntryCostBytes = 160;

    private readonly Dictionary<string, OpenPack> _open = [];
    private long _uses;

    /// <exception cref="InvalidDataException">The piece is missing or damaged.</exception>
    public async Task<ReadOnlyMemory<byte>> ReadAsync(PackSlot slot, byte[] key, CancellationToken cancel)
    {
        for (bool isRetry = false; ; isRetry = true)
        {
            if (isRetry || !_open.TryGetValue(slot.Pack, out OpenPack? pack))
                pack = await OpenAsync(slot, cancel).ConfigureAwait(false);
            if (pack?.Index.Find(slot.Slot) is { } entry
                && await BytesAsync(pack, entry, cancel).ConfigureAwait(false) is { } bytes)
            {
                return entry.Key.Span.SequenceEqual(key) && entry.Fits(bytes.Span)
                    ? bytes : throw Repository.Damaged(repository.Files, pack.Index.File.Name);
            }

            if (isRetry)
                throw new InvalidDataException($"{repository.Name}/{RepositoryNames.Packs}{slot.Pack} is missing or damaged");
        }
    }

    private async Task<OpenPack?> OpenAsync(PackSlot slot, CancellationToken cancel)
    {
        _open.Remove(slot.Pack);
        foreach (StoredFile file in await repository.ListAsync(RepositoryNames.Packs + slot.Pack, cancel).ConfigureAwait(false))
        {
            if (RepositoryNames.PackOf(file.Name) == slot.Pack
                && await PackIndex.ReadAsync(repository.Files, file, cancel).ConfigureAwait(false) is { } index
                && index.Find(slot.Slot) is not null)
                return _open[slot.Pack] = new OpenPack(index);
        }

        return null;
    }

    private async Task<ReadOnlyMemory<byte>?> BytesAsync(OpenPack pack, PackEntry entry, CancellationToken cancel)
    {
        pack.LastUsed = ++_uses;
        int skip = entry.Offset - pack.Start;
        if (skip >= 0 && entry.Bytes <= pack.Window.Length - skip)
            return pack.Window.AsMemory(skip, entry.Bytes);
        bool isSequential = skip >= 0 && skip <= 2L * pack.Window.Length;
        int length = Math.Max(entry.Bytes, isSequential ? (int)Math.Min(AheadBytesMax, 2L * pack.Window.Length) : 0);
        byte[]? window = await repository.Files.ReadAsync(pack.Index.File.Name, entry.Offset, length, cancel)
            .ConfigureAwait(false);
        if (window is null || window.Length < entry.Bytes)
            return null;
        (pack.Start, pack.Window) = (entry.Offset, window);
        while (_open.Count > 1 && _open.Values.Sum(one => one.CostBytes) > MachineLimits.Current.Scaled(CachedBytesMax))
            _open.Remove(_open.MinBy(one => one.Value.LastUsed).Key);
        return window.AsMemory(0, entry.Bytes);
    }

    private sealed class OpenPack(PackIndex index)
    {
        public PackIndex Index => index;

        public int Start { get; set; }

        public byte[] Window { get; set; } = [];

        public long LastUsed { get; set; }

        public long CostBytes => Window.Length + ((long)index.Entries.Count * EntryCostBytes);
    }
}
