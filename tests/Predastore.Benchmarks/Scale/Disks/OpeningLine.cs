using System.Diagnostics;
using System.Globalization;
using Predastore.Shards.Crypto;
using Predastore.Shards.Disk;
using Predastore.Shards.Protocol;
using Predastore.Shards.Segments;
using Predastore.Testing.Disk;

namespace Predastore.Benchmarks.Scale.Disks;

internal sealed class OpeningLine : IScaleLine
{
    // So many shards of 300 KB fill a segment of 4 GiB.
    private const int ShardsPerSegment = 14_000;
    private const int ShardBytes = 100;

    private readonly FileDisk _disk = new();
    private readonly RocksKvFactory _kv = new();

    public int Number => 10;

    public string Title => "Opening a disk, and rebuilding its index";

    public string Basis
        => "real stores and a real node; synthetic shards of 100 bytes, in as many segments as shards of 300 KB need";

    public async Task RunAsync(ScaleRun run)
    {
        long shards = run.Sized(10_000_000);
        var options = new SegmentStoreOptions(Path.Combine(run.Folder, "large"), Guid.NewGuid(), 1, Guid.NewGuid())
        {
            MayStoreTotals = static () => true,
        };
        WriteSegments(options, shards);
        await RebuildAsync(run, options, shards);

        TimeSpan cpu = ScaleRun.Cpu;
        using (SegmentStore first = SegmentStore.Open(_disk, _kv, options))
        {
            ScaleRun.Note("CPU of the first open, which counts all rows", (ScaleRun.Cpu - cpu).TotalSeconds, "s");
            first.CompactStep(1);
        }

        (cpu, long read) = (ScaleRun.Cpu, BytesRead());
        using (SegmentStore store = SegmentStore.Open(_disk, _kv, options))
        {
            run.AtMost("CPU of every later open", (ScaleRun.Cpu - cpu).TotalSeconds, 1, "s");
            run.AtMost("bytes that it reads", (BytesRead() - read) / 1e6, 16, "MB");
            run.AtLeast("shards that it knows", store.Opened.Shards, shards);
        }

        await SecondsToOpenAsync(run.Folder, hangs: false);
        double usual = await SecondsToOpenAsync(run.Folder, hangs: false);
        run.AtMost(
            "delay of three disks by a fourth that hangs", await SecondsToOpenAsync(run.Folder, hangs: true) - usual, 1, "s");
    }

    private static long BytesRead()
        => long.Parse(File.ReadLines("/proc/self/io").First()["rchar:".Length..], CultureInfo.InvariantCulture);

    private static async Task<double> SecondsToOpenAsync(string root, bool hangs)
    {
        var released = new TaskCompletionSource();
        string hung = LoneNode.FolderOf(root, 1);
        var disk = new FaultDisk(new FileDisk())
        {
            Fault = call => hangs && call.Path.StartsWith(hung, StringComparison.Ordinal) && !released.Task.Wait(60_000)
                ? new IOException("it hangs")
                : null,
        };
        long began = Stopwatch.GetTimestamp();
        await using LoneNode lone = await LoneNode.StartAsync(root, disk, 2, 1, 4);
        await lone.UntilAsync(() => lone.Node.Disks.Stores().Count(open => open.Id != 1) == 3, "three disks are open");
        double seconds = Stopwatch.GetElapsedTime(began).TotalSeconds;
        released.SetResult();
        await lone.ReadyAsync();
        return seconds;
    }

    private static void WriteSegments(SegmentStoreOptions options, long shards)
    {
        string folder = Directory.CreateDirectory(Path.Combine(options.Directory, SegmentStore.SegmentsFolder)).FullName;
        byte[] extent = new byte[ExtentHeader.Footprint(ShardBytes)], random = new byte[ObjectHash.SizeBytes + 16];
        var dice = new Random(1);
        for ((uint number, long made) = (1, 0); made < shards; number++)
        {
            using var file = new FileStream(
                Path.Combine(folder, $"{number:x8}.segment"), FileMode.CreateNew, FileAccess.Write, FileShare.None, 1 << 20);
            file.Write(new SegmentHeader(options.ClusterId, options.StorageId, options.DiskUuid, number).Encode());
            for (long end = Math.Min(shards, made + ShardsPerSegment); made < end; made++)
            {
                dice.NextBytes(random);
                var key = new ShardKey(new ObjectHash(random.AsSpan(16)), 0);
                var shard = new ShardRow(
                    key, new Guid(random.AsSpan(0, 16)), (ulong)made, 8, 3, ShardBytes, (ulong)dice.NextInt64());
                new ExtentHeader(shard, 0, 1, ShardBytes, (ulong)made + 1).Encode(extent);
                file.Write(extent);
            }
        }
    }

    private async Task RebuildAsync(ScaleRun run, SegmentStoreOptions options, long shards)
    {
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive);
        (long before, long most, TimeSpan cpu) = (Environment.WorkingSet, 0, ScaleRun.Cpu);
        Task rebuild = Task.Run(() => SegmentStore.RebuildIndex(_disk, _kv, options));
        while (await Task.WhenAny(rebuild, Task.Delay(50)) != rebuild)
            most = Math.Max(most, Environment.WorkingSet - before);
        await rebuild;
        run.AtMost($"memory that the rebuild of {shards:N0} rows adds", most / 1048576.0, 512, "MiB");
        ScaleRun.Note("CPU of the rebuild for each shard", (ScaleRun.Cpu - cpu).TotalMicroseconds / shards, "us");
    }
}
