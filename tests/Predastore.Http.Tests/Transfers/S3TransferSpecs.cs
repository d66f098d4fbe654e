using System.Collections.Concurrent;
using System.Text;
using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Actors.Replication.S3;
using Predastore.Actors.Transfers;
using Predastore.Http.Tests.Door;
using Predastore.Http.Tests.Replication.S3;
using Predastore.Shards.Protocol;
using Predastore.Testing;

namespace Predastore.Http.Tests.Transfers;

/// <summary>Three nodes share the writes to a model of a third-party S3 target, which shows every repeated write.</summary>
public sealed class S3TransferSpecs : IAsyncLifetime, IDisposable
{
    private static readonly string Text = new('x', 200_000);

    private readonly ModelStore _store = new();
    private readonly FakeTimeProvider _leaderTime = new(), _workerTime = new();
    private readonly ConcurrentQueue<int> _readers = [];
    private readonly TaskCompletionSource _held = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ThreeNodes _nodes;
    private readonly S3TargetSource _source;
    private readonly ModelS3TargetStore _target;

    public S3TransferSpecs()
    {
        _nodes = new ThreeNodes(_workerTime);
        _source = new S3TargetSource(_store) { Transfers = new TransferDispatcher(_nodes[1], "far", _leaderTime) };
        _source.Connect(_target = new ModelS3TargetStore(_source.Time));
        _source.Sender.Step = step => NoteAsync(1, step);
        foreach (uint node in (uint[])[2, 3])
        {
            var store = new SendingStore(_store) { Step = step => NoteAsync(node, step) };
            _nodes[node].Serve(TransferKind.S3, new S3Transfers(store, _ => _target, null!).RunAsync);
        }
    }

    public async Task InitializeAsync()
    {
        await _source.CreateAsync();
        await _source.LinkAsync(deletes: true);
    }

    public async Task DisposeAsync() => await _nodes.DisposeAsync();

    public void Dispose()
    {
        _source.Dispose();
        _store.Dispose();
    }

    [Fact]
    public async Task Nodes_should_take_turns_and_keep_the_order_of_versions_and_the_bandwidth_limit()
    {
        string[][] versions = [["a" + Text], ["b" + Text, "c" + Text, "d" + Text], ["e" + Text], ["small"], ["f" + Text]];
        foreach (string[] parts in versions)
            await _source.PutAsync("k", parts);

        await _source.DrainAsync();

        Assert.Equal([2, 3, 1, 2, 3, 1, 1], _readers);
        Assert.Equal(
            versions.Select(parts => string.Concat(parts)), _target.Of("k").Select(one => Encoding.UTF8.GetString(one.Bytes)));
        Assert.Equal(versions.SelectMany(parts => parts).Sum(part => part.Length), _source.Paced);
    }

    [Fact]
    public async Task Node_should_get_no_transfer_while_it_has_had_more_bytes_than_the_others()
    {
        await SendAsync(Text + Text + Text);
        for (int count = 0; count < 4; count++)
            await SendAsync(Text);

        Assert.Equal([2, 3, 1, 3, 1], _readers);
    }

    [Fact]
    public async Task Node_that_refuses_transfers_should_be_replaced_and_suspended_for_longer_each_time()
    {
        _nodes[2].Broken = (_, _, _, _) => throw new ShardException(ShardError.Unsupported, "it has an older version");
        for (int count = 0; count < 4; count++)
            await SendAsync(Text);
        _leaderTime.Advance(TimeSpan.FromSeconds(5));
        await SendAsync(Text);
        _nodes[2].Broken = null;
        _leaderTime.Advance(TimeSpan.FromSeconds(10));
        await SendAsync(Text);
        await SendAsync(Text);

        Assert.Equal([(2u, TimeSpan.FromSeconds(5)), (2u, TimeSpan.FromSeconds(10))], _nodes.Suspended);
        Assert.Equal(7, _target.Versions.Count);
        Assert.Equal([1, 3, 1, 3, 1, 1, 2], _readers);
    }

    [Fact]
    public async Task Silent_worker_should_be_replaced_by_the_leader()
    {
        _nodes[2].Broken = async (input, _, _, cancel) =>
        {
            _held.SetResult();
            await input.CopyToAsync(Stream.Null, cancel);
        };
        Task sending = SendAsync(Text);
        await _held.Task.WaitAsync(ThreeNodes.Limit);

        _leaderTime.Advance(TimeSpan.FromSeconds(10));
        await sending.WaitAsync(ThreeNodes.Limit);

        Assert.Equal([1], _readers);
        Assert.Single(_target.Versions);
    }

