using Predastore.Shards.Disk;
using Predastore.Testing.Disk;

namespace Predastore.Benchmarks.Scale.Disks;

internal sealed class SeekLine : IScaleLine
{
    private const int Disks = 11;

    public int Number => 12;

    public string Title => "Seeks of small and large objects";

    public string Basis => "a real node with 11 disks at 8+3; the page cache is a model that begins empty and never guesses";

    public async Task RunAsync(ScaleRun run)
    {
        var disk = new ColdDisk(new FileDisk()) { Counts = path => path.EndsWith(".segment", StringComparison.Ordinal) };
        await using LoneNode lone = await LoneNode.StartAsync(run.Folder, disk, 8, 3, Disks);
        await lone.ReadyAsync();

        await lone.PutAsync("small", 16 << 10);
        run.AtMost("disks that a PUT of 16 KiB touches", Enumerable.Range(1, Disks).Count(id => lone.ShardsOn((uint)id) > 0), 4);

        // A read that is late makes the gate ask other disks as well, so one GET says little on a busy machine.
        (int Reads, int Requests)[] small = await CountAsync(16 << 10, 101), large = await CountAsync(64 << 20, 7);
        run.AtMost("segment reads of a GET of 16 KiB, median", Median(small.Select(get => get.Reads)), 1);
        ScaleRun.Note("the same, mean", small.Average(get => get.Reads));
        run.AtMost("reads of a GET of 64 MiB that reach a disk, median", Median(large.Select(get => get.Requests)), 80);
        ScaleRun.Note("the same, most", large.Max(get => get.Requests));
        ScaleRun.Note("copies from the page cache in that GET, median", Median(large.Select(get => get.Reads)));

        async Task<(int Reads, int Requests)[]> CountAsync(int bytes, int gets)
        {
            var counts = new (int, int)[gets];
            for (int i = 0; i < gets; i++)
            {
                await lone.PutAsync($"{bytes}-{i}", bytes);
                (int reads, int requests) = (disk.Reads, disk.Requests);
                await lone.GetAsync($"{bytes}-{i}");
                counts[i] = (disk.Reads - reads, disk.Requests - requests);
            }

            return counts;
        }
    }

    private static int Median(IEnumerable<int> counts) => counts.Order().ElementAt(counts.Count() / 2);
}
