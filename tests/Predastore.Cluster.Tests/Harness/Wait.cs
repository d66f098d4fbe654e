using System.Diagnostics;
using Predastore.Host.Config;
using Predastore.Testing;

namespace Predastore.Cluster.Tests.Harness;

/// <summary>Polls a condition that real processes bring about.</summary>
internal static class Wait
{
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    public static Task UntilAsync(Func<bool> condition, TimeSpan limit, string what)
        => Poll.UntilAsync(condition, limit, what, Interval);

    public static Task UntilAsync(Func<Task<bool>> condition, TimeSpan limit, string what)
    {
        limit = WaitLimit.Of(limit);
        long started = Stopwatch.GetTimestamp();
        return Poll.UntilAsync(HoldsAsync, limit, what, Interval);

        async Task<bool> HoldsAsync()
        {
            try
            {
                return await condition();
            }
            catch (StartupException e) when (e.ExitCode == ExitCode.Unreachable && Stopwatch.GetElapsedTime(started) < limit)
            {
                // On a busy machine a node may miss the few seconds that the command line gives it.
                return false;
            }
        }
    }
}
