using System.Diagnostics.Metrics;
using Google.Protobuf;
using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Metadata;
using Predastore.Host.Features.Monitoring;
using Xunit;

namespace Predastore.Host.Tests.Monitoring;

public sealed class ReplicationMetricsSpecs
{
    private const long NowMs = 1_800_000_000_000;

    [Fact]
    public void Leader_should_show_one_series_for_each_remote_and_source_over_all_pages()
    {
        Dictionary<string, double> shown = Scrape(Answer);

        Assert.Equal((2, 90, 5), (shown["buckets dr"], shown["lag dr"], shown["pending_versions dr"]));
        Assert.Equal((0, 0), (shown["buckets unused"], shown["lag unused"]));
        Assert.Equal((40, 3), (shown["incoming_lag paris"], shown["incoming_silence paris"]));
        Assert.Equal((600, 600), (shown["incoming_lag silent"], shown["incoming_silence silent"]));
        Assert.Equal((1, 0, 4), (shown["role standby"], shown["role primary"], shown["era "]));
        Assert.Equal((8, 2), (shown["incoming_lag site"], shown["incoming_silence site"]));
    }

    [Fact]
    public void Node_that_stops_leading_between_pages_should_show_no_half_sum()
        => Assert.Empty(Scrape(query => query.ListLinks is { After.IsEmpty: true } ? Answer(query) : null));

    private static QueryResult Answer(Query query) => query switch
    {
        { ListLinks.After.IsEmpty: true } => new()
        {
            Links = new() { Links = { Waiting(2, 10) }, Remotes = { new RemoteRow { Name = "unused" } } },
            Truncated = true,
            NextCursor = ByteString.CopyFrom(1),
        },
        { ListLinks: not null } => new() { Links = new() { Links = { Waiting(3, 90) } } },
        { GetSite: not null } => new()
        {
            Site = new() { Row = new() { Role = SiteRole.SiteStandby, Era = 4, UntilMs = NowMs - 8000, HeardMs = NowMs - 2000 } },
        },
        _ => new()
        {
            Links = new()
            {
                Keys =
                {
                    new ReplicationKeyRow { Id = "1", Name = "paris" },
                    new ReplicationKeyRow { Id = "2", Name = "silent", CreatedMs = NowMs - 600_000 },
                    new ReplicationKeyRow { Id = "3", Name = "site", Site = true },
                },
                InboundStreams =
                {
                    new InboundStreamRow { KeyId = "1", UntilMs = NowMs - 40_000, HeardMs = NowMs - 30_000 },
                    new InboundStreamRow { KeyId = "1", UntilMs = NowMs - 5_000, HeardMs = NowMs - 3_000 },
                },
            },
        },
    };

    private static ReplicationStreamRow Waiting(long due, long seconds)
        => new() { Remote = "dr", Backlog = due, WaitingSinceMs = NowMs - (seconds * 1000) };

    private static Dictionary<string, double> Scrape(Func<Query, QueryResult?> ask)
    {
        Dictionary<string, double> shown = [];
        using var meter = new Meter("test");
        new ReplicationMetrics(ask, new FakeTimeProvider(DateTimeOffset.FromUnixTimeMilliseconds(NowMs))).AddTo(meter);
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter == meter)
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<double>(
            (one, value, tags, _) => shown.Add($"{one.Name.Split('.')[^1]} {(tags.IsEmpty ? "" : tags[0].Value)}", value));
        listener.Start();
        listener.RecordObservableInstruments();
        return shown;
    }
}
