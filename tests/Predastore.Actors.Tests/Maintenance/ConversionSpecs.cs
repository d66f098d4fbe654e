using Predastore.Actors.Client;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Shards.Compression;
using Predastore.Testing;

namespace Predastore.Actors.Tests.Maintenance;

[Trait("Tier", "Full")]
public sealed class ConversionSpecs : IAsyncLifetime
{
    private static readonly byte[] Text = Compressible.Text(300_000, 1);

    private MaintenanceFixture Fixture { get; } = new(2, 1, 3);

    private Conversion Conversion => Fixture.Refresh().Counters.Conversion;

    public async Task InitializeAsync()
    {
        for (uint level = 2; level < Feature.Compression; level++)
            Run(new() { RaiseLevel = new() { Level = level } });
        await PutAsync("text");
        await PutAsync("old-kms", kmsKey: "key");
        Fixture.RaiseLevel();
    }

    public async Task DisposeAsync() => await Fixture.DisposeAsync();

    [Fact]
    public async Task Default_should_apply_to_the_next_upload_but_never_to_migrated_SSE_KMS_data()
    {
        Fixture.Metadata.HasNews = true;
        Fixture.Parts.Cluster.Refresh = () => Task.FromResult(Fixture.Refresh());
        Fixture.Parts.Cluster.IsBehind = view => view.IsBehind(Fixture.Metadata, view.FeatureLevel);
        Assert.False((await PutAsync("upgraded")).IsCompressed);
        Change(new() { Default = true });
        Assert.True((await PutAsync("on")).IsCompressed);
        Assert.False((await PutAsync("kms", kmsKey: "key")).IsCompressed);
        Change(new() { Default = false });
        Assert.False((await PutAsync("off")).IsCompressed);
    }

    [Fact]
    public async Task Conversion_should_leave_random_SSE_KMS_and_opted_out_data_alone()
    {
        await Fixture.PutAsync("random", Text.Length);
        await PutAsync("shared");
        await CopyToSecretBucketAsync("shared");
        string[] kept = ["random", "shared", "old-kms"];
        ulong[] before = [.. kept.Select(key => Fixture.Row(key).WriteId)];
        Start();
        await Fixture.RoundAsync();

        Assert.True(Conversion is { IsRunning: false, Cancelled: false, Rows: 1, BytesBefore: 300_000 }, $"{Conversion}");
        Assert.Equal(Fixture.Row("text").StoredSize, Conversion.BytesAfter);
        Assert.Equal(before, kept.Select(key => Fixture.Row(key).WriteId));
        Assert.Equal(Text, await Fixture.ReadAsync("text"));
    }

    [Fact]
    public async Task Conversion_should_compress_each_block_once_and_never_return_to_random_data()
    {
        await Fixture.PutAsync("random", 1 << 20);
        int blocks = 0;
        Fixture.Compressor = (logical, frame) =>
        {
            Interlocked.Increment(ref blocks);
            return Zstd.Compress(logical, frame);
        };
        foreach (int _ in (int[])[1, 2])
        {
            Start();
            await Fixture.RoundAsync();

            // Two blocks of the text, and the first of the random data.
            Assert.Equal((false, 3), (Conversion.IsRunning, blocks));
        }

        Assert.Equal(DataCodec.CodecIncompressible, Fixture.Row("random").Codec);
        Assert.Equal(Text, await Fixture.ReadAsync("text"));
    }

    [Fact]
    public async Task Conversion_of_a_bucket_with_compression_off_should_decompress_only_its_data()
    {
        await PutAsync("shared");
        Start();
        await Fixture.RoundAsync();
        BucketRow secret = await CopyToSecretBucketAsync("shared");
        Change(new() { Convert = secret.Name });
        await Fixture.RoundAsync();

        Assert.Equal((true, false), (Fixture.Row("text").IsCompressed, Fixture.Row("shared").IsCompressed));
        Assert.Equal(Text, await Fixture.ReadAsync("shared", secret));
    }

    [Theory]
    [InlineData(Feature.Compression - 1)]
    [InlineData(FeatureLevels.Max)]
    public async Task View_should_follow_the_feature_level_of_the_replica_at_once(uint level)
    {
        Fixture.Metadata.HasNews = true;
        ClusterViewHolder view = Fixture.Parts.Cluster;
        view.Current = Fixture.Refresh() with { FeatureLevel = Feature.Compression - 1 };
        view.Refresh = () => Task.FromResult(Fixture.Refresh());
        view.IsBehind = known => known.IsBehind(Fixture.Metadata, level);
        await view.CatchUpAsync(TimeProvider.System, default);
        Assert.Equal(level, view.Require().FeatureLevel);
    }

    [Fact]
    public async Task Upload_should_ask_the_disks_for_about_its_stored_size()
    {
        long asked = 0;
        Fixture.Stores.Begun = put => asked = put.SizeHint;
        var bucket = new BucketRow(Fixture.Bucket) { Compression = BucketCompression.CompressionOn };
        using var body = new MemoryStream(Compressible.Text(5_000_000, 1));
        await using var staged = (StagedShards)await Fixture.Store.StageAsync(bucket, body, body.Length, default);
        Assert.InRange((double)asked / staged.Row.Layout.ShardBytes, 1.1, 1.5);
    }

