using Predastore.Shards.Disk;
using Predastore.Shards.Segments;
using Predastore.Testing.Disk;
using static Predastore.Shards.Tests.Segments.StoreFixture;

namespace Predastore.Shards.Tests.Segments;

public sealed class IndexPlaceSpecs : FolderSpecs
{
    private readonly FileDisk _disk = new();
    private readonly RocksKvFactory _kv = new() { ReservesRoom = false };
    private int _shards;

    private string Folder => Make("disk");

    [Fact]
    public async Task Index_should_move_wherever_it_is_wanted_without_a_rebuild()
    {
        foreach (string? wanted in (string?[])[null, Make("a"), Make("a"), Make("b"), null])
        {
            Assert.False(await AddShardAsync(wanted));
            Assert.Equal(wanted is null, Directory.Exists(Path.Combine(Folder, "index")));
            Assert.Equal(wanted is null ? 0 : 1, Indexes("a").Length + Indexes("b").Length);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Index_should_follow_a_moved_disk_but_not_a_copy(bool samePath)
    {
        await AddShardAsync(Make("a"));
        string index = Indexes("a")[0], note = Path.Combine(Folder, IndexPlace.NoteName);
        File.Copy(note, Path.Combine(Make("copy"), IndexPlace.NoteName));

        Assert.False(Directory.Exists(IndexPlace.Settle(_disk, _kv, Make("copy"), samePath ? Make("a") : null)));
        Assert.False(await AddShardAsync(Make("a")));

        File.Move(note, Path.Combine(Make("moved"), IndexPlace.NoteName));
        Assert.Equal(index, IndexPlace.Settle(_disk, _kv, Make("moved"), Make("a")));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Index_that_was_away_while_the_disk_took_shards_should_not_be_used_again(bool samePath)
    {
        await AddShardAsync(Make("a"));
        string index = Indexes("a")[0];
        Assert.Equal($"{index}\n", await File.ReadAllTextAsync(Path.Combine(Folder, "index.place")));
        Directory.Move(index, Path.Combine(Temp.Path, "away"));

        Assert.True(await AddShardAsync(samePath ? Make("a") : null));
        Directory.Move(Path.Combine(Temp.Path, "away"), index);

        Assert.False(await AddShardAsync(Make("a")));
    }

    [Fact]
    public void Folder_that_does_not_exist_should_be_refused()
    {
        string missing = Path.Combine(Temp.Path, "not-mounted");

        Assert.Contains(
            "mount its disk", Assert.Throws<IOException>(() => IndexPlace.Settle(_disk, _kv, Folder, missing)).Message);
        Assert.False(Directory.Exists(missing));
    }

    private string Make(string name) => Directory.CreateDirectory(Path.Combine(Temp.Path, name)).FullName;

    private string[] Indexes(string name) => Directory.GetDirectories(Make(name));

    // Returns true if the index had to be rebuilt.
    private async Task<bool> AddShardAsync(string? wanted)
    {
        SegmentStoreOptions options = Tiny(Folder) with { IndexDirectory = IndexPlace.Settle(_disk, _kv, Folder, wanted) };
        bool lost = Record.Exception(() => SegmentStore.Open(_disk, _kv, options).Dispose()) is IndexLostException;
        if (lost)
            SegmentStore.RebuildIndex(_disk, _kv, options);
        using SegmentStore store = SegmentStore.Open(_disk, _kv, options);
        await store.PutAsync(Key(_shards), Content(_shards++, 100));
        Assert.All(Enumerable.Range(0, _shards), key => Assert.Equal(Content(key, 100), store.Read(Key(key))));
        return lost;
    }
}
