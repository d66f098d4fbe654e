using Predastore.Actors.Nodes;
using Xunit;

namespace Predastore.Actors.Tests.Nodes;

public sealed class ClockSightsSpecs
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly ClockSights _sights = new();

    [Fact]
    public void Wrong_clock_of_another_node_should_be_told_once_and_when_it_changes()
    {
        Assert.Empty(Look(0.1, -0.2));
        Assert.Equal(new ClockNews(3, TimeSpan.FromSeconds(7200), Agrees: false), Assert.Single(Look(0.1, 7200)));
        Assert.Empty(Look(0.1, 7205));
        Assert.Equal(3u, Assert.Single(Look(0.1, 3600)).Node);
        Assert.Equal(new ClockNews(3, TimeSpan.Zero, Agrees: true), Assert.Single(Look(0.1, 0)));
        Assert.Empty(Look(0.1, 0));
    }

    [Fact]
    public void Own_clock_should_be_blamed_where_the_others_agree()
    {
        Assert.Equal(new ClockNews(null, -Hour, Agrees: false), Assert.Single(Look(3600, 3600)));
        Assert.True(Assert.Single(Look(0, 0)).Agrees);
    }

    [Fact]
    public void Of_two_clocks_the_other_one_should_be_named()
        => Assert.Equal(new ClockNews(2, Hour, Agrees: false), Assert.Single(_sights.Look(new Dictionary<uint, TimeSpan> { [2] = Hour })));

    // Seconds by which nodes 2 and 3 are ahead of node 1.
    [Theory]
    [InlineData(true, 20, 20)]
    [InlineData(true, -16, -16)]
    [InlineData(false, 14, 14)]
    [InlineData(false, 20, 0)]
    [InlineData(false, 20)]
    public void Only_a_node_far_from_the_majority_should_refuse_clients(bool refuses, params int[] minutes) => Assert.Equal(
        refuses,
        ClockSights.RefusesClients(minutes.Index().ToDictionary(at => (uint)at.Index + 2, at => TimeSpan.FromMinutes(at.Item))));

    [Theory]
    [InlineData(true, 20)]
    [InlineData(false, 0)]
    public void Refusal_should_outlast_a_silent_node_until_the_clock_is_right(bool refuses, int minutes) => Assert.Equal(
        refuses, ClockSights.RefusesClients(new Dictionary<uint, TimeSpan> { [2] = TimeSpan.FromMinutes(minutes) }, refused: true));

    private IReadOnlyList<ClockNews> Look(double two, double three) => _sights.Look(
        new Dictionary<uint, TimeSpan> { [2] = TimeSpan.FromSeconds(two), [3] = TimeSpan.FromSeconds(three) });
}
