using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Tests.Golden;
using Predastore.Actors.Tests.Metadata;
using Predastore.Shards.Disk;
using Predastore.Testing.Disk;

namespace Predastore.Actors.Tests.Migration;

/// <summary>What holds after any commands of a migration.</summary>
public sealed class RandomMigrationSpecs : BenchSpecs
{
    private const int Commands = 400;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 4)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Counters_should_match_the_rows_and_no_listing_should_remove_a_copy_after_the_consent(int seed)
    {
        var run = new RandomMigration(_bench, new Random(seed), FeatureLevels.Max);
        (VersionRow[] Copies, int Count) guarded = ([], 0);
        run.Run(Commands, () =>
        {
            MigrationRow migration = run.Migration.Row;
            VersionRow[] rows = [.. RowsOf(KeySchema.VersionTable, migration).Select(VersionRow.Parser.ParseFrom)
                .Where(row => Stamp.IsImported(row.Position))];
            CheckCounters(migration, [.. rows.Where(row => row.Remote is not null)], run.Migration.Report.Notes);
            if (Command.Parser.ParseFrom(_bench.Log[^1].Data.Span).MergeListing is not null)
                Assert.Empty(guarded.Copies.Where(row => row.BucketId == migration.BucketId).Except(rows));
            guarded.Copies = migration.Reclaim is null ? [] : [.. rows.Where(row => row.Remote is null)];
            guarded.Count += guarded.Copies.Length;
        });

        Assert.True(guarded.Count > 0, "no copy ever had a consent");
        RowCensus.Check(_bench.Store, $"seed {seed}");
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Replicas_should_agree_in_any_batches_and_stages(int seed)
    {
        using MetadataStore other = Bench.Open(new MemoryKvFactory(), "/other");
        var stages = new RandomStages(other, new Random(seed));
        int steps = 0;

        // The end of a migration removes most of its rows, so the replicas are also compared before it.
        new RandomMigration(_bench, new Random(seed), FeatureLevels.Max).Run(Commands, () =>
        {
            if (++steps % 40 != 0)
                return;
            stages.Apply(_bench.Log[(int)other.AppliedIndex..]);
            Assert.Equal(GoldenLog.HashOf(_bench.Store), GoldenLog.HashOf(other));
        });
    }

    /// <summary>
    /// With <c>GOLDEN_LOGS</c> it writes the golden log that compares the rows byte by byte. Version 0.6.0 gives the same hash.
    /// </summary>
    [Fact]
    public void Rows_should_have_nothing_of_level_7_below_it()
    {
        var run = new RandomMigration(_bench, new Random(5), Feature.Reclaim - 1);
        run.Run(4 * Commands, () =>
        {
            MigrationRow migration = run.Migration.Row;
            Assert.Equal((null, null), (migration.Sizes, migration.Reclaim));
            Assert.Empty(RowsOf(KeySchema.ProofTable, migration));
        });

        _bench.WriteGoldenLog("random-migration");
    }

    private void CheckCounters(MigrationRow migration, VersionRow[] remote, IList<MigrationNote> notes)
    {
        long[] small = [.. remote.Select(row => (long)row.Size).Where(size => size is > 4 << 10 and <= 128 << 10)];
        var sizes = new RemoteSizes
        {
            StoredBytes = remote.Sum(row => (long)(row.Remote.StoredSize > 0 ? row.Remote.StoredSize : row.Size)),
            TinyBytes = remote.Where(row => row.Size <= 4 << 10).Sum(row => (long)row.Size),
            SmallVersions = small.Length,
            SmallBytes = small.Sum(),
            Doubtful = remote.Count(row => row.Remote.IsDoubtful),
            LargestKey = remote.Select(row => (long)row.Size).Append(migration.Sizes.LargestKey).Max(),
        };
        Assert.Equal(sizes, migration.Sizes);
        Assert.Equal((remote.Length, notes.Count), (migration.RemoteVersions, migration.Notes));
        Assert.Equal(notes.Count(note => note.Kind == NoteKind.NoteUnreadable), migration.Failing);
        Assert.Equal(notes.Count(note => note.Kind == NoteKind.NoteKept), migration.Reclaim?.Notes ?? 0);
        if (migration.Move.Phase == MigrationPhase.Done)
            Assert.Empty(RowsOf(KeySchema.ProofTable, migration));
    }

    private List<byte[]> RowsOf(byte table, MigrationRow migration)
    {
        using IKvView view = _bench.Store.View();
        return new MetadataReader(view).Page(KeySchema.OfBucket(table, migration.BucketId), [], int.MaxValue)
            .ConvertAll(row => row.Value);
    }
}
