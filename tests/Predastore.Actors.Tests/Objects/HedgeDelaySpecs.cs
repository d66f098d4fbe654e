using Predastore.Actors.Objects;

namespace Predastore.Actors.Tests.Objects;

public sealed class HedgeDelaySpecs
{
    [Theory]
    [InlineData(2, 1)]
    [InlineData(4, 1)]
    [InlineData(5, 2)]
    [InlineData(36, 12)]
    public void Slow_disks_should_not_make_reads_wait_for_them(int disks, int slow)
        => Assert.InRange(DelayAfter(disks, (disk, random) => disk < slow ? random.Next(100, 450) : random.Next(10, 41)), 30, 40);

    // A busy cluster must not get more reads: about one in twenty is late, however few each disk has served.
    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    [InlineData(36)]
    [InlineData(192)]
    public void Equally_slow_disks_should_raise_the_delay(int disks)
        => Assert.InRange(DelayAfter(disks, (_, random) => random.Next(100, 301)), 275, 300);

    [Theory]
    [InlineData(1, 20)]
    [InlineData(2000, 500)]
    public void Delay_should_stay_within_its_limits(int took, int delay) => Assert.Equal(delay, DelayAfter(3, (_, _) => took));

    // All times are milliseconds.
    private static double DelayAfter(int disks, Func<int, Random, int> took)
    {
        var hedge = new HedgeDelay();
        var random = new Random(disks);
        for (int read = 0; read < 1024; read++)
            hedge.Observe((uint)(read % disks), TimeSpan.FromMilliseconds(took(read % disks, random)));
        return hedge.Current.TotalMilliseconds;
    }
}