    [Fact]
    public async Task Worker_that_is_cut_off_before_its_last_byte_should_be_replaced_by_the_leader()
    {
        Task sending = await HoldLastByteAsync();

        _nodes[2].Cut();
        await AdvanceUntilAsync(_leaderTime, () => sending.IsCompleted);
        await sending;

        Assert.Equal([2, 1], _readers);
        Assert.Single(_target.Versions);
    }

    [Fact]
    public async Task Write_whose_result_is_lost_should_not_be_repeated()
    {
        _target.Step = step =>
        {
            if (step == "after put")
                _nodes[2].Cut();
            return Task.CompletedTask;
        };
        DateTimeOffset began = _leaderTime.GetUtcNow();

        ReplicationException error = await FailureAsync(SendAsync(Text));
        await _source.DrainAsync();

        // For that long, the worker's write could still have replaced a newer one.
        Assert.InRange(_leaderTime.GetUtcNow() - began, TimeSpan.FromSeconds(11), TimeSpan.MaxValue);
        Assert.StartsWith("Node 2 has not confirmed a write", error.Message, StringComparison.Ordinal);
        Assert.Single(_target.Versions);
    }

    [Fact]
    public async Task Rejection_of_a_worker_should_reach_the_leader_which_writes_differently()
    {
        await _source.PutAsync("k", [Text], new VersionRow { Etag = new string('0', 32) });

        await _source.PassAsync();

        // The second attempt reads the data once more for its MD5.
        Assert.Equal([2, 3, 3], _readers);
        Assert.Single(_target.Versions);
        Assert.Empty(_nodes.Suspended);
    }

    [Fact]
    public async Task Worker_should_give_up_when_the_leader_is_silent()
    {
        Task sending = await HoldLastByteAsync();

        await AdvanceUntilAsync(_workerTime, () => !_nodes[2].IsWorking);

        Assert.Empty(_target.Versions);
        await AdvanceUntilAsync(_leaderTime, () => sending.IsCompleted);
        await sending;
    }

    [Fact]
    public async Task Worker_that_was_frozen_should_not_send_the_last_byte_that_it_was_granted_meanwhile()
    {
        Task sending = await HoldLastByteAsync();

        _workerTime.Advance(TimeSpan.FromSeconds(3));
        _released.SetResult();

        await FailureAsync(sending);
        Assert.Empty(_target.Versions);
    }

    [Fact]
    public async Task Worker_should_stop_when_the_job_of_the_leader_ends()
    {
        using var job = new CancellationTokenSource();
        Task sending = await HoldLastByteAsync(job.Token);

        await job.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => sending);
        await Poll.UntilAsync(() => !_nodes[2].IsWorking, ThreeNodes.Limit);
        Assert.Equal([2], _readers);
        Assert.Empty(_target.Versions);
        Assert.Empty(_nodes.Suspended);
    }

    private static Task AdvanceUntilAsync(FakeTimeProvider time, Func<bool> condition) => Poll.UntilAsync(
        () =>
        {
            time.Advance(TimeSpan.FromSeconds(1));
            return condition();
        },
        ThreeNodes.Limit, "the end of the transfer");

    private async Task<ReplicationException> FailureAsync(Task sending)
    {
        await Poll.UntilAsync(() => !_nodes.Suspended.IsEmpty, ThreeNodes.Limit, "the leader has lost the worker");
        await AdvanceUntilAsync(_leaderTime, () => sending.IsCompleted);
        return await Assert.ThrowsAsync<ReplicationException>(() => sending);
    }

    // Starts a write, and returns when the bandwidth limit holds back the last byte of node 2.
    private async Task<Task> HoldLastByteAsync(CancellationToken job = default)
    {
        _source.Throttle = cancel => _source.Paced == Text.Length && _held.TrySetResult()
            ? _released.Task.WaitAsync(cancel)
            : Task.CompletedTask;
        await _source.PutAsync("k", [Text]);
        Task sending = _source.PassAsync(cancel: job);
        await _held.Task.WaitAsync(ThreeNodes.Limit, CancellationToken.None);
        return sending;
    }

    private async Task SendAsync(string text)
    {
        await _source.PutAsync("k", [text]);
        await _source.PassAsync();
    }

    private Task NoteAsync(uint node, string step)
    {
        if (step == "before open")
            _readers.Enqueue((int)node);
        return Task.CompletedTask;
    }
}
