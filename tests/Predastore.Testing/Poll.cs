using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace Predastore.Testing;

/// <summary>Waits in real time for a condition. An exception of the condition fails the wait at once.</summary>
public static class Poll
{
    private static readonly TimeSpan DefaultInterval = TimeSpan.FromMilliseconds(10);

    /// <summary>Returns when the condition holds. A failure names it by <paramref name="what"/>, or by its source text.</summary>
    public static Task UntilAsync(
        Func<bool> condition, TimeSpan timeout, [CallerArgumentExpression(nameof(condition))] string what = "",
        TimeSpan? interval = null)
        => UntilAsync(condition, timeout, () => what, interval);

    /// <inheritdoc cref="UntilAsync(Func{bool}, TimeSpan, string, TimeSpan?)"/>
    public static Task UntilAsync(
        Func<Task<bool>> condition, TimeSpan timeout, [CallerArgumentExpression(nameof(condition))] string what = "",
        TimeSpan? interval = null)
        => UntilAsync(condition, timeout, () => what, interval);

    /// <inheritdoc cref="UntilAsync(Func{Task{bool}}, TimeSpan, Func{string}, TimeSpan?)"/>
    public static Task UntilAsync(Func<bool> condition, TimeSpan timeout, Func<string> describe, TimeSpan? interval = null)
        => UntilAsync(() => Task.FromResult(condition()), timeout, describe, interval);

    /// <summary>Returns when the condition holds.</summary>
    /// <param name="condition">It is checked at once, and then after each interval.</param>
    /// <param name="timeout">How long it may stay false, as a <see cref="WaitLimit"/>.</param>
    /// <param name="describe">Describes the state at the time of the failure.</param>
    /// <param name="interval">Longer than the default for a condition that is costly to check.</param>
    /// <exception cref="TimeoutException">The condition is still false after the timeout.</exception>
    public static async Task UntilAsync(
        Func<Task<bool>> condition, TimeSpan timeout, Func<string> describe, TimeSpan? interval = null)
    {
        timeout = WaitLimit.Of(timeout);
        long started = Stopwatch.GetTimestamp();
        while (!await condition())
        {
            if (Stopwatch.GetElapsedTime(started) > timeout)
                throw new TimeoutException($"not within {timeout.TotalSeconds} s: {describe()}");
            await Task.Delay(interval ?? DefaultInterval);
        }
    }
}
