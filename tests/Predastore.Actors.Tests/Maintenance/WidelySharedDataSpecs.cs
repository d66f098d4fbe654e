using Microsoft.Extensions.Logging;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Shards.Crypto;
using Predastore.Testing;

namespace Predastore.Actors.Tests.Maintenance;

/// <summary>One object that was copied to thousands of buckets, whose keys fit into no command together.</summary>
[Trait("Tier", "Full")]
public sealed class WidelySharedDataSpecs : IAsyncLifetime
{
    private static readonly byte[] Text = Compressible.Text(300_000, 1);

    private readonly List<BucketRow> _tenants = [];

    private MaintenanceFixture Fixture { get; } = new(2, 1, 4);

    private DataRow Row => Fixture.Row("template");

    public Task InitializeAsync()
    {
        for (uint level = 2; level < Feature.StagedKeys; level++)
            Run(new() { RaiseLevel = new() { Level = level } });
        Fixture.CountShapes();
        return Task.CompletedTask;
    }

    public async Task DisposeAsync() => await Fixture.DisposeAsync();

    [Fact]
    public async Task Conversion_should_say_why_it_waits_and_end_after_the_upgrade()
    {
        await ShareAsync(5500);
        Run(new() { ChangeCompression = new() { Default = true } });
        Run(new() { ChangeCompression = new() { Convert = "" } });
        await Fixture.RoundAsync();
        Assert.False(Row.IsCompressed);
        Assert.Contains(Fixture.RewriteLog.Collector.GetSnapshot(), line => line.Level == LogLevel.Warning
            && line.Message.Contains("5500 buckets share", StringComparison.Ordinal));

        Fixture.RaiseLevel();
        Fixture.Restart();
        await Fixture.RoundAsync();
        Assert.Equal((false, true), (Fixture.Refresh().Counters.Conversion.IsRunning, Row.IsCompressed));
        await AssertReadableAsync();
    }

    [Fact]
    public async Task Repair_should_give_every_bucket_that_still_exists_the_new_key()
    {
        await ShareAsync(7000);
        Fixture.RaiseLevel();
        Run(new() { DeleteBucket = new() { Name = _tenants[1].Name } });
        _tenants.RemoveAt(1);
        DataRow old = Row;
        using var bytes = new MemoryStream(Text);
        CommandResult result = await ((IReplicationStore)Fixture.Store).ReplaceDataAsync(Fixture.Bucket, old, bytes, default);
        Assert.Equal(ResultCode.ResultOk, result.Code);
        Assert.NotEqual(old.ObjectHash, Row.ObjectHash);
        await AssertReadableAsync();
    }

    [Theory]
    [InlineData(Feature.StagedKeys - 1, 3000)]
    [InlineData(Feature.StagedKeys, 10_000)]
    public async Task Copy_should_get_its_own_data_once_the_row_is_full(uint level, int buckets)
    {
        await ShareAsync(buckets - 1);
        if (level == Feature.StagedKeys)
            Fixture.RaiseLevel();
        (BucketRow last, BucketRow beyond) = (Fixture.NewBucket("last"), Fixture.NewBucket("beyond"));
        Assert.Equal(Row.DataId, (await CopyAsync(last)).DataId);
        Assert.NotEqual(Row.DataId, (await CopyAsync(beyond)).DataId);
        Assert.Equal(Row.DataId, (await CopyAsync(_tenants[0])).DataId);
        Assert.Equal(buckets, Row.Keys.Count);

        QueryResult source = Fixture.Metadata.Ask(
            new Query { GetVersion = new() { Bucket = "bucket", Key = "template", WithData = true } });
        Assert.Null(await SharablePart.FindAsync(Fixture.Store, source, 0, Text.Length, default));
    }

    // As so many copies would leave the row, without their quadratic cost.
    private async Task ShareAsync(int buckets)
    {
        using var body = new MemoryStream(Text);
        await using var staged = (StagedShards)await Fixture.Store.StageAsync(Fixture.Bucket, body, Text.Length, default);
        using DataKey key = Fixture.Keys.Unwrap(Fixture.Bucket, staged.Row.Keys);
        _tenants.AddRange(Enumerable.Range(1, buckets - 1).Select(number => Fixture.NewBucket($"tenant-{number}")));
        staged.Row.Keys.AddRange(_tenants.Select(tenant => Fixture.Keys.Wrap(tenant, key)));
        staged.HandOver();
        var version = new VersionRow { Key = "template", Etag = new string('e', 32), Size = (ulong)Text.Length };
        var put = new PutVersion { Bucket = "bucket", Version = version, Data = staged.Row };
        Run(new() { WriteId = staged.Row.WriteId, PutVersion = put });
        staged.Session.Decide(staged.Row.WriteId);
    }

    private async Task AssertReadableAsync()
    {
        DataRow row = Row;
        Assert.Null(row.Staged);
        Assert.Equal(
            _tenants.Append(Fixture.Bucket).Select(one => one.Id).Order(), row.Keys.Select(key => key.BucketId).Order());
        foreach (BucketRow tenant in (BucketRow[])[_tenants[0], _tenants[3500], _tenants[^1]])
            Assert.Equal(row.DataId, (await CopyAsync(tenant)).DataId);
    }

    private async Task<DataRow> CopyAsync(BucketRow target)
    {
        await using IObjectReader source = await Fixture.Store.OpenAsync(new() { Bucket = "bucket", Key = "template" }, default);
        var put = new PutVersion { Bucket = target.Name, BucketId = target.Id, Version = new() { Key = "copy" } };
        Assert.Equal(ResultCode.ResultOk, (await Fixture.Store.CopyAsync(source, target, put, default)).Code);
        Assert.Equal(Text, await Fixture.ReadAsync("copy", target));
        return Fixture.Row("copy", target);
    }

    private void Run(Command command) => Assert.Equal(ResultCode.ResultOk, Fixture.Metadata.Apply(command).Code);
}