    [Fact]
    public async Task Failed_row_should_keep_the_conversion_running_through_a_restart()
    {
        Start();
        Fixture.Stores.Begun = _ => throw new IOException("The disk fails.");
        await Fixture.RoundAsync();
        Assert.Equal((true, 1), (Conversion.IsRunning, Conversion.Failed.Sum(rows => rows)));

        Fixture.Stores.Begun = null;
        Fixture.Restart();
        await Fixture.RoundAsync();
        Assert.Equal((false, true), (Conversion.IsRunning, Fixture.Row("text").IsCompressed));
    }

    [Fact]
    public async Task Decompression_should_take_only_the_space_that_the_nodes_report_now()
    {
        await PutAsync("second");
        Start();
        await Fixture.RoundAsync();

        // Above the floor of the rewind history and the margin, there is room for one of the two shards.
        var disk = new StorageReport { Id = 1, BytesTotal = 100 << 20, BytesFree = (21 << 20) + 200_000 };
        IReadOnlyDictionary<uint, NodeReport> reports = new Dictionary<uint, NodeReport> { [1] = new() { Storages = { disk } } };
        Fixture.Parts.NodeReports = () => Task.FromResult(reports);
        Change(new() { Default = false });
        Change(new() { Convert = "bucket" });
        await Fixture.RoundAsync();
        Assert.True(Conversion is { IsRunning: true, Rows: 1 }, $"{Conversion}");

        Fixture.Time.Advance(TimeSpan.FromSeconds(4));
        await Fixture.RoundAsync();
        Assert.True(Conversion is { IsRunning: false, Rows: 2 }, $"{Conversion}");
    }

    [Theory]
    [InlineData("a recovery hold")]
    [InlineData("disk 1 is nearly full")]
    public async Task Conversion_should_pause_and_say_why(string reason)
    {
        bool isHold = reason.EndsWith("hold", StringComparison.Ordinal);
        Start();
        Run(isHold ? SafetyHolds.Place(SafetyHolds.JobsName, "restored") : FreeSpace(6));
        await Fixture.RoundAsync();
        Assert.Equal((true, false), (Conversion.IsRunning, Fixture.Row("text").IsCompressed));
        Assert.StartsWith(reason, ConversionPause.ReasonOf(Fixture.Refresh(), Conversion, _ => true));

        Run(isHold ? SafetyHolds.Release(SafetyHolds.JobsName) : FreeSpace(8));
        await Fixture.RoundAsync();
        Assert.Equal((false, true), (Conversion.IsRunning, Fixture.Row("text").IsCompressed));

        Command FreeSpace(ulong percent) => new()
        {
            RegisterStorage = new()
            {
                Id = 1,
                Node = 1,
                DiskUuid = Fixture.Storage(1).DiskUuid,
                Boots = percent,
                LevelMin = 1,
                LevelMax = FeatureLevels.Max,
                Space = new() { BytesTotal = 100ul << 30, BytesFree = percent << 30 },
            },
        };
    }

    [Fact]
    public async Task Replaced_shards_should_stay_until_the_metadata_copies_have_the_change()
    {
        DataRow old = Fixture.Row("text");
        Start();
        foreach (int shards in (int[])[3, 0])
        {
            Fixture.Copied = Fixture.Metadata.Index;
            await Fixture.RoundAsync();
            Fixture.Report();
            await Fixture.RoundAsync();
            Assert.True(Fixture.Row("text").IsCompressed);
            Assert.Equal(shards, old.Placement
                .Where((id, shard) => Fixture.Stores.Bytes(id, MaintenanceFixture.KeyOf(old, (uint)shard)) is not null).Count());
        }
    }

    private void Start()
    {
        Change(new() { Default = true });
        Change(new() { Convert = "" });
    }

    private void Change(ChangeCompression change) => Run(new() { ChangeCompression = change });

    private void Run(Command command) => Assert.Equal(ResultCode.ResultOk, Fixture.Metadata.Apply(command).Code);

    private async Task<DataRow> PutAsync(string key, string kmsKey = "")
    {
        var put = new PutVersion { Bucket = "bucket", BucketId = Fixture.Bucket.Id, Version = new() { Key = key } };
        using var body = new MemoryStream(Text);
        put.Version.OldKmsKey = kmsKey;
        await using IStagedObject staged = await Fixture.Store.StageAsync(
            Fixture.Bucket, put.Version, body, Text.Length, default);
        Assert.Equal(ResultCode.ResultOk, (await Fixture.Store.PutAsync(staged, put, default)).Code);
        return Fixture.Row(key);
    }

    private async Task<BucketRow> CopyToSecretBucketAsync(string key)
    {
        BucketRow secret = Fixture.NewBucket("secret");
        Run(new() { UpdateBucket = new() { Name = secret.Name, Compression = BucketCompression.CompressionOff } });
        await using IObjectReader source = await Fixture.Store.OpenAsync(new() { Bucket = "bucket", Key = key }, default);
        var put = new PutVersion { Bucket = secret.Name, BucketId = secret.Id, Version = new() { Key = key } };
        Assert.Equal(ResultCode.ResultOk, (await Fixture.Store.CopyAsync(source, secret, put, default)).Code);
        return secret;
    }
}
