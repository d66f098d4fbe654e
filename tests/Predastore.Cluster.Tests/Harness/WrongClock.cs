namespace Predastore.Cluster.Tests.Harness;

/// <summary>The library for <c>LD_PRELOAD</c> that adds <c>WRONG_CLOCK_SECONDS</c> to the clock of one process.</summary>
internal static class WrongClock
{
    /// <summary>Builds it at a path, and returns that. The test is skipped without a C compiler.</summary>
    public static async Task<string> CompileAsync(string library)
    {
        string source = Path.Combine(AppContext.BaseDirectory, "Lifecycle", "wrongclock.c");
        Skip.IfNot(
            File.Exists(library) || await S3dProcess.CanRunAsync(["cc", "-O2", "-shared", "-fPIC", "-o", library, source]),
            "this machine has no C compiler");
        return library;
    }
}
