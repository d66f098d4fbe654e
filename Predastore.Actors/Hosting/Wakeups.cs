using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;

namespace Predastore.Actors.Hosting;

/// <summary>
/// A semaphore that wakes a thread with one system call. On Linux that of .NET takes a lock of the whole process, and the woken
/// thread often has to sleep once more for it. Thread-safe.
/// </summary>
[SuppressMessage("Reliability", "CA1001", Justification = "Threads may wake after the end, so the collector frees the semaphore")]
internal sealed partial class Wakeups
{
    // Room for a sem_t of glibc or musl. It holds nothing that must be freed.
    private const int Words = 8;

    private readonly long[] _native = GC.AllocateArray<long>(Words, pinned: true);
    private readonly Semaphore? _portable;

    public Wakeups()
    {
        if (!OperatingSystem.IsLinux() || Init(_native, shared: 0, value: 0) != 0)
            _portable = new Semaphore(0, int.MaxValue);
    }

    /// <summary>Lets one <see cref="Wait"/> return, now or later.</summary>
    public void Release() => _ = _portable?.Release() ?? Post(_native);

    /// <summary>Sleeps until a release.</summary>
    public void Wait()
    {
        // The native call fails only if a signal interrupts it.
        while (!(_portable?.WaitOne() ?? Take(_native) == 0))
        {
        }
    }

    [LibraryImport("libc", EntryPoint = "sem_init")]
    private static partial int Init(Span<long> semaphore, int shared, uint value);

    [LibraryImport("libc", EntryPoint = "sem_post")]
    private static partial int Post(Span<long> semaphore);

    [LibraryImport("libc", EntryPoint = "sem_wait")]
    private static partial int Take(Span<long> semaphore);
}
