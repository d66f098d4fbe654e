using Predastore.Actors.Metadata;
using Predastore.Actors.MetadataCopies;
using Predastore.Shards.Crypto;
using Predastore.Shards.Disk;
using Predastore.Shards.Metrics;
using Predastore.Testing;
using Predastore.Testing.Disk;
using Xunit;

namespace Predastore.Actors.Tests.MetadataCopies;

/// <summary>Where a node keeps copies of the metadata, and what they cost.</summary>
public sealed class MetadataCopyWorkerSpecs
{
    [Theory]
    [InlineData(1, 0, "d1 d1")]
    [InlineData(4, 2, "d1 d2 d3")]
    public async Task Copies_should_follow_across_a_restart_from_one_snapshot(int disks, int parity, string expected)
    {
        using var bench = new MetadataCopyBench(disks, parity);
        bench.Put("secret-name-before");
        await bench.SettleAsync();
        bench.Put("secret-name-after");
        await bench.SettleAsync();
        bench.Put("unwritten");
        bench.Restart();
        await bench.SettleAsync();
        Assert.Equal((expected, 1), (bench.DisksWith(), bench.Snapshots));
        Assert.False(bench.Memory.Contains("secret-name"u8));
        Assert.False(bench.View.Holds.PausesJobs);
    }

    [Fact]
    public async Task Idle_store_should_not_touch_its_disks_until_it_stops()
    {
        using var bench = new MetadataCopyBench(1, 0);
        await bench.SettleAsync();
        long calls = bench.Disk.Calls;
        bench.Execute(new Command { ReportSession = new ReportSession { Session = bench.Rows.Session } });
        bench.Execute(new Command { RegisterReplica = new RegisterReplica { Node = 1, Incarnation = 5, Boots = 1 } });
        await bench.SettleAsync();
        Assert.Equal(calls, bench.Disk.Calls);
        await bench.Worker.FollowAsync(all: true, default);
        Assert.Equal("d1 d1", bench.DisksWith());
    }

    [Theory]
    [InlineData(1000, 1)]
    [InlineData(2, 2)]
    public async Task Log_should_be_compacted_only_if_most_of_it_is_obsolete(int keys, int snapshots)
    {
        using var bench = new MetadataCopyBench(2, 1);
        await bench.SettleAsync();
        for (int number = 0; number < 300; number++)
            bench.Put($"key-{number % keys}", 4096);
        await bench.SettleAsync();
        Assert.Equal(("d1 d2", 2, snapshots), (bench.DisksWith(), bench.Copies.Length, bench.Snapshots));
    }

    [Fact]
    public async Task Copies_should_not_pile_up_if_each_is_outdated_before_it_is_current()
    {
        using var bench = new MetadataCopyBench(2, 1);
        for (int round = 0; round < 8; round++)
        {
            for (int number = 0; number < 20; number++)
                bench.Put("key", 60_000);
            await bench.Worker.RunRoundAsync(bench.View, bench.Open, default);
            await bench.Worker.Snapshot;
            Assert.InRange(bench.Copies.Length, 2, 4);
        }
    }

