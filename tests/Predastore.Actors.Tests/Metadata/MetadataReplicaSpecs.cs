using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Replica;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;
using Predastore.Shards.Disk;
using Predastore.Testing.Disk;

namespace Predastore.Actors.Tests.Metadata;

public sealed class MetadataReplicaSpecs : IDisposable
{
    private readonly MetadataMachine _machine = new("/state", new MemoryDisk(), new MemoryKvFactory());

    public MetadataReplicaSpecs() => _machine.Open("");

    public void Dispose() => _machine.Dispose();

    [Fact]
    public async Task Query_should_not_be_answered_from_rows_before_its_read_index()
    {
        // The replica was restarted between the read index and the answer: its database lost what was not flushed.
        var replica = new MetadataReplica(new FixedGroup(readIndex: 5), _machine);
        StoreException error = await Assert.ThrowsAsync<StoreException>(() => replica.QueryAsync(
            new Query { GetCluster = new GetCluster() }, TimeSpan.FromSeconds(5), CancellationToken.None));
        Assert.Equal(StoreFailure.Unavailable, error.Failure);
    }

    [Fact]
    public async Task Query_that_needs_the_disk_should_get_the_same_answer_and_blame_no_disk()
    {
        using var folder = new TemporaryFolder();
        using var machine = new MetadataMachine(folder.Path, new FileDisk(), new RocksKvFactory());
        using var bench = new Bench();
        BucketRow bucket = bench.Bucket();
        for (int key = 0; key < 500; key++)
            bench.Put(bucket, $"key {key}");
        machine.Open("");
        machine.Apply([.. bench.Log.Select(entry => new CommittedEntry(new LogPosition(entry.Index, 1), true, entry.Data))]);
        machine.Flush();
        machine.Open("");
        machine.Damaged += Assert.Fail;
        var query = new Query { ListVersions = new ListVersions { Bucket = "b", AllVersions = true, Limit = 1000 } };
        Assert.Null(CachedLookup.Try(() => machine.Answer(query, bench.Index)));

        QueryResult answer = await new MetadataReplica(new FixedGroup(bench.Index), machine)
            .QueryAsync(query, TimeSpan.FromSeconds(5), CancellationToken.None);

        Assert.NotEmpty(answer.Entries);
        Assert.Equal(bench.Ask(query).Entries, answer.Entries);
        Assert.Equal(answer.Entries, CachedLookup.Try(() => machine.Answer(query, bench.Index))?.Entries);
    }

    [Fact]
    public async Task Command_should_not_be_refused_by_a_replica_that_has_not_applied_the_first_one()
    {
        var replica = new MetadataReplica(new FixedGroup(readIndex: 5), _machine);
        StoreException error = await Assert.ThrowsAsync<StoreException>(() => replica.ProposeAsync(
            new Command { FeatureLevel = 1, RegisterStorage = new RegisterStorage() }, TimeSpan.FromSeconds(5), CancellationToken.None));
        Assert.Equal(StoreFailure.Unavailable, error.Failure);
    }

    [Fact]
    public async Task Command_above_the_level_of_the_cluster_should_be_refused()
    {
        var replica = new MetadataReplica(new FixedGroup(readIndex: 0), _machine);
        CommandResult result = await replica.ProposeAsync(
            new Command { FeatureLevel = 1, RegisterStorage = new RegisterStorage() }, TimeSpan.FromSeconds(5), CancellationToken.None);
        Assert.Equal(ResultCode.ResultUnsupported, result.Code);
        Assert.Contains("feature level 1, the cluster has 0", result.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, 2, true)]
    [InlineData(2, 2, true)]
    [InlineData(1, 3, false)]
    [InlineData(2, 3, true)]
    [InlineData(FeatureLevels.Max, FeatureLevels.Max + 1, false)]
    public async Task Level_should_be_raised_by_one_step_that_this_program_knows(uint inForce, uint level, bool proposed)
    {
        IEnumerable<Command> raises = Enumerable.Range(2, (int)inForce - 1)
            .Select(next => new Command { FeatureLevel = (uint)next, RaiseLevel = new RaiseLevel { Level = (uint)next } });
        _machine.Apply([.. raises.Prepend(Bench.Init())
            .Select((command, i) => new CommittedEntry(new LogPosition((ulong)i + 1, 1), true, command.ToByteArray()))]);
        var replica = new MetadataReplica(new FixedGroup(readIndex: 0), _machine);
        Task<CommandResult> asked = replica.ProposeAsync(
            new Command { FeatureLevel = level, RaiseLevel = new RaiseLevel { Level = level } }, TimeSpan.FromSeconds(5), CancellationToken.None);
        if (proposed)
            await Assert.ThrowsAsync<NotSupportedException>(() => asked);
        else
            Assert.Equal(ResultCode.ResultUnsupported, (await asked).Code);
    }

    [Fact]
    public async Task Command_that_this_program_does_not_know_should_be_refused_and_not_proposed()
    {
        var replica = new MetadataReplica(new FixedGroup(readIndex: 0), _machine);
        CommandResult result = await replica.ProposeAsync(new Command(), TimeSpan.FromSeconds(5), CancellationToken.None);
        Assert.Equal(ResultCode.ResultUnsupported, result.Code);
    }

    [Fact]
    public void Snapshot_whose_folder_is_gone_should_not_be_installed_as_an_empty_state()
    {
        Assert.ThrowsAny<IOException>(() => _machine.Install("state-9"));
    }

    internal sealed class FixedGroup(ulong readIndex) : IRaftGroup
    {
        public RaftStatus Status { get; init; } = RaftStatus.Initial with { Phase = RaftPhase.Running, Readable = true };

        public Task<ProposeResult> Propose(ReadOnlyMemory<byte> command, TimeSpan timeout, bool grows) => throw new NotSupportedException();

        public Task<ulong> ReadIndex(TimeSpan timeout) => Task.FromResult(readIndex);

        public Task<ChangeResult> Change(MembershipChange change, TimeSpan timeout) => throw new NotSupportedException();

        public Task<bool> Transfer(uint node, TimeSpan timeout) => throw new NotSupportedException();
    }
}
