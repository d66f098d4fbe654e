using Predastore.Actors.Nodes;
using Predastore.Host.Features.Figures;
using Predastore.Http.Admin.Figures;
using Predastore.Http.Console;

namespace Predastore.Host.Tests.Figures;

public sealed class HistoryPointSpecs
{
    [Fact]
    public void Requests_should_count_once_across_outages_and_restarts_of_other_nodes()
    {
        var deltas = new RequestDeltas(self: 1);
        int minute = 0;

        Assert.Equal((1UL, 1U), Next(Totals(run: 7, minutes: 60, requests: 900)));
        Assert.Equal((11UL, 0U), Next(Totals(run: 7, minutes: 65, requests: 910)));
        Assert.Equal((1UL, 1U), Next(null));
        Assert.Equal((1UL, 1U), Next(Totals(run: 7, minutes: 75, requests: 950)));
        Assert.Equal((4UL, 1U), Next(Totals(run: 8, minutes: 2, requests: 3)));
        Assert.Equal((3UL, 0U), Next(Totals(run: 8, minutes: 7, requests: 5)));

        (ulong, uint) Next(RequestTotals? other)
        {
            minute += 5;
            FigureSample sample = deltas.Next(
                new Dictionary<uint, RequestTotals?> { [1] = Totals(1, minute, (ulong)minute / 5), [2] = other });
            Assert.Equal(300_000, sample.SpanMs);
            return (sample.Requests.Requests, sample.NodesUncounted);
        }

        static RequestTotals Totals(ulong run, int minutes, ulong requests)
            => new() { Run = run, UptimeMs = minutes * 60_000, Figures = new() { Requests = requests } };
    }

    [Fact]
    public void Histories_of_nodes_should_fill_each_others_gaps_and_never_add_up()
    {
        FigureSample[] own = [Sample(0, 10), Sample(2, 4, uncounted: 2, stored: 7)];
        FigureSample[] other = [Sample(0, 10), Sample(1, 20), Sample(2, 30)];

        Assert.Equal(
            [(10UL, null), (20UL, null), (30UL, 7L)],
            FigureSums.Merge([own, other]).Select(one => (one.Requests.Requests, one.Store?.StoredBytes)));
    }

    [Fact]
    public void Step_should_have_average_rates_the_last_size_and_the_worst_backlog()
    {
        FigureSample[] samples = [Sample(0, 300, stored: 5), Sample(1, 900, stored: 3), Sample(5, 0)];
        (samples[0].Store.HealBacklog, samples[0].NodesOffline, samples[1].NodesOffline) = (40, 1, 0);

        Assert.Equal(
            [
                new HistoryPoint(DateTimeOffset.UnixEpoch)
                {
                    RequestsPerSecond = 2, StoredBytes = 3, HealBacklog = 40, NodesOffline = 1, DisksOffline = 0,
                    TotalBytes = 0, UsedBytes = 0, FreeBytes = 0, UsableBytes = 0,
                },
                new HistoryPoint(DateTimeOffset.UnixEpoch.AddMinutes(20)),
            ],
            HistoryPoints.Of(samples, 600_000));
    }

    [Fact]
    public void Latency_and_errors_should_come_from_the_counted_requests()
    {
        var counts = new RequestCounts(TimeProvider.System);
        foreach (int number in Enumerable.Range(0, 100))
        {
            counts.Add(
                number switch { 0 => 503, 1 or 2 => 404, 3 => 499, _ => 200 },
                TimeSpan.FromMilliseconds(number < 98 ? 7 : 3_600_000), 10, 30);
        }

        HistoryPoint point = HistoryPoints.Of([new() { SpanMs = 10_000, Requests = counts.Totals().Figures }], 300_000).Single();
        Assert.Equal(
            [10, 0.2, 0.1, 100, 300, 7.55, 45_000],
            [
                point.RequestsPerSecond, point.RefusedPerSecond, point.FailedPerSecond, point.ReceivedBytesPerSecond,
                point.SentBytesPerSecond, point.LatencyMedianMs, point.LatencyP99Ms,
            ]);
    }

    [Theory]
    [InlineData(1, 300, 5)]
    [InlineData(24, 300, 5)]
    [InlineData(24, 24, 60)]
    [InlineData(168, 300, 60)]
    [InlineData(720, 300, 180)]
    [InlineData(720, 24, 2880)]
    public void Step_should_be_round(int hours, int points, int minutes)
        => Assert.Equal(minutes * 60_000L, HistoryPoints.StepMs(hours * 3_600_000L, points, 300_000));

    private static FigureSample Sample(int interval, ulong requests, uint uncounted = 0, long? stored = null) => new()
    {
        StartMs = interval * 300_000L,
        SpanMs = 300_000,
        Requests = new() { Requests = requests },
        NodesUncounted = uncounted,
        Store = stored is { } bytes ? new() { StoredBytes = bytes } : null,
    };
}
