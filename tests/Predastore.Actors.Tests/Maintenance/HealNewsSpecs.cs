using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Tests.Hosting;

namespace Predastore.Actors.Tests.Maintenance;

public sealed class HealNewsSpecs : IDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly RecordingLoggers _loggers = new();
    private readonly MaintenanceProgress _progress;
    private readonly MaintenancePace _pace;
    private readonly HealNews _news;

    public HealNewsSpecs()
    {
        _progress = new MaintenanceProgress(_time);
        _pace = new MaintenancePace(new MaintenanceSettings(), () => false, _time);
        _news = new HealNews(_progress, _pace, _loggers.CreateLogger("x"), _time);
    }

    public void Dispose() => _loggers.Dispose();

    [Fact]
    public void Heal_of_many_objects_should_be_a_line_at_its_begin_each_minute_and_at_its_end()
    {
        _news.Look();
        Assert.Empty(Lines());

        // 150 s of work, ten objects a second.
        for (int second = 0; second < 150; second++)
        {
            for (int i = 0; i < 10; i++)
                _progress.Healed(1 << 20);
            _progress.Rewrote();
            _news.Look();
            _time.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.Equal(3, Lines().Length);
        Assert.Contains("Healing started", Lines()[0]);
        Assert.Contains("610 shards (610 MiB) rebuilt and 61 objects re-encoded in 60 s", Lines()[1]);
        Rest();
        Assert.Equal(4, Lines().Length);
        Assert.Contains("Healing finished: 1500 shards (1500 MiB) rebuilt and 150 objects re-encoded in 149 s", Lines()[3]);

        // The next one counts anew.
        _progress.Healed(1 << 20);
        _news.Look();
        Rest();
        Assert.Contains("Healing finished: 1 shards (1 MiB)", Lines()[^1]);
    }

    [Fact]
    public async Task Large_object_under_way_should_not_be_an_end()
    {
        _progress.Healed(1);
        _news.Look();
        using (await _pace.EnterAsync(0, CancellationToken.None))
        {
            Rest();
            Assert.DoesNotContain(Lines(), line => line.Contains("finished", StringComparison.Ordinal));
        }

        _news.Look();
        Assert.Contains("Healing finished", Lines()[^1]);
    }

    private void Rest()
    {
        _time.Advance(HealNews.Quiet);
        _news.Look();
    }

    private string[] Lines() => [.. _loggers.Lines];
}
