using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Actors.Raft.Repair;
using Predastore.Actors.Tests.Client;
using Xunit;

namespace Predastore.Actors.Tests.Nodes;

public sealed class NodeMetadataSpecs
{
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(50);

    private readonly FakeTimeProvider _time = new();
    private volatile bool _hasLeader;
    private int _localAsked;
    private int _othersAsked;

    [Fact]
    public async Task Read_between_two_leaders_should_wait_and_ask_others_seldom()
    {
        var metadata = new NodeMetadata(Replica(() => _localAsked++), () => _hasLeader, Replica(() => _othersAsked++), _time);
        Task<QueryResult> read = metadata.QueryAsync(new Query(), TimeSpan.FromSeconds(30), CancellationToken.None);

        await Task.Run(() =>
        {
            for (TimeSpan passed = default; passed < TimeSpan.FromSeconds(4); passed += Step)
                _time.Advance(Step);
        });
        Assert.False(read.IsCompleted);
        Assert.InRange(_othersAsked, 4, 14);
        Assert.Equal(0, _localAsked);

        _hasLeader = true;
        await _time.UntilAsync(read, Step);
        Assert.Equal(1, _localAsked);
    }

    [Fact]
    public async Task Read_should_fail_with_the_last_reason_when_nobody_answers_in_time()
    {
        var metadata = new NodeMetadata(null, () => true, Replica(() => _othersAsked++), _time);
        Task<QueryResult> read = metadata.QueryAsync(new Query(), TimeSpan.FromSeconds(3), CancellationToken.None);

        StoreException error = await Assert.ThrowsAsync<StoreException>(() => _time.UntilAsync(read, Step));
        Assert.Equal(StoreFailure.Unavailable, error.Failure);
        Assert.InRange(_othersAsked, 4, 12);
    }

    [Theory]
    [InlineData(10, 100, 30)]
    [InlineData(10, 3, 18)]
    [InlineData(3, 100, 3)]
    public async Task Patient_read_should_wait_while_a_rebuild_advances(int timeout, int advancesFor, int failsAfter)
    {
        var progress = new RebuildProgress(_time);
        long from = _time.GetTimestamp();
        var metadata = new NodeMetadata(null, () => true, Replica(() => _othersAsked++), _time) { IsRebuilding = IsRebuilding };

        Assert.InRange(await SecondsUntilFailureAsync(metadata, timeout), failsAfter - 0.5, failsAfter + 0.5);

        bool IsRebuilding()
        {
            if (_time.GetElapsedTime(from).TotalSeconds <= advancesFor)
                progress.Advance();
            return progress.IsAdvancing;
        }
    }

    [Fact]
    public async Task Node_without_a_replica_should_wait_for_the_rebuild_of_the_only_one()
    {
        var refusal = new StoreException(StoreFailure.Unavailable, $"No response: {RebuildProgress.Refusal}");
        var others = new ScriptedMetadata { OnQuery = _ => Task.FromException<QueryResult>(refusal) };

        Assert.InRange(await SecondsUntilFailureAsync(new NodeMetadata(null, () => false, others, _time), 10), 29.5, 30.5);
    }

    // Without a synchronization context, the read continues within each step of the clock.
    private Task<double> SecondsUntilFailureAsync(NodeMetadata metadata, int timeout) => Task.Run(async () =>
    {
        long from = _time.GetTimestamp();
        Task<QueryResult> read = metadata.QueryAsync(new Query(), TimeSpan.FromSeconds(timeout), CancellationToken.None);
        while (!read.IsCompleted && _time.GetElapsedTime(from) < TimeSpan.FromMinutes(2))
            _time.Advance(Step);
        Assert.True(read.IsCompleted);
        await Assert.ThrowsAsync<StoreException>(() => read);
        return _time.GetElapsedTime(from).TotalSeconds;
    });

    // A replica that says there is no leader until the test has one.
    private ScriptedMetadata Replica(Action asked) => new()
    {
        OnQuery = _ =>
        {
            asked();
            return _hasLeader ? Task.FromResult(new QueryResult()) : Task.FromException<QueryResult>(new StoreException(StoreFailure.Unavailable, "no leader is known"));
        },
    };
}
