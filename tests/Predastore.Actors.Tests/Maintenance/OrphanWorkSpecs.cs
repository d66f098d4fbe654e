using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Shards.Crypto;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Tests.Maintenance;

public sealed class OrphanWorkSpecs : ThreeDiskSpecs
{
    [Fact]
    public async Task Extent_of_an_open_write_should_be_kept_and_of_a_decided_one_deleted()
    {
        await Fixture.PutAsync("key", 50_000);
        ulong open = Fixture.GateSession.Allocate();
        await WriteAsync(Fixture, open);
        await Fixture.CollectAsync();
        Assert.Contains(Fixture.Stores.Rows(2), row => row.WriteId == open);
        Fixture.GateSession.Decide(open);
        await Fixture.CollectAsync();
        Assert.DoesNotContain(Fixture.Stores.Rows(2), row => row.WriteId == open);
        Fixture.AssertCensus();
        Assert.Equal(1, Fixture.Parts.Progress.Orphans);
    }

    [Fact]
    public async Task Shard_of_a_session_that_was_never_opened_should_stop_all_deletions_until_they_are_released()
    {
        await Fixture.PutAsync("key", 50_000);
        foreach (uint level in (uint[])[2, 3])
            Fixture.Metadata.Apply(new Command { RaiseLevel = new RaiseLevel { Level = level } });
        await WriteAsync(Fixture, 99UL << 32);
        await Fixture.CollectAsync();
        Fixture.Delete("key");
        await Fixture.CollectAsync();
        Assert.Equal(2, Fixture.Stores.Rows(2).Count);

        Fixture.Metadata.Apply(SafetyHolds.Release(SafetyHolds.JobsName));
        await Fixture.CollectAsync();
        Assert.Equal(99UL << 32, Assert.Single(Fixture.Stores.Rows(2)).WriteId);
        Fixture.Metadata.Apply(SafetyHolds.Release(SafetyHolds.ShardsName));
        await Fixture.RoundAsync();
        Fixture.AssertCensus();
    }

    [Fact]
    public async Task Orphans_and_garbage_should_be_kept_while_the_replicas_differ()
    {
        await Fixture.PutAsync("key", 50_000);
        for (uint level = 2; level <= Feature.ReplicaHashes; level++)
            Fixture.Metadata.Apply(new Command { RaiseLevel = new RaiseLevel { Level = level } });
        ulong orphan = Fixture.GateSession.Allocate(), index = 0;
        await WriteAsync(Fixture, orphan);
        Fixture.GateSession.Decide(orphan);
        Fixture.Delete("key");

        Compare(1, 2);
        await Fixture.CollectAsync();
        Assert.Equal(2, Fixture.Stores.Rows(2).Count);
        Compare(3, 3);
        await Fixture.CollectAsync();
        Assert.Empty(Fixture.Stores.Rows(2));

        void Compare(params byte[] hashes)
        {
            ReplicaHash[] all =
                [.. hashes.Select((one, at) => new ReplicaHash { Node = (uint)at, Hash = ByteString.CopyFrom(one) })];
            index = Fixture.Metadata.Apply(new Command { CompareReplicas = new() { Index = index, Begin = { all } } }).Index;
            foreach (ReplicaHash report in all)
                Fixture.Metadata.Apply(new Command { CompareReplicas = new() { Index = index, Report = report } });
        }
    }

    [Fact]
    public async Task Extents_of_a_dead_gate_should_be_deleted_once_its_session_is_closed()
    {
        ulong open = Fixture.GateSession.Allocate();
        await WriteAsync(Fixture, open);
        Fixture.Restart();
        await Fixture.CollectAsync();
        Fixture.AssertCensus();
    }

    [Fact]
    public async Task Disk_that_was_out_of_reach_should_be_looked_at_as_soon_as_it_is_back()
    {
        ulong open = Fixture.GateSession.Allocate();
        await WriteAsync(Fixture, open);
        Fixture.GateSession.Decide(open);
        Fixture.Stores.Down[2] = true;
        await Fixture.CollectAsync();
        Assert.Single(Fixture.Stores.Rows(2));

        Fixture.Stores.Down.TryRemove(2, out _);
        await Fixture.RoundAsync();
        Fixture.AssertCensus();
    }

    [Fact]
    public async Task Write_that_commits_while_it_is_looked_at_should_be_kept()
    {
        await using IStagedObject staged = await Fixture.Store.StageAsync(
            Fixture.Bucket, new MemoryStream(MaintenanceFixture.Bytes(50_000, 1)), -1, CancellationToken.None);
        await Fixture.CollectAsync();
        await Fixture.Store.PutAsync(
            staged, new PutVersion { Bucket = "bucket", BucketId = Fixture.Bucket.Id, Version = new VersionRow { Key = "key", Etag = "e" } },
            CancellationToken.None);
        await Fixture.CollectAsync();
        Fixture.AssertCensus();
        Assert.Equal(MaintenanceFixture.Bytes(50_000, 1), await Fixture.ReadAsync("key"));
    }

