using Microsoft.Extensions.Time.Testing;
using Predastore.Host.Status;
using Xunit;

namespace Predastore.Host.Tests.Nodes;

public sealed class ReadinessSpecs
{
    private readonly FakeTimeProvider _time = new();
    private readonly Readiness _readiness;

    public ReadinessSpecs() => _readiness = new Readiness(_time);

    [Fact]
    public void Who_asks_until_the_node_is_ready_should_be_no_load_balancer()
    {
        Assert.False(_readiness.Tell(ready: false));
        Assert.False(_readiness.Tell(ready: false));
        Assert.True(_readiness.Tell(ready: true));

        Assert.False(_readiness.IsWatched);
    }

    [Fact]
    public void Who_asks_again_should_be_one_for_a_minute()
    {
        _readiness.Tell(ready: true);
        _time.Advance(TimeSpan.FromSeconds(30));
        _readiness.Tell(ready: true);

        Assert.True(_readiness.IsWatched);
        _time.Advance(TimeSpan.FromSeconds(61));
        Assert.False(_readiness.IsWatched);
    }

    [Fact]
    public void Node_that_stops_should_say_no()
    {
        _readiness.Stop();

        Assert.False(_readiness.Tell(ready: true));
    }
}
