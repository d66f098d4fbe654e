using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Lifecycle;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;
using Predastore.Actors.Tests.Hosting;

namespace Predastore.Actors.Tests.Maintenance;

public sealed class UploadReaperSpecs : ThreeDiskSpecs
{
    [Fact]
    public async Task Upload_begun_a_week_ago_should_be_aborted_and_a_younger_one_kept()
    {
        for (int i = 0; i < 130; i++)
            await CreateAsync(Fixture, $"old{i}");
        Fixture.Time.Advance(TimeSpan.FromDays(7) - TimeSpan.FromHours(1));
        await CreateAsync(Fixture, "young");
        ClockGuard clock = Guard(Fixture, () => []);
        await UploadReaper.ReapAsync(Fixture.Parts, clock, NullLogger.Instance);
        Assert.Equal(131u, Open(Fixture));
        Fixture.Time.Advance(TimeSpan.FromHours(2));
        await UploadReaper.ReapAsync(Fixture.Parts, clock, NullLogger.Instance);
        Assert.Equal(1u, Open(Fixture));
    }

    [Fact]
    public async Task Upload_should_stay_while_it_gets_parts_or_its_rule_allows_it()
    {
        var rules = new LifecycleRules { Rules = { new LifecycleRule { Enabled = true, Prefix = "slow/", AbortDays = 30 } } };
        var update = new UpdateBucket { Name = "bucket", PutDocuments = { [LifecycleOf.RulesDocument] = rules.ToByteString() } };
        Fixture.Metadata.Apply(new Command { RaiseLevel = new RaiseLevel { Level = 2 } });
        Assert.Equal(ResultCode.ResultOk, Fixture.Metadata.Apply(new Command { UpdateBucket = update }).Code);
        await CreateAsync(Fixture, "slow/tape");
        await CreateAsync(Fixture, "idle");
        var put = new PutPart
        {
            Bucket = "bucket", Key = "busy", UploadId = (await CreateAsync(Fixture, "busy")).UploadId,
            Part = new PartRow { Number = 1, Etag = "e" },
        };
        Fixture.Time.Advance(TimeSpan.FromDays(6));
        Assert.Equal(
            ResultCode.ResultOk, (await Fixture.Store.ExecuteAsync(new Command { PutPart = put }, CancellationToken.None)).Code);

        List<ulong> open = [];
        foreach (int days in (int[])[2, 6, 15, 3])
        {
            Fixture.Time.Advance(TimeSpan.FromDays(days));
            await UploadReaper.ReapAsync(Fixture.Parts, Guard(Fixture, () => []), NullLogger.Instance);
            open.Add(Open(Fixture));
        }

        Assert.Equal([2ul, 1ul, 1ul, 0ul], open);
    }

    [Fact]
    public async Task Clock_that_jumped_should_reap_nothing_until_the_others_agree()
    {
        await CreateAsync(Fixture, "young");
        DateTimeOffset others = Fixture.Time.GetUtcNow();
        ClockGuard clock = Guard(Fixture, () => [others, others]);
        Fixture.Time.Advance(TimeSpan.FromDays(7) + TimeSpan.FromHours(1));
        await UploadReaper.ReapAsync(Fixture.Parts, clock, NullLogger.Instance);
        Assert.Equal(1u, Open(Fixture));
        others = Fixture.Time.GetUtcNow() - ClockGuard.OffsetMax;
        await UploadReaper.ReapAsync(Fixture.Parts, clock, NullLogger.Instance);
        Assert.Equal(0u, Open(Fixture));
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(true, 0, 9)]
    [InlineData(false, 12, 0)]
    [InlineData(true, 5, 0, 0)]
    [InlineData(false, 6, 0, 0)]
    [InlineData(true, -5, 0, 0, 60)]
    [InlineData(false, -6, 0, 0, -60, 60)]
    [InlineData(true, 0, 60, -60)]
    public void Clock_should_be_compared_with_the_median_of_all(bool near, int own, params int[] others)
    {
        var now = DateTimeOffset.FromUnixTimeSeconds(1_700_000_000);
        TimeSpan ahead = ClockGuard.AheadOfMedian(now.AddMinutes(own), others.Select(minutes => now.AddMinutes(minutes)));
        Assert.Equal(near, ahead.Duration() <= ClockGuard.OffsetMax);
    }

    [Fact]
    public async Task Held_clock_should_be_told_once()
    {
        var time = new FakeTimeProvider();
        DateTimeOffset others = time.GetUtcNow();
        var logs = new RecordingLoggers();
        var clock = new ClockGuard(
            time, _ => Task.FromResult<IEnumerable<DateTimeOffset>>([others, others]), logs.CreateLogger("clock"));
        Assert.True(await clock.MayActAsync(CancellationToken.None));
        time.Advance(TimeSpan.FromHours(1));
        for (int i = 0; i < 3; i++)
            Assert.False(await clock.MayActAsync(CancellationToken.None));
        others = time.GetUtcNow();
        for (int i = 0; i < 3; i++)
            Assert.True(await clock.MayActAsync(CancellationToken.None));
        Assert.Collection(
            logs.Lines, line => Assert.Contains("01:00:00 ahead", line, StringComparison.Ordinal),
            line => Assert.Contains("close to the cluster median", line, StringComparison.Ordinal));
    }

    private static ClockGuard Guard(MaintenanceFixture fixture, Func<IEnumerable<DateTimeOffset>> others)
        => new(fixture.Time, _ => Task.FromResult(others()), NullLogger.Instance);

    private static Task<CommandResult> CreateAsync(MaintenanceFixture fixture, string key) => fixture.Store.ExecuteAsync(
        new Command
        {
            CreateUpload = new CreateUpload { Bucket = "bucket", BucketId = fixture.Bucket.Id, Upload = new UploadRow { Key = key, Owner = "me" } },
        },
        CancellationToken.None);

    private static ulong Open(MaintenanceFixture fixture) =>
        fixture.Metadata.Ask(new Query { GetCluster = new GetCluster() }).Counters.OpenUploads;
}
