using Predastore.Actors.Metadata;
using Predastore.Actors.Tests.Metadata;

namespace Predastore.Actors.Tests.Migration;

/// <summary>
/// Drives a bench with random commands of migrations and of their clients, over few keys. Some are late or make no sense. It
/// sends only what the feature level allows.
/// </summary>
internal sealed class RandomMigration(Bench bench, Random random, uint level)
{
    private static readonly string[] Keys = ["a", "a/x", "b"], Ids = [VersionId.Null, VersionId.Null, "1", "2"];
    private static readonly ulong[] Sizes = [0, 100, 5000, 200_000];

    private readonly bool _reclaims = level >= Feature.Reclaim;
    private int _buckets;

    /// <summary>The one that the last command was for. Another follows when it has ended.</summary>
    public MigrationDriver Migration { get; private set; } = null!;

    public void Run(int commands, Action? afterEach = null)
    {
        bench.RaiseTo(level);
        for (int i = 0; i < commands; i++)
        {
            bench.NowMs += random.Next(2000);
            if (_buckets == 0 || Migration.Row.Move.Phase == MigrationPhase.Done)
                (Migration = new MigrationDriver(bench, $"b{++_buckets}")).Start();
            Step();
            afterEach?.Invoke();
        }
    }

    private bool OneIn(int count) => random.Next(count) == 0;

    private T Pick<T>(T[] from) => from[random.Next(from.Length)];

    private void Step()
    {
        ListedVersion[] rows = [.. Migration.Versions().Where(row => Stamp.IsImported(row.Position)).Select(ListedVersion.Of)];
        ListedVersion some = rows.Length > 0 ? Pick(rows) : MigrationDriver.Listed("a");
        switch (random.Next(16))
        {
            case < 4:
                Merge(rows, some);
                break;
            case < 7:
                Migration.Copy(bench, some, _reclaims ? (CopyProof)random.Next(4) : CopyProof.Unknown, expected: null);
                break;
            case < 9:
                Migration.Fill(OneIn(2)
                    ? new() { Version = some, Failure = new() { Error = "denied" } }
                    : new() { Version = some, Headers = true, AfterCut = Migration.Row.CutMs > 0 }, expected: null);
                break;
            case 9:
                bench.Put(Migration.Bucket, Pick(Keys));
                break;
            case 10:
                var delete = new DeleteVersions { Bucket = Migration.Row.Bucket };
                delete.Items.Add(new DeleteItem { Key = some.Key, VersionId = OneIn(3) ? "" : Pick(Ids) });
                Migration.Run(new() { DeleteVersions = delete }, expected: null);
                break;
            default:
                Advance(Migration.Row);
                break;
        }
    }

    private void Merge(ListedVersion[] rows, ListedVersion gone)
    {
        long modifiedMs = (OneIn(5) ? bench.NowMs : MigrationDriver.WrittenMs) + random.Next(3);
        ListedVersion found = OneIn(5)
            ? MigrationDriver.Marker(Pick(Keys), Pick(Ids))
            : MigrationDriver.Listed(Pick(Keys), Pick(Ids), Pick(Sizes), modifiedMs);
        if (OneIn(4) && rows.Length > 0)
            found = Pick(rows).Clone();
        found.Replaces = Array.Find(rows, row => row.Key == found.Key && row.Id == found.Id)?.Stamp ?? 0;
        found.Stamp += (ulong)random.Next(4);
        if (_reclaims && !found.DeleteMarker)
            (found.StoredSize, found.Doubt) = ((ulong)random.Next(2) * 1000, OneIn(4) ? "undecided" : "");
        var merge = new MergeListing { Found = { found }, Gone = { OneIn(3) ? [gone] : Array.Empty<ListedVersion>() } };
        merge.Mode = Migration.Row.CutMs == 0 && !OneIn(5) ? MergeMode.MergeFollow : Pick(Enum.GetValues<MergeMode>());
        merge.Probed = merge.Mode == MergeMode.MergeProbe && OneIn(2) ? found.Key : "";
        Migration.Merge(merge, expected: null);
    }

    // Mostly the next step towards the end.
    private void Advance(MigrationRow row)
    {
        if (row.Move.Phase > MigrationPhase.CutOver)
            Migration.Change(new() { Sweep = (uint)random.Next(1, 9) });
        else if (OneIn(5))
            Migration.Change(Request(), expected: null);
        else if (!row.Reconciled && OneIn(2))
            Migration.CutOver();
        else if (row.Verification is not { Stage: VerifyStage.VerifyDone } && row.Reclaim is null)
            Migration.Run(new() { VerifyMove = Migration.NextPage() });
        else if (_reclaims)
            Migration.Change(row.Reclaim?.Consent is null ? NewConsent() : new() { Progress = Progress(row) }, expected: null);
        else
            Migration.Merge(new() { Mode = MergeMode.MergeCheck, Step = new() }, expected: null);
    }

    private ChangeMove Request() => random.Next(_reclaims ? 20 : 12) switch
    {
        0 => new() { Cancel = true },
        < 12 => new() { Finish = true, Drop = OneIn(2), Accept = OneIn(2) },
        < 16 => new() { StopReclaim = true },
        _ => NewConsent(),
    };

    private ChangeMove NewConsent() => new() { Consent = new() { SourceMark = $"{random.Next(3)}", SavesSpace = OneIn(2) } };

    private ReclaimProgress Progress(MigrationRow row)
    {
        MigrationNote[] notes = [.. Keys.Where(_ => OneIn(4)).Select(key => new MigrationNote { Key = key, Text = "kept" })];
        var end = new ReclaimPassEnd { Asks = row.Asks - (OneIn(5) ? 1u : 0), Kept = notes.Length, Failing = random.Next(2) };
        end.Notes.Add(notes);
        return new()
        {
            Move = row.Move.Id,
            Keys = random.Next(3),
            Bytes = random.Next(1000),
            BeginsBatch = OneIn(2),
            Waits = OneIn(4) ? "away" : "",
            End = OneIn(3) ? null : end,
        };
    }
}
