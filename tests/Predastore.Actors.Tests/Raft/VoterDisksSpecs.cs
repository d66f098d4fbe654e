using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;
using Xunit;

namespace Predastore.Actors.Tests.Raft;

public sealed class VoterDisksSpecs
{
    [Theory]
    [InlineData(true, DiskCondition.Full, DiskCondition.Good, true)]
    [InlineData(true, DiskCondition.Full, DiskCondition.Unknown, false)]
    [InlineData(true, DiskCondition.Full, DiskCondition.Full, false)]
    [InlineData(false, DiskCondition.Good, DiskCondition.Good, true)]
    [InlineData(false, DiskCondition.Good, DiskCondition.Failing, false)]
    [InlineData(false, DiskCondition.Unknown, DiskCondition.Unknown, false)]
    public void Metadata_should_grow_while_a_majority_has_room(bool own, DiskCondition second, DiskCondition third, bool grows)
    {
        ReplicaId[] voters = [new(1, 1), new(2, 1), new(3, 1)];
        var members = new Membership(voters, []);
        var disks = new VoterDisks();
        disks.Take(voters[1], second, TimeSpan.Zero);
        disks.Take(voters[2], third, TimeSpan.Zero);

        Assert.Equal(grows, disks.AllowGrowth(own, members, Reach.Interval));
        Assert.Equal(own, disks.AllowGrowth(own, members, Reach.Window));
    }
}
