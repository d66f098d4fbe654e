using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Predastore.Actors.Hosting;
using Predastore.Actors.Lifecycle;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Maintenance.Scrub;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Tests.Hosting;
using Predastore.Actors.Tests.Maintenance;
using Predastore.Actors.Tests.Metadata;
using Predastore.Shards.Crypto;
using Predastore.Testing;
using Predastore.Testing.Disk;
using static Predastore.Actors.Tests.Maintenance.MaintenanceFixture;

namespace Predastore.Actors.Tests.RewindInterop;

/// <summary>The real background jobs, on shards that only the history or a clone refers to.</summary>
public sealed class HistoryMaintenanceSpecs
{
    private const string Name = "bucket";
    private const int Size = 200_000, InlineSize = 10;

    [Fact]
    public async Task Deleted_bucket_should_be_scrubbed_healed_drained_and_reencoded()
    {
        await using var fixture = new MaintenanceFixture(2, 1, 5, inRing: 3);
        RewindDriver rewind = await FillAsync(fixture);
        DataRow row = fixture.Row("plain");
        rewind.DeleteBucket(Name);
        await CollectAsync(fixture);

        fixture.Stores.Flip(1, KeyOf(row, (uint)row.Placement.IndexOf(1)), 40);
        var disk = new MemoryDisk();
        disk.CreateDirectory("/scrub");
        var scrub = new ScrubWork(
            fixture.Parts, 1, fixture.Stores[1], new(disk, "/scrub", ScrubWork.FileName), NullLogger.Instance);
        do
            await fixture.StepAsync(scrub);
        while (scrub.State.Running);
        await CollectAsync(fixture);
        fixture.Insert(2);
        await CollectAsync(fixture);
        fixture.SetRing(2, 3, 4, 5);
        await CollectAsync(fixture);
        Assert.Empty(fixture.Stores.Rows(1));
        await ReencodeAsync(fixture);

        CensusResult census = await new Census(1, fixture.Metadata, fixture.Stores, fixture.Refresh(), 0).RunAsync(default);
        Assert.Equal((true, 2, 8), (census.Exact, census.Rows, census.Present));
        rewind.Undelete(Name);
        fixture.Stores.Down[2] = fixture.Stores.Down[3] = true;
        await ReadAllAsync(fixture, Name);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Clone_should_outlive_its_source_and_free_the_shards_last(bool reencodesFirst)
    {
        await using var fixture = new MaintenanceFixture(2, 1, 4);
        RewindDriver rewind = await FillAsync(fixture);
        rewind.Restore(rewind.Now(Name), "clone");
        rewind.DeleteBucket(Name);
        if (reencodesFirst)
            await ReencodeAsync(fixture);
        rewind.Purge(Name);
        if (!reencodesFirst)
            await ReencodeAsync(fixture);
        fixture.Insert(1);
        await CollectAsync(fixture);
        await ReadAllAsync(fixture, "clone");

        rewind.DeleteBucket("clone");
        rewind.Purge("clone");
        await CollectAsync(fixture);
        Assert.Empty(fixture.Stores.Rows(1));
    }

    [Fact]
    public async Task Open_and_aborted_uploads_should_not_be_kept()
    {
        await using var fixture = new MaintenanceFixture(2, 1, 3);
        RewindDriver rewind = await FillAsync(fixture);
        await UploadAsync(fixture, rewind, "open");
        ByteString aborted = (await UploadAsync(fixture, rewind, "aborted")).UploadId;
        rewind.Must(new Command { AbortUpload = new() { Bucket = Name, Key = "aborted", UploadId = aborted } });
        rewind.DeleteBucket(Name);
        await CollectAsync(fixture);

        Assert.Equal(2, fixture.Stores.Rows(1).Count);
        rewind.Undelete(Name);
        Assert.Empty(fixture.Metadata.Ask(new Query { ListUploads = new() { Bucket = Name, Limit = 10 } }).Uploads);
        await ReadAllAsync(fixture, Name);
    }

    [Fact]
    public async Task Objects_that_lifecycle_has_expired_should_come_back_with_a_new_age()
    {
        await using var fixture = new MaintenanceFixture(2, 1, 3);
        RewindDriver rewind = await FillAsync(fixture);
        ByteString rules = new LifecycleRules { Rules = { new LifecycleRule { Enabled = true, ExpireDays = 1 } } }.ToByteString();
        rewind.Must(new Command { UpdateBucket = new() { Name = Name, PutDocuments = { [LifecycleOf.RulesDocument] = rules } } });
        fixture.Time.Advance(TimeSpan.FromDays(3));
        await ExpireAsync();
        Assert.Equal(3, rewind.Log(Name).Count(row => row.Cause == PastCause.Expired));
        await CollectAsync(fixture);

        rewind.Undelete(Name);
        await ExpireAsync();
        await ReadAllAsync(fixture, Name);

        Task ExpireAsync() => new JobWalk("lifecycle", new ListedCursors(), fixture.Time)
            .RunAsync(new LifecycleWork(fixture.Parts, LifecycleClock.Real, NullLogger.Instance).RunAsync, new(default))
            .WaitAsync(WaitLimit.Seconds(60));
    }

    // The rotation pages through the buckets by name, so it can miss one whose row moves.
    [Fact]
    public async Task Master_key_should_not_be_retired_by_a_check_from_before_a_bucket_was_deleted()
    {
        await using var fixture = new MaintenanceFixture(2, 1, 3);
        RewindDriver rewind = await FillAsync(fixture);
        Assert.True(KeyWrap.TryKeyIdOf(fixture.Bucket.Keys[0].Blob.Span, out ulong id));
        var use = new UseMasterKey { Current = new() { Id = id }, Next = new() { Id = 1, Fingerprint = Bench.Bytes("next") } };
        ulong checkedAt = rewind.Must(new Command { UseMasterKey = use }).Index;
        rewind.DeleteBucket(Name);

        var retire = new Command { FeatureLevel = FeatureLevels.Max, RetireMasterKeys = new() { Checked = checkedAt } };
        Assert.Equal(ResultCode.ResultConflict, fixture.Metadata.Apply(retire).Code);
        Assert.Single(fixture.Metadata.Ask(new Query { WalkWrapped = new() }).Wrapped);
    }

    private static async Task<RewindDriver> FillAsync(MaintenanceFixture fixture)
    {
        fixture.RaiseLevel();
        var rewind = new RewindDriver(Run, fixture.Metadata.Ask);
        rewind.Enable();
        await fixture.PutAsync("plain", Size);
        await fixture.PutAsync("inline", InlineSize);
        rewind.Must(new Command { CompleteUpload = await UploadAsync(fixture, rewind, "parts") });
        return rewind;

        CommandResult Run(Command command) => fixture.Metadata.Apply(new Command(command)
        {
            FeatureLevel = CommandLevel.Of(command),
            TimeMs = fixture.Time.GetUtcNow().ToUnixTimeMilliseconds(),
        });
    }

    private static async Task<CompleteUpload> UploadAsync(MaintenanceFixture fixture, RewindDriver rewind, string key)
    {
        ByteString id =
            rewind.Must(new Command { CreateUpload = new() { Bucket = Name, Upload = new() { Key = key } } }).UploadId;
        var complete = new CompleteUpload { Bucket = Name, Key = key, UploadId = id };
        foreach (int size in (int[])[Size, InlineSize])
        {
            var part = new PartRow { Number = (uint)complete.Parts.Count + 1, Etag = new string('0', 32) };
            using var body = new MemoryStream(Bytes(size, 1));
            await using IStagedObject staged = await fixture.Store.StageAsync(fixture.Bucket, body, size, default);
            await fixture.Store.PutPartAsync(staged, new() { Bucket = Name, Key = key, UploadId = id, Part = part }, default);
            complete.Parts.Add(new CompletePart { Number = part.Number, Etag = part.Etag });
        }

        return complete;
    }

    private static async Task ReencodeAsync(MaintenanceFixture fixture)
    {
        await new StorageAdmin(fixture.Metadata, fixture.Time).SetCodeAsync(new(2, 2), acceptFewer: false, default);
        await CollectAsync(fixture);
        Assert.Equal((0, 0), Redundancy.OfOtherCodes(fixture.Refresh()));
    }

    // An upload becomes garbage one round before its parts do.
    private static async Task CollectAsync(MaintenanceFixture fixture)
    {
        await fixture.CollectAsync();
        await fixture.CollectAsync();
        fixture.AssertCensus();
    }

    private static async Task ReadAllAsync(MaintenanceFixture fixture, string name)
    {
        var bucket = new BucketRow { Name = name };
        byte[] parts = [.. Bytes(Size, 1), .. Bytes(InlineSize, 1)];
        Assert.Equal(Bytes(Size, 1), await fixture.ReadAsync("plain", bucket));
        Assert.Equal(Bytes(InlineSize, 1), await fixture.ReadAsync("inline", bucket));
        Assert.Equal(parts, await fixture.ReadAsync("parts", bucket));
    }
}
