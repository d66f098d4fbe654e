using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;
using Xunit;

namespace Predastore.Actors.Tests.Raft.Core;

/// <summary>How a leader feeds a follower from the history.</summary>
public sealed class RaftNodeHistorySpecs
{
    [Fact]
    public void Follower_with_a_long_wrong_tail_should_be_found_in_few_reads()
    {
        var group = new Group(3, new RaftSettings { HasHistory = true });
        group.Elect(1);
        Propose(group, 1, "kept", 2_000);
        Propose(group, 1, "lost", 1_000, cutOff: [2, 3]);
        group[2].Step(new RaftMessage
        {
            Type = MessageType.MessageTimeoutNow,
            Term = group[2].Term,
            ClusterId = Group.Cluster,
            From = Group.Id(1).ToWire(),
            To = Group.Id(2).ToWire(),
        });
        group.Deliver(1);
        Propose(group, 2, "new", 1_500, cutOff: [1]);

        // The next leader knows nothing of the first one, and has dropped the place where their logs part.
        RaftNode leader = group[3];
        leader.Step(new RaftMessage
        {
            Type = MessageType.MessageTimeoutNow,
            Term = leader.Term,
            ClusterId = Group.Cluster,
            From = Group.Id(2).ToWire(),
            To = Group.Id(3).ToWire(),
        });
        group.Deliver(1);
        Dictionary<ulong, Entry> history = leader.Log.Slice(2, leader.Commit, long.MaxValue).ToDictionary(entry => entry.Index);
        leader.Log.Compact(leader.Commit);
        leader.Tick();
        group.Deliver();

        int reads = 0;
        for (; leader.TryTakeHistoryRequest(out HistoryRequest request); reads++)
        {
            Entry[] entries = [.. history.Values.Where(entry => entry.Index > request.After).Take(500)];
            leader.HistoryRead(request, new OldEntries(history[request.After].Term, entries));
            group.Deliver();
        }

        Assert.Equal(group.Applied[3], group.Applied[1]);
        Assert.InRange(reads, 3, 20);
    }

    private static void Propose(Group group, uint node, string text, int count, uint[]? cutOff = null)
    {
        for (int i = 0; i < count; i++)
        {
            Assert.True(group[node].Propose(Group.Text(text), out _));
            group.Deliver(cutOff ?? []);
        }
    }
}
