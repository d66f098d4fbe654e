using Predastore.Actors.Metadata;
using Predastore.Http.Minio.Volume;

namespace Predastore.Http.Tests.Minio.Volume;

public sealed class KeyTreeSpecs : IDisposable
{
    private static readonly string[] Names = ["a", "a-", "a0", "a b", ".a", "b", "\uFF5E", "\U0001F600"];

    private readonly string _root = Directory.CreateTempSubdirectory("key-tree").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData(1, 1000)]
    [InlineData(2, 3)]
    public void Listing_should_equal_the_sorted_keys_for_any_prefix_and_marker(int seed, int windowEntries)
    {
        var random = new Random(seed);
        List<string> keys = [.. Enumerable.Range(0, 80).Select(_ => Key()).Distinct()];
        keys.Sort(KeyRange.Compare);
        foreach (string key in keys)
            File.WriteAllBytes(Path.Join(Directory.CreateDirectory(KeyTree.DirectoryOf(_root, key)!).FullName, "xl.meta"), []);

        for (int round = 0; round < 300; round++)
        {
            (string prefix, string after) = (Start(), Start());
            Assert.Equal(
                keys.Where(key => key.StartsWith(prefix, StringComparison.Ordinal) && KeyRange.Compare(key, after) > 0),
                new KeyTree(windowEntries).Keys(new KeyWalk(_root, prefix, after))
                    .Select(one => one.Key), StringComparer.Ordinal);
        }

        string Key() => string.Join('/', random.GetItems(Names, random.Next(1, 4))) + (random.Next(4) == 0 ? "/" : "");

        string Start() => string.Concat(Key().EnumerateRunes().Take(random.Next(7)));
    }

    [Fact]
    public void Directory_named_like_a_key_with_a_slash_should_keep_its_place()
    {
        string[] keys = ["a", "a/", "a/b", "a_", "a__XLDIR__/", "a__XLDIR__/b", "a__XLDIR__x", "b"];
        foreach (string key in keys)
            File.WriteAllBytes(Path.Join(Directory.CreateDirectory(KeyTree.DirectoryOf(_root, key)!).FullName, "xl.meta"), []);

        Assert.Null(KeyTree.Find(_root, "a__XLDIR__"));
        Assert.All(keys.Concat(["", "a__XLDIR__"]), after => Assert.Equal(
            keys.Where(key => KeyRange.Compare(key, after) > 0),
            new KeyTree(2).Keys(new KeyWalk(_root, "", after)).Select(one => one.Key)));
    }

    [Theory]
    [InlineData("../other")]
    [InlineData("a/../../other")]
    [InlineData("/other")]
    public void Key_should_not_lead_out_of_its_bucket(string key)
    {
        string bucket = Directory.CreateDirectory(Path.Join(_root, "bucket/a")).Parent!.FullName;
        File.WriteAllBytes(Path.Join(Directory.CreateDirectory(Path.Join(_root, "other")).FullName, "xl.meta"), []);

        Assert.Empty(new KeyTree().Keys(new KeyWalk(bucket, key)));
        Assert.Null(KeyTree.DirectoryOf(bucket, key));
        Assert.Null(KeyTree.Find(bucket, key));
    }

    [Fact]
    public void Missing_directory_should_not_look_empty()
        => Assert.Throws<MinioVolumeException>(() => new KeyTree().Keys(new KeyWalk(Path.Join(_root, "unmounted"))).Any());
}
