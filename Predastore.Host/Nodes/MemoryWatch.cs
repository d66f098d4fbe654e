using System.Diagnostics;
using System.Runtime.InteropServices;
using Predastore.Shards;

namespace Predastore.Host.Nodes;

/// <summary>
/// Returns unused memory to the system before a small container reaches its limit. The garbage collector lets the heap grow to
/// 75 % of that limit, but the program and RocksDB need more than the rest. A lower heap limit would turn a short peak into a
/// crash.
/// </summary>
internal static partial class MemoryWatch
{
    // M_MMAP_THRESHOLD and M_ARENA_MAX of glibc.
    private const int MapThreshold = -3, ArenasMax = -8;
    private const int GrowthBytesMin = 8 << 20, RestPerPause = 3;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50), IntervalNearLimit = TimeSpan.FromMilliseconds(10);
    private static int s_started;

    /// <summary>Starts the watch of this process, unless it is running, or memory is ample.</summary>
    public static void Start()
    {
        if (MachineLimits.Current.TrimAtBytes is not { } limit || Interlocked.Exchange(ref s_started, 1) == 1)
            return;

        // Otherwise glibc keeps freed memory in eight arenas for each core.
        bool isGlibc = OperatingSystem.IsLinux()
            && NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "malloc_trim", out _);
        if (isGlibc)
            _ = (SetMallocOption(ArenasMax, 2), SetMallocOption(MapThreshold, 128 << 10));
        new Thread(() => Watch(limit, isGlibc)) { IsBackground = true, Name = "memory watch" }.Start();
    }

    private static void Watch(long limit, bool isGlibc)
    {
        ProgramPages? program = isGlibc ? new() : null;
        program?.Release();
        long lowest = 0, restsUntil = 0;
        for (long resident = 0; ; Thread.Sleep(resident < limit / 8 * 7 ? Interval : IntervalNearLimit))
        {
            // A process that needs all of its memory must not spend its time on collections. But on a busy machine the rest is
            // long, so it ends halfway to the limit of the container.
            resident = ResidentBytes();
            lowest = Math.Min(lowest, resident);
            long trigger = Stopwatch.GetTimestamp() < restsUntil ? limit / 11 * 12 : limit;
            if (resident < Math.Max(trigger, lowest + GrowthBytesMin))
                continue;
            long started = Stopwatch.GetTimestamp();
            program?.Release();
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
            if (isGlibc)
                _ = TrimMalloc(0);
            lowest = ResidentBytes();
            restsUntil = started + ((Stopwatch.GetTimestamp() - started) * (1 + RestPerPause));
        }
    }

    private static long ResidentBytes()
    {
        try
        {
            return Environment.WorkingSet;
        }
        catch (Exception error) when (error is IOException or OutOfMemoryException)
        {
            // The process is out of files or memory for a moment.
            return 0;
        }
    }

    [LibraryImport("libc", EntryPoint = "mallopt")]
    private static partial int SetMallocOption(int option, int value);

    [LibraryImport("libc", EntryPoint = "malloc_trim")]
    private static partial int TrimMalloc(nuint keptBytes);
}
