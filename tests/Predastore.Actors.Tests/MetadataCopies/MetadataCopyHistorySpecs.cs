using Predastore.Actors.Metadata;
using Predastore.Actors.MetadataCopies;
using Predastore.Testing.Disk;
using Xunit;

namespace Predastore.Actors.Tests.MetadataCopies;

/// <summary>Copies meet metadata of another history.</summary>
public sealed class MetadataCopyHistorySpecs
{
    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public async Task Older_metadata_should_keep_a_later_copy_until_the_hold_is_released(int ownWrites)
    {
        using var bench = new MetadataCopyBench(2, 1);
        await bench.SettleAsync();
        MetadataEntry[] monday = [.. bench.Rows.Log];
        bench.Put("friday");
        await bench.SettleAsync();
        string friday = bench.Hash();

        bench.RestartWith(monday);
        for (int number = 0; number < ownWrites; number++)
            bench.Put("same-index-and-term");
        await bench.SettleAsync();
        Assert.True(bench.View.Holds is { KeepsUnknownShards: true, PausesJobs: true });
        bench.Execute(SafetyHolds.Release(SafetyHolds.JobsName));
        bench.Restart();
        await bench.SettleAsync();
        Assert.Equal(("d1 d2", "d1 d2", false), (bench.DisksWith(friday), bench.DisksWith(), bench.View.Holds.PausesJobs));

        bench.Execute(SafetyHolds.Release(SafetyHolds.ShardsName));
        await bench.SettleAsync();
        Assert.Equal(("d1 d2", 2), (bench.DisksWith(), bench.Copies.Length));
    }

    [Fact]
    public async Task Metadata_from_before_a_restore_should_keep_the_copy_of_the_restored_store()
    {
        using var bench = new MetadataCopyBench(2, 1);
        MetadataEntry[] before = [.. bench.Rows.Log];
        bench.Execute(SafetyHolds.AfterRollback("restored", Feature.RollbackDetection, bench.View.Counters.Origin)[0]);
        bench.Put("only-in-the-restored-store");
        await bench.SettleAsync();
        string restored = bench.Hash();
        bench.RestartWith(before);
        await bench.SettleAsync();
        Assert.Equal(("d1 d2", "d1 d2"), (bench.DisksWith(restored), bench.DisksWith()));
    }

    [Fact]
    public async Task Repair_should_offer_only_readable_states_of_this_replica_that_reach_its_journal()
    {
        using var bench = new MetadataCopyBench(1, 0);
        var recent = new RecentLog();
        await bench.SettleAsync();
        bench.Put("copied");
        await bench.SettleAsync();
        bench.Memory.FlipBit($"{bench.Copies[0].Directory}/rows-000001", 100);
        Assert.Equal([bench.Hash()], Offers(bench.Services));
        Assert.Empty(Offers(bench.Services with { Replica = static () => 6 }));

        bench.Put("cut-from-the-journal");
        Assert.Empty(Offers(bench.Services));
        recent.Add([MetadataCopyBench.EntryOf(bench.Rows.Log[^1])], isChange: true);
        Assert.Equal([bench.Hash()], Offers(bench.Services));

        List<string> Offers(MetadataCopyServices services)
        {
            List<string> hashes = [];
            var repair = new StateRepair(services, new MemoryKvFactory(), recent);
            foreach (RebuiltState state in repair.StatesFrom(["/d1"], bench.Rows.Index))
            {
                using (state)
                    hashes.Add(MetadataCopyBench.HashOf(state));
            }

            return hashes;
        }
    }
}
