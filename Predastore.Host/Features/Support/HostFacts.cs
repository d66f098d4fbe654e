using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Predastore.Actors.Metadata;
using Predastore.Shards;

namespace Predastore.Host.Features.Support;

/// <summary>The program and its machine, for a support archive. The command line and the environment may have secrets.</summary>
internal static class HostFacts
{
    private static readonly string[] KernelFiles =
    [
        "/proc/sys/kernel/osrelease", "/proc/loadavg", "/proc/pressure/cpu", "/proc/pressure/io", "/proc/pressure/memory",
        "/proc/sys/net/core/rmem_max", "/proc/sys/vm/max_map_count", "/proc/meminfo",
    ];

    public static string Read()
    {
        using var process = Process.GetCurrentProcess();
        string[] lines =
        [
            $"s3d: {FeatureLevels.Version}, up to feature level {FeatureLevels.Max}",
            $"Runtime: {RuntimeInformation.FrameworkDescription}, {(RuntimeFeature.IsDynamicCodeSupported ? "JIT" : "native")}",
            $"System: {RuntimeInformation.OSDescription}, {RuntimeInformation.RuntimeIdentifier}",
            $"Time: {TimeText.Format(DateTimeOffset.UtcNow)}",
            $"System started: {TimeText.Format(DateTimeOffset.UtcNow.AddMilliseconds(-Environment.TickCount64))}",
            $"Process started: {TimeText.Format(process.StartTime)}",
            $"Cores: {Environment.ProcessorCount}",
            $"CPU time: {(long)process.TotalProcessorTime.TotalSeconds} s",
            $"Resident memory: {process.WorkingSet64} bytes",
            $"Heap: {GC.GetTotalMemory(forceFullCollection: false)} of {GC.GetGCMemoryInfo().TotalAvailableMemoryBytes} bytes",
            $"Limits: {ProcessLimits.Read()}",
            .. KernelFiles.SelectMany(LinesOf, (file, line) => $"{file}: {line}"),
        ];
        return string.Concat(lines.Select(line => line + "\n"));
    }

    /// <summary>The kind of file system of each directory. Its mount options may have the name of a user.</summary>
    public static string OfDirectories(IEnumerable<string> directories)
    {
        Shards.Disk.MountTable mounts = Shards.Disk.MountTable.Read();
        return string.Concat(directories.Select(one => $"Directory {one}: {mounts.TypeOf(one) ?? "unknown file system"}\n"));
    }

    private static string[] LinesOf(string file)
    {
        try
        {
            return File.ReadAllLines(file);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}
