using Google.Protobuf;
using Google.Protobuf.Reflection;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Metadata;

public sealed class QueryPagesSpecs : BenchSpecs
{
    private static readonly string[] Names = ["a", "b", "c", "d", "e"];

    [Fact]
    public async Task Pages_should_have_every_row_once_and_leave_the_query_unchanged()
    {
        Array.ForEach(Names, name => _bench.Bucket(name));
        var query = new Query { ListBuckets = new ListBuckets { Limit = 2 } };

        List<QueryResult> pages = await query.PagesAsync(next => Task.FromResult(_bench.Ask(next))).ToListAsync();

        Assert.Equal([2, 2, 1], pages.Select(page => page.Buckets.Count));
        Assert.Equal(Names, pages.SelectMany(page => page.Buckets).Select(bucket => bucket.Name));
        Assert.Equal("", query.ListBuckets.After);
    }

    [Fact]
    public void Page_should_be_able_to_end_within_the_versions_of_a_key()
    {
        BucketRow bucket = _bench.Bucket("b", Versioning.Enabled);
        Array.ForEach(Names, etag => _bench.Put(bucket, "key", etag));
        var query = new Query { ListVersions = new ListVersions { Bucket = "b", AllVersions = true, Limit = 2 } };

        Assert.Equal(
            Names, query.Pages(_bench.Ask).SelectMany(page => page!.Entries).Select(entry => entry.Version.Etag).Reverse());
    }

    [Fact]
    public void Replica_that_stops_responding_should_end_the_pages_with_null()
    {
        var responses = new Queue<QueryResult?>([new QueryResult { Truncated = true }, null]);
        var query = new Query { ListUsage = new ListUsage() };
        Assert.Equal([false, true], query.Pages(_ => responses.Dequeue()).Select(page => page is null));
    }

    [Fact]
    public void Every_query_with_a_cursor_should_advance_it()
    {
        var page = new QueryResult
        {
            Truncated = true,
            NextAfter = "x",
            NextCursor = ByteString.CopyFromUtf8("x"),
            Parts = { new Part { Row = new PartRow { Number = 7 } } },
        };
        FieldDescriptor[] kinds = [.. Query.Descriptor.Oneofs[0].Fields.Where(kind
            => kind.MessageType != GetSite.Descriptor && kind.MessageType.FindFieldByName("after") is not null)];
        Assert.NotEmpty(kinds);
        Assert.All(kinds, kind =>
        {
            var query = new Query();
            kind.Accessor.SetValue(query, kind.MessageType.Parser.ParseFrom(ByteString.Empty));
            Assert.NotEqual(query, Assert.IsType<Query>(query.NextPage(page)));
        });
    }
}
