using Google.Protobuf;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Client;

/// <summary>A node without a replica gets the row of a bucket only when it has changed.</summary>
public sealed class KnownBucketsSpecs
{
    private readonly KnownBuckets _known = new();
    private readonly BucketRow _row = new() { Name = "b", Documents = { ["policy"] = ByteString.CopyFromUtf8(new('a', 5000)) } };

    [Fact]
    public void Row_should_travel_once_and_again_after_each_change()
    {
        Assert.True(Ask().HasTravelled);
        Assert.Equal((_row, false), Ask());

        _row.Documents["policy"] = ByteString.CopyFromUtf8(new('b', 5000));

        Assert.Equal((_row, true), Ask());
        Assert.Equal((_row, false), Ask());
    }

    [Fact]
    public void Caller_that_changes_its_row_should_not_change_that_of_the_next()
    {
        Ask().Row.Documents.Clear();
        Ask().Row.Documents.Clear();

        Assert.Equal((_row, false), Ask());
    }

    [Fact]
    public void Node_of_an_earlier_release_should_always_get_the_row()
    {
        var reply = new MetadataReply { Answer = new QueryResult { Bucket = _row } };

        KnownBuckets.LeaveOut(new MetadataRequest { Query = new Query { GetVersion = new() { Bucket = "b" } } }, reply);

        Assert.Equal(new MetadataReply { Answer = new QueryResult { Bucket = _row } }, reply);
    }

    private (BucketRow Row, bool HasTravelled) Ask()
    {
        var request = new MetadataRequest { Query = new Query { GetVersion = new() { Bucket = "b" } } };
        KnownBuckets.Known? offered = _known.Offer(request);
        var reply = new MetadataReply { Answer = new QueryResult { Bucket = _row.Clone() } };
        KnownBuckets.LeaveOut(MetadataRequest.Parser.ParseFrom(request.ToByteArray()), reply);
        bool hasTravelled = reply.Answer.Bucket is not null;
        _known.Complete(request, reply, offered);
        return (reply.Answer.Bucket!, hasTravelled);
    }
}
