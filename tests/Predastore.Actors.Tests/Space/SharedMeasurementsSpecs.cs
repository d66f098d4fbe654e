using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Space;

namespace Predastore.Actors.Tests.Space;

public sealed class SharedMeasurementsSpecs
{
    [Fact]
    public async Task Hung_disk_should_hold_one_thread_and_delay_nobody_after_a_second()
    {
        var time = new FakeTimeProvider();
        var measurements = new SharedMeasurements<string>(time);
        var disk = new TaskCompletionSource<string>();
        Task<string?> first = measurements.TakeAsync("hung", () => disk.Task.Result);
        Assert.Equal("size", await measurements.TakeAsync("other", () => "size"));
        Assert.Null(await measurements.TakeAsync("other", () => throw new IOException("EIO")));

        time.Advance(TimeSpan.FromSeconds(1));

        Assert.Null(await first);
        Assert.Null(await measurements.TakeAsync("hung", () => "a second thread"));
        disk.SetResult("late");
    }
}