    [Fact]
    public async Task Shards_that_moved_after_the_backup_should_be_found_again()
    {
        await using var fixture = new MaintenanceFixture(2, 1, 6, inRing: 3);
        DataRow row = await fixture.PutAsync("key", 50_000);
        fixture.SetRing(4, 5, 6);
        await fixture.RoundAsync();
        await fixture.CollectAsync();
        await fixture.CollectAsync();
        DataRow moved = fixture.Row("key");
        Assert.Empty(moved.Placement.Intersect(row.Placement));

        // The rows of the backup name the old places, where nothing is any more.
        var back = new PlaceShards { DataId = moved.DataId, Generation = moved.Generation };
        back.Places.AddRange(row.Placement.Select((id, shard) => new ShardPlace { Shard = (uint)shard, StorageId = id }));
        Assert.Equal(ResultCode.ResultOk, fixture.Metadata.Apply(new Command { PlaceShards = back }).Code);
        fixture.Restored = true;
        await fixture.CollectAsync();
        await fixture.CollectAsync();

        Assert.Equal(MaintenanceFixture.Bytes(50_000, 1), await fixture.ReadAsync("key"));
        fixture.AssertCensus();
    }

    [Theory]
    [InlineData("kept")]
    [InlineData("deleted")]
    [InlineData("overwritten")]
    public async Task Old_place_of_a_moved_shard_should_wait_for_readers_even_if_the_object_is_gone(string fate)
    {
        await using var fixture = new MaintenanceFixture(2, 1, 4);
        DataRow row = await fixture.PutAsync("key", 1_500_000);
        uint old = row.Placement[0];
        IObjectReader reader = await fixture.Store.OpenAsync(new GetVersion { Bucket = "bucket", Key = "key" }, CancellationToken.None);
        fixture.SetRing([.. Enumerable.Range(1, 4).Select(id => (uint)id).Where(id => id != old)]);
        await fixture.RoundAsync();
        Assert.DoesNotContain(old, fixture.Row("key").Placement);
        if (fate == "overwritten")
            await fixture.PutAsync("key", 5000, 2);
        else if (fate == "deleted")
            fixture.Delete("key");
        await fixture.CollectAsync();
        Assert.NotNull(fixture.Stores.Bytes(old, MaintenanceFixture.KeyOf(row, 0)));
        await reader.DisposeAsync();
        await fixture.CollectAsync();
        await fixture.CollectAsync();
        Assert.Null(fixture.Stores.Bytes(old, MaintenanceFixture.KeyOf(row, 0)));
        Assert.Equal(0u, fixture.GarbageBacklog());
        fixture.AssertCensus();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(499)] // One more than a page of the listing.
    public async Task Attempts_in_a_named_place_should_be_deleted_but_for_the_newest(int later)
    {
        DataRow row = await Fixture.PutAsync("key", 50_000);
        uint place = row.Placement[1];
        ShardRow first = Assert.Single(Fixture.Stores.Rows(place));
        byte[] bytes = Fixture.Stores.Bytes(place, first.Key)!;
        for (int i = 0; i < later; i++)
            await WriteAsync(Fixture, Put(), bytes, first.Digest);
        PutShardRequest newest = Put();
        await WriteAsync(Fixture, newest, bytes, first.Digest);

        await Fixture.CollectAsync();

        Assert.Equal(newest.AttemptId, Assert.Single(Fixture.Stores.Rows(place)).AttemptId);
        Fixture.AssertCensus();
        Assert.Equal(MaintenanceFixture.Bytes(50_000, 1), await Fixture.ReadAsync("key"));

        // As a heal in its own place writes it.
        PutShardRequest Put() => new(first.Key.ObjectHash, 1, row.WriteId, Guid.NewGuid(), 2, 1, place, bytes.Length);
    }

    private static Task WriteAsync(MaintenanceFixture fixture, ulong writeId) => WriteAsync(
        fixture, new PutShardRequest(ObjectHash.Compute(MaintenanceFixture.ClusterId, writeId), 0, writeId, Guid.NewGuid(), 2, 1, 2, 1000), new byte[1000], 7);

    private static async Task WriteAsync(MaintenanceFixture fixture, PutShardRequest put, byte[] bytes, UInt128 digest)
    {
        await using IShardSink sink = await fixture.Stores.BeginPutAsync(put, CancellationToken.None);
        await sink.WriteAsync(bytes, CancellationToken.None);
        await sink.CommitAsync(bytes.Length, digest, CancellationToken.None);
    }
}
