using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Predastore.Actors.Hosting;
using Predastore.Actors.Tests.Client;

namespace Predastore.Actors.Tests.Hosting;

public sealed class SleepingSchedulerSpecs : IDisposable
{
    private readonly SleepingScheduler _scheduler = new(Config.Empty, NoLogger.Instance);
    private readonly ConcurrentQueue<(string Name, TimeSpan At)> _fired = [];

    private IAdvancedScheduler Timers => _scheduler;

    public void Dispose() => _scheduler.Dispose();

    [Fact]
    public async Task Timers_should_fire_in_order_and_never_early_whatever_others_do()
    {
        Timers.ScheduleOnce(TimeSpan.FromHours(1), () => Fire("much later"));
        TimeSpan set = _scheduler.MonotonicClock;
        Timers.ScheduleOnce(TimeSpan.Zero, () => throw new InvalidOperationException("a fault"));
        Timers.ScheduleOnce(TimeSpan.FromMilliseconds(120), () => Fire("first"));
        Timers.ScheduleOnce(TimeSpan.FromMilliseconds(120), () => Fire("second"));
        for (int i = 0; i < 5000; i++)
            Timers.ScheduleOnceCancelable(TimeSpan.FromMinutes(1), () => Fire("cancelled")).Cancel();

        await ScriptedMetadata.UntilAsync(() => _fired.Count == 2);

        Assert.Equal(["first", "second"], _fired.Select(timer => timer.Name));
        Assert.True(_fired.First().At - set >= TimeSpan.FromMilliseconds(120));
    }

    [Fact]
    public async Task Repeated_timer_should_not_catch_up_after_a_pause_and_end_when_it_is_cancelled()
    {
        var step = TimeSpan.FromMilliseconds(100);
        var ticks = new Cancelable(Timers);
        Timers.ScheduleRepeatedly(TimeSpan.Zero, step, () =>
        {
            Fire("tick");
            if (_fired.Count == 1)
                SpinWait.SpinUntil(() => _scheduler.MonotonicClock - _fired.First().At > 5 * step);
            if (_fired.Count < 4)
                return;
            ticks.Cancel();
            Timers.ScheduleOnce(3 * step, () => Fire("end"));
        }, ticks);

        await ScriptedMetadata.UntilAsync(() => _fired.Any(timer => timer.Name == "end"));

        Assert.Equal(5, _fired.Count);
        Assert.True(_fired.ElementAt(3).At - _fired.First().At > 6 * step);
    }

    [Fact]
    public async Task Skipped_timer_should_go_on_at_a_slower_pace()
    {
        _scheduler.Skips = (type, _) =>
        {
            Fire(type);
            return true;
        };
        ((ITellScheduler)_scheduler).ScheduleTellRepeatedly(default, TimeSpan.FromMilliseconds(100), ActorRefs.Nobody, "", null);

        await ScriptedMetadata.UntilAsync(() => _fired.Count >= 4);

        Assert.True(_fired.ElementAt(3).At - _fired.First().At > TimeSpan.FromMilliseconds(600));
    }

    private void Fire(string name) => _fired.Enqueue((name, _scheduler.MonotonicClock));
}
