using Google.Protobuf;
using Predastore.Actors.Raft;
using Predastore.Testing;

namespace Predastore.Actors.Tests.Raft;

public sealed class LoopTurnsSpecs : IRaftPeers
{
    private readonly Queue<object> _mailbox = [];
    private readonly List<object> _handled = [];
    private readonly LoopTurns _turns;
    private int _flushes;

    public LoopTurnsSpecs()
    {
        _turns = new LoopTurns(this, _mailbox.Enqueue);
        _turns.Serve(message =>
        {
            _handled.Add(message);
            return message is not ReadReply ? true : throw new IOException("the loop failed");
        });
    }

    [Fact]
    public void Message_should_be_handled_at_once_unless_it_would_overtake_one()
    {
        object[] messages = [new RaftMessage { Term = 1 }, new SnapshotRequest(), new RaftMessage { Term = 2 }];
        foreach (object message in messages)
            _turns.Offer(message);
        Assert.Equal((1, 1), (_handled.Count, _flushes));

        while (_mailbox.TryDequeue(out object? posted))
            Assert.True(_turns.Receive(posted));
        _turns.Offer(ReplicaLoop.Tick);

        Assert.Equal([.. messages, ReplicaLoop.Tick], _handled);
        Assert.Equal(4, _flushes);
    }

    [Fact]
    public void Message_should_not_wait_for_the_turn_of_the_actor()
    {
        _turns.Run(() =>
        {
            var other = new Thread(() => _turns.Offer(new RaftMessage()));
            other.Start();
            Assert.True(other.Join(WaitLimit.Seconds(20)));
        });

        Assert.Equal((0, 1), (_handled.Count, _mailbox.Count));
    }

    [Fact]
    public void Failure_on_another_thread_should_stop_the_actor_before_the_loop_gets_another_message()
    {
        _turns.Offer(new ReadReply());
        _turns.Offer(new RaftMessage());

        Assert.Throws<IOException>(() => _turns.Receive(_mailbox.Dequeue()));
        Assert.Single(_handled);
    }

    void IRaftPeers.Flush() => _flushes++;

    void IRaftPeers.Send(uint node, IMessage message) => throw new NotSupportedException();

    Task<bool> IRaftPeers.SendSnapshotAsync(uint node, RaftMessage message, ISnapshotSource snapshot, CancellationToken cancel)
        => throw new NotSupportedException();
}
