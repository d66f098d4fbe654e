using Microsoft.Extensions.Time.Testing;
using Predastore.Host.Restores;

namespace Predastore.Host.Tests.Backups;

public sealed class ObjectRestoreProgressSpecs
{
    [Fact]
    public async Task Long_restore_should_show_the_total_and_the_time_left()
    {
        using var output = new StringWriter();
        var time = new FakeTimeProvider();
        var progress = new ObjectRestoreProgress(output, time, () => Task.FromResult((8L, 800L)));

        await progress.AddAsync(100);
        time.Advance(TimeSpan.FromMinutes(1));
        await progress.AddAsync(100);
        await progress.AddAsync(100);

        Assert.Equal("2 of 8 versions processed (200 B of 800 B), about 3 minutes left.", output.ToString().TrimEnd());
    }
}
