using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using static Predastore.Simulation.Tests.Raft.InvariantException;

namespace Predastore.Simulation.Tests.Rewind;

/// <summary>
/// Loses data, and gives some of it up. The list of lost versions must be exactly the rows that refer to such data, also when a
/// survey from before other commands bounds its scan.
/// </summary>
internal sealed class LossClient(RewindWorld world)
{
    public void Run()
    {
        ReferenceChecker rows = new(world.Rows);
        List<DamagedVersion> lost = ListAndCheck(rows);
        if (lost.Count > 0 && world.Random.Chance(600))
            GiveUp(world.Random.Pick(lost));
        else if (rows.All(KeySchema.DataTable, DataRow.Parser) is { Count: > 0 } data)
            world.Apply(new Command { ChangeLoss = new() { Verdict = Proof(world.Random.Pick(data)) } });

        lost = ListAndCheck(new ReferenceChecker(world.Rows));
        if (world.Rows.Counters().Loss is not { LostRows: > 0 } loss)
            return;
        var survey = new LossSurvey { Changes = loss.Changes };
        if (lost.Count > 0)
            (survey.FirstRow, survey.LastRow) = (lost[0].Row, lost[^1].Row);
        world.Apply(new Command { ChangeLoss = new() { Survey = survey } });
    }

    private LossVerdict Proof(DataRow data)
        => new() { DataId = data.DataId, Generation = data.Generation, ReadIndex = world.Index, BadShards = { 0 } };

    private List<DamagedVersion> ListAndCheck(ReferenceChecker rows)
    {
        List<HealRow> heals = rows.All(KeySchema.HealTable, HealRow.Parser);
        HashSet<ByteString> content = [.. heals.Where(heal => !heal.GivenUp).Select(heal => heal.DataId)];
        LossCounters counted = world.Rows.Counters().Loss ?? new();
        Check(
            (content.Count, heals.Count - content.Count) == ((int)counted.LostRows, (int)counted.GivenUpRows),
            $"{heals.Count} data rows are lost or given up, but the counters are {counted}");
        content.UnionWith([.. rows.All(KeySchema.PartTable, PartRow.Parser).Where(part => content.Contains(part.DataId))
            .Select(part => part.UploadId)]);
        IEnumerable<(string, string)> expected = rows.All(KeySchema.VersionTable, VersionRow.Parser)
            .Concat(rows.All(KeySchema.PastTable, PastRow.Parser).Select(row => row.Version))
            .Where(row => content.Contains(row.ContentId)).Select(row => (row.Key, VersionId.Format(row)));

        var query = new Query { ListDamage = new() { Limit = 3, States = { DamageState.DamageLost } } };
        List<DamagedVersion> listed = [.. query.Pages(world.Answer).SelectMany(page => page!.Damaged)];
        var names = listed.Where(one => one.Place != DamagePlace.PlaceUpload).Select(one => (one.Key, one.VersionId));
        Check(names.SequenceEqual(expected), $"The list has {string.Join(' ', names)} instead of {string.Join(' ', expected)}");
        return listed;
    }

    private void GiveUp(DamagedVersion lost)
    {
        var item = new GiveUpVersion { Row = lost.Row, Proof = Proof(world.Rows.Data(lost.Data[0].DataId)!) };
        var command = new Command { ChangeLoss = new() { GiveUp = new() { Items = { item } } } };
        GiveUpOutcome outcome = world.Apply(command).GivenUp[0];
        bool isLocked = lost.IsLocked || (!world.HasClockJumps && lost.RetainedUntilMs > command.TimeMs);
        Check(outcome != GiveUpOutcome.GiveUpChanged, $"{lost} could not be given up");
        Check(!isLocked || outcome == GiveUpOutcome.GiveUpLocked, $"The locked {lost} was given up with {outcome}");
        world.Reached.Add(outcome == GiveUpOutcome.GiveUpLocked ? "lost version kept" : "lost version given up");
    }
}
