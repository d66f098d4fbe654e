using System.Globalization;

namespace Predastore.Shards;

/// <summary>The soft resource limits of a process. Each is null where the system has none, or does not report it.</summary>
/// <param name="OpenFiles">Files and sockets: <c>ulimit -n</c>.</param>
/// <param name="AddressSpaceBytes">All mappings, used or only reserved: <c>ulimit -v</c>.</param>
/// <param name="DataBytes">Writable private mappings, including the stacks of threads: <c>ulimit -d</c>.</param>
/// <param name="StackBytes">The stack of each thread: <c>ulimit -s</c>.</param>
public sealed record ProcessLimits(
    int? OpenFiles = null, long? AddressSpaceBytes = null, long? DataBytes = null, long? StackBytes = null)
{
    /// <summary>The present limits of this process.</summary>
    public static ProcessLimits Read()
    {
        string[] lines;
        try
        {
            lines = File.ReadAllLines("/proc/self/limits");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return new();
        }

        return new(
            Soft("Max open files") is <= int.MaxValue and long files ? (int)files : null,
            Soft("Max address space"), Soft("Max data size"), Soft("Max stack size"));

        long? Soft(string label) => Array.Find(lines, line => line.StartsWith(label, StringComparison.Ordinal))?[label.Length..]
            .Split(' ', StringSplitOptions.RemoveEmptyEntries) is [var soft, ..]
            && long.TryParse(soft, CultureInfo.InvariantCulture, out long value) ? value : null;
    }
}
