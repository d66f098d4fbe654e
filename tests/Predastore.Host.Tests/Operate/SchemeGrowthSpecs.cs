using Predastore.Host.Operate;
using Predastore.Shards.Placement;
using Predastore.Shards.Striping;

namespace Predastore.Host.Tests.Operate;

public sealed class SchemeGrowthSpecs
{
    [Theory]
    [InlineData(1, 0, new[] { 1 }, new[] { 4 }, 2, 2)]
    [InlineData(2, 2, new[] { 4, 4 }, new[] { 4, 4, 4 }, 2, 2)]
    [InlineData(6, 2, new[] { 8 }, new[] { 8, 8 }, 2, 2)]
    [InlineData(2, 0, new[] { 4 }, new[] { 6 }, 2, 0)]
    public void Scheme_should_gain_redundancy_unless_it_was_chosen(int data, int parity, int[] before, int[] after, int k, int m)
        => Assert.Equal(new Geometry(k, m), SchemeGrowth.After(RingOf(before), RingOf(after), new Geometry(data, parity)));

    [Fact]
    public void Scheme_of_a_file_should_apply_once_it_fits_and_only_where_redundancy_is_missing()
    {
        Assert.Equal(new Geometry(1, 0), SchemeGrowth.Towards(new(2, 1), RingOf([1, 1]), new(1, 0)));
        Assert.Equal(new Geometry(2, 1), SchemeGrowth.Towards(new(2, 1), RingOf([1, 1, 1]), new(1, 0)));
        Assert.Equal(new Geometry(1, 1), SchemeGrowth.Towards(new(2, 1), RingOf([1, 1, 1]), new(1, 1)));
        Assert.Equal(new Geometry(6, 2), SchemeGrowth.Towards(new(1, 1), RingOf([8, 8]), new(6, 2)));
    }

    private static Ring RingOf(int[] disks) => new(disks.SelectMany((count, host) => Enumerable.Repeat((uint)host + 1, count))
        .Select((node, at) => new RingMember((uint)at + 1, node, $"host{node}", "", 1)));
}
