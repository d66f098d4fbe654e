using Predastore.Actors.Metadata;
using Predastore.Actors.Tests.Golden;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>The commands that verify a migration, and those of clients during it.</summary>
public sealed class VerificationPassSpecs : BenchSpecs
{
    private MigrationRow Row => _bench.Ask(new Query { ListMoves = new ListMoves { Bucket = "b" } }).Moves.Moves[0];

    /// <summary>With <c>GOLDEN_LOGS</c> it writes the golden log of a verified migration.</summary>
    [Fact]
    public void Repeated_pages_should_count_once_and_the_end_should_wait_for_mismatches()
    {
        _bench.Bucket();
        Run(new() { RaiseLevel = new() { Level = 2 } });
        Run(new() { RaiseLevel = new() { Level = 3, Origin = 7 } });
        Run(new() { RaiseLevel = new() { Level = Feature.VerifiedMoves } });
        Run(new() { PutRemote = new() { Name = "old" } });
        Run(new() { ChangeMove = new() { Bucket = "b", Start = "old", CurrentOnly = true } });
        Run(new() { VerifyMove = new() { Bucket = "b", Move = Row.Move.Id } });
        Run(new() { ChangeMove = new() { Bucket = "b", Cut = true, Finish = true } });
        Merge(new() { Mode = MergeMode.MergeSettle, Settles = KeyRange.Of([], KeyRange.BehindAll("")) });
        _bench.Delete("b", "deleted");
        Merge(new() { Mode = MergeMode.MergeVerify, Found = { Marker("deleted"), Marker("omitted") } });
        Assert.Equal((1, 1), (Row.Markers, Row.Recovered));
        EndStages(2);
        Merge(new() { Mode = MergeMode.MergeCheck, Step = new ScanStep() });
        EndStages(1);

        VerifyMove page = Page();
        page.Keys.Add([new() { Key = "a", Size = 5, Match = MatchKind.MatchSame }, new() { Key = "b", Size = 2, Text = "gone" }]);
        Run(new() { VerifyMove = page });
        page.Next = "token";
        Run(new() { VerifyMove = page });
        Assert.Equal(ResultCode.ResultConflict, _bench.Execute(new() { VerifyMove = page }).Code);
        Assert.Equal("token", Row.Verification.Cursor);
        EndStages(2);
        Verification pass = Row.Verification;
        Assert.Equal((2, 7, 1, 5, 1), (pass.Objects, pass.Bytes, pass.Same, pass.SameBytes, pass.Mismatches));
        Assert.Equal((MigrationPhase.CutOver, 1), (Row.Move.Phase, Row.Notes));

        Run(new() { ChangeMove = new() { Bucket = "b", Finish = true, Accept = true } });
        Merge(new() { Mode = MergeMode.MergeCheck, Step = new ScanStep() });
        Assert.Equal((MigrationPhase.CutOver, 0), (Row.Move.Phase, Row.Notes));
        EndStages(3);
        Run(new() { ChangeMove = new() { Bucket = "b", Sweep = 99 } });
        Run(new() { ChangeMove = new() { Bucket = "b", Sweep = 99 } });
        Assert.Equal(MigrationPhase.Done, Row.Move.Phase);
        _bench.WriteGoldenLog("verified-migration");
    }

    /// <summary>An exception in the state machine would halt every replica.</summary>
    [Fact]
    public void Update_of_an_empty_key_should_be_refused_after_the_cutover()
    {
        _bench.Bucket();
        Run(new() { RaiseLevel = new() { Level = 2 } });
        Run(new() { RaiseLevel = new() { Level = 3, Origin = 7 } });
        Run(new() { PutRemote = new() { Name = "old" } });
        Run(new() { ChangeMove = new() { Bucket = "b", Start = "old", Cut = true } });
        Merge(new() { Mode = MergeMode.MergeSettle, Settles = KeyRange.Of([], KeyRange.BehindAll("")) });

        CommandResult result = _bench.Execute(new() { UpdateVersion = new() { Bucket = "b", Key = "", SetTags = true } });

        Assert.Equal(ResultCode.ResultNoSuchKey, result.Code);
    }

    private static ListedVersion Marker(string key)
        => new() { Key = key, Id = VersionId.Null, DeleteMarker = true, Stamp = Stamp.Imported(1000) };

    private VerifyMove Page()
        => new() { Bucket = "b", Move = Row.Move.Id, Pass = Row.Verification.Pass, Step = Row.Verification.Step };

    private void EndStages(int count)
    {
        for (int i = 0; i < count; i++)
            Run(new() { VerifyMove = new VerifyMove(Page()) { Next = "" } });
    }

    private void Merge(MergeListing merge)
        => Run(new() { MergeListing = new MergeListing(merge) { Bucket = "b", Move = Row.Move.Id } });

    private void Run(Command command) => LevelThreeGoldenLogWriter.Run(_bench, command, ResultCode.ResultOk);
}
