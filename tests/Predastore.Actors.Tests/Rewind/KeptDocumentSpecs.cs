using Google.Protobuf;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Rewind;

/// <summary>A restore names the documents that a bucket keeps, because together they may exceed a log entry.</summary>
public sealed class KeptDocumentSpecs : RestoreBench
{
    [Fact]
    public void Undeleted_bucket_should_have_exactly_the_named_and_the_given_documents()
    {
        Run(new() { RaiseLevel = new() { Level = Feature.KeptDocuments } });
        BucketRow bucket = Bench.Bucket();
        Put(bucket, "a=1");
        ByteString old = ByteString.CopyFromUtf8("old"), given = ByteString.CopyFromUtf8("given");
        Run(new() { UpdateBucket = new() { Name = "b", PutDocuments = { ["lifecycle"] = old, ["requestLimits"] = old } } });
        DeleteBucket();

        var request = new StartRestore(Undelete) { KeptDocuments = { "requestLimits", "website" } };
        request.Point = new() { BucketId = bucket.Id };
        request.Documents["lifecycleRules"] = given;
        Assert.Empty(Restore(request).Request.KeptDocuments);
        Assert.Equal(
            new Dictionary<string, ByteString> { ["requestLimits"] = old, ["lifecycleRules"] = given },
            Bench.Ask(new() { GetBucket = new() { Name = "b" } }).Bucket.Documents.ToDictionary());
        WriteGoldenLog("rewind-kept-documents");
    }
}
