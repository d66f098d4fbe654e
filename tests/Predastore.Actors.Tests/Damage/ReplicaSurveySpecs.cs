using Google.Protobuf;
using Predastore.Actors.Client;
using Predastore.Actors.Nodes;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;

namespace Predastore.Actors.Tests.Damage;

/// <summary>What the answers of the other nodes prove to a replica that takes itself for the sole voter.</summary>
public sealed class ReplicaSurveySpecs
{
    private static readonly RaftStatus Own = new()
    {
        Id = new(1, 1),
        Members = new([new(1, 1)], []),
        LastIndex = 10,
        ClusterId = Guid.NewGuid(),
    };

    [Theory]
    [InlineData(11, 1, true)]
    [InlineData(10, 1, false)]
    [InlineData(11, 7, false)]
    public void Follower_should_prove_a_rollback_only_with_later_entries_of_this_replica(ulong commit, ulong known, bool proves)
    {
        var follower = new ReplicaReport { Commit = commit, Members = new Membership([new(1, known), new(2, 1)], []).ToWire() };
        var survey = new ReplicaSurvey(new Dictionary<uint, ReplicaReport> { [2] = follower }, 0, null);

        Assert.Equal(proves, SoleVoterCheck.IsOvertaken(Own, restoredMs: 0, survey, fault: null));
    }

    [Fact]
    public void Leader_should_prove_a_rollback_unless_it_is_of_another_cluster_or_predates_a_recovery()
    {
        Assert.True(SoleVoterCheck.IsOvertaken(Own, restoredMs: 0, LedIn(Own.ClusterId), fault: null));
        Assert.False(SoleVoterCheck.IsOvertaken(Own, restoredMs: 0, LedIn(Guid.NewGuid()), fault: null));
        Assert.False(SoleVoterCheck.IsOvertaken(Own, restoredMs: 1, LedIn(Own.ClusterId), fault: null));

        static ReplicaSurvey LedIn(Guid cluster) => new(
            new Dictionary<uint, ReplicaReport> { [2] = new() }, 2,
            new() { Cluster = new() { ClusterId = ByteString.CopyFrom(cluster.ToByteArray(bigEndian: true)) } });
    }
}
