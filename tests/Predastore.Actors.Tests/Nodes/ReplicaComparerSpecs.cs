using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Hosting;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Replica;
using Predastore.Actors.Nodes;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Tests.Client;
using Predastore.Actors.Tests.Maintenance;
using Predastore.Actors.Tests.Metadata;
using Predastore.Testing.Disk;

namespace Predastore.Actors.Tests.Nodes;

/// <summary>Three replicas apply the log of the bench, and compare their states one key range at a time.</summary>
public sealed class ReplicaComparerSpecs : BenchSpecs
{
    private const int Objects = 40;

    private static readonly TimeSpan RetryPause = TimeSpan.FromMinutes(10);
    private static readonly ReplicaId[] Members = [new(1, 1), new(2, 1), new(3, 1)];

    private readonly FakeTimeProvider _time = new(DateTimeOffset.FromUnixTimeMilliseconds(Bench.Start));
    private readonly MetadataMachine[] _machines =
        [.. Members.Select(_ => new MetadataMachine("/replica", new MemoryDisk(), new MemoryKvFactory()))];

    private readonly List<ReplicaComparisonRow> _begun = [];
    private BucketRow _bucket = new();
    private long _rangeBytes = 1000;
    private ulong _requestedAt;
    private string? _progress;

    private ReplicaComparisonRow Row => _bench.Ask(new Query { GetCluster = new() { Comparison = true } }).Comparison;

    [Theory]
    [InlineData(Feature.StateRanges - 1, 1000)]
    [InlineData(Feature.StateRanges, 1 << 20)]
    public async Task Small_store_or_older_level_should_need_one_comparison(uint level, int rangeBytes)
    {
        _rangeBytes = rangeBytes;
        Fill(level);

        await SettleAsync(1, 2, 3);

        Assert.Equal(level < Feature.StateRanges, Assert.Single(_begun).Range is null);
        Assert.All(Row.Replicas, one => Assert.Equal((32, 0), (one.Hash.Length, one.End.Length)));
        Assert.All(_bench.Log, entry => Assert.InRange(Command.Parser.ParseFrom(entry.Data.Span).FeatureLevel, 0u, level));
    }

    [Fact]
    public async Task Pass_should_find_a_difference_in_any_object()
    {
        // Some of the ranges begin or end with the object.
        foreach (int differs in Enumerable.Range(0, 6))
        {
            using var specs = new ReplicaComparerSpecs { _rangeBytes = 250 };
            specs.Fill(differs: differs);
            await specs.SettleAsync(1, 2, 3);
            Assert.Equal([3u], specs.Row.Divergence?.Nodes);
        }
    }

    /// <summary>With GOLDEN_LOGS=FOLDER it writes a golden log.</summary>
    [Fact]
    public async Task Suspect_should_stay_one_until_it_agrees_on_all_keys()
    {
        Fill(differs: 20);
        await SettleAsync(1, 2, 3);

        // These rows come just before the one that differs, and are larger than a range.
        for (int i = 0; i < 20; i++)
            _bench.Put(_bucket, $"k19-{i}");
        for (int again = 0; again < 2; again++)
        {
            _requestedAt = _bench.Index;
            await SettleAsync(1, 2, 3);
            Assert.Equal([3u], Row.Divergence?.Nodes);
            Assert.Equal((true, null), (Row.Divergence!.Outvoted, Row.Range));
        }

        // A new replica has the right state.
        _machines[2].Dispose();
        _machines[2] = new MetadataMachine("/replica", new MemoryDisk(), new MemoryKvFactory());
        _machines[2].Open("");
        _requestedAt = _bench.Index;
        await SettleAsync(1, 2, 3);
        Assert.Null(Row.Divergence);
        Assert.True(Row.Replicas[0].End.IsEmpty);
        _bench.WriteGoldenLog("state-ranges");
    }

