using Predastore.Actors.Raft;

namespace Predastore.Actors.Tests.Raft;

public sealed class RaftGroupSpecs
{
    [Fact]
    public async Task Requests_in_the_mailbox_of_a_stopped_actor_should_not_wait_for_their_timeout()
    {
        TimeSpan timeout = TimeSpan.FromSeconds(30);
        var group = new RaftGroup();
        group.Publish(new RaftStatus { Phase = RaftPhase.Running });
        Task<ulong> read = group.ReadIndex(timeout);
        Task<ProposeResult> proposal = group.Propose(new byte[1], timeout);

        group.AbandonRequests();

        Assert.Equal(ProposeResult.Unknown("the replica has stopped"), await proposal);
        TimeoutException refused = await Assert.ThrowsAsync<TimeoutException>(() => read);
        Assert.Contains("has stopped", refused.Message, StringComparison.Ordinal);
    }
}
