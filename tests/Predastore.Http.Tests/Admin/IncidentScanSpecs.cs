using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Rewind;

namespace Predastore.Http.Tests.Admin;

/// <summary>How the log is grouped into bursts. The scan passes through its cursor after every page.</summary>
public sealed class IncidentScanSpecs
{
    private const long StartMs = 1_800_000_000_000;

    private readonly List<PastRow> _log = [];

    [Fact]
    public void Concurrent_clients_should_neither_split_nor_join_a_burst()
    {
        Write("ci", "photos/", 1500, from: 100, every: 0.01);
        Write("app", "tmp/", 300, from: 0, every: 1);
        Write("ci", "state/", 200, from: 0, every: 1, PastCause.Overwritten);

        Assert.Equal([("photos/", 1500), ("tmp/", 300), ("state/", 200)], Scan().Select(one => (one.Path, (int)one.Changes)));
    }

    [Theory]
    [InlineData(590, 1)]
    [InlineData(610, 40)]
    public void Slow_client_should_have_one_burst_until_it_pauses(int seconds, int bursts)
    {
        Write("ci", "photos/", 40, from: 0, every: seconds);
        Write("app", "tmp/", 800, from: 0, every: 30);

        Assert.Equal(bursts, Scan(pageRows: 10).Count(one => one.Path[0] == 'p'));
    }

    [Fact]
    public void Slow_start_and_late_retries_should_belong_to_the_burst()
    {
        Write("ci", "photos/a", 10, from: 0, every: 20);
        Write("ci", "photos/b", 1000, from: 300, every: 0.001);
        Write("ci", "photos/c", 488, from: 500, every: 0.001);
        Write("ci", "photos/d", 2, from: 700, every: 200);

        Assert.Equal(1500, Assert.Single(Scan()).Changes);
    }

    [Theory]
    [InlineData(60, 120)]
    [InlineData(60, 7200)]
    [InlineData(1, 0)]
    [InlineData(1, 120)]
    [InlineData(1, 1200)]
    public void Bulk_deletion_should_be_separate_from_the_routine_deletions_of_its_key(int every, int secondsAfter)
    {
        Write("ci", "tmp/", (3600 + secondsAfter) / every, from: 0, every);
        Write("ci", "photos/", 1500, from: 3599.98, every: 0.0067);

        Burst bulk = Assert.Single(Scan(prefix: "photos/"));
        Assert.InRange(bulk.Changes, 1500, 1501 + (50 / every));
        Assert.True(bulk.Adjoins);
    }

    [Fact]
    public void Cursor_should_hold_the_open_bursts_of_500_clients()
    {
        for (int client = 0; client < 500; client++)
            Write($"arn:aws:iam::123456789012:user/{Guid.NewGuid()}", $"{Guid.NewGuid()}/", 6, from: client / 50.0, every: 20);

        Assert.Equal(Enumerable.Repeat(6L, 500), Scan().Select(one => one.Changes));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public void Million_changes_should_be_one_burst_with_a_small_cursor()
    {
        var scan = new IncidentScan([]);
        for (int page = 1000; page > 0; page--)
        {
            scan.Add([.. Enumerable.Range(0, 1000).Select(n => Row("ci", $"photos/{n}", page * 3, change: (ulong)page))]);
            Assert.Empty(scan.Complete);
        }

        Assert.InRange(new IncidentCursor(1, [], scan.Open).Format()!.Length, 1, 1000);
        scan.End(scan.Open);
        Assert.Equal(1_000_000, Assert.Single(scan.Complete).Burst.Changes);
    }

    [Fact]
    public void Bursts_should_partition_any_log_whatever_the_page_size()
    {
        for (int seed = 0; seed < 10; seed++)
        {
            var random = new Random(seed);
            _log.Clear();
            for (int run = 0; run < 8; run++)
                Write("ci", $"{run}/", random.Next(1, 300), random.Next(20_000), Math.Pow(10, random.Next(-2, 3)));
            List<Burst> bursts = Scan(pageRows: random.Next(100, 400));

            Assert.Equal(Scan(pageRows: _log.Count), bursts);
            Assert.Equal(_log.Count, bursts.Sum(one => one.Changes));
            Assert.All(bursts, one => Assert.Equal((ulong)one.Changes, one.LastChange - one.FirstChange + 1));
        }
    }

    [Fact]
    public void Damaged_cursor_should_be_refused_or_parsed()
    {
        var scan = new IncidentScan([]);
        scan.Add([Row("ci", "a", 0)]);
        var random = new Random(1);
        for (int round = 0; round < 50; round++)
        {
            char[] text = [.. new IncidentCursor(1, [1], scan.Open).Format()!];
            text[random.Next(text.Length)] = (char)random.Next(33, 127);
            Assert.True(Record.Exception(() => IncidentCursor.Parse(new string(text))) is null or AdminException, $"{round}");
        }
    }

    private static PastRow Row(string principal, string key, double second, ulong change = 0) => new()
    {
        Principal = principal,
        Until = change,
        Version = new VersionRow { Key = key },
        Time = new RewindTime { WallMs = StartMs + (long)(second * 1000) },
    };

    private void Write(string principal, string prefix, int count, double from, double every, PastCause cause = PastCause.Deleted)
        => _log.AddRange(Enumerable.Range(0, count)
            .Select(n => new PastRow(Row(principal, $"{prefix}{n}", from + (n * every))) { Cause = cause }));

    // Largest first.
    private List<Burst> Scan(int pageRows = 1000, string prefix = "")
    {
        PastRow[][] pages = [.. _log.OrderBy(row => row.Time.WallMs)
            .Select((row, at) => new PastRow(row) { Until = (ulong)at + 1 }).Reverse().Chunk(pageRows)];
        List<Burst> bursts = [];
        IReadOnlyList<BurstSplitter> open = [];
        foreach (PastRow[] page in pages)
        {
            var scan = new IncidentScan(open) { Wants = row => row.Version.Key.StartsWith(prefix, StringComparison.Ordinal) };
            scan.Add(page);
            scan.End(page == pages[^1] ? scan.Open : []);
            bursts.AddRange(scan.Complete.Select(found => found.Burst));
            open = IncidentCursor.Parse(new IncidentCursor(1, [], scan.Open).Format()!).Open;
        }

        return [.. bursts.OrderByDescending(one => (one.Changes, one.LastChange))];
    }
}
