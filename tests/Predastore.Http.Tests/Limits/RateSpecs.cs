using CsCheck;
using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Metadata;
using Predastore.Http.Requests;
using Predastore.Testing;

namespace Predastore.Http.Tests.Limits;

/// <summary>What is left of a limit on one node.</summary>
public sealed class RateSpecs
{
    [Fact]
    public void Share_of_a_node_can_be_less_than_one_request_a_second()
    {
        var time = new FakeTimeProvider();
        var rate = new Rate(time);
        var limits = new RequestLimits { Requests = 1 };
        Assert.True(rate.TryBegin(limits, nodes: 4));
        time.Advance(TimeSpan.FromSeconds(3.9));
        Assert.False(rate.TryBegin(limits, nodes: 4));
        time.Advance(TimeSpan.FromSeconds(0.2));
        Assert.True(rate.TryBegin(limits, nodes: 4));
    }

    [Fact]
    public void Debt_of_more_than_a_second_should_refuse_new_requests_until_it_is_paid()
    {
        var time = new FakeTimeProvider();
        var rate = new Rate(time);
        var limits = new RequestLimits { Bytes = 1_000_000 };
        Assert.True(rate.TryBegin(limits, nodes: 1));
        Task rest = rate.PayAsync(4_000_000, CancellationToken.None);
        Assert.False(rest.IsCompleted);
        Assert.False(rate.TryBegin(limits, nodes: 1));
        time.Advance(TimeSpan.FromSeconds(2.5));
        Assert.True(rate.TryBegin(limits, nodes: 1));
        Assert.False(rest.IsCompleted);
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.True(rest.IsCompleted);
    }

    [Fact]
    public void Requests_from_before_a_limit_should_not_count_against_it()
    {
        var rate = new Rate(new FakeTimeProvider());
        for (int i = 0; i < 100; i++)
            Assert.True(rate.TryBegin(new RequestLimits { Bytes = 1000 }, nodes: 1));
        Assert.True(rate.TryBegin(new RequestLimits { Bytes = 1000, Requests = 1 }, nodes: 1));
    }

    [Fact]
    public void No_order_of_requests_should_get_more_than_the_limit_and_one_burst()
        => Gen.Select(Gen.Int[1, 50], Gen.Int[1, 5], Gen.Int[0, 400].Array[1, 200]).Seeded().Sample((perSecond, nodes, pauses) =>
        {
            var time = new FakeTimeProvider();
            var rate = new Rate(time);
            int passed = 0;
            foreach (int pause in pauses)
            {
                time.Advance(TimeSpan.FromMilliseconds(pause));
                passed += rate.TryBegin(new RequestLimits { Requests = (ulong)perSecond }, nodes) ? 1 : 0;
            }

            double share = (double)perSecond / nodes;
            Assert.True(passed <= Math.Max(1, share) + (share * pauses.Sum() / 1000) + 0.001, $"{passed}");
        });
}
