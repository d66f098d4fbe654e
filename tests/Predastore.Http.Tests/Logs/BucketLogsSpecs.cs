using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Testing;
using Predastore.Actors.Metadata;
using Predastore.Http.Logs;
using Predastore.Http.Protocol;
using Predastore.Http.Settings;
using Predastore.Http.Tests.Wire;
using Predastore.Testing;

namespace Predastore.Http.Tests.Logs;

/// <summary>The buffer between requests and log objects.</summary>
public sealed class BucketLogsSpecs
{
    private static readonly LogSource Source = new(new BucketRow { Id = 1, Generation = 1, Name = "from" }, new LogTarget("to", "", LogKeys.Simple, []));
    private static readonly DateOnly Day = new(2026, 1, 1);

    [Fact]
    public async Task Lines_beyond_the_bound_should_be_dropped_at_once_and_told_once()
    {
        var log = new FakeLogger();
        var release = new TaskCompletionSource();
        var logs = new BucketLogs((_, _) => release.Task, TimeSpan.FromHours(1), log);
        var lines = new StringBuilder().Insert(0, new string('x', 1023) + "\n", 1024);
        int room = BucketLogs.WaitingCharsMax / lines.Length;
        for (int i = 0; i < room; i++)
            logs.Add(Source, Day, lines);
        Assert.Equal(0, logs.Dropped);

        logs.Add(Source, Day, lines);
        logs.Add(Source, Day, lines);

        Assert.Equal(2048, logs.Dropped);
        Assert.Contains("so new lines are dropped", Assert.Single(log.Collector.GetSnapshot()).Message, StringComparison.Ordinal);
        release.SetResult();
        await logs.DisposeAsync();
        Assert.Equal(2048, logs.Dropped);
    }

    [Fact]
    public async Task Refused_log_should_be_counted_by_line_and_told_once()
    {
        var log = new FakeLogger();
        var logs = new BucketLogs((_, _) => throw S3Error.NoSuchBucket.Because("gone"), TimeSpan.Zero, log);
        for (int i = 1; i <= 3; i++)
        {
            logs.Add(Source, Day, new StringBuilder("1\n2\n"));
            await Waiting.UntilAsync(() => logs.Dropped == i * 2, "the lines are counted");
        }

        await logs.DisposeAsync();
        Assert.Equal("Cannot write the access log of bucket from to bucket to, so its lines are lost: gone", Assert.Single(log.Collector.GetSnapshot()).Message);
    }

    [Fact]
    public async Task Cluster_that_cannot_answer_should_be_asked_again()
    {
        int calls = 0;
        var written = new TaskCompletionSource<string>();
        var logs = new BucketLogs((batch, _) =>
        {
            if (++calls == 1)
                throw new StoreException(StoreFailure.Unavailable, "no leader");
            written.SetResult(batch.Lines.ToString());
            return Task.CompletedTask;
        }, TimeSpan.Zero, NullLogger.Instance);
        logs.Add(Source, Day, new StringBuilder("1\n"));
        Assert.Equal("1\n", await written.Task.WaitAsync(WaitLimit.Seconds(20)));
        await logs.DisposeAsync();
        Assert.Equal(0, logs.Dropped);
    }
}
