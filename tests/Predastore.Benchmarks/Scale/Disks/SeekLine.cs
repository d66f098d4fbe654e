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
        run.AtMost("segment reads of a GET of 16 KiB", (await CountAsync("small")).Reads, 1);

        await lone.PutAsync("large", 64 << 20);
        (int reads, int requests) = await CountAsync("large");
        run.AtMost("reads of a GET of 64 MiB that reach a disk", requests, 80);
        ScaleRun.Note("copies from the page cache in that GET", reads);

        async Task<(int Reads, int Requests)> CountAsync(string key)
        {
            (int Reads, int Requests) before = (disk.Reads, disk.Requests);
            await lone.GetAsync(key);
            return (disk.Reads - before.Reads, disk.Requests - before.Requests);
        }
    }
}
