using System.Diagnostics;
using System.Globalization;

namespace Predastore.Benchmarks.Load;

/// <summary>What some processes have used so far, from /proc; see proc(5).</summary>
/// <param name="CpuSeconds">User and system time.</param>
/// <param name="WrittenBytes">Bytes that they sent to disks.</param>
/// <param name="Flushes">Cache flushes of all disks of the machine. The kernel can serve several syncs with one.</param>
/// <param name="Threads">By their directories. A thread takes its counts with it when it ends.</param>
internal sealed record Counters(
    double CpuSeconds, long ResidentBytes, long WrittenBytes, long Flushes, IReadOnlyDictionary<string, ThreadUsage> Threads)
{
    // Of /sys/block/DISK/stat.
    private const int FlushesField = 15;

    public static Counters Read(IReadOnlyList<int> pids)
    {
        (double cpu, long resident) = (0, 0);
        foreach (int pid in pids)
        {
            using var process = Process.GetProcessById(pid);
            (cpu, resident) = (cpu + process.TotalProcessorTime.TotalSeconds, resident + process.WorkingSet64);
        }

        return new Counters(
            cpu, resident, pids.Sum(pid => Sum($"/proc/{pid}/io", "write_bytes:")),
            Folders("/sys/block").SelectMany(disk => Lines($"{disk}/stat")).Sum(words => Number(words.ElementAtOrDefault(FlushesField) ?? "0")),
            pids.SelectMany(pid => Folders($"/proc/{pid}/task")).ToDictionary(task => task, ReadThread));
    }

    public ThreadUsage[] ThreadsSince(Counters before) => [.. Threads.Select(thread =>
    {
        ThreadUsage now = thread.Value, was = before.Threads.GetValueOrDefault(thread.Key);
        return new ThreadUsage(now.Name, Math.Max(0, now.CpuUs - was.CpuUs), Math.Max(0, now.Switches - was.Switches));
    })];

    private static ThreadUsage ReadThread(string task) => new(
        string.Join(' ', Lines($"{task}/comm").SelectMany(words => words)),
        Lines($"{task}/schedstat").Sum(words => Number(words[0])) / 1e3,
        Sum($"{task}/status", "voluntary_ctxt_switches:", "nonvoluntary_ctxt_switches:"));

    private static string[] Folders(string path) => Directory.Exists(path) ? Directory.GetDirectories(path) : [];

    private static long Sum(string file, params string[] names) => Lines(file).Where(words => names.Contains(words[0])).Sum(words => Number(words[1]));

    private static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);

    private static IEnumerable<string[]> Lines(string file)
    {
        try
        {
            return File.ReadAllLines(file).Select(line => line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The thread has ended, or the process belongs to another user.
            return [];
        }
    }
}
