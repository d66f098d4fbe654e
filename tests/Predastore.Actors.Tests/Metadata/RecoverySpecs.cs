using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Recovery;
using Predastore.Actors.Metadata.Replica;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Bootstrap;
using Predastore.Shards.Disk;
using Xunit;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>A replica that begins a group anew, from the rows of another one.</summary>
[Trait("Tier", "Full")]
public sealed class RecoverySpecs : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("recovery-").FullName;
    private readonly FileDisk _disk = new();
    private readonly RocksKvFactory _databases = new();

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void New_history_should_give_out_nothing_that_the_lost_one_gave_out(uint level)
    {
        byte[] rows = Rows(level, out ulong session, out LogPosition position);
        string path = Path.Combine(_root, "replica");
        ReplicaIdentity made = ReplicaSeed.Make(_disk, _databases, path, 3, new SnapshotFile(new MemoryStream(rows)), 1234);
        Assert.Equal(made.Id, Assert.Single(made.Initial.Voters));
        Assert.Throws<IOException>(() => ReplicaSeed.Make(_disk, _databases, path, 3, new SnapshotFile(new MemoryStream(rows)), 1234));

        using ReplicaRemains replica = ReplicaRemains.Open(_disk, _databases, path);
        Assert.Equal((made.Id, made.ClusterId), (replica.Id, replica.ClusterId));
        Assert.True(replica.Last.Index > position.Index + uint.MaxValue);
        using MetadataMachine machine = MachineOf(replica);
        QueryResult cluster = machine.Answer(new Query { GetCluster = new GetCluster() });
        Assert.Equal(ResultCode.ResultOk, machine.Answer(new Query { GetBucket = new GetBucket { Name = "b" } }).Code);
        Assert.All(cluster.Sessions, row => Assert.True(row.Closed));
        Assert.Equal(level == 1 ? 0 : 1234, cluster.Cluster.RestoredMs);

        // A writer of the lost history, and a replica of it.
        Assert.Equal(ResultCode.ResultRefused, Apply(machine, new Command { RegisterReplica = new RegisterReplica { Node = 1, Incarnation = 7, Boots = 1000 } }).Code);
        Assert.True(Apply(machine, new Command { OpenSession = new OpenSession { Node = 1, Nonce = Bench.Bytes("new") } }).Session > session + 1000);
        Assert.True(Apply(machine, new Command { CreateBucket = new CreateBucket { Name = "c" } }).Bucket.Id > position.Index + uint.MaxValue);

        // From level 2 on: the disk was replaced after the backup.
        Command replaced = Bench.Register(1, "later disk", empty: false);
        (replaced.RegisterStorage.Boots, replaced.RegisterStorage.LevelMin, replaced.RegisterStorage.LevelMax) = (5, 1, 2);
        Assert.Equal(level == 1 ? ResultCode.ResultRefused : ResultCode.ResultOk, Apply(machine, replaced).Code);
        replaced.RegisterStorage.DiskUuid = Bench.Bytes("another disk");
        Assert.Equal(ResultCode.ResultRefused, Apply(machine, replaced).Code);
    }

    [Fact]
    public void Two_restores_of_one_backup_should_share_no_new_version_id()
    {
        byte[] rows = Rows(3, out _, out _);
        Assert.NotEqual(NewId("first"), NewId("second"));

        string NewId(string name)
        {
            using MetadataMachine machine = Restored(rows, name);
            var put = new PutVersion { Bucket = "b", Version = new VersionRow { Key = "k" } };
            return VersionId.Format(Apply(machine, new Command { TimeMs = 5, PutVersion = put }).Version.Position);
        }
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void Restored_target_should_be_paused_until_it_is_stored_again(uint level)
    {
        using MetadataMachine machine = Restored(Rows(level, out _, out _), "replica");
        Apply(machine, new Command { MoveOutbox = new MoveOutbox { Target = "hook" } });
        Assert.True(State().Outbox.IsPaused);
        Apply(machine, new Command { PutTarget = State().Target });
        Assert.False(State().Outbox.IsPaused);

        OutboxState State() => machine.Answer(new Query { ListOutboxes = new ListOutboxes() }).Outboxes.Single();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Backup_of_any_release_should_come_back_held_and_stay_so_through_the_upgrade(uint level)
    {
        using MetadataMachine machine = Restored(Rows(level, out _, out _), "replica");
        Assert.True(Holds() is { PausesJobs: true, KeepsUnknownShards: true });
        while (++level <= FeatureLevels.Max)
            Apply(machine, new Command { RaiseLevel = new RaiseLevel { Level = level } });
        Apply(machine, SafetyHolds.Release(SafetyHolds.JobsName));
        Assert.True(Holds() is { PausesJobs: false, KeepsUnknownShards: true });

        SafetyHolds Holds() => machine.Answer(new Query { GetCluster = new GetCluster() }).Holds;
    }

    [Fact]
    public void Second_attempt_with_one_backup_should_not_reuse_the_shard_names_of_the_first()
    {
        byte[] rows = Rows(3, out _, out _);
        using MetadataMachine first = Restored(rows, "first"), second = Restored(rows, "second", 61_234);
        var query = new Query { GetCluster = new GetCluster() };
        Assert.True(second.Answer(query).Counters.LastSession > first.Answer(query).Counters.LastSession + 500);
    }

    [Theory]
    [InlineData(31, false)]
    [InlineData(365, true)]
    public void Restore_should_not_accept_a_clock_that_a_start_would_doubt(long days, bool isDoubted)
    {
        using MetadataMachine original = Restored(Rows(3, out _, out _), "original");
        Apply(original, new Command { RaiseLevel = new RaiseLevel { Level = Feature.ClockChecks } });
        Command record = new() { RecordClock = new RecordClock(), TimeMs = Bench.Start };
        Assert.Equal(ResultCode.ResultOk, Apply(original, record).Code);

        long nowMs = Bench.Start + (days * TimeSpan.MillisecondsPerDay);
        using MetadataMachine restored = Restored(Snapshots.Read(original), "restored", nowMs);
        Assert.Equal(isDoubted, restored.Answer(new Query { GetCluster = new GetCluster() }).Counters.IsClockAhead(nowMs));
    }

    [Fact]
    public void Damaged_or_cut_snapshot_should_be_refused()
    {
        byte[] rows = Rows(2, out _, out _);
        Assert.True(new SnapshotFile(new MemoryStream(rows)).Check() > 5);
        for (int at = 0; at < rows.Length; at += 97)
        {
            byte[] damaged = [.. rows];
            damaged[at] ^= 1;
            Assert.Throws<InvalidDataException>(() => new SnapshotFile(new MemoryStream(damaged)).Check());
            Assert.Throws<InvalidDataException>(() => new SnapshotFile(new MemoryStream(rows[..at])).Check());
        }
    }

    [Fact]
    public async Task Entries_that_were_not_applied_should_count()
    {
        string path = Path.Combine(_root, "replica");
        ReplicaSeed.Make(_disk, _databases, path, 1, new SnapshotFile(new MemoryStream(Rows(2, out _, out _))), 0);
        LogPosition last;
        using (ReplicaRemains replica = ReplicaRemains.Open(_disk, _databases, path)) last = replica.Last;
        var entry = new Entry { Index = last.Index + 1, Term = last.Term, Data = Google.Protobuf.ByteString.CopyFrom(
            Google.Protobuf.MessageExtensions.ToByteArray(new Command { TimeMs = 99, CreateBucket = new CreateBucket { Name = "late" } })) };
        using (var journal = new Predastore.Actors.Raft.Journal.JournalStore(_databases, ReplicaFolder.JournalOf(path), _disk))
        {
            var saved = new JournalEvent { Term = last.Term, FirstIndex = entry.Index, Entries = { entry } };
            await journal.WriteAsync("raft", [new(2, 1, "", Google.Protobuf.MessageExtensions.ToByteArray(saved))]);
        }

        using ReplicaRemains after = ReplicaRemains.Open(_disk, _databases, path);
        Assert.Equal((entry.Index, 99), (after.Last.Index, after.NewestMs));
        using ISnapshotSource rows = after.TakeState();
        Assert.Equal(after.Last, rows.Position);
    }

    private MetadataMachine Restored(byte[] rows, string name, long nowMs = 1234)
    {
        string path = Path.Combine(_root, name);
        ReplicaSeed.Make(_disk, _databases, path, 1, new SnapshotFile(new MemoryStream(rows)), nowMs);
        using ReplicaRemains replica = ReplicaRemains.Open(_disk, _databases, path);
        return MachineOf(replica);
    }

    private MetadataMachine MachineOf(ReplicaRemains replica)
    {
        var machine = new MetadataMachine(Path.Combine(_root, Guid.NewGuid().ToString("n")), _disk, _databases);
        machine.Open("");
        using ISnapshotSource source = replica.TakeState();
        using ISnapshotSink sink = machine.ReceiveSnapshot(source.Position);
        byte[] buffer = new byte[100_000];
        for (int count; (count = source.Read(buffer)) > 0;) sink.Write(buffer.AsSpan(0, count));
        machine.Install(sink.Complete());
        return machine;
    }

    private byte[] Rows(uint level, out ulong session, out LogPosition position)
    {
        using var machine = new MetadataMachine(Path.Combine(_root, Guid.NewGuid().ToString("n")), _disk, _databases);
        machine.Open("");
        Apply(machine, Bench.Init());
        for (uint next = 2; next <= level; next++) Apply(machine, new Command { RaiseLevel = new RaiseLevel { Level = next, Origin = next == 3 ? 7u : 0 } });
        if (level > 1) Apply(machine, new Command { PutTarget = new TargetRow { Name = "hook" } });
        Apply(machine, new Command { RegisterReplica = new RegisterReplica { Node = 1, Incarnation = 7, Boots = 3 } });
        Command disk = Bench.Register(1, "disk 1", empty: true);
        (disk.RegisterStorage.LevelMin, disk.RegisterStorage.LevelMax) = (1, 3);
        Apply(machine, disk);
        session = Apply(machine, new Command { OpenSession = new OpenSession { Node = 1, Nonce = Bench.Bytes("nonce"), LevelMin = 1, LevelMax = 2 } }).Session;
        Apply(machine, new Command { CreateBucket = new CreateBucket { Name = "b" } });
        position = machine.Applied;
        return Snapshots.Read(machine);
    }

    private static CommandResult Apply(MetadataMachine machine, Command command)
    {
        if (command.OpenSession is { } open) (open.LevelMin, open.LevelMax) = (1, 3);
        command.FeatureLevel = CommandLevel.Of(command);
        var at = new LogPosition(machine.Applied.Index + 1, Math.Max(1, machine.Applied.Term));
        return CommandResult.Parser.ParseFrom(machine.Apply([new CommittedEntry(at, true, Google.Protobuf.MessageExtensions.ToByteArray(command))])[0].Span);
    }
}
