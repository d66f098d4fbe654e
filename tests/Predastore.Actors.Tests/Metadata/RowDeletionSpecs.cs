using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Tests.Migration;
using Predastore.Shards.Disk;
using static Predastore.Actors.Tests.Metadata.StreamBench;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>A command leaves more rows without a use than it may delete.</summary>
public sealed class RowDeletionSpecs
{
    private const int Rows = 2500;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Tombstones_of_an_inbound_stream_should_be_deleted_in_steps(bool isRevoked)
    {
        using var links = new StreamBench();
        for (uint level = 4; level <= FeatureLevels.Max; level++)
            links.Target.Must(new Command { RaiseLevel = new RaiseLevel { Level = level } });
        string id = Put(links.Source, "k");
        Read written = links.Take();
        links.Source.Delete("b", "k", id);
        Read deletion = links.Take();
        deletion.View.Head.LowWaterMark = 0;
        for (int number = 0; number < Rows; number++)
        {
            deletion.Rows[0].Backlog.Key = deletion.Rows[0].Backlog.Removed.Key = number == 0 ? "k" : $"{number}";
            links.Offer(deletion);
        }

        Assert.Equal(Rows, Count(links.Target, KeySchema.InboundTombstoneTable));
        if (isRevoked)
        {
            links.Target.Execute(new Command { RemoveLinkKey = new() { Id = KeyId } });
        }
        else
        {
            // The tombstones that are left must not make the offers of a restored source stale.
            written.View.Head.Origin = 99;
            Assert.Equal(Merged.Done, links.Offer(written).Links.Outcomes[0].Merged);
        }

        Assert.InRange(Count(links.Target, KeySchema.InboundTombstoneTable), 1, Rows);
        FinishTasks(links.Target);
        Assert.Equal(0, Count(links.Target, KeySchema.InboundTombstoneTable));
        Assert.Equal(0, Count(links.Target, KeySchema.InboundTombstoneIndexTable));
    }

    [Fact]
    public void Report_of_a_migration_should_be_deleted_in_steps_after_its_bucket()
    {
        using var bench = new Bench();
        var migration = MigrationDriver.Started(bench);
        foreach (int[] numbers in Enumerable.Range(0, Rows).Chunk(100))
            migration.Change(new() { Notes = { numbers.Select(number => new MigrationNote { Key = $"{number}" }) } });
        migration.Change(new() { Cancel = true, Sweep = 1 });

        Assert.Equal(ResultCode.ResultOk, bench.Execute(new Command { DeleteBucket = new() { Name = "b" } }).Code);

        Assert.InRange(Count(bench, KeySchema.MigrationNoteTable), 1, Rows);
        FinishTasks(bench);
        Assert.Equal((0, 0), (Count(bench, KeySchema.MigrationNoteTable), Count(bench, KeySchema.MigrationTable)));
    }

    private static void FinishTasks(Bench bench)
    {
        for (int steps = 0; bench.Execute(Command.ResumeTasks()).Site.Row.Tasks.Count > 0; steps++)
            Assert.InRange(steps, 0, 10);
    }

    private static int Count(Bench bench, byte table)
    {
        using IKvView view = bench.Store.View();
        return new MetadataReader(view).Walk([table]).Count();
    }
}
