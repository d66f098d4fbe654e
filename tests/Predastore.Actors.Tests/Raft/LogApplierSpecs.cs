using Google.Protobuf;
using Predastore.Actors.Raft;

namespace Predastore.Actors.Tests.Raft;

/// <summary>The applier lags behind the commit index, and the loop continues.</summary>
public sealed class LogApplierSpecs : IDisposable
{
    private const int LargeBatch = 8;

    private readonly LoopGroup _group = new();
    private readonly LoopGroup.Member _leader;
    private readonly LoopGroup.Member _follower;

    public LogApplierSpecs() => (_leader, _follower) = (_group.Leader!, _group.Members.First(one => one != _group.Leader));

    public void Dispose() => _group.Dispose();

    [Fact]
    public void Read_should_wait_for_entries_that_are_committed_while_a_batch_runs()
    {
        _leader.ApplyMs = 200;
        Commit(_follower, "a", "b");
        Assert.Empty(_leader.Machine.Lines);

        var read = new RaftRequests.Read();
        _leader.Post(read);
        _group.RunUntil(500, () => read.Answer.Task.IsCompletedSuccessfully);

        Assert.Equal(["a", "b"], _leader.Machine.Lines);
    }

    [Fact]
    public void Full_applier_should_stop_the_journal_until_it_has_room()
    {
        _follower.ApplyMs = 400;
        ulong start = _follower.Log.Persisted;
        Commit(_leader, [.. Enumerable.Repeat("x", 20)]);

        Assert.InRange((int)(_follower.Log.Persisted - start), LogApplier.BatchesMax, LogApplier.BatchesMax + 1);
        _group.RunUntil(3_000, () => _follower.Machine.Lines.Count == 20);
    }

    [Fact]
    public void Leader_should_keep_its_term_during_a_batch_of_three_seconds()
    {
        (_leader.ApplyMs, ulong term) = (3_000, _leader.Group.Status.Term);
        Task proposed = _leader.Propose();

        _group.RunUntil(3_100, () => proposed.IsCompleted);

        Assert.All(_group.Members, one => Assert.Equal(term, one.Group.Status.Term));
    }

    [Fact]
    public async Task Leader_whose_applier_hangs_should_be_replaced_and_respond_when_it_continues()
    {
        _leader.ApplyMs = 20_000;
        Task<ProposeResult> proposed = _leader.Propose();

        _group.RunUntil(7_000, () => _group.Members.Any(one => one != _leader && one.Group.Status.IsCaughtUpLeader));
        Assert.False(_leader.Group.Status.Readable);

        _leader.ApplyMs = 0;
        _group.RunUntil(20_000, () => proposed.IsCompleted && _leader.Group.Status.Readable);
        Assert.Equal(ProposeOutcome.Applied, (await proposed).Outcome);
    }

    [Fact]
    public void Snapshot_should_be_installed_after_the_pending_batches()
    {
        _follower.ApplyMs = 300;
        Commit(_leader, "a", "b");
        _group.Loses = message => message is RaftMessage raft && raft.To.Node == _follower.Group.Status.Id.Node;
        Commit(_leader, "c");

        _follower.Group.Received(TransferSnapshot());
        _group.RunFor(200);
        Assert.Equal(0, _follower.Machine.Installs);

        _group.Loses = _ => false;
        Commit(_leader, "d");
        _group.RunUntil(3_000, () => _follower.Machine.Lines is ["a", "b", "c", "d"]);
        Assert.Equal(1, _follower.Machine.Installs);
    }

    [Fact]
    public void Unknown_command_should_halt_the_replica_and_drop_the_batches_behind_it()
    {
        Array.ForEach(_group.Members, one => one.ApplyMs = 100);
        int before = _leader.Machine.Batches;
        foreach (string command in (string[])["a", "?", "b"])
        {
            _ = _leader.Propose(command);
            _group.RunFor(10);
        }

        _group.RunFor(500);

        Assert.Equal((RaftPhase.Halted, before + 2), (_leader.Group.Status.Phase, _leader.Machine.Batches));
    }

