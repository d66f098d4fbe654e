using System.Buffers.Binary;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Replica;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Raft;
using Predastore.Actors.Tests.Golden;
using Predastore.Shards.Disk;
using Predastore.Testing.Disk;

namespace Predastore.Actors.Tests.Metadata;

public sealed class FeatureLevelSpecs : BenchSpecs
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Replicas_of_both_programs_should_have_the_same_rows_until_the_level_is_raised(int seed)
    {
        _bench.Execute(Init(min: 1, max: 2));
        RandomLog.Run(_bench, new Random(seed), 150);
        using var old = new MetadataStore(Open(_bench.Factory, "/old"), levelMax: 1);
        old.Apply(_bench.Log);
        Assert.Equal(GoldenLog.HashOf(_bench.Store), GoldenLog.HashOf(old));

        // The old program stops in front of the entry, and keeps what it has.
        ulong before = _bench.Index;
        Assert.Equal(ResultCode.ResultOk, Raise(_bench, 2).Code);
        UnknownCommandException halt = Assert.Throws<UnknownCommandException>(() => old.Apply(_bench.Log));
        Assert.Contains("install version 9.9.9 or a newer one on this node", halt.Message, StringComparison.Ordinal);
        Assert.Equal(before, old.AppliedIndex);
    }

    [Fact]
    public void Level_should_rise_step_by_step_and_answer_a_repeat()
    {
        Assert.Equal(ResultCode.ResultConflict, Raise(_bench, 1 + FeatureLevels.Max, carried: 2).Code);
        Assert.Equal(1u, Row(_bench).FeatureLevel);
        for (uint level = 2; level <= FeatureLevels.Max; level++)
        {
            Assert.Equal(level, Raise(_bench, level).Cluster.FeatureLevel);
            Assert.Equal(level, Raise(_bench, level).Cluster.FeatureLevel);
        }

        Assert.Equal(ResultCode.ResultConflict, Raise(_bench, 1).Code);
        Assert.Equal(FeatureLevels.Max, Row(_bench).FeatureLevel);
    }

    [Fact]
    public void Raised_level_should_be_replayed_to_the_same_rows_and_close_the_database_to_the_old_program()
    {
        RandomLog.Run(_bench, new Random(5), 60);
        Raise(_bench, 2);
        RandomLog.Run(_bench, new Random(6), 60);
        foreach (int batch in new[] { 1, 7, _bench.Log.Count })
        {
            string folder = $"/replay{batch}";
            using (var replay = new MetadataStore(Open(_bench.Factory, folder)))
            {
                for (int at = 0; at < _bench.Log.Count; at += batch)
                    replay.Apply(_bench.Log.GetRange(at, Math.Min(batch, _bench.Log.Count - at)));
                Assert.Equal(GoldenLog.HashOf(_bench.Store), GoldenLog.HashOf(replay));
                replay.Flush();
            }

            InvalidDataException refused = Assert.Throws<InvalidDataException>(() => new MetadataStore(Open(_bench.Factory, folder), levelMax: 1));
            Assert.Contains("install the version that the other nodes run", refused.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Snapshot_should_have_the_schema_of_the_cluster()
    {
        RandomLog.Run(_bench, new Random(7), 50);
        Assert.Equal(1u, Carry(_bench));
        Raise(_bench, 2);
        Assert.Equal(2u, Carry(_bench));
    }

    [Fact]
    public void Program_without_the_level_should_be_refused_once_the_level_is_in_force()
    {
        Command[] old = [Init(0, 0), Storage(0), Session(0)], later = [Init(3, 4), Storage(4, min: 3), Session(4, min: 3)];
        foreach (Command command in old.Concat(later))
            Assert.Equal(ResultCode.ResultOk, _bench.Execute(command).Code);
        Raise(_bench, 2);
        foreach (Command command in old)
        {
            CommandResult refused = _bench.Execute(command);
            Assert.Equal(ResultCode.ResultRefused, refused.Code);
            Assert.Equal(
                "the program of this node serves feature level 1 only, and the cluster has feature level 2: "
                + "install version 9.9.9 or a newer one on this node",
                refused.Message);
        }

        foreach (Command command in later)
        {
            string refusal = _bench.Execute(command).Message;
            Assert.Contains("serves feature levels 3 to 4", refusal, StringComparison.Ordinal);
            Assert.Contains("bring the cluster to feature level 3 first", refusal, StringComparison.Ordinal);
        }
        foreach (Command command in new[] { Init(1, 2), Storage(2), Session(2) })
            Assert.Equal(ResultCode.ResultOk, _bench.Execute(command).Code);
    }

    [Fact]
    public void Command_above_the_level_in_force_should_change_nothing()
    {
        var create = new Command { FeatureLevel = 2, CreateBucket = new CreateBucket { Name = "tagged", Tags = { new Pair { Name = "a", Value = "b" } } } };
        Assert.Equal(ResultCode.ResultUnsupported, _bench.Execute(create).Code);
        Raise(_bench, 2);
        Assert.Equal(ResultCode.ResultOk, _bench.Execute(create).Code);
    }

    private static CommandResult Raise(Bench bench, uint level, uint? carried = null) => bench.Execute(new Command
    {
        FeatureLevel = carried ?? level, RaiseLevel = new RaiseLevel { Level = level, Version = "9.9.9" },
    });

    private static ClusterRow Row(Bench bench) => bench.Ask(new Query { GetCluster = new GetCluster() }).Cluster;

    private static Command Init(uint min, uint max)
    {
        Command command = Bench.Init();
        (command.InitCluster.LevelMin, command.InitCluster.LevelMax) = (min, max);
        return command;
    }

    private static Command Storage(uint max, uint min = 0)
    {
        Command command = Bench.Register(1, "disk 1", empty: false);
        (command.RegisterStorage.LevelMin, command.RegisterStorage.LevelMax) = (min, max);
        return command;
    }

    private static Command Session(uint max, uint min = 0) => new()
    {
        OpenSession = new OpenSession { Node = 2, Nonce = Bench.Bytes($"{min} {max}"), LevelMin = min, LevelMax = max },
    };

    // Sends the rows of the bench as a snapshot; returns the schema in its header.
    private static uint Carry(Bench bench)
    {
        var disk = new MemoryDisk();
        using var from = new MetadataMachine("/from", disk, new MemoryKvFactory());
        using var to = new MetadataMachine("/to", disk, new MemoryKvFactory());
        from.Open("");
        to.Open("");
        from.Apply([.. bench.Log.Select(e => new CommittedEntry(new LogPosition(e.Index, e.Term), true, e.Data))]);
        byte[] bytes = Snapshots.Read(from);
        to.Install(Snapshots.Receive(to, from.Applied, bytes, 777));
        Assert.Equal(bytes, Snapshots.Read(to));
        Assert.Equal(Row(bench).FeatureLevel, to.ClusterFeatureLevel);
        return BinaryPrimitives.ReadUInt32BigEndian(bytes.AsSpan(8));
    }

    private static IOrderedKv Open(MemoryKvFactory factory, string folder) => factory.Open(folder, new OrderedKvOptions(WriteAheadLog: false));
}
