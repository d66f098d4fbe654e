using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Replica;
using Predastore.Actors.Raft;
using Predastore.Actors.Tests.Golden;
using Predastore.Testing.Disk;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>The comparison of the replicas' hashes.</summary>
public sealed class ReplicaComparisonSpecs : BenchSpecs
{
    private ulong _index;

    public ReplicaComparisonSpecs()
    {
        for (uint level = 2; level <= Feature.ReplicaHashes; level++)
            Assert.Equal(ResultCode.ResultOk, _bench.Propose(new() { RaiseLevel = new RaiseLevel { Level = level } }).Code);
    }

    private SafetyHolds Holds => _bench.Ask(new Query { GetCluster = new GetCluster() }).Holds;

    // A word is a comparison, with a character for each node: its hash, "." if it is offline, "?" if it has lost the state,
    // and "_" if it is no member.
    [Theory]
    [InlineData("aaa", "", false)]
    [InlineData("aa. a?? ?.b", "", false)]
    [InlineData("baa", "1", true)]
    [InlineData("aabac", "35", true)]
    [InlineData("ab.", "12", false)]
    [InlineData("abc", "123", false)]
    [InlineData("ab. cdd", "1", true)]
    [InlineData("aab cc. dd? ..e", "3", true)]
    [InlineData("aab c.d", "3", true)]
    [InlineData("baa ccd eef", "12", true)]
    [InlineData("baa ccd _eff", "2", true)]
    [InlineData("aab ccc", "", false)]
    [InlineData("aab cc_.", "", false)]
    [InlineData("aab c._.", "3", true)]
    [InlineData("ab c_", "", false)]
    [InlineData("aab ___c", "", false)]
    public void Verdict_should_name_the_suspects_until_they_agree_or_have_left(string comparisons, string nodes, bool outvoted)
    {
        Array.ForEach(comparisons.Split(' '), Compare);

        Assert.Equal((nodes, outvoted), (string.Concat(Holds.Divergence?.Nodes ?? []), Holds.Divergence?.Outvoted ?? false));
        Assert.Equal((nodes.Length > 0, false), (Holds.PausesDeletions, Holds.PausesJobs));
    }

    [Theory]
    [InlineData("aaa", false)]
    [InlineData("aab", true)]
    public void Comparison_should_count_as_a_change_only_with_a_new_verdict(string hashes, bool isChange)
    {
        ulong before = _bench.Store.News.Changes;
        Compare(hashes);
        Assert.Equal(isChange, _bench.Store.News.Changes != before);
    }

    /// <summary>With GOLDEN_LOGS=FOLDER it writes a golden log.</summary>
    [Fact]
    public void Late_repeated_and_foreign_reports_should_be_refused()
    {
        Compare("ba.");
        ulong earlier = _index;
        Compare("aa.");

        Assert.All(
            [Report(earlier, 3, 'x'), Report(_index, 2, 'x'), Report(_index, 4, 'x')],
            code => Assert.Equal(ResultCode.ResultConflict, code));
        Assert.Null(Holds.Divergence);
        Assert.Equal((ResultCode.ResultOk, true), (Report(_index, 3, 'x'), Holds.PausesDeletions));
        _bench.WriteGoldenLog("replica-hashes");
    }

    /// <summary>With GOLDEN_LOGS=FOLDER it writes a golden log.</summary>
    [Fact]
    public void Report_of_an_earlier_replica_of_the_node_should_be_refused()
    {
        var replica = new ReplicaHash { Node = 1, Incarnation = 2 };
        ulong index = _bench.Propose(
            new() { CompareReplicas = new() { Begin = { replica, new ReplicaHash { Node = 2 } } } }).Index;

        Assert.Equal(ResultCode.ResultConflict, Report(index, 1, 'x'));
        replica.Hash = Bench.Bytes("hash");
        _bench.Must(new() { CompareReplicas = new() { Index = index, Report = replica } });
        _bench.WriteGoldenLog("replaced-replica");
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(1000, 300)]
    public void Hash_should_be_of_the_state_at_the_beginning_whatever_the_batches_and_steps(int batch, int stepBytes)
    {
        BucketRow bucket = _bench.Bucket();
        Compare("...");
        byte[] expected = GoldenLog.HashOf(_bench.Store);
        _bench.Put(bucket, "later");
        using MetadataMachine machine = Replay(batch);

        Assert.InRange(Enumerable.Range(0, 1000).Count(_ => machine.Pinned!.Step(stepBytes)), 1, 999);
        Assert.Equal(expected, machine.Pinned!.Hash);
        Assert.Equal((_index, _bench.Index), (machine.Pinned.Index, machine.Applied.Index));
    }

    [Fact]
    public void Reopened_state_should_end_its_hash_without_a_result()
    {
        Compare("...");
        using MetadataMachine machine = Replay(1000);
        Assert.True(machine.Pinned!.Step(1));

        machine.Open("");
        Assert.False(machine.Pinned.Step(int.MaxValue));
        Assert.Empty(machine.Pinned.Hash);
    }

    private MetadataMachine Replay(int batch)
    {
        var machine = new MetadataMachine("/replica", new MemoryDisk(), new MemoryKvFactory());
        machine.Open("");
        foreach (MetadataEntry[] entries in _bench.Log.Chunk(batch))
            machine.Apply([.. entries.Select(entry => new CommittedEntry(new(entry.Index, entry.Term), true, entry.Data))]);
        return machine;
    }

    private void Compare(string hashes)
    {
        var begin = new CompareReplicas { Index = _index };
        begin.Begin.Add(from one in hashes.Index() where one.Item != '_' select new ReplicaHash { Node = (uint)one.Index + 1 });
        _index = _bench.Propose(new() { CompareReplicas = begin }).Index;
        foreach ((int at, char hash) in hashes.Index().Where(one => one.Item is not ('_' or '.')))
            Assert.Equal(ResultCode.ResultOk, Report(_index, (uint)at + 1, hash));
    }

    private ResultCode Report(ulong index, uint node, char hash)
    {
        var report = new ReplicaHash { Node = node, Hash = hash == '?' ? ByteString.Empty : ByteString.CopyFrom((byte)hash) };
        return _bench.Propose(new() { CompareReplicas = new CompareReplicas { Index = index, Report = report } }).Code;
    }
}
