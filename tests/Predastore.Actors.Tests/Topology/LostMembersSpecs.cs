using Akka.Actor;
using Akka.Cluster;
using Predastore.Actors.Topology;
using Xunit;

namespace Predastore.Actors.Tests.Topology;

public sealed class LostMembersSpecs
{
    private static readonly TimeSpan StableAfter = TimeSpan.FromSeconds(2);

    [Fact]
    public void Silent_minority_should_be_removed_once_nothing_changed_for_a_while()
    {
        var lost = new LostMembers(StableAfter);

        Assert.Empty(Look(lost, 0, 1, silent: [3]));
        Assert.Empty(Look(lost, 1.9, 1, silent: [3]));
        Assert.Equal([Id(3)], Look(lost, 2, 1, silent: [3]));
    }

    [Theory]
    [InlineData(1, 3, null, new[] { 2, 3 }, new[] { 1 })] // A node without a majority goes itself.
    [InlineData(1, 4, null, new[] { 3, 4 }, new[] { 3, 4 })] // The half with the lowest address stays.
    [InlineData(3, 4, null, new[] { 1, 2 }, new[] { 3 })]
    [InlineData(1, 5, 2, new[] { 3, 4, 5 }, new[] { 3, 4, 5 })] // Only members with a replica count, if there are any.
    [InlineData(1, 3, 0, new[] { 3 }, new[] { 3 })]
    public void Side_with_the_majority_should_stay(int self, int members, int? voters, int[] silent, int[] gone)
    {
        var lost = new LostMembers(StableAfter);
        Look(lost, 0, self, silent, members, voters);

        Assert.Equal(gone.Select(Id).Order(), Look(lost, 2, self, silent, members, voters).Order());
    }

    // Each member is found silent a moment after the one before: one by one they would be a minority every time.
    [Fact]
    public void Members_lost_one_after_the_other_should_be_counted_together()
    {
        var lost = new LostMembers(StableAfter);
        Look(lost, 0, 1, silent: [5], members: 5);
        Assert.Empty(Look(lost, 1.5, 1, silent: [4, 5], members: 5));
        Assert.Empty(Look(lost, 2, 1, silent: [3, 4, 5], members: 5));

        Assert.Equal([Id(1)], Look(lost, 4, 1, silent: [3, 4, 5], members: 5));
    }

    [Fact]
    public void Node_that_is_joining_should_judge_nobody()
    {
        var lost = new LostMembers(StableAfter);
        Look(lost, 0, 9, silent: [2, 3]);

        Assert.Empty(Look(lost, 9, 9, silent: [2, 3]));
    }

    private static IReadOnlyCollection<UniqueAddress> Look(LostMembers lost, double seconds, int self, int[] silent, int members = 3, int? voters = null) =>
        lost.Look(TimeSpan.FromSeconds(seconds), Id(self),
            [.. Enumerable.Range(1, members).Select(node => new MemberSight(Id(node), Settled: true, Votes: node <= (voters ?? members), silent.Contains(node)))]);

    private static UniqueAddress Id(int node) => new(new Address("akka.tls", "predastore", $"127.0.0.{node}", 7000), node);
}
