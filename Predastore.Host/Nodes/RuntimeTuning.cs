using System.Globalization;
using System.Runtime.InteropServices;
using Predastore.Shards;

namespace Predastore.Host.Nodes;

/// <summary>Applies <see cref="MachineLimits"/> to the runtime. Values that the operator gave the runtime stay.</summary>
internal static unsafe partial class RuntimeTuning
{
    private const string YoungGeneration = "GCgen0size", Prefix = "DOTNET_";

    /// <summary>Raises the minimum of the thread pool.</summary>
    public static void FitThreads(int disks)
    {
        ThreadPool.GetMinThreads(out int workers, out int completions);
        ThreadPool.SetMinThreads(Math.Max(workers, MachineLimits.Current.PoolThreads(disks)), completions);
    }

    /// <summary>
    /// The runtime reads the size of the young generation only at its start. So on a large host, a node starts its program again
    /// with that size, under the same process ID. If that fails, it continues with the default. Call this before anything else.
    /// </summary>
    public static void FitYoungGeneration(string[] args)
    {
        if (!OperatingSystem.IsLinux() || Environment.ProcessPath is not { } program
            || YoungGenerationOf(args, MachineLimits.Current, Environment.GetEnvironmentVariable) is not { } size)
            return;
        byte[] line;
        try
        {
            // It has the bytes of the arguments unchanged, and also those of the dotnet host.
            line = File.ReadAllBytes("/proc/self/cmdline");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return;
        }

        fixed (byte* first = line)
        {
            List<nint> words = [];
            for (int at = 0; at < line.Length; at = Array.IndexOf(line, (byte)0, at) is >= 0 and var end ? end + 1 : line.Length)
                words.Add((nint)(first + at));
            if (line is [.., 0] && SetVariable(Prefix + YoungGeneration, size, overwrite: 1) == 0)
                _ = Execute(program, [.. words, 0]);
        }
    }

    /// <summary>The value of the variable, in hexadecimal; null if the command runs no node, or the default is to stay.</summary>
    internal static string? YoungGenerationOf(string[] args, MachineLimits limits, Func<string, string?> environment)
    {
        bool runsNode = args is [] or ["server", ..] or [['-', ..], ..];
        bool isChosen = ((string[])[Prefix, "COMPlus_"]).Any(
            prefix => environment(prefix + YoungGeneration) is not null || environment(prefix + "gcServer") is not null);
        return runsNode && !isChosen ? limits.YoungGenerationBytes?.ToString("x", CultureInfo.InvariantCulture) : null;
    }

    [LibraryImport("libc", EntryPoint = "setenv", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int SetVariable(string name, string value, int overwrite);

    [LibraryImport("libc", EntryPoint = "execv", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Execute(string program, nint[] arguments);
}
