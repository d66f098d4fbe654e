using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Settings;

namespace Predastore.Http.Tests.Events;

public sealed class BucketListenersSpecs
{
    [Theory]
    [InlineData("owner", true, true)]
    [InlineData("guest", false, true)]
    [InlineData("guest", true, false)]
    public void Event_should_have_no_metadata_of_an_object_that_another_account_controls(string writer, bool controls, bool shown)
    {
        var bucket = new BucketRow { Id = 1, Owner = "owner" };
        if (controls)
            bucket.Documents.Add(BucketSettings.Ownership.Document, ByteString.CopyFromUtf8("<Rule>ObjectWriter</Rule>"));
        var question = new ListenQuestion { BucketId = 1, Changes = true, Rule = new() { Events = { EventNames.Put } } };
        var listeners = new BucketListeners(TimeProvider.System);
        listeners.Answer(question);

        listeners.Tell(bucket, new VersionRow { Key = "k", Owner = writer }, new EventRow { Name = EventNames.Put });

        Assert.Equal(shown, Assert.Single(listeners.Answer(question).Events).Headers.Count > 0);
    }
}
