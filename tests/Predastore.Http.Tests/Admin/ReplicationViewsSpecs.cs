using Predastore.Actors.Metadata;
using Predastore.Http.Admin.Replication;
using Predastore.Http.Admin.Sites;
using Predastore.Http.Replication;

namespace Predastore.Http.Tests.Admin;

/// <summary>A sum must promise no more than its slowest bucket, and warn of each thing that is wrong.</summary>
public sealed class ReplicationViewsSpecs
{
    private const long NowMs = 1_800_000_000_000;

    private static readonly Dictionary<string, ReplicationStreamRow> Links = new()
    {
        ["current"] = new() { Checked = new StreamComparison { StartedMs = 1, EndedMs = 2, Mended = 4, Extra = 5 } },
        ["sending"] = new() { Backlog = 2, WaitingSinceMs = NowMs - 300_000 },
        ["late"] = new() { Backlog = 2, WaitingSinceMs = NowMs - 301_000 },
        ["listing"] = new() { Scanning = true, Backlog = 1, WaitingSinceMs = NowMs - 7_000 },
        ["failing"] = new() { Backlog = 1, Failing = 1, FailingSinceMs = NowMs - 9_000 },
        ["blocked"] =
            new() { Error = ReplicationError.Of(ReplicationFaultKind.NoBucket, "It has no bucket b."), ErrorSinceMs = NowMs },
        ["paused"] = new() { Paused = true, CreatedMs = NowMs },
        ["restored"] = new() { Paused = true, CreatedMs = NowMs - 2000 },
        ["differs"] = new() { Checked = new StreamComparison { StartedMs = 1, EndedMs = 2, Left = 3 } },
    };

    [Fact]
    public void Summary_should_report_the_same_as_all_streams_of_a_site()
    {
        ReplicationStreamRow[] streams =
            [.. Links.Values.Select(stream => new ReplicationStreamRow(stream) { Remote = "b", Site = true, Sent = 3 })];
        var summary = new ReplicationPage
        {
            Links = { streams.Where(stream => stream.Checked is null) },
            SiteTotals = { ["b"] = streams.Aggregate(new StreamTotals(), (totals, stream) => totals.Add(stream)) },
        };
        var inbound = new InboundStreamRow { KeyId = "1" };

        ReplicationReport all = Report(new() { Links = { streams } }, new() { InboundStreams = { inbound, inbound } });

        Assert.Equivalent(all, Report(summary, new() { SiteInbound = { ["1"] = 2 } }), strict: true);
        Assert.Equal((9, 27, 3, 2), (all.Outgoing[0].Buckets, all.Outgoing[0].Sent, all.Outgoing[0].Compared!.Left,
            all.Incoming[0].Buckets));

        static ReplicationReport Report(ReplicationPage outgoing, ReplicationPage incoming)
        {
            var rows = new ReplicationRows(NowMs, new ReplicationChoice());
            incoming.Keys.Add(new ReplicationKeyRow { Id = "1", Site = true });
            rows.Take(new QueryResult { Links = outgoing });
            rows.Take(new QueryResult { Site = new() { Row = new() { Role = SiteRole.SiteStandby, HeardMs = NowMs } } });
            rows.Take(new QueryResult { Links = incoming });
            return ReplicationViews.Sums(rows);
        }
    }

    [Fact]
    public void Time_of_a_source_beyond_the_calendar_should_not_break_the_status()
    {
        var rows = new ReplicationRows(NowMs, new ReplicationChoice());
        var site = new SiteRow { Role = SiteRole.SiteStandby, UntilMs = long.MaxValue, HeardMs = NowMs };
        var inbound = new InboundStreamRow { KeyId = "id", Bucket = "b", UntilMs = long.MaxValue };
        rows.Take(new QueryResult());
        rows.Take(new QueryResult { Site = new SitePage { Row = site } });
        rows.Take(new QueryResult
        {
            Links = new ReplicationPage { Keys = { new ReplicationKeyRow { Id = "id" } }, InboundStreams = { inbound } },
        });

        ReplicationReport sums = ReplicationViews.Sums(rows);

        Assert.Equal((9999, 9999), (Assert.Single(sums.Incoming).CompleteUntil?.Year, sums.Site!.CompleteUntil?.Year));
        Assert.Equal(9999, SiteStatus.Of(rows.Site).CompleteUntil?.Year);
    }

