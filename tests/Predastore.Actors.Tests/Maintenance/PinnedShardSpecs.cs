using System.IO.Pipelines;
using Google.Protobuf;
using Predastore.Actors.Backups;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Rewind;
using Predastore.Testing;

namespace Predastore.Actors.Tests.Maintenance;

/// <summary>Which shards stay on the disks for downloads, backups and metadata copies, and which do not.</summary>
public sealed class PinnedShardSpecs : IAsyncLifetime
{
    private const int Size = 300_000;

    private MaintenanceFixture Fixture { get; } = new(2, 1, 4, inRing: 3);

    public Task InitializeAsync()
    {
        Fixture.RaiseLevel();
        return Task.CompletedTask;
    }

    public Task DisposeAsync() => Fixture.DisposeAsync().AsTask();

    [Theory]
    [InlineData("delete", false)]
    [InlineData("delete", true)]
    [InlineData("move", false)]
    [InlineData("move", true)]
    [InlineData("re-encode", false)]
    [InlineData("re-encode", true)]
    public async Task Download_should_keep_its_own_shards_and_no_others(string change, bool isMultipart)
    {
        DataRow own = await Fixture.PutAsync("own", Size), other = await Fixture.PutAsync("other", Size);
        if (isMultipart)
            await TurnIntoSharedPartAsync("own", own);
        await using (IObjectReader reader = await OpenAsync("own"))
        {
            await ChangeAsync(change, own, other);
            Assert.Equal((true, false), (IsWhole(own), IsWhole(other)));
            Fixture.Delete("own");
            await CollectAsync();
            Assert.True(IsWhole(own));
            await reader.StartAsync(0, Size, default);
            await using var body = new ObjectBodyStream(reader, default);
            byte[] bytes = new byte[Size];
            await body.ReadExactlyAsync(bytes);
            Assert.Equal(MaintenanceFixture.Bytes(Size, 1), bytes);
        }

        await CollectAsync();
        Assert.Equal((false, 0ul), (IsWhole(own), Fixture.GarbageBacklog()));
    }

    [Theory]
    [InlineData("delete")]
    [InlineData("move")]
    [InlineData("re-encode")]
    public async Task Backup_should_keep_the_shards_of_its_snapshot_and_no_newer_ones(string change)
    {
        var holds = new BackupHolds(new SessionHolder { Current = Fixture.GateSession }, TimeProvider.System);
        holds.Renew(Guid.Empty, snapshotIndex: null);
        DataRow own = await Fixture.PutAsync("own", Size);
        ulong snapshot = Fixture.Metadata.Index;
        DataRow other = await Fixture.PutAsync("other", Size);
        await ChangeAsync(change, own, other);
        Assert.True(IsWhole(other));

        holds.Renew(Guid.Empty, snapshot);
        await CollectAsync();
        Assert.Equal((true, false), (IsWhole(own), IsWhole(other)));
        holds.Release(Guid.Empty);
        await CollectAsync();
        Assert.False(IsWhole(own));
    }

