using Predastore.Actors.MetadataCopies;
using Predastore.Shards.Disk;
using Predastore.Testing.Disk;

namespace Predastore.Actors.Tests.MetadataCopies;

public sealed class MetadataCopyProgressSpecs
{
    [Fact]
    public async Task Progress_should_be_what_the_copies_have_synced()
    {
        using var bench = new MetadataCopyBench(3, 1);
        var progress = new MetadataCopyProgress(bench.Time);
        Assert.Equal(0ul, progress.Measure(bench.Worker.Disks));
        await bench.SettleAsync();
        bench.Put("key");
        Assert.Equal(bench.Rows.Index - 1, progress.Measure(bench.Worker.Disks));
        await bench.SettleAsync();
        Assert.Equal(bench.Rows.Index, progress.Measure(bench.Worker.Disks));
        bench.Time.Advance(MetadataCopyProgress.StallMax);
        Assert.Equal(bench.Rows.Index, progress.Measure(bench.Worker.Disks));
    }

    [Theory]
    [InlineData("full")]
    [InlineData("failed")]
    [InlineData("absent")]
    public async Task Copy_on_a_disk_that_cannot_be_written_should_not_be_waited_for(string fault)
    {
        using var bench = new MetadataCopyBench(2, 1);
        await bench.SettleAsync();
        IOException error = fault == "full" ? new DiskFullException("full") : new IOException("I/O error");
        bench.Disk.Fault = call
            => call.Kind == DiskCallKind.Write && call.Path.StartsWith("/d1", StringComparison.Ordinal) ? error : null;
        if (fault == "absent")
            bench.Open.RemoveAt(0);
        bench.Put("key");
        await bench.SettleAsync();
        Assert.Equal(bench.Rows.Index, new MetadataCopyProgress(bench.Time).Measure(bench.Worker.Disks));
    }

    [Fact]
    public async Task Copy_that_has_stopped_should_be_waited_for_until_the_limit()
    {
        using var bench = new MetadataCopyBench(1, 0);
        var progress = new MetadataCopyProgress(bench.Time);
        await bench.SettleAsync();
        bench.Worker.Disks[0].Close();
        Assert.Equal(bench.Rows.Index, progress.Measure(bench.Worker.Disks));
        bench.Time.Advance(MetadataCopyProgress.StallMax);
        Assert.Null(progress.Measure(bench.Worker.Disks));
    }
}
