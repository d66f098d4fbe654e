using Predastore.Actors.Metadata.Replica;
using Predastore.Actors.Raft;
using Predastore.Shards.Disk;
using Predastore.Testing.Disk;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>A snapshot that consists of the files of RocksDB.</summary>
public sealed class TableSnapshotSpecs : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly MetadataMachine _leader, _follower;
    private readonly CommittedEntry[] _log;

    public TableSnapshotSpecs()
    {
        using var bench = new Bench();
        RandomLog.Run(bench, new Random(1), 60);
        _log = [.. bench.Log.Select(entry => new CommittedEntry(new LogPosition(entry.Index, entry.Term), true, entry.Data))];
        (_leader, _follower) = (Open("leader"), Open("follower"));
        _leader.Apply(_log.AsSpan(..20));
        _leader.Flush();
        _leader.Apply(_log.AsSpan(20..40));
    }

    public void Dispose()
    {
        _leader.Dispose();
        _follower.Dispose();
        _folder.Dispose();
    }

    [Theory]
    [InlineData(7)]
    [InlineData(1 << 20)]
    public void Tables_should_hold_the_state_of_their_moment_while_the_leader_goes_on(int step)
    {
        byte[] rows = Snapshots.Read(_leader);
        ISnapshotSource tables = _leader.TakeTables()!;
        _leader.Apply(_log.AsSpan(40..));
        _leader.Flush();

        _follower.Install(Snapshots.Receive(_follower, tables.Position, Snapshots.Read(tables), step, tables: true));

        Assert.Equal(rows, Snapshots.Read(_follower));
        _follower.Apply(_log.AsSpan(40..));
        Assert.Equal(Snapshots.Read(_leader), Snapshots.Read(_follower));
        Assert.Equal(["state-0"], Directories("leader"));
    }

    [Fact]
    public void Damaged_short_or_long_stream_should_be_refused_and_leave_nothing()
    {
        byte[] bytes = Snapshots.Read(_leader.TakeTables()!);
        var random = new Random(1);
        IEnumerable<byte[]> flipped = Enumerable.Range(0, 20).Select(at => at < 10 ? at * 8 : random.Next(bytes.Length))
            .Select(at => (byte[])[.. bytes[..at], (byte)(bytes[at] ^ 0x40), .. bytes[(at + 1)..]]);

        foreach (byte[] bad in (byte[][])[.. flipped, [], bytes[..50], bytes[..^1], [.. bytes, 0]])
            Assert.Throws<InvalidDataException>(() => Snapshots.Receive(_follower, _leader.Applied, bad, 1000, tables: true));
        Assert.Throws<InvalidDataException>(() => Snapshots.Receive(_follower, new(39, 1), bytes, 1000, tables: true));

        Assert.Equal(["state-0"], Directories("follower"));
    }

    [Theory]
    [InlineData("../000001.sst")]
    [InlineData("/tmp/000001.sst")]
    [InlineData("OPTIONS-000007")]
    [InlineData("000001.sst\n")]
    public void File_that_is_no_part_of_a_database_should_be_refused(string name)
        => Assert.Throws<InvalidDataException>(() => TableFormat.ReadFileHeader(TableFormat.FileHeader(name, 1), bytesLeft: 1));

    [Fact]
    public void Table_that_is_damaged_on_the_leader_should_not_spread()
    {
        var damaged = new TaskCompletionSource();
        _leader.Damaged += _ => damaged.TrySetResult();
        ISnapshotSource tables = _leader.TakeTables()!;
        string table = Directory.GetFiles(Path.Combine(_folder.Path, "leader", "state-0"), "*.sst").Order().First();
        byte[] content = File.ReadAllBytes(table);
        content[10] ^= 1;
        File.WriteAllBytes(table, content);

        Assert.Throws<KvException>(() => Snapshots.Read(tables));

        Assert.True(damaged.Task.IsCompleted);
    }

    [Fact]
    public void Snapshot_that_would_take_the_last_free_bytes_should_be_refused()
    {
        var disk = new SmallDisk { FreeBytes = 1 << 20 };
        using MetadataMachine small = Open("small", disk);
        ISnapshotSource tables = _leader.TakeTables()!;
        byte[] bytes = Snapshots.Read(tables);

        IOException refusal = Assert.Throws<DiskFullException>(
            () => Snapshots.Receive(small, tables.Position, bytes, bytes.Length, tables: true));

        Assert.Contains("has room for only 0 MiB", refusal.Message);
        Assert.InRange(bytes.Length, 1, disk.FreeBytes);
        disk.FreeBytes = 8 << 20;
        small.Install(Snapshots.Receive(small, tables.Position, bytes, bytes.Length, tables: true));
        Assert.Equal(tables.Position, small.Applied);
    }

    [Fact]
    public void Start_should_delete_the_checkpoint_that_a_crash_has_left()
    {
        using ISnapshotSource tables = _leader.TakeTables()!;
        Assert.Equal(2, Directories("leader").Length);

        _leader.Open("");

        Assert.Equal(["state-0"], Directories("leader"));
    }

    [Fact]
    public void Headers_should_keep_their_bytes() => Assert.Equal(
        "50445441424C450100000000000000020000000000000001000000000000000300000004B0CFD44D"
            + "43555252454E54000000000000000000000000000000000000000000000000000000000000000005",
        Convert.ToHexString([.. TableFormat.Header(new LogPosition(2, 1), 3, 4), .. TableFormat.FileHeader("CURRENT", 5)]));

    private string[] Directories(string replica)
        => [.. Directory.GetDirectories(Path.Combine(_folder.Path, replica)).Select(path => Path.GetFileName(path))];

    private MetadataMachine Open(string name, IDisk? disk = null)
    {
        var machine = new MetadataMachine(Path.Combine(_folder.Path, name), disk ?? new FileDisk(), new RocksKvFactory());
        machine.Open("");
        return machine;
    }

    private sealed class SmallDisk() : DiskWrapper(new FileDisk())
    {
        public long FreeBytes { get; set; }

        public override DiskSpace Space(string path) => new(1 << 30, FreeBytes);
    }
}
