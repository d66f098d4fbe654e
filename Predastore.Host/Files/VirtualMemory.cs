using System.Runtime.CompilerServices;
using Predastore.Host.Config;
using Predastore.Shards;
using Predastore.Shards.Disk;

namespace Predastore.Host.Files;

/// <summary>
/// Refuses limits of virtual memory that a node would hit under load. It reserves far more than it uses: the runtime takes half
/// of the address space for its heap, and every thread a whole stack. A process that cannot start a thread aborts.
/// </summary>
internal static class VirtualMemory
{
    private const long GiB = 1L << 30, ProgramBytes = 512L << 20, StackBytesMin = 8L << 20;

    // Those of the runtime, the actors and RocksDB, and the pool's for each core and disk.
    private const int BaseThreads = 64, ThreadsPerCore = 4, PoolThreadsPerDisk = 2;

    // glibc gives each thread an arena for malloc, up to eight for each core.
    private const long ArenaBytes = 64L << 20;
    private const int ArenasPerCore = 8;

    /// <summary>Checks the limits of this process.</summary>
    /// <exception cref="StartupException">A limit is too low for so many disks.</exception>
    public static void Require(int disks)
        => Require(ProcessLimits.Read(), disks, Environment.ProcessorCount, hasJit: RuntimeFeature.IsDynamicCodeCompiled);

    /// <exception cref="StartupException">A limit is too low for so many disks.</exception>
    public static void Require(ProcessLimits limits, int disks, int cores, bool hasJit)
    {
        int threads = BaseThreads + (ThreadsPerCore * cores) + (disks * (DiskThreads.CountMax(cores) + PoolThreadsPerDisk));
        double data = ProgramBytes + ((double)threads * Math.Max(StackBytesMin, limits.StackBytes ?? 0));
        double arenas = Math.Min(threads, ArenasPerCore * cores) * ArenaBytes;

        // The JIT reserves another part of the address space for its code.
        Require(limits.AddressSpaceBytes, (data + arenas) * (hasJit ? 2 : 1), "address space", "-v", "LimitAS");
        Require(limits.DataBytes, data, "data segment", "-d", "LimitDATA");
    }

    private static void Require(long? limit, double besideHeap, string what, string flag, string setting)
    {
        long needed = (long)Math.Ceiling(2 * besideHeap / GiB);
        if (limit / GiB < needed)
        {
            throw new StartupException($"the {what} of this process is limited to {limit >> 20} MiB, and it needs at least "
                + $"{needed} GiB, most of which it only reserves; remove the limit: 'ulimit {flag} unlimited' in a shell, "
                + $"{setting}=infinity in a systemd unit. To limit its memory, use MemoryMax= or the limit of a container");
        }
    }
}