    [Theory]
    [InlineData("current", "current", 0, 0, null)]
    [InlineData("current sending", "sending", 300, 300, null)]
    [InlineData("late current", "sending", 301, 301, "is 5 minutes behind, with 2 versions pending")]
    [InlineData("current listing", "listing", null, 7, null)]
    [InlineData("failing current", "failing", 9, 9, "fails for 1 version.")]
    [InlineData("current blocked", "blocked", 0, 0, "Cause: no bucket: It has no bucket b. Create the target bucket.")]
    [InlineData("current paused", "paused", 0, 0,
        "is paused for 1 bucket. Resume it with 's3d admin replication resume --remote dr'")]
    [InlineData("restored", "paused", 0, 0, "A restore pauses all replication")]
    [InlineData("current differs", "current", 0, 0, "left 3 differences")]
    public void Total_should_show_its_worst_bucket(string streams, string state, int? ageOfPromise, double lag, string? warning)
    {
        var rows = new ReplicationRows(NowMs, new ReplicationChoice());
        rows.Take(new QueryResult
        {
            Cluster = new ClusterRow { RestoredMs = NowMs - 1000 },
            Links = new ReplicationPage
            {
                Links = { streams.Split(' ')
                .Select(name => new ReplicationStreamRow(Links[name]) { Remote = "dr" }) }
            },
        });

        ReplicationReport sums = ReplicationViews.Sums(rows);

        OutgoingReplication sum = Assert.Single(sums.Outgoing);
        Assert.Equal(
            (state, NowMs - (ageOfPromise * 1000), lag),
            (sum.State, sum.CompleteUntil?.ToUnixTimeMilliseconds(), sum.LagSeconds));
        Assert.Equal(warning is null ? 0 : 1, sums.Warnings.Count);
        Assert.All(sums.Warnings, text => Assert.Contains(warning!, text, StringComparison.Ordinal));
    }

    [Fact]
    public void Source_should_have_no_recovery_point_while_one_of_its_buckets_has_none()
    {
        var rows = new ReplicationRows(NowMs, new ReplicationChoice());
        rows.Take(new QueryResult());
        rows.Take(new QueryResult());
        rows.Take(new QueryResult
        {
            Links = new ReplicationPage
            {
                Keys = { new ReplicationKeyRow { Id = "1", Name = "paris" } },
                InboundStreams = { new InboundStreamRow { KeyId = "1", UntilMs = NowMs }, new InboundStreamRow { KeyId = "1" } },
            },
        });

        Assert.Equal(
            [new IncomingReplication(null, "paris", null, false, 2, null, null, null)], ReplicationViews.Sums(rows).Incoming);
    }

    [Fact]
    public void Primary_should_have_one_line_whose_recovery_point_waits_for_settings_and_nothing_incoming()
    {
        var rows = new ReplicationRows(NowMs, new ReplicationChoice());
        var site = new SiteRow { Role = SiteRole.SitePrimary, Era = 2, Settings = new() { Number = 1 } };
        site.ChangedSinceMs = NowMs - 5000;
        var streams = Enumerable.Range(1, 3).Select(id => new ReplicationStreamRow { Id = (ulong)id, Remote = "b", Site = true });
        rows.Take(new QueryResult { Links = new ReplicationPage { Links = { streams } } });
        rows.Take(new QueryResult { Counters = new Counters(), Site = new SitePage { Row = site, Progress = new() } });
        rows.Take(new QueryResult
        {
            Links = new()
            {
                Keys = { new ReplicationKeyRow { Id = "1", Site = true } },
                InboundStreams = { new InboundStreamRow { KeyId = "1" } },
            },
        });

        ReplicationReport sums = ReplicationViews.Sums(rows);

        Assert.Equal(3, Assert.Single(ReplicationViews.Groups(rows, sumsSite: true)).Streams.Length);
        Assert.Equal(new ReplicationSite("primary", 2, "", DateTimeOffset.FromUnixTimeMilliseconds(NowMs - 5000)), sums.Site);
        Assert.Equal((sums.Site!.CompleteUntil, 5.0), (sums.Outgoing[0].CompleteUntil, sums.Outgoing[0].LagSeconds));
        Assert.Empty(sums.Incoming);
    }

    [Fact]
    public void Every_fault_should_have_a_class_of_its_own()
    {
        string[] classes = [.. Enum.GetValues<ReplicationFaultKind>().Skip(1).Select(fault
            => ReplicationFaults.Of(ReplicationError.Of(fault, ""))!.Class)];

        Assert.Equal(classes, classes.Except(["other"]));
    }
}