    [Fact]
    public void Stopped_replica_should_drop_its_queued_batches()
    {
        _leader.ApplyMs = 100;
        Commit(_follower, "a", "b");

        _leader.Stop();
        _group.RunFor(500);

        Assert.Empty(_leader.Machine.Lines);
    }

    [Fact]
    public void Batch_should_be_executed_while_the_previous_one_is_written_and_a_small_one_should_not_overtake_them()
    {
        _leader.StageMs[ApplyStage.Write] = 100;
        ProposeTogether("a", "b");
        Task last = _leader.Propose("c");

        _group.RunUntil(200, () => last.IsCompleted);

        Assert.Equal(["Execute a", "Execute b", "Execute c", "Write a", "Write b", "Write c"], _leader.Machine.Stages);
    }

    [Fact]
    public void Batch_should_go_on_without_a_prefetch_that_hangs()
    {
        _leader.StageMs[ApplyStage.Prefetch] = 60_000;
        ProposeTogether("a");
        Assert.Empty(_leader.Machine.Stages);

        _group.RunUntil(500, () => _leader.Machine.Lines.Count == LargeBatch);
    }

    [Fact]
    public void Batch_that_fails_should_let_the_earlier_ones_be_written_and_no_later_one()
    {
        _leader.StageMs[ApplyStage.Write] = 100;
        ProposeTogether("a", "?", "b");

        _group.RunUntil(500, () => _leader.Group.Status.Phase == RaftPhase.Halted);
        _group.RunFor(500);

        Assert.Equal(["Execute a", "Execute ?", "Write a"], _leader.Machine.Stages);
    }

    [Fact]
    public void Stopped_replica_should_not_write_the_batches_that_it_has_executed()
    {
        _leader.StageMs[ApplyStage.Write] = 100;
        ProposeTogether("a");

        _leader.Stop();
        _group.RunFor(500);

        Assert.Equal(["Execute a"], _leader.Machine.Stages);
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 100)]
    public void Single_server_should_wake_its_applier_only_for_concurrent_writes(int writes, int waitMs)
    {
        using var group = new LoopGroup(replicas: 1);
        LoopGroup.Member server = group.Leader!;
        (server.ApplyMs, long start) = (100, group.NowMs);
        Task[] proposed = [.. Enumerable.Range(0, writes).Select(_ => server.Propose())];

        group.RunUntil(200, () => proposed[^1].IsCompleted);

        Assert.Equal(server.WriteMs + waitMs, group.NowMs - start);
    }

    // Each command makes a large batch of its own.
    private void ProposeTogether(params string[] commands)
    {
        foreach (string command in commands)
        {
            for (int i = 0; i < LargeBatch; i++)
                _ = _leader.Propose(command);
            _group.RunFor(10);
        }
    }

    private void Commit(LoopGroup.Member through, params string[] commands)
    {
        foreach (Task proposed in commands.Select(through.Propose))
            _group.RunUntil(20, () => proposed.IsCompleted);
    }

    private RaftMessage TransferSnapshot()
    {
        using ISnapshotSource source = _leader.Machine.TakeSnapshot();
        using ISnapshotSink sink = _follower.Machine.ReceiveSnapshot(source.Position);
        byte[] bytes = new byte[100];
        sink.Write(bytes.AsSpan(0, source.Read(bytes)));
        (ulong index, ulong term) = source.Position;
        return new RaftMessage
        {
            Type = MessageType.MessageSnapshot,
            ClusterId = ByteString.CopyFrom(new byte[16]),
            From = _leader.Group.Status.Id.ToWire(),
            To = _follower.Group.Status.Id.ToWire(),
            Term = term,
            Snapshot = new()
            {
                Index = index,
                Term = term,
                Configuration = _leader.Log.Membership.ToWire(),
                Folder = sink.Complete(),
            },
        };
    }
}
