using System.Numerics;
using CsCheck;
using Predastore.Testing;

namespace Predastore.Shards.Tests;

public sealed class ExponentialBackoffSpecs
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Fact]
    public void Delay_should_be_the_capped_power_without_overflow()
        => Gen.Select(
                Gen.Int[0, 200], Gen.Long[0, long.MaxValue].Select(Gen.Int[0, 62], (n, by) => n >> by).Array[2], Gen.Int[2, 5])
            .Seeded().Sample((retries, bounds, factor) => Assert.Equal(
                (long)BigInteger.Min(bounds[0] * BigInteger.Pow(factor, retries), bounds[1]),
                ExponentialBackoff.Delay(retries, new TimeSpan(bounds[0]), new TimeSpan(bounds[1]), factor).Ticks));

    // The state machine has stored these delays in the replication backlog.
    [Fact]
    public void Delay_should_give_the_values_of_released_state_machines()
        => Assert.All(Enumerable.Range(0, 70).Select(tries => (uint)tries).Append(uint.MaxValue), tries => Assert.Equal(
            Math.Min(1000L << (int)Math.Min(tries, 16), 300_000),
            (long)ExponentialBackoff.Delay(tries, Second, TimeSpan.FromMinutes(5)).TotalMilliseconds));

    [Fact]
    public void Next_should_start_at_the_first_delay_and_double_up_to_the_longest()
    {
        TimeSpan delay = TimeSpan.Zero;
        double Next() => (delay = ExponentialBackoff.Next(delay, Second, 5 * Second)).TotalSeconds;
        Assert.Equal<double>([1, 2, 4, 5, 5], [Next(), Next(), Next(), Next(), Next()]);
    }
}
