using Predastore.Actors.Raft;

namespace Predastore.Actors.Tests.Raft.Core;

public sealed class UnsentMessagesSpecs
{
    [Theory]
    [InlineData(500, 1)]
    [InlineData(4500, 4)]
    public void Proposals_of_one_Ready_should_share_small_appends_and_one_acknowledgement(int bytes, int appends)
    {
        var group = new Group(2);
        group.Elect(1);
        string[] commands = [.. Enumerable.Range(0, 20).Select(number => $"{number}".PadRight(bytes))];
        Assert.All(commands, command => Assert.True(group[1].Propose(Group.Text(command), out _)));

        group.Collect(group[1]);
        Assert.Equal(appends, group.Wire.Count);
        Assert.All(group.Wire, append => Assert.InRange(append.CalculateSize(), 1, ActorRaftPeers.ControlBytesMax));

        group.Wire.ForEach(group[2].Step);
        group.Wire.Clear();
        group.Collect(group[2]);
        Assert.Equal(group[1].Log.LastIndex, Assert.Single(group.Wire).LogIndex);
        group.Deliver();
        Assert.Equal(commands, group.Applied[2]);
    }
}
