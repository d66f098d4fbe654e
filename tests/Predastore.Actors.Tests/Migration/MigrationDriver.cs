using Predastore.Actors.Metadata;
using Predastore.Actors.Tests.Metadata;

namespace Predastore.Actors.Tests.Migration;

/// <summary>Sends the commands of one migration straight to a state machine, in the place of its jobs and its operator.</summary>
internal sealed class MigrationDriver(string bucket, Func<Command, CommandResult> apply, Func<Query, QueryResult> ask)
{
    /// <summary>Before the cutover of every test.</summary>
    public const long WrittenMs = 900_000_000_123;

    public MigrationDriver(Bench bench, string bucket)
        : this(bench.Bucket(bucket).Name, bench.Execute, bench.Ask)
    {
    }

    public MigrationRow Row => Report.Moves[0];

    public BucketRow Bucket => ask(new Query { GetBucket = new() { Name = bucket } }).Bucket;

    public MigrationPage Report => ask(new Query { ListMoveNotes = new() { Bucket = bucket } }).Moves;

    /// <summary>Raises the feature level, and starts the migration of the new bucket "b".</summary>
    public static MigrationDriver Started(Bench bench, uint level = FeatureLevels.Max, bool currentOnly = false)
    {
        bench.RaiseTo(level);
        var migration = new MigrationDriver(bench, "b");
        migration.Start(currentOnly);
        return migration;
    }

    public static ListedVersion Listed(string key, string id = VersionId.Null, ulong size = 100, long modifiedMs = WrittenMs)
        => new() { Key = key, Id = id, Size = size, Etag = "e", ModifiedMs = modifiedMs, Stamp = Stamp.Imported(modifiedMs) };

    public static ListedVersion Marker(string key, string id) => new(Listed(key, id, 0)) { DeleteMarker = true, Etag = "" };

    public void Start(bool currentOnly = false)
    {
        Run(new() { PutRemote = new() { Name = "old" } });
        Change(new() { Start = "old", CurrentOnly = currentOnly });
    }

    /// <summary>Cuts over, and reconciles all keys with one listing.</summary>
    public void CutOver(params ListedVersion[] found)
    {
        Change(new() { Cut = true });
        Merge(new() { Mode = MergeMode.MergeSettle, Found = { found }, Settles = KeyRange.Of([], KeyRange.BehindAll("")) });
    }

    /// <summary>Takes the verification to the end of its pass.</summary>
    public void Verify()
    {
        while (Row is { Verification: null or { Stage: not VerifyStage.VerifyDone } })
            Run(new() { VerifyMove = NextPage() });
    }

    public VerifyMove NextPage() => new()
    {
        Bucket = bucket,
        Move = Row.Move.Id,
        Pass = Row.Verification?.Pass ?? 0,
        Step = Row.Verification?.Step ?? 0,
        Next = "",
    };

    /// <summary>All steps from the cutover to the consent.</summary>
    public void Reclaim(params ListedVersion[] found)
    {
        CutOver(found);
        Verify();
        Agree();
    }

    public void Agree(string mark = "0") => Change(new() { Consent = new() { SourceMark = mark } });

    /// <summary>Reports the end of a pass since the last request.</summary>
    public void EndPass(params string[] kept) => Progress(new()
    {
        End = new()
        {
            Asks = Row.Asks,
            Kept = kept.Length,
            Notes = { kept.Select(key => new MigrationNote { Key = key, Text = "kept" }) },
        },
    });

    public void Progress(ReclaimProgress progress, ResultCode expected = ResultCode.ResultOk)
        => Change(new() { Progress = new(progress) { Move = progress.Move == 0 ? Row.Move.Id : progress.Move } }, expected);

    public CommandResult Change(ChangeMove change, ResultCode? expected = ResultCode.ResultOk)
        => Run(new() { ChangeMove = new(change) { Bucket = bucket } }, expected);

    public CommandResult Merge(MergeListing merge, ResultCode? expected = ResultCode.ResultOk)
        => Run(new() { MergeListing = new(merge) { Bucket = bucket, Move = Row.Move.Id } }, expected);

    /// <summary>Imports versions as the deletion at the source does with those that it does not know.</summary>
    public void Import(params ListedVersion[] found) => Merge(new() { Mode = MergeMode.MergeVerify, Found = { found } });

    /// <summary>Stores the data and the headers of a version.</summary>
    public void Copy(
        Bench bench, ListedVersion version, CopyProof proof = CopyProof.Content, ResultCode? expected = ResultCode.ResultOk)
    {
        Command put = bench.PutCommand(Bucket, version.Key, size: version.Size);
        bool isAfterCut = Row.Move.Phase != MigrationPhase.Copying;
        put.PutVersion.Fill = new() { Version = version, Headers = true, HasBytes = true, AfterCut = isAfterCut, Proof = proof };
        put.PutVersion.Data = version.Size == 0 ? null : put.PutVersion.Data;
        Run(put, expected);
    }

    /// <summary>Stores a result without data.</summary>
    public void Fill(Fill fill, ResultCode? expected = ResultCode.ResultOk)
    {
        var put = new PutVersion { Bucket = bucket, Version = new() { Key = fill.Version.Key }, Fill = fill };
        Run(new() { PutVersion = put }, expected);
    }

    public void Fail(ListedVersion version) => Fill(new() { Version = version, Failure = new() { Error = "denied" } });

    public QueryResult Match(params ListedVersion[] versions)
        => ask(new Query { MatchLeftovers = new() { Bucket = bucket, Versions = { versions } } });

    public CopyState StateOf(ListedVersion version) => Assert.Single(Match(version).Moves.Copies);

    /// <summary>All versions as a listing shows them to the scan.</summary>
    public VersionRow[] Versions()
    {
        var list = new ListVersions { Bucket = bucket, AllVersions = true, Limit = 1000 };
        return [.. ask(new Query { ListVersions = list, Walked = new() { All = true } }).Entries.Select(entry => entry.Version)];
    }

    /// <summary>Applies a command at the level that it needs, and asserts the result if one is expected.</summary>
    public CommandResult Run(Command command, ResultCode? expected = ResultCode.ResultOk)
    {
        command.FeatureLevel = CommandLevel.Of(command);
        CommandResult result = apply(command);
        Assert.True(expected is null || result.Code == expected, $"{command}: {result}");
        return result;
    }
}
