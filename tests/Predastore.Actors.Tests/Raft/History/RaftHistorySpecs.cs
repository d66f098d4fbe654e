using Akka.Configuration;
using Akka.Event;
using Google.Protobuf;
using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.MetadataCopies;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Raft.History;
using Predastore.Shards.Disk;
using Predastore.Testing.Disk;
using Xunit;

namespace Predastore.Actors.Tests.Raft.History;

/// <summary>The files that keep what the journal has dropped.</summary>
public sealed class RaftHistorySpecs
{
    private const string Folder = "/replica";
    private const string GoldenName = "00000000000000000006-00000000000000000008-946684800.1";
    private const string Golden = "EA0B51680000003A00000000000000081210000000000000000000000000000000001A040801100130063801"
        + "420D080710022207656E7472792037420D080810022207656E7472792038";

    private readonly MemoryDisk _disk = new();
    private readonly FakeTimeProvider _time = new();

    public RaftHistorySpecs() => _disk.CreateDurableDirectory(Folder);

    private long Bytes => _disk.Files().Sum(file => file.Length);

    [Fact]
    public void History_should_give_every_entry_with_the_term_before_it_after_a_power_cut()
    {
        RaftHistory history = Open();
        Append(history, 0, 30);
        Append(history, 20, 50);
        Append(history, 35, 50);
        _disk.Crash(new Random(1));

        history = Open();
        for (ulong after = 0; after < 50; after++)
            AssertRight(after, history.Read(after, 50)!);
        Assert.Null(history.Read(50, 50));
        Assert.Null(history.Read(10, last: 51));
    }

    [Fact]
    public void File_should_keep_its_name_and_bytes()
    {
        Append(Open(), 6, 8);

        Assert.Equal(Golden, Convert.ToHexString(_disk.ReadFile($"{Folder}/history/{GoldenName}", 1000)));
    }

    [Fact]
    public void Gap_should_delete_what_lies_before_it()
    {
        RaftHistory history = Open();
        Append(history, 0, 10);
        Append(history, 11, 20);

        Assert.Null(history.Read(5, 20));
        AssertRight(11, history.Read(11, 20)!);
        Assert.Single(_disk.Files());
    }

    [Fact]
    public void Start_should_keep_only_the_files_after_a_lost_one()
    {
        Fill(Open(), 5);
        _disk.DeleteFile(_disk.Files().Select(file => file.Path).Order(StringComparer.Ordinal).ElementAt(2));
        _disk.ReplaceFile($"{Folder}/history/new", [1]);

        RaftHistory history = Open();
        Assert.Null(history.Read(15, 50));
        AssertRight(30, history.Read(30, 50)!);
        Assert.Equal(2, _disk.Files().Count);
    }

    [Fact]
    public void Flipped_bit_should_give_right_entries_or_none()
    {
        Append(Open(), 0, 10);
        (string path, long length) = _disk.Files().Single();
        int refused = 0;
        for (long bit = 0; bit < length * 8; bit++)
        {
            _disk.FlipBit(path, bit);
            if (Open().Read(7, 10) is { } found)
                AssertRight(7, found);
            else
                refused++;
            _disk.FlipBit(path, bit);
        }

        Assert.InRange(refused, length, length * 7);
    }

    [Fact]
    public void Files_of_another_replica_should_be_refused_and_deleted()
    {
        Fill(Open(incarnation: 2), 2);
        RaftHistory history = Open();

        Assert.Null(history.Read(15, 20));
        history.Trim(ulong.MaxValue);
        Assert.Empty(_disk.Files());
    }

    [Fact]
    public void History_should_stay_below_its_bytes()
    {
        RaftHistory history = Open(bytesMax: 2_000);
        Fill(history, 20);

        Assert.InRange(Bytes, 1_000, 2_200);
        Assert.Null(history.Read(100, 200));
        AssertRight(190, history.Read(190, 200)!);
    }

    [Fact]
    public void Entries_that_a_snapshot_needs_should_stay_beyond_the_limit()
    {
        RaftHistory history = Open(bytesMax: 2_000);
        for (int file = 0; file < 20; file++)
            Append(history, file * 10, (file + 1) * 10, needed: 25);

        Assert.Null(history.Read(15, 200));
        AssertRight(25, history.Read(25, 200)!);
        history.Trim(ulong.MaxValue);
        Assert.InRange(Bytes, 1_000, 2_200);
    }

    [Fact]
    public void Metadata_copy_should_get_its_entries_for_as_long_as_it_asks()
    {
        RaftHistory history = Open(bytesMax: 2_000);
        Fill(history, 2);
        TailRequest End(ulong index) => new() { Index = index, Term = EntryAt(index).Term };
        TailReply After(TailRequest end, ulong journalStart = 200) => HistoryTail.Read(history, end, journalStart, isBusy: true);
        Assert.Equal(TailState.Unavailable, After(End(20), journalStart: 20).State);
        Fill(history, 20);

        Assert.Equal(Enumerable.Range(21, 180).Select(at => EntryAt((ulong)at)), After(End(20)).Entries);
        Assert.Equal(TailState.Gap, After(new TailRequest { Index = 20, Term = 99 }).State);
        Assert.Equal(TailState.Gap, After(new TailRequest(End(30)) { Checksum = 1 }).State);
        _time.Advance(TimeSpan.FromMinutes(11));
        history.Trim(ulong.MaxValue);
        Assert.Equal(TailState.Gap, After(End(20)).State);
    }

