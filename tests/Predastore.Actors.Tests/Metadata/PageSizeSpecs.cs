using Google.Protobuf;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>Clients choose the size of rows, so a page is bounded in bytes too.</summary>
public sealed class PageSizeSpecs : BenchSpecs
{
    private const int Rows = 1000;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Listing_should_fit_one_page_only_without_metadata_and_tags(bool ofUploads)
    {
        BucketRow bucket = _bench.Bucket();
        string[] keys = [.. Enumerable.Range(0, Rows).Select(number => $"{number:d4}".PadRight(1024, 'k'))];
        var attributes = new Attributes { StorageClass = "GLACIER", UserMetadata = { Pair("origin", 1900) } };
        Pair[] tags = [.. Enumerable.Range(0, 10).Select(number => Pair($"{number}", 250))];
        foreach (string key in keys)
        {
            Command command = _bench.PutCommand(bucket, key);
            command.PutVersion.Version.MergeFrom(new VersionRow { Attributes = attributes, Tags = { tags } });
            var upload = new UploadRow { Key = key, Attributes = attributes, Tags = { tags } };
            _bench.Execute(ofUploads ? new() { CreateUpload = new() { Bucket = bucket.Name, Upload = upload } } : command);
        }

        QueryResult[] whole = Pages(QueryOf(brief: false));
        QueryResult brief = Assert.Single(Pages(QueryOf(brief: true)));

        Assert.All([.. whole, brief], page => Assert.InRange(page.CalculateSize(), 1, 3 << 19));
        Assert.Equal(keys, whole.SelectMany(page => page.Entries).Select(entry => entry.Version?.Key ?? entry.Upload.Key));
        Assert.Equal(attributes, whole[0].Entries[0].Version?.Attributes ?? whole[0].Entries[0].Upload.Attributes);
        Assert.Equal(Rows, brief.Entries.Count);
        Assert.All(
            brief.Entries, one => Assert.Equal("GLACIER", (one.Version?.Attributes ?? one.Upload.Attributes).StorageClass));

        Query QueryOf(bool brief) => ofUploads
            ? new() { ListUploads = new() { Bucket = bucket.Name, Limit = Rows, Brief = brief } }
            : new() { ListVersions = new() { Bucket = bucket.Name, Limit = Rows, Brief = brief } };
    }

    [Fact]
    public void Page_of_buckets_should_read_few_documents_even_if_it_leaves_them_out()
    {
        string[] names = [.. Enumerable.Range(10, 40).Select(number => $"bucket-{number}")];
        foreach (string name in names)
        {
            _bench.Bucket(name);
            _bench.Execute(new() { UpdateBucket = new() { Name = name, PutDocuments = { ["cors"] = Document() } } });
        }

        QueryResult[] whole = Pages(new() { ListBuckets = new() });
        QueryResult[] brief = Pages(new() { ListBuckets = new() { Brief = true } });

        Assert.All(whole, page => Assert.InRange(page.CalculateSize(), 1, 13 << 18));
        Assert.Equal(names, whole.SelectMany(page => page.Buckets).Select(row => row.Name));
        Assert.Equal(whole.SelectMany(page => page.Buckets).Select(Shown), brief.SelectMany(page => page.Buckets).Select(Shown));
        Assert.All(brief, page => Assert.InRange(page.Buckets.Count, 1, 16));
        Assert.InRange(brief.Sum(page => page.CalculateSize()), 1, names.Length * 100);

        static object Shown(BucketRow row) => (row.Name, row.Id, row.Owner, row.CreatedMs, row.Region);
    }

    [Fact]
    public void Brief_bucket_should_have_the_field_numbers_of_the_stored_row()
        => Assert.All(BriefBucket.Descriptor.Fields.InFieldNumberOrder(), field => Assert.Equal(
            (field.Name, field.FieldType),
            BucketRow.Descriptor.Fields[field.FieldNumber] is var stored ? (stored.Name, stored.FieldType) : default));

    private static Pair Pair(string name, int length) => new() { Name = name, Value = new string('v', length) };

    private static ByteString Document() => ByteString.CopyFrom(new byte[200 << 10]);

    private QueryResult[] Pages(Query query) => [.. query.Pages(_bench.Ask).Select(page => page!)];
}
