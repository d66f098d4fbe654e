using Predastore.Actors.Raft.Mirror;
using Xunit;

namespace Predastore.Actors.Tests.Raft.Mirror;

/// <summary>Each digit stands for one voter.</summary>
public sealed class MirrorPlanSpecs
{
    [Theory]
    [InlineData("444", 1, "111")]
    [InlineData("444", 2, "221")]
    [InlineData("144", 2, "122")]
    [InlineData("114", 2, "111")]
    [InlineData("44", 2, "33")]
    [InlineData("44444", 2, "11111")]
    [InlineData("44444", 3, "22211")]
    public void Voters_should_mirror_only_where_it_helps(string drives, int parity, string copies)
        => Assert.Equal(copies, string.Concat(Plan([.. drives.Select(digit => digit - '0')], parity)));

    [Fact]
    public void No_plan_should_reach_the_same_tolerance_with_fewer_copies()
    {
        var random = new Random(7);
        for (int round = 0; round < 300; round++)
        {
            int[] drives = [.. Enumerable.Range(0, random.Next(2, 6)).Select(_ => random.Next(1, 5))];
            int parity = random.Next(5), goal = Math.Min(parity, MirrorPlan.DisksSpared(drives));
            IEnumerable<int[]> all = [[]];
            foreach (int most in drives)
                all = all.SelectMany(_ => Enumerable.Range(1, most), (start, copies) => (int[])[.. start, copies]);

            int[] plan = Plan(drives, parity);

            Assert.True(MirrorPlan.DisksSpared(plan) >= goal);
            Assert.Equal(all.Where(other => MirrorPlan.DisksSpared(other) >= goal).Min(other => other.Sum()), plan.Sum());
        }
    }

    [Fact]
    public void Surplus_mirror_should_stay_until_the_others_have_theirs()
    {
        Assert.Equal(2, MirrorPlan.CopiesOf(3, [new(1, 1, 2), new(2, 2, 2), new(3, 2, 2)], parity: 2));
        Assert.Equal(1, MirrorPlan.CopiesOf(3, [new(1, 2, 2), new(2, 2, 2), new(3, 2, 2)], parity: 2));
    }

    private static int[] Plan(int[] drives, int parity)
    {
        VoterMirrors[] voters = [.. drives.Select((possible, at) => new VoterMirrors((uint)at, 1, possible))];
        return [.. voters.Select(voter => MirrorPlan.CopiesOf(voter.Node, voters, parity))];
    }
}