    // The snapshot of the leader would spread its fault, which would then outvote the second replica.
    [Fact]
    public async Task Majority_that_is_wrong_in_a_later_range_should_outvote_nobody()
    {
        _rangeBytes = 250;
        Fill(differs: 5, differsInFirst: 35);

        await SettleAsync(1, 2, 3);

        Assert.DoesNotContain(_begun, row => row.Divergence is { Outvoted: true });
        Assert.Contains("differ in one key range", _begun[^1].Divergence.Describe(), StringComparison.Ordinal);
        Assert.Contains("nodes 1, 2, 3 differ, and no majority agrees", Row.Divergence.Describe(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Comparison_of_all_keys_should_wait_for_replicas_that_hash_for_days()
    {
        Fill(differs: 20);
        for (uint turn = 0; Row is not { Divergence.InOneRange: true, Range: null }; turn++)
        {
            Assert.InRange(turn, 0u, 1000u);
            await RoundAsync((turn % 3) + 1, leads: turn % 3 == 0);
        }

        ulong began = Row.Index;
        await RoundAsync(1);
        await RoundAsync(1, TimeSpan.FromDays(3));
        await SettleAsync(1, 2, 3);

        Assert.Equal((began, true), (Row.Index, Row.Divergence?.Outvoted));
    }

    [Fact]
    public async Task Replica_that_has_missed_a_range_should_not_count_as_agreeing_and_get_another_pass()
    {
        Fill();
        await SettleAsync(1, 2);
        await RoundAsync(1, RetryPause);

        await SettleAsync(1, 2, 3);
        Assert.StartsWith("2 of 3 replicas agree at", _progress, StringComparison.Ordinal);

        await RoundAsync(1, RetryPause);
        await SettleAsync(1, 2, 3);
        Assert.Equal(2, _begun.DistinctBy(row => row.Range.PassIndex).Count());
        Assert.StartsWith("3 of 3 replicas agree at", _progress, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Pass_should_repeat_a_lost_range_once_and_go_on_under_another_leader()
    {
        Fill();
        await RoundAsync(1);
        foreach (bool isRepeated in new[] { true, false })
        {
            CatchUp();
            _machines[2].Pinned!.Dispose();
            await SettleAsync(2, 1, 3);
            await RoundAsync(2, RetryPause);
            Assert.Equal((isRepeated, isRepeated), (Row.Range.IsRepeated, Row.Range.From.IsEmpty));
        }

        await SettleAsync(3, 1, 2);
        Assert.Single(_begun.DistinctBy(row => row.Range.PassIndex));
        Assert.All(Row.Replicas, one => Assert.Equal((32, 0), (one.Hash.Length, one.End.Length)));
    }

    [Fact]
    public async Task Pass_should_go_on_without_an_offline_replica_but_not_without_a_majority()
    {
        Fill();
        await SettleAsync(1);
        await RoundAsync(1, RetryPause);
        await SettleAsync(1, 2);
        Assert.Single(_begun);

        await RoundAsync(1, TimeSpan.Zero);
        Assert.Single(_begun);
        await RoundAsync(1, RetryPause);
        Assert.False(Row.Range.From.IsEmpty);
    }

    [Fact]
    public async Task Next_pass_should_begin_a_day_after_the_first_range_or_follow_a_request()
    {
        Fill();
        await RoundAsync(1);
        _time.Advance(TimeSpan.FromHours(23));
        await SettleAsync(1, 2, 3);
        await RoundAsync(1, TimeSpan.FromHours(1));
        Assert.Equal(Row.Index, Row.Range.PassIndex);
        Assert.Equal(2, _begun.DistinctBy(row => row.Range.PassIndex).Count());

        foreach (uint node in new uint[] { 1, 2, 3 })
            await RoundAsync(node);
        _requestedAt = _bench.Index;
        await SettleAsync(1, 2, 3);
        Assert.Equal(3, _begun.DistinctBy(row => row.Range.PassIndex).Count());
    }

    // The third replica stores another ETag for one object, and the first may do so for a second.
    private void Fill(uint level = Feature.StateRanges, int differs = -1, int differsInFirst = -1)
    {
        Array.ForEach(_machines, machine => machine.Open(""));
        _bench.RaiseTo(level);
        _bucket = _bench.Bucket();
        for (int i = 0; i < Objects; i++)
        {
            CatchUp();
            _bench.Put(_bucket, $"k{i:00}");
            if (i != differs && i != differsInFirst)
                continue;
            var wrong = Command.Parser.ParseFrom(_bench.Log[^1].Data.Span);
            wrong.PutVersion.Version.Etag = "x";
            _machines[i == differs ? 2 : 0].Apply([new CommittedEntry(new(_bench.Index, 1), true, wrong.ToByteArray())]);
        }

        _requestedAt = _bench.Index;
    }

    private void CatchUp() => Array.ForEach(_machines, machine => machine.Apply(
    [
        .. _bench.Log.Skip((int)machine.Applied.Index)
            .Select(entry => new CommittedEntry(new(entry.Index, entry.Term), true, entry.Data)),
    ]));

    // Runs these nodes until they propose nothing more. The first one leads.
    private async Task SettleAsync(params uint[] nodes)
    {
        for (ulong before = 0; before != _bench.Index;)
        {
            before = _bench.Index;
            Assert.InRange(before, 0ul, 1000ul);
            foreach (uint node in nodes)
                await RoundAsync(node, leads: node == nodes[0]);
        }
    }

    // Each round has a new comparer, as after a restart.
    private async Task RoundAsync(uint node, TimeSpan after = default, bool leads = true)
    {
        CatchUp();
        var metadata = new ScriptedMetadata { OnCommand = (command, _) => Task.FromResult(_bench.Must(command)) };
        using var stores = new MemoryStores();
        var parts = new MaintenanceParts(metadata, null!, stores, null!, null!, null!, _time)
        {
            Pace = null!,
            Progress = null!,
            Away = null!,
        };
        var status = new RaftStatus
        {
            Phase = RaftPhase.Running,
            Readable = true,
            Id = Members[node - 1],
            Role = leads ? RaftRole.Leader : RaftRole.Follower,
            Applied = _bench.Index,
            Members = new Membership(Members, []),
        };
        var group = new MetadataReplicaSpecs.FixedGroup(0) { Status = status };
        var comparer = new ReplicaComparer(group, _machines[node - 1], parts, NullLogger.Instance)
        {
            RequestedAt = () => _requestedAt,
            RangeBytes = _rangeBytes,
        };
        _time.Advance(after);
        var round = new JobRound(CancellationToken.None);
        await comparer.Job.Round(round);
        _progress = round.Progress?.Text;
        if (metadata.Commands is [{ CompareReplicas.Begin.Count: > 0 }])
            _begun.Add(Row);
    }
}
