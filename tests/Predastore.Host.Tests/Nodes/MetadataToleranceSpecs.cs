using Predastore.Http.Admin;

namespace Predastore.Host.Tests.Nodes;

public sealed class MetadataToleranceSpecs : ThreeNodeStatus
{
    private const string OneHost = "the metadata tolerates the loss of only 1 host, because it has 3 voters";

    [Fact]
    public void Status_should_name_no_limit_where_the_voters_suffice()
    {
        Count(([2, 1, 0, 1, 1, 1], 12));
        Assert.Empty(Make().Redundancy!.MetadataLimits!);
        Assert.Equal((1, 1), Spared());
        Reports[3].Replica.Role = "recovering";
        Assert.Equal((0, 0), Spared());
        Assert.Contains(
            "the metadata does not tolerate the loss of a drive, because only 2 of its 3 voters work",
            Make().Redundancy!.MetadataLimits!);
        Reports.Remove(2);
        Assert.Equal((-1, -1), Spared());
    }

    [Fact]
    public void Voter_that_is_behind_should_spare_nothing()
    {
        Count(([2, 1, 0, 1, 1, 1], 12));
        Assert.True(ClusterHealth.CanSpareAnswerer(Make()));
        Reports[3].Replica.Readable = false;
        Assert.Equal(((1, 1), false), (Spared(), ClusterHealth.CanSpareAnswerer(Make())));

        (Reports[3].Replica.Behind, Reports[3].Replica.Applied, Reports[3].Replica.SnapshotFailure) = (true, 40, "no room");

        Assert.Equal(((0, 0), 3, 1), (Spared(), Make().Raft.VotersReachable, Make().Raft.VotersBehind));
        Assert.Equal(ClusterHealth.Critical, Make().Health);
        Assert.EndsWith(
            "is 60 commands behind, so one more failure stops all requests. It cannot store its snapshot: no room.",
            Make().Problems!.Single(problem => problem.Code == "replica-behind").Message);
        Reports[2].Replica.Behind = true;
        Assert.Equal(((0, 0), ClusterHealth.Critical), (Spared(), Make().Health));
    }

    [Theory]
    [InlineData(4, 1, 2, "its voters get mirrors only after 's3d admin upgrade finish'")]
    [InlineData(5, 1, 1, "nodes 1, 2, 3 can keep it on only 1 drive")]
    [InlineData(5, 1, 2, "its mirrors are not complete yet")]
    [InlineData(5, 2, 2, null)]
    public void Status_should_count_the_copies_that_exist(uint level, uint copies, uint possible, string? why)
    {
        (Rows!.Cluster.FeatureLevel, Rows.Rings[0].DataShards, Rows.Rings[0].ParityShards) = (level, 1, 2);
        Count(([1, 2, 0, 1, 1, 1], 12));
        foreach (uint node in (uint[])[1, 2])
            (Reports[node].Replica.Copies, Reports[node].Replica.CopiesPossible) = (copies, possible);

        Assert.Equal(((int)copies, 1), Spared());
        Assert.Equal(
            why is null ? [OneHost] : [OneHost, $"the metadata tolerates the loss of only 1 drive, because {why}"],
            Make().Redundancy!.MetadataLimits!);
    }

    private (int? Disks, int? Hosts) Spared()
    {
        RaftStatus raft = Make().Raft;
        return (raft.DisksSpared, raft.HostsSpared);
    }
}
