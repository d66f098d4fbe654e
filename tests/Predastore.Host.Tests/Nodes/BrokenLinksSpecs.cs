using Predastore.Http.Admin;

namespace Predastore.Host.Tests.Nodes;

public sealed class BrokenLinksSpecs : ThreeNodeStatus
{
    [Fact]
    public void Leader_without_reports_should_name_the_data_ports_and_keep_its_quorum()
    {
        Silence(2, 3);

        ClusterStatus status = Make();

        Assert.Equal((1u, 3), (status.Raft.Leader, status.Raft.VotersReachable));
        Assert.Equal([(1u, 2u, "data"), (1u, 3u, "data")], status.BrokenLinks!.Select(link => (link.From, link.To, link.Port)));
        Assert.StartsWith($"Node 1 cannot use the data port of node 2 ({File.DataOf(2)})", status.Warnings[0]);
        Assert.DoesNotContain(status.Warnings, warning => warning.Contains("quorum") || warning.Contains("does not respond"));
    }

    [Fact]
    public void Follower_should_name_the_leader_whose_report_is_missing()
    {
        Reports[1] = Report(1, "follower", incarnation: 1);
        Reports[1].Replica.Leader = 2;
        Reports[3].BrokenDataLinks.Add(2);
        Silence(2);

        ClusterStatus status = Make();

        Assert.Equal((2u, 3), (status.Raft.Leader, status.Raft.VotersReachable));
        Assert.StartsWith("Nodes 1, 3 cannot use the data port of node 2", status.Warnings[0]);
        Assert.DoesNotContain(status.Warnings, warning => warning.Contains("no leader"));
    }

    [Fact]
    public void Nodes_that_respond_should_not_count_as_voters_while_the_metadata_group_does_not()
    {
        Silence(2, 3);
        Rows = null;

        Assert.Equal((1, ClusterHealth.Down), (Make().Raft.VotersReachable, Make().Health));
    }

    [Fact]
    public void Link_between_two_other_nodes_should_be_named_and_no_node_should_be_stoppable()
    {
        Assert.True(ClusterHealth.CanSpareAnswerer(Make()));
        Reports[2].BrokenPeerLinks.Add(3);

        ClusterStatus status = Make();

        Assert.Equal(new BrokenLinkStatus(2, 3, "peer", File.ControlOf(3).ToString()), Assert.Single(status.BrokenLinks!));
        Assert.Equal(ClusterHealth.Degraded, status.Health);
        Assert.False(ClusterHealth.CanSpareAnswerer(status));
    }

    [Fact]
    public void Node_that_is_down_should_not_be_called_a_broken_link()
    {
        Reports.Remove(3);

        Assert.Null(Make().BrokenLinks);
    }

    private void Silence(params uint[] nodes)
    {
        Silent.AddRange(nodes);
        Array.ForEach(nodes, node => Reports.Remove(node));
    }
}
