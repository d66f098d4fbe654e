using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Queries;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>A folder has more delete markers than one query may read.</summary>
public sealed class DeletedFolderSpecs : IDisposable
{
    private const int Markers = (3 * MetadataQueries.ScanMax) + 1000;

    private readonly Bench _bench = new();

    public void Dispose() => _bench.Dispose();

    [Theory]
    [InlineData("", "a/ z/")]
    [InlineData("old/15000x", "a/ old/ z/")]
    [InlineData("old/last", "a/ old/ z/")]
    public void Pages_should_be_bounded_and_show_the_folder_only_if_it_has_an_object(string live, string expected)
    {
        Fill(FeatureLevels.Max, live);
        using var meter = new WorkMeter();
        meter.Replay(_bench.Log);

        List<QueryResult?> pages = [.. Listing().Pages(query =>
        {
            Assert.True(meter.Ask(query).IsBounded);
            return _bench.Ask(query);
        })];

        Assert.Equal(expected, string.Join(' ', pages.SelectMany(page => page!.Entries).Select(entry => entry.CommonPrefix)));
        Assert.InRange(pages.Count, 2, 4);
    }

    [Fact]
    public void Page_should_not_end_in_a_folder_while_an_older_replica_could_get_its_marker()
    {
        Fill(level: 6, "old/last");

        QueryResult page = _bench.Ask(Listing());

        Assert.Equal((3, false), (page.Entries.Count, page.Truncated));
    }

    private static Query Listing() => new() { ListVersions = new ListVersions { Bucket = "b", Delimiter = "/", Limit = 1000 } };

    private void Fill(uint level, string live)
    {
        _bench.RaiseTo(level);
        BucketRow bucket = _bench.Bucket(versioning: Versioning.Enabled);
        foreach (int[] numbers in Enumerable.Range(0, Markers).Chunk(1000))
        {
            IEnumerable<DeleteItem> items = numbers.Select(number => new DeleteItem { Key = $"old/{number:00000}" });
            _bench.Must(new Command { DeleteVersions = new DeleteVersions { Bucket = "b", Items = { items } } });
        }

        foreach (string key in ((string[])["a/1", "z/1", live]).Where(key => key.Length > 0))
            _bench.Put(bucket, key);
    }
}
