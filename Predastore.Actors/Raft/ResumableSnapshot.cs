namespace Predastore.Actors.Raft;

/// <summary>
/// A snapshot that remembers its last bytes, so that a transfer that was cut can go on where the receiver stands. It owns its
/// source. One thread at a time.
/// </summary>
/// <param name="source">Stays open between the tries.</param>
/// <param name="id">Names the transfer; not 0.</param>
/// <param name="keptBytes">More than sockets and windows can hold between the two nodes.</param>
internal sealed class ResumableSnapshot(ISnapshotSource source, ulong id, int keptBytes = 32 << 20) : ISnapshotSource
{
    private const int PageBytes = 256 << 10;

    // A ring of pages. Each is made when it is first used.
    private readonly byte[]?[] _pages = new byte[(keptBytes / PageBytes) + 1][];
    private long _offset;
    private bool _lost;

    public ulong Id => id;

    /// <summary>True if the source is one of <see cref="IStateMachine.TakeTables"/>.</summary>
    public bool HasTables { get; init; }

    public LogPosition Position => source.Position;

    /// <summary>Bytes that the source has given so far.</summary>
    public long ReadBytes { get; private set; }

    /// <summary>True if a receiver may have a part of it, and could get the rest.</summary>
    public bool MayResume => ReadBytes > 0 && !_lost;

    /// <summary>
    /// Goes back to where the receiver stands. If that is not possible, or it has nothing, this snapshot is given up.
    /// </summary>
    public bool TryResumeAt(ulong offset)
    {
        _lost |= offset == 0 || offset > (ulong)ReadBytes || ReadBytes - (long)offset > keptBytes;
        _offset = (long)offset;
        return !_lost;
    }

    public int Read(Span<byte> buffer)
    {
        (long page, long at) = Math.DivRem(_offset, PageBytes);
        Span<byte> part = (_pages[page % _pages.Length] ??= new byte[PageBytes]).AsSpan((int)at);
        part = part[..Math.Min(part.Length, buffer.Length)];
        if (_offset == ReadBytes)
        {
            // A source that throws may have skipped rows.
            _lost = true;
            ReadBytes += source.Read(part);
            _lost = false;
        }

        int count = (int)Math.Min(part.Length, ReadBytes - _offset);
        part[..count].CopyTo(buffer);
        _offset += count;
        return count;
    }

    public void Dispose() => source.Dispose();
}
