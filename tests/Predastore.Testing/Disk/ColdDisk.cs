using Predastore.Shards.Disk;

namespace Predastore.Testing.Disk;

/// <summary>
/// Counts what a disk would be asked for behind a page cache that begins empty and never guesses. A read or a read-ahead is a
/// request unless earlier ones have fetched all of its bytes. Thread-safe.
/// </summary>
public sealed class ColdDisk(IDisk inner) : DiskWrapper(inner)
{
    private static readonly TimeSpan SeekTime = TimeSpan.FromMilliseconds(10);

    private readonly Lock _lock = new();
    private int _hints;

    /// <summary>What a read that misses the cache waits for.</summary>
    public Func<CancellationToken, Task> Seek { get; set; } = static cancel => Task.Delay(SeekTime, cancel);

    /// <summary>Calls that ask for a read-ahead.</summary>
    public int Hints => _hints;

    public int Requests { get; private set; }

    public long FetchedBytes { get; private set; }

    /// <summary>The ranges whose write-back was started. Read it after the writes have ended.</summary>
    public List<(long From, long To)> WriteBacks { get; } = [];

    public override IDiskFile Open(string path, DiskOpenMode mode) => new Handle(this, base.Open(path, mode));

    private sealed class Handle(ColdDisk disk, IDiskFile file) : IDiskFile
    {
        private readonly List<(long From, long To)> _cached = [];

        public long Length => file.Length;

        public int Read(long offset, Span<byte> buffer)
        {
            Fetch(offset, buffer.Length);
            return file.Read(offset, buffer);
        }

        // As with a real file, only a read from the cache ends at once.
        public async ValueTask<int> ReadAsync(long offset, Memory<byte> buffer, CancellationToken cancel = default)
        {
            if (Fetch(offset, buffer.Length))
                await disk.Seek(cancel);
            return file.Read(offset, buffer.Span);
        }

        public void ReadAhead(long offset, long length)
        {
            Interlocked.Increment(ref disk._hints);
            Fetch(offset, length);
        }

        public void Write(long offset, ReadOnlySpan<byte> bytes) => file.Write(offset, bytes);

        public void StartWriteBack(long offset, long length)
        {
            lock (disk._lock)
                disk.WriteBacks.Add((offset, offset + length));
        }

        public void Allocate(long offset, long length) => file.Allocate(offset, length);

        public bool PunchHole(long offset, long length) => file.PunchHole(offset, length);

        public void SetLength(long length) => file.SetLength(length);

        public void Sync() => file.Sync();

        public void Dispose() => file.Dispose();

        private bool Fetch(long offset, long length)
        {
            lock (disk._lock)
            {
                long missing = _cached.Order().Aggregate(offset, (at, range) => range.From <= at ? Math.Max(at, range.To) : at);
                if (missing >= offset + length)
                    return false;
                disk.Requests++;
                disk.FetchedBytes += offset + length - missing;
                _cached.Add((missing, offset + length));
                return true;
            }
        }
    }
}
