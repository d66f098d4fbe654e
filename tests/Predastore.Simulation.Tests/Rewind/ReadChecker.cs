using Predastore.Actors.Metadata;
using Predastore.Simulation.Tests.Replication;
using static Predastore.Simulation.Tests.Raft.InvariantException;

namespace Predastore.Simulation.Tests.Rewind;

/// <summary>Compares reads and listings at a point in time with the model.</summary>
internal sealed class ReadChecker(RewindWorld world)
{
    public QueryResult Read(ResolvedPoint at, string name)
    {
        KeyTimeline key = world.Model.Key(at.BucketId, name);
        VersionRow? expected = key.ObjectAt(at.Index)?.Row;
        QueryResult found =
            world.Answer(new Query { GetVersion = new GetVersion { At = at.Point, Key = name, WithData = true } });
        if (key.ObjectAt(at.Index) is { IsEvicted: true })
        {
            Check(found.Code == ResultCode.ResultOutsideWindow, $"A read after #{at.Index} got {found.Code} for {key}");
            return found;
        }

        Check(
            expected is null ? found.Code == ResultCode.ResultNoSuchKey : expected.Equals(BucketModel.Visible(found.Version)),
            $"A read after #{at.Index} got {found.Code} {Brief.Of(found.Version)} for {key}");
        Check(
            expected is null || (found.Parts.Count == expected.Parts && (expected.DataId.IsEmpty || found.Data is not null)),
            $"A read after #{at.Index} lacks the data of {key}");
        if (found.Rewind?.Until > 0)
            world.Reached.Add(found.Bucket.Dropped ? "read of a deleted bucket" : "read of history");
        return found;
    }

    public void List(ResolvedPoint at)
    {
        var query = new ListVersions
        {
            At = at.Point,
            Prefix = world.Random.Chance(500) ? "" : world.Random.Pick(ObjectClient.Prefixes),
            Delimiter = world.Random.Pick(["", "", "/", "/", "/1"]),
            After = world.Random.Chance(800) ? "" : world.Random.Pick(ObjectClient.Keys),
        };
        List<ListEntry> expected = Expected(at, query), listed = [];
        query.Limit = (uint)(world.Random.Pick([1, 2, 3, 1000]) + (expected.Count / 10));
        for (var next = query.Clone(); listed.Count <= expected.Count;)
        {
            QueryResult page = world.Answer(new Query { ListVersions = next });
            Check(
                page.Code == ResultCode.ResultOk && page.Entries.Count <= next.Limit
                    && !(page.Truncated && page.NextAfter == next.After),
                $"{next} got {page}");
            listed.AddRange(page.Entries.Select(entry => new ListEntry(entry) { Version = BucketModel.Visible(entry.Version) }));
            next.After = page.NextAfter;
            if (!page.Truncated)
                break;
        }

        Check(
            listed.SequenceEqual(expected),
            $"{query} lists {listed.Count} of {expected.Count} entries. Wrong: {listed.Except(expected).FirstOrDefault()}. "
            + $"Missing: {expected.Except(listed).FirstOrDefault()}");
    }

    private List<ListEntry> Expected(ResolvedPoint at, ListVersions query)
    {
        List<ListEntry> entries = [];
        foreach (KeyTimeline key in world.Model.KeysOf(at.BucketId))
        {
            if (!key.Key.StartsWith(query.Prefix, StringComparison.Ordinal) || key.ObjectAt(at.Index) is not { } version)
                continue;
            int cut = query.Delimiter == ""
                ? -1
                : key.Key.IndexOf(query.Delimiter, query.Prefix.Length, StringComparison.Ordinal);
            string name = cut < 0 ? key.Key : key.Key[..(cut + query.Delimiter.Length)];
            if (string.CompareOrdinal(name, query.After) <= 0 || entries.LastOrDefault()?.CommonPrefix == name)
                continue;
            VersionRow row = version.IsEvicted ? version.Row.WithoutContent() : version.Row.Clone();
            entries.Add(cut < 0 ? new() { Version = row, IsLatest = true } : new() { CommonPrefix = name });
            entries[^1].Version?.ClearData();
        }

        return entries;
    }
}
