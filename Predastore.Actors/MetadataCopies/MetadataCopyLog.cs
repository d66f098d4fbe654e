using System.Globalization;
using Predastore.Shards.Disk;

namespace Predastore.Actors.MetadataCopies;

/// <summary>
/// The files <c>log-N</c> of a copy, each a sequence of <see cref="LogBlock"/>. Nothing is overwritten or truncated: after an
/// interrupted append the log continues in a new file. One writer at a time.
/// </summary>
internal sealed class MetadataCopyLog(IDisk disk, string directory, MetadataCopyEnd start)
{
    private const string Prefix = "log-";

    // A node reads only the last file when it starts. One append adds at most about RecentLog.ReplyBytes.
    private const int FileBytes = 8 << 20, FileBytesMax = 32 << 20;

    private int _lastFile;
    private long? _appendAt;
    private volatile MetadataCopyEnd? _end;

    /// <summary>The last durable entry.</summary>
    public MetadataCopyEnd End => _end ?? start;

    public long Bytes { get; private set; }

    /// <summary>True if unreadable bytes follow <see cref="End"/> that no interrupted append explains.</summary>
    public bool HasDamagedEnd { get; private set; }

    /// <summary>Finds the end of an existing log.</summary>
    public void FindEnd()
    {
        foreach (int number in Numbers().OrderDescending())
        {
            _lastFile = Math.Max(_lastFile, number);
            using (IDiskFile file = disk.Open(PathOf(number), DiskOpenMode.ReadOnly))
                Bytes += file.Length;
            if (_end is not null)
                continue;
            List<LogBlock> blocks = Read(number, out ReadOnlyMemory<byte> remainder);
            HasDamagedEnd |= !LogBlock.IsTorn(remainder.Span);
            _end = blocks.LastOrDefault()?.End;
            if (number == _lastFile && remainder.IsEmpty)
                _appendAt = blocks.Sum(block => block.Bytes.Length);
        }
    }

    /// <summary>The blocks from the start, up to the first that is missing or damaged.</summary>
    public IEnumerable<LogBlock> Blocks()
    {
        ulong index = start.Index;
        foreach (LogBlock block in Numbers().Order().SelectMany(number => Read(number, out _)))
        {
            if (block.After != index)
                yield break;
            index = block.End.Index;
            yield return block;
        }
    }

    /// <summary>Appends durably. It opens the file by its path, so that it notices a deleted file or an unmounted disk.</summary>
    public void Append(List<LogBlock> blocks)
    {
        bool isNew = _appendAt is null or >= FileBytes;
        long offset = isNew ? 0 : _appendAt!.Value;
        string path = PathOf(isNew ? ++_lastFile : _lastFile);
        using IDiskFile file = disk.Open(path, isNew ? DiskOpenMode.CreateNew : DiskOpenMode.Existing);
        if (file.Length != offset)
            throw new IOException($"{path} has {file.Length} bytes, but {offset} were written");
        foreach (LogBlock block in blocks)
        {
            file.Write(offset, block.Bytes.Span);
            offset += block.Bytes.Length;
            Bytes += block.Bytes.Length;
        }

        file.Sync();
        if (isNew)
            disk.SyncDirectory(directory);
        (_appendAt, _end) = (offset, blocks[^1].End);
    }

    private List<LogBlock> Read(int number, out ReadOnlyMemory<byte> remainder)
    {
        List<LogBlock> blocks = [];
        remainder = disk.ReadFile(PathOf(number), FileBytesMax);
        for (; LogBlock.Parse(remainder) is { } block; remainder = remainder[block.Bytes.Length..])
            blocks.Add(block);
        return blocks;
    }

    private IEnumerable<int> Numbers() => disk.List(directory)
        .Select(name => name.StartsWith(Prefix, StringComparison.Ordinal)
            && int.TryParse(name.AsSpan(Prefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out int number)
            ? number : 0)
        .Where(number => number > 0);

    private string PathOf(int number) => Path.Combine(directory, $"{Prefix}{number:d6}");
}
