using Predastore.Actors.Metadata;
using Predastore.Actors.Tests.Metadata;
using Predastore.Actors.Tests.Migration;
using static Predastore.Actors.Tests.Migration.MigrationDriver;

namespace Predastore.Actors.Tests.Golden;

/// <summary>
/// The golden logs of migrations that delete at their source. <see cref="GoldenLogWriter"/> stays at feature level 1, because
/// <c>scripts/golden.sh</c> also builds it with the first release.
/// </summary>
public sealed class ReclaimGoldenLogWriter : BenchSpecs
{
    /// <summary>The migration stays open, so that its proofs and tombstones are part of the hash.</summary>
    [Fact]
    public void Every_field_of_a_reclaim_should_be_applied()
    {
        MigrationDriver migration = Started(_bench, Feature.Reclaim);
        CopyProof[] proofs = Enum.GetValues<CopyProof>();
        var doubtful = new ListedVersion(Listed("doubtful")) { Doubt = "undecided", StoredSize = 50 };
        migration.CutOver([.. proofs.Select(proof => Listed($"{proof}")), doubtful, new(doubtful) { Key = "deleted" }]);
        migration.Verify();
        Array.ForEach(proofs, proof => migration.Copy(_bench, Listed($"{proof}"), proof));
        migration.Change(new() { Consent = new() { SourceMark = "first", SavesSpace = true } });
        migration.Change(new() { StopReclaim = true });
        migration.Agree("second");
        _bench.Delete("b", "deleted");

        // No job sends a row with these fields, and the state machine must ignore them.
        var row = new VersionRow { Key = doubtful.Key, Remote = new() { StoredSize = 1, IsDoubtful = true } };
        var fill = new Fill { Version = doubtful, Headers = true };
        migration.Run(new() { PutVersion = new() { Bucket = "b", Version = row, Fill = fill } });
        migration.Fail(doubtful);
        var end = new ReclaimPassEnd { Asks = migration.Row.Asks, Kept = 1, Failing = 1 };
        end.Notes.Add(new MigrationNote { Kind = NoteKind.NoteKept, Key = "k" });
        migration.Progress(new() { Keys = 1, Bytes = 100, Waits = "away", BeginsBatch = true, End = end });

        Assert.Equal(new RemoteSizes { StoredBytes = 50, TinyBytes = 100, LargestKey = 100 }, migration.Row.Sizes);
        _bench.WriteGoldenLog("reclaim");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Random_commands_of_a_reclaim_should_be_applied(int seed)
    {
        new RandomMigration(_bench, new Random(seed), Feature.Reclaim).Run(400);

        Assert.Contains(_bench.Ask(new Query { ListMoves = new() }).Moves.Moves, migration => migration.Reclaim?.Keys > 0);
        _bench.WriteGoldenLog($"random-reclaim-{seed}");
    }
}
