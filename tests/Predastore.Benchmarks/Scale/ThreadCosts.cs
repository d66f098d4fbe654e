using System.Globalization;

namespace Predastore.Benchmarks.Scale;

/// <summary>What the calling thread has used so far, as Linux counts it.</summary>
internal static class ThreadCosts
{
    /// <summary>
    /// Its CPU time. The kernel adds to it when the thread leaves its core, so the thread sleeps for a moment first.
    /// </summary>
    public static TimeSpan Cpu
    {
        get
        {
            Thread.Sleep(1);
            return TimeSpan.FromMicroseconds(Number(File.ReadAllText("/proc/thread-self/schedstat").Split(' ')[0]) / 1000);
        }
    }

    /// <summary>Its calls that read from a file, whether or not the page cache had the bytes.</summary>
    public static long Reads
        => Number(File.ReadLines("/proc/thread-self/io").First(line => line.StartsWith("syscr:", StringComparison.Ordinal))[6..]);

    private static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);
}
