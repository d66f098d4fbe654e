using Microsoft.Extensions.Time.Testing;
using Predastore.Host.Commands;
using Predastore.Host.Tests.Commands;
using Predastore.Testing;

namespace Predastore.Host.Tests.Deployment.Server;

public sealed class ServiceReadinessSpecs
{
    [Theory]
    [InlineData(true, "Ready")]
    [InlineData(false, "node 1 is still not ready after 60 s")]
    public async Task Single_server_should_have_started_only_when_it_is_ready_or_late(bool isReady, string status)
    {
        using var server = new ServerRunner();
        using var runner = new CommandRunner();
        var time = new FakeTimeProvider();
        var launched = new TaskCompletionSource();
        runner.ServiceManager = new FakeServiceManager();
        runner.Launcher.Started = node =>
        {
            node.IsReady = isReady;
            launched.SetResult();
        };

        Task<int> running = CommandLine.RunAsync(
            ["server", server.Temp["d"], "--address", $"{server.Host}:9100"], runner.Context with { Time = time });
        await Poll.UntilAsync(
            () =>
            {
                time.Advance(TimeSpan.FromSeconds(launched.Task.IsCompleted ? 30 : 0));
                return running.IsCompleted || !runner.ServiceManager.States.IsEmpty;
            },
            TimeSpan.FromSeconds(60));
        runner.Stop();

        Assert.Equal(0, await running.WaitAsync(WaitLimit.Seconds(60)));
        Assert.StartsWith($"READY=1\nSTATUS={status}", runner.ServiceManager.States.First());
    }
}
