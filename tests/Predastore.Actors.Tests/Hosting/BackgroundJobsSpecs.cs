using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Hosting;
using Predastore.Actors.Tests.Client;

namespace Predastore.Actors.Tests.Hosting;

public sealed class BackgroundJobsSpecs : IDisposable
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly FakeTimeProvider _time = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly BackgroundJobs _jobs;

    public BackgroundJobsSpecs() => _jobs = new BackgroundJobs(NullLogger.Instance, _time);

    public void Dispose() => _stop.Dispose();

    [Fact]
    public async Task Job_should_be_a_trouble_from_a_round_that_throws_until_one_succeeds()
    {
        Exception? fault = new InvalidOperationException("It is\nbroken.");
        Task job = _jobs.RepeatAsync("sweep", Second, () => fault is { } now ? throw now : Task.CompletedTask, _stop.Token);

        await PassTimeUntilAsync(() => _jobs.Troubles.Any());
        Assert.Equal(["the sweep fails, and is tried again: It is broken"], _jobs.Troubles);
        fault = null;
        await PassTimeUntilAsync(() => !_jobs.Troubles.Any());

        await _stop.CancelAsync();
        await job;
    }

    [Fact]
    public async Task Loop_should_start_again_after_a_cancellation_that_is_not_its_own_and_prove_itself_by_running()
    {
        int starts = 0;
        Task job = _jobs.KeepAsync("watch", LoopAsync, _stop.Token);

        await PassTimeUntilAsync(() => starts == 2);
        Assert.Single(_jobs.Troubles);
        _time.Advance(TimeSpan.FromMinutes(2));
        Assert.Empty(_jobs.Troubles);

        await _stop.CancelAsync();
        await job;
        Assert.Empty(_jobs.Troubles);
        Assert.Equal(2, starts);

        Task LoopAsync()
            => Interlocked.Increment(ref starts) == 1 ? throw new TaskCanceledException() : Task.Delay(-1, _stop.Token);
    }

    private Task PassTimeUntilAsync(Func<bool> holds) => ScriptedMetadata.UntilAsync(() =>
    {
        if (holds())
            return true;
        _time.Advance(Second / 4);
        return false;
    });
}
