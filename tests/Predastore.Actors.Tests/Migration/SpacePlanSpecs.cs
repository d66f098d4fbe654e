using Predastore.Actors.Migration;

namespace Predastore.Actors.Tests.Migration;

public sealed class SpacePlanSpecs
{
    private static readonly SpacePlan Tight = new(Needed: 1000, Room: 10)
    {
        NeededWithoutCopies = 800,
        FinalRoom = 800,
        WorkingRoom = 100,
        LargestKey = 99,
    };

    [Theory]
    [InlineData(10, 10)]
    [InlineData(0, -1)]
    public void Plan_that_fits_should_say_nothing(long needed, long room)
    {
        SpacePlan plan = Tight with { Needed = needed, Room = room, FinalRoom = 0 };

        Assert.Equal((true, null, null), (plan.Fits, plan.WhyNotReclaimable, plan.Describe(isReclaiming: false)));
    }

    [Fact]
    public void Plan_that_fits_only_without_the_source_should_advise_a_reclaim_until_it_runs()
    {
        Assert.Equal((false, null), (Tight.Fits, Tight.WhyNotReclaimable));
        Assert.Contains("let 's3d admin migrate reclaim' delete", Tight.Describe(isReclaiming: false));
        Assert.Null(Tight.Describe(isReclaiming: true));
    }

    [Theory]
    [InlineData(799, 99, "the data needs 800 B")]
    [InlineData(800, 100, "the largest key needs 100 B")]
    public void Plan_that_no_deletion_can_help_should_say_why(long finalRoom, long largestKey, string reason)
    {
        SpacePlan plan = Tight with { FinalRoom = finalRoom, LargestKey = largestKey };

        Assert.StartsWith(reason, plan.WhyNotReclaimable);
        Assert.Contains($"would not help, because {reason}", plan.Describe(isReclaiming: true));
    }

    [Fact]
    public void Largest_key_should_not_count_once_less_than_it_is_left()
        => Assert.Null((Tight with { LargestKey = 5000, NeededWithoutCopies = 50 }).WhyNotReclaimable);
}
