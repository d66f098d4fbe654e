using Predastore.Shards.Disk;
using Predastore.Shards.Segments;
using Predastore.Testing.Disk;
using static Predastore.Shards.Tests.Segments.StoreFixture;

namespace Predastore.Shards.Tests.Segments;

public sealed class SegmentPresenceSpecs : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("predastore-presence-").FullName;
    private readonly FileDisk _disk = new();

    public void Dispose() => _disk.DeleteDirectory(_folder);

    [Theory]
    [InlineData("")]
    [InlineData("identity")]
    [InlineData("index")]
    [InlineData("segments")]
    [InlineData("segments/00000001.segment")]
    [InlineData(null)]
    public async Task Commit_should_fail_if_a_part_of_the_folder_is_deleted_or_it_is_another_disk(string? part)
    {
        var identity = new DiskIdentity(Cluster, IdentityKind.Storage, 7, Uuid, 0, 1);
        IdentityFile.Write(_disk, _folder, identity);
        using var store = SegmentStore.Open(_disk, new RocksKvFactory(), Tiny(_folder) with { WatchesFolder = true });
        var content = Content(1, 900);
        Assert.Equal(CommitOutcome.Committed, (await store.PutAsync(Key(1), content)).Outcome);
        var writer = await store.WriteAsync(Key(2), content);
        Assert.Null(store.LookForFiles());

        if (part is null)
            IdentityFile.Write(_disk, _folder, identity with { DiskUuid = Guid.NewGuid() });
        else if (File.Exists(Path.Combine(_folder, part)))
            File.Delete(Path.Combine(_folder, part));
        else
            Directory.Delete(Path.Combine(_folder, part), recursive: true);

        Assert.Equal(CommitOutcome.Failed, store.Commit(writer, content).Outcome);
        Assert.Contains(_folder, store.Vanished, StringComparison.Ordinal);
        Assert.Equal(store.Vanished, store.Stats().Failure);
        Assert.False(Assert.Throws<StoreFailedException>(() => store.Reserve(Request(Key(3)))).NoSpace);
    }

    [Fact]
    public void Store_and_identity_should_not_recreate_a_directory_that_has_vanished()
    {
        var disk = new MemoryDisk();
        SegmentStoreOptions options = Tiny("/disk") with { WatchesFolder = true };
        var identity = new DiskIdentity(Cluster, IdentityKind.Storage, 7, Uuid, 0, 1);
        Assert.Throws<DirectoryNotFoundException>(() => SegmentStore.Open(disk, new MemoryKvFactory(), options));
        Assert.Throws<DirectoryNotFoundException>(() => SegmentStore.RebuildIndex(disk, new MemoryKvFactory(), options));
        Assert.Throws<DirectoryNotFoundException>(() => IdentityFile.CountBoot(disk, "/disk", identity));
        Assert.Empty(disk.List("/"));
    }

    [Theory]
    [InlineData(KvFailure.NoSpace, true)]
    [InlineData(KvFailure.Io, false)]
    public async Task Index_that_lacks_space_should_be_told_from_a_broken_one(KvFailure failure, bool noSpace)
    {
        var databases = new MemoryKvFactory();
        using var store = SegmentStore.Open(new MemoryDisk(), databases, Tiny("/disk"));
        databases.Fault = _ => new KvException(failure, "refused");
        Assert.Equal(CommitOutcome.Failed, (await store.PutAsync(Key(1), Content(1, 900))).Outcome);
        Assert.Equal(noSpace, Assert.Throws<StoreFailedException>(() => store.Reserve(Request(Key(2)))).NoSpace);
        Assert.Equal(noSpace, Assert.Throws<StoreFailedException>(() => store.Delete(Key(1))).NoSpace);
    }
}
