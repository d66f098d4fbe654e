using Predastore.Actors.Client;
using Predastore.Actors.Nodes;
using Predastore.Actors.Raft;
using Xunit;

namespace Predastore.Actors.Tests.Damage;

public sealed class SoleVoterSpecs
{
    [Fact]
    public void Only_replica_should_not_count_as_rolled_back_for_any_other_fault()
    {
        var own = new RaftStatus { Id = new(1, 1), Members = new([new(1, 1)], []) };
        var silence = new ReplicaSurvey(new Dictionary<uint, ReplicaReport>(), 0, null);

        Assert.Equal(
            [ReplicaFaultKind.RolledBack],
            Enum.GetValues<ReplicaFaultKind>().Where(kind => SoleVoterCheck.IsOvertaken(own, 0, silence, new(kind, ""))));
    }
}
