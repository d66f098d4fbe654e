using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Maintenance;

namespace Predastore.Actors.Tests.Maintenance;

public sealed class MedianClockSpecs
{
    [Theory]
    [InlineData(0, 4, 4)]
    [InlineData(-10, -10, -11)]
    [InlineData(0, 0, 600)]
    [InlineData(0, 600)]
    public void Commands_should_carry_the_median_only_if_most_clocks_are_far_away(int shownMinutes, params int[] othersAhead)
    {
        var time = new FakeTimeProvider();
        var clock = new MedianClock(time);
        clock.Look([.. othersAhead.Select(minutes => TimeSpan.FromMinutes(minutes))]);
        time.Advance(TimeSpan.FromSeconds(20));

        // A look that only one node answers changes nothing.
        clock.Look([TimeSpan.FromMinutes(othersAhead[0])]);

        Assert.Equal(time.GetUtcNow().AddMinutes(shownMinutes), clock.Now());
    }
}
