namespace Predastore.Shards;

/// <summary>
/// The delay before a retry. Pure, and in integer arithmetic: the state machine stores such delays, so every replica and every
/// release must compute the same value.
/// </summary>
public static class ExponentialBackoff
{
    /// <summary><c>first * factor ^ retries</c>, and at most <paramref name="max"/>. It never overflows.</summary>
    /// <param name="retries">How often the delay has grown; 0 or less for the first delay.</param>
    /// <param name="first">The first delay.</param>
    /// <param name="max">The longest delay.</param>
    /// <param name="factor">At least 2.</param>
    public static TimeSpan Delay(long retries, TimeSpan first, TimeSpan max, int factor = 2)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(factor, 2);
        long ticks = first.Ticks;
        for (; retries > 0 && ticks > 0; retries--)
        {
            if (ticks > max.Ticks / factor)
                return max;
            ticks *= factor;
        }

        return TimeSpan.FromTicks(Math.Min(ticks, max.Ticks));
    }

    /// <summary>For a caller that keeps the last delay instead of a count: twice that delay, within the bounds.</summary>
    /// <param name="previous">Zero before the first failure.</param>
    /// <param name="first">The first delay.</param>
    /// <param name="max">The longest delay.</param>
    public static TimeSpan Next(TimeSpan previous, TimeSpan first, TimeSpan max)
        => previous < first / 2 ? Delay(0, first, max) : Delay(1, previous, max);
}
