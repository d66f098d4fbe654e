using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Joining;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Deployment.Members;
using Predastore.Host.Deployment.Server;
using Predastore.Host.Operate;
using Predastore.Shards.Placement;
using Predastore.Shards.Striping;
using static Predastore.Host.Tests.Deployment.TestMembers;

namespace Predastore.Host.Tests.Deployment.Definition;

public sealed class DefinitionSpecs
{
    private static readonly DateTimeOffset Now = DateTimeOffset.FromUnixTimeSeconds(1_800_000_000);

    private readonly ClusterDefinition _three = Cluster("a", "b", "c");
    private readonly JoinToken _token = JoinToken.Issue(ClusterAuthority.CreateRandom(), "id", Now.AddHours(1));

    [Fact]
    public void Token_should_admit_one_host_until_it_expires_and_let_only_that_host_repeat()
    {
        Applicant fourth = TestMembers.Host("d");
        ClusterDefinition four = AdmissionRules.Admit(_three, fourth, _token, Now);

        Assert.Equal(4u, four.At("d")!.Node);
        Assert.True(four.IsSameAs(AdmissionRules.Admit(four, fourth, _token, Now)));
        Assert.Contains("already used", Refusal(four, TestMembers.Host("e"), Now));
        Assert.Contains("already used", Refusal(four, TestMembers.Host("d"), Now));
        Assert.Contains("already used", Refusal(four.Remove(4), fourth, Now));
        Assert.Contains("expired", Refusal(_three, fourth, _token.Expires));
    }

    [Fact]
    public void Host_that_does_not_fit_should_be_refused()
    {
        Assert.Contains("as many directories", Refusal(_three, TestMembers.Host("b") with { Directories = [] }, Now));
        Assert.Contains("data of another node", Refusal(_three, TestMembers.Host("d") with { DataOf = Guid.NewGuid() }, Now));
        Assert.Contains("its own machine", Refusal(_three, TestMembers.Host("127.0.0.1"), Now));
    }

    [Fact]
    public void Removed_host_should_pass_on_its_replica_but_not_its_numbers()
    {
        ClusterDefinition later = Cluster("a", "b", "c", "d").Remove(3).Add("e", "/x", "/y").Remove(5).Add("f", "/x");

        Assert.Equal([(1u, true), (2u, true), (4u, true), (6u, false)], later.Members.Select(one => (one.Node, one.HasReplica)));
        Assert.Equal([7u], later.At("f")!.Disks);
    }

    [Fact]
    public void Merge_should_keep_the_newest_members_and_every_new_address()
    {
        ClusterDefinition older = _three.Moved(1, "x"), newer = _three.Remove(3).Moved(2, "y") with { Version = 5 };

        Assert.Equal(["x", "y"], older.Merge(newer).Members.Select(one => one.Location.Host));
        Assert.True(older.Merge(newer).IsSameAs(newer.Merge(older)));
        Assert.Same(older, older.Merge(newer with { Id = "a restored copy" }));
    }

    [Fact]
    public void Hosts_that_swap_addresses_should_never_share_one()
    {
        ClusterDefinition half = _three.Moved(1, "b"), done = half.Moved(2, "a");

        Assert.Equal(["b", "node-2.invalid", "c"], half.Members.Select(half.HostOf));
        Assert.Equal(["b", "a", "c"], done.Members.Select(done.HostOf));
    }

    [Fact]
    public void Node_should_restart_only_after_lower_nodes_and_while_all_others_serve()
    {
        MemberReport first = new(1, _three, true, false, null), third = new(3, _three, true, true, null);

        var turn = new RestartTurn(2, TimeProvider.System);
        Assert.True(turn.HasCome(_three, [first, third], [], false));
        Assert.False(turn.HasCome(_three, [first, third], healing: [3], false));
        Assert.False(turn.HasCome(_three, [first], [], true));
        Assert.False(turn.HasCome(_three, [first with { WantsRestart = true }, third], [], false));
        Assert.False(turn.HasCome(_three, [first, third with { IsReady = false }], [], false));
        Assert.True(turn.HasCome(_three.With(_three.Find(3)! with { IsLeaving = true }), [first], healing: [3], false));
    }

    [Theory]
    [InlineData("http://h{1...3}/data /other", "is not a URL")]
    [InlineData("http://h{1...3}", "is not a URL")]
    [InlineData("http://localhost:900{1...3}/data", "differ in scheme or port")]
    [InlineData("http://h/data{1...4}", "only host")]
    [InlineData("http://h{1...2}/data http://H1/data", "twice")]
    [InlineData("http://h{1...9999}/d{1...9999}", "at most")]
    public void Host_list_that_is_no_cluster_should_be_refused(string line, string reason)
        => Assert.Contains(reason, Assert.Throws<StartupException>(() => HostList.Parse(line.Split(' '))).Message);

    [Theory]
    [InlineData(1, 0, new[] { 1, 1 }, 1, 1)]
    [InlineData(2, 1, new[] { 1, 1, 1, 1 }, 2, 1)]
    [InlineData(6, 2, new[] { 8, 8, 8 }, 4, 2)]
    [InlineData(8, 3, new[] { 12, 12 }, 3, 3)]
    public void Scheme_after_a_join_should_survive_a_host_and_keep_its_parity(int data, int parity, int[] disks, int k, int m)
    {
        RingMember[] members =
        [
            .. disks.SelectMany((count, host) => Enumerable.Repeat((uint)host + 1, count))
                .Select((node, at) => new RingMember((uint)at + 1, node, $"host{node}", "", 1)),
        ];
        Assert.Equal(new Geometry(k, m), SchemeGrowth.For(new Ring(members), new Geometry(data, parity)));
    }

    private string Refusal(ClusterDefinition definition, Applicant applicant, DateTimeOffset now)
        => Assert.Throws<StartupException>(() => AdmissionRules.Admit(definition, applicant, _token, now)).Message;
}
