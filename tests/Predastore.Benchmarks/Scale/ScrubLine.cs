using Microsoft.Extensions.Logging.Abstractions;
using Predastore.Actors.Maintenance.Scrub;
using Predastore.Actors.Metadata;
using Predastore.Benchmarks.Scale.Rack;
using Predastore.Shards.Crypto;
using Predastore.Shards.Disk;
using Predastore.Shards.Protocol;
using Predastore.Shards.Segments;
using Predastore.Testing.Disk;

namespace Predastore.Benchmarks.Scale;

internal sealed class ScrubLine : IScaleLine
{
    private const uint Disk = 1;

    public int Number => 9;

    public string Title => "The scrub of one of 192 disks";

    public string Basis => "real classes and a real segment store in memory, simulated clock, synthetic rows";

    public async Task RunAsync(ScaleRun run)
    {
        using var rack = new SimulatedRack(run.Folder);
        var files = new FaultDisk(new MemoryDisk());
        var options = new SegmentStoreOptions(
            "/disk", Guid.Empty, Disk, Guid.NewGuid())
        { SegmentBytesMax = 8 << 20, PreallocateBytes = 0 };
        using SegmentStore store = SegmentStore.Open(files, new Elsewhere(run.Folder), options);
        foreach (
            DataRow[] rows in rack.Fill(run.Sized(100_000), 40_000, [Disk]).Where(row => row.Placement.Contains(Disk)).Chunk(100))
            store.Commit(await Task.WhenAll(rows.Select(row => WriteAsync(rack, store, row))));

        (string Path, long Offset) last = ("", 0);
        (long reads, long forward) = (0, 0);
        files.Corrupt = (call, offset, _) =>
        {
            (reads, forward) = (reads + 1, forward + (call.Path == last.Path && offset >= last.Offset ? 1 : 0));
            last = (call.Path, offset);
        };
        var scrub = new ScrubWork(rack.PartsOf(Disk), Disk, store, new(files, "/disk", ScrubWork.FileName), NullLogger.Instance);
        rack.Repeat(TimeSpan.FromSeconds(5), () => scrub.StepAsync(CancellationToken.None));
        rack.Time.Run(TimeSpan.FromDays(1), () => scrub.State.EndedMs > 0);

        run.AtLeast("shards verified", scrub.State.LastShards, store.Shards);
        run.AtMost("shards found bad", scrub.State.LastFaults, 0);
        run.AtMost("rows read for each shard", (double)(rack.Metadata.RowsFetched + rack.Metadata.RowsWalked) / store.Shards, 2);
        run.AtLeast("shards for each query", (double)store.Shards / rack.Metadata.Queries, 100);
        run.AtLeast("reads that go forward in the same file", 100.0 * forward / reads, 95, "%");
    }

    private static async Task<CommitRequest> WriteAsync(SimulatedRack rack, SegmentStore store, DataRow row)
    {
        var shard = new ShardKey(new ObjectHash(row.ObjectHash.Span), (uint)row.Placement.IndexOf(Disk));
        byte[] bytes = new byte[FragmentLayout.SealedBytes(rack.Disks.ShardBytes)];
        rack.Disks.Seal(shard, 0, bytes);
        ExtentWriter writer = store.Reserve(new ExtentRequest(shard, 0, Guid.NewGuid(), 8, 3, bytes.Length));
        await writer.WriteAsync(bytes);
        writer.Complete();
        return new CommitRequest(writer.Id, bytes.Length, 0);
    }

    // The index is a real one, so it needs a real folder.
    private sealed class Elsewhere(string folder) : IOrderedKvFactory
    {
        public IOrderedKv Open(string directory, OrderedKvOptions options)
            => new RocksKvFactory().Open(PathOf(directory), options);

        public void Delete(string directory) => new RocksKvFactory().Delete(PathOf(directory));

        private string PathOf(string directory) => Path.Combine(folder, Path.GetFileName(directory));
    }
}
