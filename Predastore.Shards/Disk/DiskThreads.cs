namespace Predastore.Shards.Disk;

/// <summary>
/// The threads of one disk. Reads have their own, because a disk whose writes hang may hold the last copy of a shard.
/// A call that hangs outlives its caller's wait, and the caller then reuses its buffer. So the kernel only ever sees a buffer of
/// the thread: a late read cannot corrupt another request, and a late write cannot store its plaintext. Thread-safe.
/// </summary>
public sealed class DiskThreads(uint storageId, TimeProvider time)
{
    // A frame between nodes, with the headers of its fragments.
    private const int StepBytes = 264 << 10;

    // Commit, deletion, compaction, verification, inspection and report: at most one of each runs at a time.
    private const int UpkeepThreads = 6;

    private static readonly int TransferThreads = MachineLimits.Current.Scaled(TransferThreadsMax(Environment.ProcessorCount), 2);

    [ThreadStatic]
    private static byte[]? s_buffer;

    public DiskQueue Reads { get; } = new($"disk {storageId} read", TransferThreads, time);

    public DiskQueue Writes { get; } = new($"disk {storageId} write", TransferThreads, time);

    public DiskQueue Upkeep { get; } = new($"disk {storageId} upkeep", UpkeepThreads, time);

    /// <summary>The most threads that one disk runs.</summary>
    public static int CountMax(int cores) => (2 * TransferThreadsMax(cores)) + UpkeepThreads;

    private static int TransferThreadsMax(int cores) => Math.Clamp(cores, 8, 32);

    /// <summary>Reads like <see cref="IDiskFile.Read"/>.</summary>
    public async Task<int> ReadAsync(IDiskFile file, long offset, Memory<byte> destination, CancellationToken cancel)
    {
        using var loan = new Loan();
        return await Reads.RunAsync(() =>
        {
            int total = 0;
            while (total < destination.Length)
            {
                Memory<byte> step = BufferFor(destination.Length - total);
                int read = file.Read(offset + total, step.Span);
                loan.Copy(step[..read], destination[total..]);
                total += read;
                if (read < step.Length)
                    break;
            }

            return total;
        }, cancel).ConfigureAwait(false);
    }

    /// <summary>Passes the bytes to <paramref name="append"/>, in one or more steps.</summary>
    public async Task WriteAsync(ReadOnlyMemory<byte> bytes, Action<ReadOnlyMemory<byte>> append, CancellationToken cancel)
    {
        using var loan = new Loan();
        await Writes.RunAsync(() =>
        {
            for (int total = 0; total < bytes.Length; total += StepBytes)
            {
                Memory<byte> step = BufferFor(bytes.Length - total);
                loan.Copy(bytes.Slice(total, step.Length), step);
                append(step);
            }

            return true;
        }, cancel).ConfigureAwait(false);
    }

    private static Memory<byte> BufferFor(int bytesLeft)
    {
        int length = Math.Min(bytesLeft, StepBytes);
        if (s_buffer is null || s_buffer.Length < length)
            s_buffer = GC.AllocateUninitializedArray<byte>(Math.Min(length + (length / 4), StepBytes));
        return s_buffer.AsMemory(0, length);
    }

    // The right to touch the caller's buffer.
    private sealed class Loan : IDisposable
    {
        private readonly Lock _lock = new();
        private bool _ended;

        public void Copy(ReadOnlyMemory<byte> from, Memory<byte> to)
        {
            lock (_lock)
            {
                ObjectDisposedException.ThrowIf(_ended, this);
                from.CopyTo(to);
            }
        }

        public void Dispose()
        {
            lock (_lock)
                _ended = true;
        }
    }
}
