using CsCheck;
using Google.Protobuf;
using Predastore.Actors.Nodes;
using Predastore.Host.Features.Figures;
using Predastore.Shards.Disk;
using Predastore.Testing;
using Predastore.Testing.Disk;

namespace Predastore.Host.Tests.Figures;

public sealed class FigureFileSpecs
{
    private const string Folder = "/node", FilePath = "/node/figures";

    private static readonly string Golden = Path.Combine(Checkout.Root, "tests/Predastore.Host.Tests/golden/figures-level-6");

    private static readonly FigureSample Whole = new()
    {
        StartMs = 1_800_000_000_000,
        SpanMs = 300_000,
        Requests = new()
        {
            Requests = 10,
            Refused = 2,
            Failed = 1,
            ReceivedBytes = 4096,
            SentBytes = 8192,
            Latencies = { 0, 7, 3 },
        },
        NodesUncounted = 1,
        NodesOffline = 2,
        DisksOffline = 3,
        LackedQuorum = true,
        Store = new()
        {
            TotalBytes = 9000,
            UsedBytes = 3000,
            FreeBytes = 5000,
            UsableBytes = 3333,
            StoredBytes = 1500,
            Objects = 12,
            HealBacklog = 4,
            ReplicationLagSeconds = 60,
            ReplicationBacklog = 5,
            Unsettled = true,
        },
    };

    [Fact]
    public void File_of_level_6_should_keep_opening_and_be_written_the_same()
    {
        FigureSample[] samples = [Whole, At(1)];
        MemoryDisk written = DiskWith(samples), golden = DiskWith([]);
        golden.ReplaceFile(FilePath, File.ReadAllBytes(Golden));

        Assert.Equal(samples, new FigureFile(golden, Folder).Load().Samples);
        Assert.Equal(File.ReadAllBytes(Golden), written.ReadFile(FilePath, 1024));
    }

    [Fact]
    public void Largest_sample_should_fit_its_record()
    {
        FigureSample largest = Whole.Clone();
        largest.Requests.Latencies.Clear();
        largest.Requests.Latencies.AddRange(Enumerable.Repeat(ulong.MaxValue, Http.Console.RequestCounts.LatencyBoundsMs.Length));
        foreach (IMessage message in (IMessage[])[largest, largest.Requests, largest.Store])
        {
            foreach (var field in message.Descriptor.Fields.InFieldNumberOrder())
            {
                Type type = field.Accessor.GetValue(message).GetType();
                if (Array.Find<object>([-1L, ulong.MaxValue, uint.MaxValue], one => one.GetType() == type) is { } longest)
                    field.Accessor.SetValue(message, longest);
            }
        }

        Assert.Equal([largest], new FigureFile(DiskWith([largest]), Folder).Load().Samples);
    }

    [Fact]
    public void File_should_stop_growing_and_keep_the_newest_samples()
    {
        MemoryDisk disk = DiskWith([.. Enumerable.Range(0, FigureRing.Capacity).Select(At)]);
        var file = new FigureFile(disk, Folder);
        FigureRing ring = file.Load();
        foreach (int number in Enumerable.Range(FigureRing.Capacity, 100))
            ring.Add(At(number));
        file.Save(ring.TakeUnsaved());

        Assert.Equal([(FilePath, 4_571_136L)], disk.Files());
        Assert.Equal(Enumerable.Range(100, FigureRing.Capacity).Select(At), file.Load().Samples);
    }

    [Fact]
    public void Clock_that_jumps_a_year_and_back_should_cost_no_sample()
    {
        FigureSample[] samples = [At(0), At(1), At(105_120), At(-105_120), At(2), At(1)];
        Assert.Equal(samples, new FigureFile(DiskWith(samples), Folder).Load().Samples);
    }

    [Fact]
    public void Samples_of_one_interval_should_share_a_record_across_restarts()
    {
        MemoryDisk disk = DiskWith([At(0), At(1)]);
        var file = new FigureFile(disk, Folder);
        FigureRing ring = file.Load();
        ring.Add(At(1));
        file.Save(ring.TakeUnsaved());

        Assert.Equal([(1000L, 1UL), (2000L, 2UL)], file.Load().Samples.Select(one => (one.SpanMs, one.Requests.Requests)));
    }

    [Fact]
    public void Damage_should_cost_only_the_records_that_it_touches()
        => Gen.Select(Gen.Int[1, 80], Gen.Int[0, 40_000].Array[0, 6], Gen.Int[0, 80_000]).Seeded().Sample((count, flips, cut) =>
        {
            MemoryDisk disk = DiskWith([.. Enumerable.Range(0, count).Select(At)]);
            int[] bytes = [.. flips.Distinct().Where(at => at < count * FigureRing.RecordBytes)];
            foreach (int at in bytes)
                disk.FlipBit(FilePath, (at * 8L) + (at % 8));
            using (IDiskFile raw = disk.Open(FilePath, DiskOpenMode.Existing))
                raw.SetLength(cut);
            FigureSample[] intact = [.. Enumerable.Range(0, Math.Min(count, cut / FigureRing.RecordBytes))
                .Except(bytes.Select(at => at / FigureRing.RecordBytes)).Select(At)];

            var file = new FigureFile(disk, Folder);
            FigureRing ring = file.Load();
            Assert.Equal(intact, ring.Samples);
            ring.Add(At(500));
            file.Save(ring.TakeUnsaved());
            Assert.Equal([.. intact, At(500)], file.Load().Samples);
        });

    [Fact]
    public void Any_bytes_with_a_valid_checksum_should_be_taken_or_refused()
        => Gen.Select(Gen.Byte.Array[0, 40], Gen.Int[0, 60]).Seeded().Sample((noise, at) =>
        {
            byte[] content = File.ReadAllBytes(Golden)[..508];
            noise.CopyTo(content, at);
            var ring = new FigureRing();
            Assert.Equal(ring.TryLoad(0, ChecksummedFile.Encode(content)) ? 1 : 0, ring.Samples.Count());
            Assert.True(content[0] == 1 || !ring.Samples.Any(), "another version was read");
        }, iter: 1000);

    internal static FigureSample At(int interval) => new()
    {
        StartMs = Whole.StartMs + (300_000L * (interval + 1)),
        SpanMs = 1000,
        Requests = new() { Requests = 1 },
    };

    private static MemoryDisk DiskWith(FigureSample[] samples)
    {
        var (disk, ring) = (new MemoryDisk(), new FigureRing());
        disk.CreateDirectory(Folder);
        Array.ForEach(samples, ring.Add);
        new FigureFile(disk, Folder).Save(ring.TakeUnsaved());
        return disk;
    }
}