    [Fact]
    public async Task Copy_should_span_many_files_and_follow_while_its_snapshot_is_written()
    {
        using var bench = new MetadataCopyBench(2, 1);
        using var resume = new ManualResetEventSlim();
        var writing = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        for (int number = 0; number < 80; number++)
            bench.Put($"early-{number}", 60_000);
        bench.Disk.Fault = call =>
        {
            if (call.Path.Contains("rows-", StringComparison.Ordinal) && writing.TrySetResult())
                resume.Wait(WaitLimit.Seconds(60));
            return null;
        };
        await bench.Worker.RunRoundAsync(bench.View, bench.Open, default);
        await writing.Task.WaitAsync(WaitLimit.Seconds(60));
        for (int number = 0; number < 160; number++)
            bench.Put($"late-{number}", 60_000);
        await bench.Worker.RunRoundAsync(bench.View, bench.Open, default);
        Assert.Equal(0, bench.Worker.Count.Current);
        resume.Set();
        await bench.Worker.Snapshot;
        Assert.Equal("d1 d2", bench.DisksWith());
        Assert.Equal(4, bench.Memory.Files().Count(file => file.Path.EndsWith("-000002", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Copy_behind_an_installed_snapshot_should_stay_until_there_is_room_for_a_new_one()
    {
        using var bench = new MetadataCopyBench(1, 0);
        await bench.SettleAsync();
        string old = bench.Hash();
        bench.Put("skipped", 60_000);
        bench.Put("next");
        bench.Restart(journalAfter: bench.Rows.Index - 1);
        bench.Memory.CapacityBytes = 50_000;
        await bench.SettleAsync();
        Assert.Equal("d1 d1", bench.DisksWith(old));
        Assert.Null(bench.Distribution.Warning);
        bench.Time.Advance(MetadataCopyDistribution.WarnAfter);
        Assert.Contains("on 0 of 1 data disks", bench.Distribution.Warning);

        bench.Memory.CapacityBytes = 1 << 20;
        await bench.SettleAsync();
        Assert.Equal(("d1 d1", 2, null), (bench.DisksWith(), bench.Copies.Length, bench.Distribution.Warning));
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Full_disk_should_replace_its_copies_one_at_a_time_and_keep_an_intact_one(int damaged)
    {
        using var bench = new MetadataCopyBench(1, 0);
        await bench.SettleAsync();
        for (int put = 0; put < 24; put++)
            bench.Put($"{put % 16}", 50_000);
        (bench.Memory.CapacityBytes, bench.Memory.ReserveBytes) = (2_600_000, 400_000);
        if (damaged >= 0)
            bench.Memory.ReplaceFile($"{bench.Worker.Disks[0].Copies[damaged].Stored.Directory}/manifest", [1]);

        for (int round = 0; round < 6; round++)
        {
            await bench.Worker.RunRoundAsync(bench.View, bench.Open, default);
            Assert.Contains(
                bench.Worker.Disks[0].Copies, copy => MetadataCopy.Open(bench.Memory, copy.Stored.Directory).Damage is null);
            await bench.Worker.Snapshot;
            bench.Time.Advance(TimeSpan.FromMinutes(1));
        }

        Assert.Equal("d1 d1", bench.DisksWith());
        Assert.InRange(bench.Memory.Space("/d1").FreeBytes, 800_000, 1_000_000);
    }

    [Fact]
    public async Task Full_disk_should_keep_both_copies_if_no_new_one_would_fit()
    {
        using var bench = new MetadataCopyBench(1, 0);
        await bench.SettleAsync();
        for (int put = 0; put < 32; put++)
            bench.Put($"{put % 27}", 35_000);
        (bench.Memory.CapacityBytes, bench.Memory.ReserveBytes) = (2_400_000, 1_200_000);

        await bench.SettleAsync();

        Assert.Equal("d1 d1", bench.DisksWith());
    }

    [Fact]
    public async Task Copies_should_follow_the_parity_and_leave_a_drained_disk()
    {
        using var bench = new MetadataCopyBench(4, 1);
        await bench.SettleAsync();
        foreach ((int parity, uint first, string expected)
            in new[] { (2, 1u, "d1 d2 d3"), (2, 2u, "d2 d3 d4"), (0, 2u, "d2 d2") })
        {
            RingRow ring = MetadataCopyBench.RingOf(parity, bench.Open.Select(disk => disk.Id).Where(id => id >= first));
            bench.Execute(new Command { SetRing = new SetRing { ExpectedEpoch = bench.View.Epoch, Ring = ring } });
            await bench.SettleAsync();
            Assert.Equal((expected, expected.Split(' ').Length), (bench.DisksWith(), bench.Copies.Length));
        }
    }

    [Fact]
    public async Task Unmounted_disk_should_stay_empty_and_hand_over_its_copy()
    {
        using var bench = new MetadataCopyBench(3, 1);
        bench.Memory.DeleteFile("/d1/identity");
        await bench.SettleAsync();
        Assert.Equal("d2 d3", bench.DisksWith());
        Assert.Empty(bench.Memory.List("/d1"));
    }

    [Fact]
    public async Task Disk_that_vanishes_while_its_copy_is_begun_should_not_be_recreated()
    {
        using var bench = new MetadataCopyBench(3, 1);
        bench.Disk.Fault = call =>
        {
            if (call.Kind == DiskCallKind.CreateDirectory && call.Path.StartsWith("/d1", StringComparison.Ordinal))
                bench.Memory.DeleteDirectory("/d1");
            return null;
        };
        await bench.SettleAsync();
        Assert.False(bench.Memory.Exists("/d1"));
        Assert.Equal("d2 d3", bench.DisksWith());
    }

    [Fact]
    public async Task Hanging_disk_should_hand_over_its_copy()
    {
        using var bench = new MetadataCopyBench(3, 1);
        using var metrics = new DiskMetrics(new NodeMeters());
        var monitor = new DiskMonitor(metrics.For(1), new DiskThreads(1, bench.Time));
        var resume = new TaskCompletionSource();
        bench.Monitored.Attach("/d1", monitor);
        await bench.SettleAsync();
        bench.Disk.Fault = call => call.Path.StartsWith("/d1", StringComparison.Ordinal)
            && Task.WaitAny([resume.Task], TimeSpan.FromMinutes(1)) < 0 ? new IOException("timeout") : null;
        bench.Put("key");
        Task round = bench.Worker.RunRoundAsync(bench.View, bench.Open, default);
        await Client.ScriptedMetadata.UntilAsync(() => bench.Worker.Disks[1].IsReady);
        await bench.Time.UntilAsync(round, DiskDeadlines.Look);
        await Client.ScriptedMetadata.UntilAsync(() => monitor.Health.Tick());

        // The node gives the worker only the disks that have not failed.
        Assert.Equal(DiskFailureKind.Hang, monitor.Health.Failure?.Kind);
        bench.Open.RemoveAt(0);
        await bench.SettleAsync();
        Assert.Equal("d2 d3", bench.DisksWith());
        resume.SetResult();
    }

    [Fact]
    public async Task Long_operation_should_not_be_taken_for_a_hang()
    {
        using var bench = new MetadataCopyBench(3, 1);
        using var resume = new ManualResetEventSlim();
        await bench.SettleAsync();
        bench.Disk.Fault = call => call.Path.StartsWith("/d1", StringComparison.Ordinal)
            && !resume.Wait(WaitLimit.Seconds(60)) ? new IOException("timeout") : null;
        MetadataCopyDisk disk = bench.Worker.Disks[0];
        await bench.Time.UntilAsync(disk.MakeRoomAsync(disk.Copies[0], default), DiskDeadlines.Look);
        bench.Time.Advance(2 * DiskDeadlines.Hung);
        await bench.SettleAsync();
        resume.Set();
        Assert.Equal((1, "d1 d2"), (bench.Snapshots, bench.DisksWith()));
    }

    [Fact]
    public async Task Copy_should_be_on_the_disk_of_the_replica_only_while_no_other_disk_can_take_it()
    {
        using var bench = new MetadataCopyBench(3, 1);
        await bench.SettleAsync();
        bench.DiskOfReplica = 1;
        await bench.SettleAsync();
        Assert.Equal("d2 d3", bench.DisksWith());

        bench.Open.RemoveAt(2);
        await bench.SettleAsync();
        Assert.Equal("d1 d2", bench.DisksWith());
    }

    [Fact]
    public async Task Copy_whose_sync_has_failed_should_be_replaced()
    {
        using var bench = new MetadataCopyBench(2, 1);
        await bench.SettleAsync();
        string[] names = [.. bench.Copies.Select(copy => copy.Name)];
        bench.Put("key");
        bench.Disk.Fault = call => call.Kind == DiskCallKind.Sync ? new IOException("I/O error") : null;
        await bench.Worker.FollowAsync(all: false, default);
        bench.Disk.Fault = null;
        await bench.SettleAsync();
        Assert.Equal("d1 d2", bench.DisksWith());
        Assert.DoesNotContain(bench.Copies, copy => names.Contains(copy.Name));
    }

    [Fact]
    public async Task Old_master_key_should_be_needed_until_the_copies_are_rewritten()
    {
        using var bench = new MetadataCopyBench(1, 0);
        using var next = new MasterKeys(MetadataCopyBench.Key(2));
        await bench.SettleAsync();
        var use = new UseMasterKey
        {
            Current = MetadataCopyBench.RowOf(bench.Masters.Current),
            Next = MetadataCopyBench.RowOf(next.Current),
        };
        bench.Execute(new Command { UseMasterKey = use });
        bench.Execute(new Command { RetireMasterKeys = new RetireMasterKeys { Checked = bench.Rows.Index } });
        Assert.Equal([use.Current.Id], bench.Worker.NeededKeys);
        Assert.Throws<InvalidDataException>(() => MetadataCopyBench.Rebuild(bench.Copies[0], next));

        await bench.SettleAsync();
        Assert.Equal([use.Next.Id], bench.Worker.NeededKeys);
        Assert.Equal(2, bench.Copies.Length);
        using RebuiltState state = MetadataCopyBench.Rebuild(bench.Copies[0], next);
        Assert.Equal(bench.Hash(), MetadataCopyBench.HashOf(state));
    }

    [Theory]
    [InlineData(2, 0, "2 3")]
    [InlineData(2, 3, "2 4")]
    [InlineData(5, 0, "2 3 4 1 3")]
    public void Copies_should_spread_over_hosts_and_prefer_replicas(int wanted, int failed, string nodes)
    {
        // Four nodes have two disks each. Nodes 1 and 2 share a host.
        IEnumerable<Shards.Placement.RingMember> ring = Enumerable.Range(2, 8)
            .Select(id => new Shards.Placement.RingMember((uint)id, (uint)id / 2, $"host-{Math.Max(2, id / 2)}", "", 1));
        List<uint> placed = MetadataCopyRules.Place(ring, wanted, node => node == failed ? 0 : 2, node => node is 2 or 3);
        Assert.Equal(nodes, string.Join(' ', placed));
    }

    [Theory]
    [InlineData(false, "1 2")]
    [InlineData(true, "1 4")]
    public void Further_copies_should_avoid_the_only_disk_of_a_replica(bool hasLevel, string nodes)
    {
        IEnumerable<Shards.Placement.RingMember> ring = Enumerable.Range(1, 4)
            .Select(id => new Shards.Placement.RingMember((uint)id, (uint)id, $"host-{id}", "", 1));
        Assert.Equal(nodes, string.Join(' ', MetadataCopyRules.Place(ring, 2, _ => int.MaxValue, node => node < 4, hasLevel)));
    }

    [Fact]
    public async Task Node_should_stand_in_for_a_silent_one_until_that_has_a_copy_again()
    {
        using var bench = new MetadataCopyBench(2, 1);
        RingRow ring = MetadataCopyBench.RingOf(1, [1, 2]);
        ring.Members.Add(new RingMember { StorageId = 9, Node = 2, Host = "other", Weight = 1 });
        bench.Execute(new Command { SetRing = new SetRing { ExpectedEpoch = 1, Ring = ring } });
        (CopyCount? Response, string Disks)[] steps =
            [(null, "d1"), (null, "d1 d2"), (new() { Usable = 1 }, "d1 d2"), (new() { Usable = 1, Current = 1 }, "d1")];
        foreach ((CopyCount? response, string disks) in steps)
        {
            bench.Distribution.Record(2, response);
            await bench.SettleAsync();
            Assert.Equal(disks, bench.DisksWith());
        }
    }

    [Fact]
    public void Recent_log_should_drop_old_entries_rather_than_grow()
    {
        var recent = new RecentLog(bytesMax: 10_000);
        for (ulong index = 1; index <= 1000; index++)
            recent.Add([MetadataCopyBench.EntryOf(new MetadataEntry(index, 1, new byte[100]))], isChange: true);
        Assert.Equal(TailState.Gap, recent.Read(new TailRequest { Index = 900, Term = 1 }).State);
        Assert.Equal(10, recent.Read(new TailRequest { Index = 990, Term = 1 }).Entries.Count);
    }
}
