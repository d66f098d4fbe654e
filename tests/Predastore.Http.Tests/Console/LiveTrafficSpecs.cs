using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Nodes;
using Predastore.Http.Console;
using Predastore.Http.Requests;

namespace Predastore.Http.Tests.Console;

/// <summary>What a gate keeps of its requests for the console.</summary>
public sealed class LiveTrafficSpecs
{
    private readonly FakeTimeProvider _clock = new();
    private readonly LiveTraffic _traffic;

    public LiveTrafficSpecs() => _traffic = new LiveTraffic(_clock);

    [Fact]
    public void Gate_that_nobody_watches_any_more_should_keep_only_errors_of_the_server()
    {
        _traffic.Report();
        _clock.Advance(LiveTraffic.WatchTime * 2);
        Serve(200, 404, 503);
        TrafficReport report = _traffic.Report();
        Assert.Equal((0L, 0), (report.Requests, report.Latest.Count));
        Assert.Equal(503, Assert.Single(report.Errors).Status);
    }

    [Fact]
    public void Watched_gate_should_count_all_and_keep_errors_behind_many_successes()
    {
        _traffic.Report();
        Serve([403, 500, .. Enumerable.Repeat(200, 998)]);
        TrafficReport report = _traffic.Report();
        Assert.Equal((1000L, 1L, 1L, LiveTraffic.KeptMax), (report.Requests, report.Refused, report.Failed, report.Latest.Count));
        Assert.Equal([403, 500], report.Errors.Select(error => error.Status));
    }

    private void Serve(params int[] statuses)
    {
        foreach (int status in statuses)
            _traffic.Add(RequestRecord.Begin(new DefaultHttpContext { Response = { StatusCode = status } }, null), "id");
    }
}
