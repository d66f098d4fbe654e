using System.Runtime.InteropServices;

namespace Predastore.Host.Files;

/// <summary>
/// Raises the soft limit of open files to the hard one. The JIT runtime does that by itself, and Native AOT does not. The usual
/// soft limit of 1024 is too low for a node.
/// </summary>
internal static partial class OpenFilesLimit
{
    // RLIMIT_NOFILE on Linux.
    private const int Resource = 7;

    /// <summary>If this fails, <see cref="OpenFiles.Check"/> reports a limit that is too low.</summary>
    public static void Raise()
    {
        Span<nuint> softAndHard = stackalloc nuint[2];
        if (!OperatingSystem.IsLinux() || GetLimit(Resource, softAndHard) != 0)
            return;
        softAndHard[0] = softAndHard[1];
        _ = SetLimit(Resource, softAndHard);
    }

    [LibraryImport("libc", EntryPoint = "getrlimit")]
    private static partial int GetLimit(int resource, Span<nuint> softAndHard);

    [LibraryImport("libc", EntryPoint = "setrlimit")]
    private static partial int SetLimit(int resource, ReadOnlySpan<nuint> softAndHard);
}
