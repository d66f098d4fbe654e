using Microsoft.Extensions.Time.Testing;
using Predastore.Http.Admin;
using Predastore.Http.Server;
using Predastore.Testing;

namespace Predastore.Http.Tests.Server;

public sealed class StopCheckSpecs
{
    [Fact]
    public async Task Callers_should_share_one_status_and_hear_no_if_it_does_not_come()
    {
        var time = new FakeTimeProvider();
        var node = new SilentNode();
        var check = new StopCheck(node, time);

        for (int round = 1; round <= 2; round++)
        {
            Task<bool[]> answers = Task.WhenAll(Enumerable.Range(0, 100).Select(_ => check.IsStoppableAsync()));
            time.Advance(TimeSpan.FromSeconds(10));

            Assert.DoesNotContain(true, await answers.WaitAsync(WaitLimit.Seconds(30)));
            Assert.Equal(round, node.Asked);
        }
    }

    private sealed class SilentNode : INodeHealth
    {
        public int Asked { get; private set; }

        public bool IsReady => true;

        public Task<ClusterStatus> StatusAsync(CancellationToken cancel)
        {
            Asked++;
            return new TaskCompletionSource<ClusterStatus>().Task.WaitAsync(cancel);
        }
    }
}