    [Fact]
    public void Copy_should_wait_for_the_next_cut_only_while_the_store_is_busy()
    {
        RaftHistory history = Open();
        Fill(history, 3);
        var recent = new RecentLog(bytesMax: 1_000) { Time = _time };
        var end = new TailRequest { Index = 35, Term = EntryAt(35).Term };
        TailState State() => HistoryTail.Read(history, end, journalStart: 30, recent.IsOverflowing).State;

        // After a restart, the buffer begins in the middle of the journal.
        recent.Add([EntryAt(40)], isChange: true);
        Assert.Equal(TailState.Gap, State());

        recent.Add([.. Enumerable.Range(41, 20).Select(index => EntryAt((ulong)index))], isChange: true);
        Assert.Equal(TailState.Unavailable, State());

        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(TailState.Gap, State());
    }

    [Fact]
    public void Only_a_copy_that_can_be_continued_should_hold_the_history()
    {
        RaftHistory history = Open(bytesMax: 2_000);
        Fill(history, 20);

        Assert.Equal(TailState.Gap, HistoryTail.Read(history, new TailRequest(), journalStart: 200, isBusy: true).State);
        Fill(history, 40);
        Assert.InRange(Bytes, 1_000, 2_200);

        var end = new TailRequest { Index = 390, Term = EntryAt(390).Term };
        Assert.Equal(TailState.More, HistoryTail.Read(history, end, journalStart: 400, isBusy: true).State);
        Fill(history, 60);
        AssertRight(390, history.Read(390, 600)!);
    }

    [Fact]
    public void History_should_make_way_when_others_fill_the_disk()
    {
        _disk.CapacityBytes = 1 << 20;
        RaftHistory history = Open();
        Fill(history, 3);
        Assert.True(history.Takes);
        _disk.ReplaceFile("/other", new byte[820_000]);

        history.Trim(needed: 0);
        Append(history, 30, 40);
        Assert.Equal("/other", _disk.Files().Single().Path);
        Assert.False(history.Takes);
    }

    [Fact]
    public void Old_files_should_be_deleted_unless_a_replica_needs_them()
    {
        RaftHistory history = Open();
        Fill(history, 3);
        history.Trim(ulong.MaxValue);
        Assert.Equal(3, _disk.Files().Count);
        _time.Advance(TimeSpan.FromHours(2));

        history.Trim(needed: 15);
        Assert.Null(history.Read(5, 30));
        AssertRight(15, history.Read(15, 30)!);
        history.Trim(ulong.MaxValue);
        Assert.False(history.MayHaveFiles);
    }

    [Fact]
    public void Failing_disk_should_cost_only_the_history()
    {
        RaftHistory history = Open();
        Append(history, 0, 10);
        _disk.Fault = call => call.Kind == DiskCallKind.Write ? new IOException("the disk fails") : null;
        Append(history, 10, 20);
        Assert.False(history.Takes);
        _disk.Fault = null;

        Append(history, 20, 30);
        Assert.True(history.Takes);
        Assert.Null(history.Read(5, 30));
        AssertRight(20, history.Read(20, 30)!);
    }

    [Fact]
    public void Vanished_folder_should_not_be_made_again()
    {
        _disk.DeleteDirectory(Folder);
        Append(Open(), 0, 10);

        Assert.False(_disk.Exists(Folder));
    }

    [Theory]
    [InlineData("bytes-max = -1, age-max = 6h", "bytes-max")]
    [InlineData("bytes-max = much, age-max = 6h", "bytes-max")]
    [InlineData("bytes-max = 1g, age-max = 0s", "age-max")]
    public void Bad_limit_should_be_refused_with_its_key(string values, string key)
    {
        Config config = ConfigurationFactory.ParseString($"predastore.raft-history {{ {values} }}");

        Assert.Contains(
            key, Assert.Throws<ConfigurationException>(() => HistoryLimits.From(config)).Message, StringComparison.Ordinal);
    }

    private static Entry EntryAt(ulong index)
        => new() { Index = index, Term = 1 + (index / 7), Data = ByteString.CopyFromUtf8($"entry {index}") };

    private static void Append(RaftHistory history, int after, int last, ulong needed = ulong.MaxValue) => history.Append(
        EntryAt((ulong)after).Term, [.. Enumerable.Range(after + 1, last - after).Select(index => EntryAt((ulong)index))],
        needed);

    private static void Fill(RaftHistory history, int files)
    {
        for (int file = 0; file < files; file++)
            Append(history, file * 10, (file + 1) * 10);
    }

    private static void AssertRight(ulong after, OldEntries found)
    {
        Assert.Equal(EntryAt(after).Term, found.TermBefore);
        Assert.NotEmpty(found.Entries);
        Assert.Equal(found.Entries.Select((_, place) => EntryAt(after + 1 + (ulong)place)), found.Entries);
    }

    private RaftHistory Open(long bytesMax = 1 << 30, ulong incarnation = 1) => new(
        new HistorySettings(_disk, Folder, new HistoryLimits(bytesMax, TimeSpan.FromHours(1))) { BlockBytes = 50 },
        new RaftMessage { ClusterId = ByteString.CopyFrom(new byte[16]), From = new ReplicaId(1, incarnation).ToWire() },
        _time,
        NoLogger.Instance);
}