    [Theory]
    [InlineData("move")]
    [InlineData("re-encode")]
    public async Task Replaced_shards_should_wait_for_the_metadata_copies_unless_the_object_is_deleted(string change)
    {
        DataRow own = await Fixture.PutAsync("own", Size), other = await Fixture.PutAsync("other", Size);
        Fixture.Copied = Fixture.Metadata.Index;
        await ChangeAsync(change, own, other);
        Fixture.Delete("other");
        await CollectAsync();
        Assert.Equal((true, false), (IsWhole(own), IsWhole(other)));

        Fixture.Copied = Fixture.Metadata.Index;
        await CollectAsync();
        Assert.False(IsWhole(own));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Paused_download_should_not_count_as_a_waiting_client()
    {
        await Fixture.PutAsync("own", Size);
        await using IObjectReader reader = await OpenAsync("own");
        await reader.StartAsync(0, Size, default);
        var pipe = new Pipe();
        Task sending = reader.CopyToAsync(pipe.Writer, default);

        TimeSpan before = TimeSpan.MinValue;
        await Poll.UntilAsync(
            () => before == (before = Fixture.GateSession.Waited), TimeSpan.FromSeconds(30), () => "the client still waits");

        await pipe.Reader.AsStream().ReadExactlyAsync(new byte[Size]);
        await sending;
        Assert.True(Fixture.GateSession.Waited > before);
    }

    [Fact]
    public async Task Many_pinned_rows_should_neither_hide_newer_garbage_nor_be_scanned_in_every_round()
    {
        const int Pinned = 600;
        OpenRead backup = Fixture.GateSession.BeginRead();
        for (int i = 0; i <= Pinned; i++)
        {
            backup.PinSnapshot(Fixture.Metadata.Index);
            ulong writeId = Fixture.GateSession.Allocate();
            DataRow data = Metadata.Bench.Data(writeId, Fixture.Bucket.Id);
            data.ObjectHash = ByteString.CopyFrom([0, .. data.ObjectHash.Span[1..]]);
            var put = new PutVersion { Bucket = "bucket", Version = new() { Key = "k" }, Data = data };
            Fixture.Metadata.Apply(new() { PutVersion = put });
        }

        Fixture.Delete("k");
        Fixture.Report();
        await Fixture.RoundAsync(0);
        int walks = 0;
        Fixture.Metadata.Asked = query => walks += query.WalkGarbage is null ? 0 : 1;
        await Fixture.RoundAsync(0);
        Assert.Equal((Pinned, 1), ((int)Fixture.GarbageBacklog(), walks));

        Fixture.GateSession.EndRead(backup);
        await CollectAsync();
        Assert.Equal(0ul, Fixture.GarbageBacklog());
    }

    [Theory]
    [InlineData("download", 15, 1)]
    [InlineData("multipart download", 15, 1)]
    [InlineData("backup", 15, 2)]
    [InlineData("backup", 6, 1)]
    public async Task Rewind_eviction_should_not_wait_for_pinned_garbage(string reader, int freePercent, int pendingShards)
    {
        DataRow own = await Fixture.PutAsync("own", Size);
        if (reader == "multipart download")
            await TurnIntoSharedPartAsync("own", own);
        await using IObjectReader? download = reader == "backup" ? null : await OpenAsync("own");
        if (download is null)
            Fixture.GateSession.BeginRead().PinSnapshot(Fixture.Metadata.Index);
        await Fixture.PutAsync("other", Size);
        Fixture.Delete("own");
        Fixture.Delete("other");
        Fixture.Report();

        var disk = new StorageReport { Id = 1, Shards = 2, BytesLive = Size, BytesTotal = 100L << 30 };
        disk.BytesFree = (long)freePercent << 30;
        Volume[] volumes = Volume.Of(
            [new NodeReport { Storages = { disk } }], Fixture.Metadata.Ask(new() { GetCluster = new() }),
            Fixture.Metadata.Ask(new() { MeasureGarbage = new() }).GarbageSize, new Footprint(0, 0));
        Assert.Equal(pendingShards * Size / 2, (int)Assert.Single(volumes).PendingBytes);
    }

    private Task<IObjectReader> OpenAsync(string key) => Fixture.Store.OpenAsync(new() { Bucket = "bucket", Key = key }, default);

    private bool IsWhole(DataRow row) => row.Placement.Index()
        .All(place => Fixture.Stores.Bytes(place.Item, MaintenanceFixture.KeyOf(row, (uint)place.Index)) is not null);

    private async Task TurnIntoSharedPartAsync(string key, DataRow data)
    {
        ByteString id = Fixture.Metadata.Apply(new() { CreateUpload = new() { Bucket = "bucket", Upload = new() { Key = key } } })
            .UploadId;
        var put = new PutPart { Bucket = "bucket", Key = key, UploadId = id, Part = new() { Number = 1, Etag = "e" } };
        await Fixture.Store.SharePartAsync(new SharablePart(Fixture.Bucket, data, "e", null), Fixture.Bucket, put, default);
        var complete = new CompleteUpload { Bucket = "bucket", Key = key, UploadId = id };
        complete.Parts.Add(new CompletePart { Number = 1, Etag = "e" });
        Assert.Equal(ResultCode.ResultOk, Fixture.Metadata.Apply(new() { CompleteUpload = complete }).Code);
    }

    private async Task ChangeAsync(string change, params DataRow[] rows)
    {
        switch (change)
        {
            case "delete":
                Fixture.Delete("own");
                Fixture.Delete("other");
                break;
            case "move":
                Fixture.SetRing(2, 3, 4);
                break;
            default:
                foreach (DataRow row in rows)
                {
                    using var bytes = new MemoryStream(MaintenanceFixture.Bytes(Size, 1));
                    await ((ObjectStore)Fixture.Store).ReplaceDataAsync(Fixture.Bucket, row, bytes, default);
                }

                break;
        }

        await CollectAsync();
    }

    private async Task CollectAsync()
    {
        for (int round = 0; round < 3; round++)
        {
            Fixture.Report();
            Fixture.Time.Advance(Fixture.Parts.Settings.OrphanInterval);
            await Fixture.RoundAsync();
        }
    }
}
