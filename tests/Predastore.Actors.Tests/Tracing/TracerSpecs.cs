using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Tracing;
using Predastore.Testing;
using Xunit;

namespace Predastore.Actors.Tests.Tracing;

public sealed class TracerSpecs
{
    private readonly FakeTimeProvider _time = new();
    private readonly Tracer _tracer;

    public TracerSpecs() => _tracer = new Tracer(1, (_, _) => Task.FromResult<DiskAnswer?>(null), _time);

    [Fact]
    public void Tracing_should_be_on_only_while_somebody_asks()
    {
        Assert.Null(_tracer.Begin());
        _tracer.Watches.Answer(new WatchQuestion { Id = "a", SlowerMs = 100, Errors = true });
        Assert.Equal((true, false, false), (_tracer.Watches.Want(100, 404), _tracer.Watches.Want(99, 404), _tracer.Watches.Want(100, 200)));
        _time.Advance(TimeSpan.FromMinutes(1));
        _tracer.End(_tracer.Begin()!, 500, () => throw new InvalidOperationException("nobody wants it"));
        Assert.Null(_tracer.Begin());
    }

    [Fact]
    public void Ended_trace_should_make_room_for_another_at_once()
    {
        WatchAnswer? Ask(int id, bool ends = false) => _tracer.Watches.Answer(new WatchQuestion { Id = $"{id}", Ends = ends });
        Assert.Equal(8, Enumerable.Range(0, 9).Count(id => Ask(id) is not null));
        Ask(0, ends: true);
        Assert.NotNull(Ask(8));
        foreach (int id in Enumerable.Range(1, 8))
            Ask(id, ends: true);
        Assert.Null(_tracer.Begin());
    }

    [Fact]
    public async Task Slow_request_should_have_one_span_for_each_phase_and_disk_although_no_disk_answers()
    {
        var told = new TaskCompletionSource<TracedRequest>();
        _tracer.Listen(TimeSpan.Zero, told.SetResult);
        RequestTrace trace = _tracer.Begin()!;
        for (uint read = 0; read < 2000; read++)
            trace.TimeShard("shard read", 1 + (read % 2), default, read).Dispose();
        _tracer.End(trace, 200, () => new TracedRequest());
        Assert.Equal([(1u, 1000u), (2u, 1000u)], (await told.Task.WaitAsync(WaitLimit.Seconds(60))).Spans.Select(span => (span.Storage, span.Count)));
        Assert.Equal(RequestTrace.MarksMax, trace.Marks().Length);
    }
}
