using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Rewind;

public sealed class RestoreStarterSpecs : RestoreBench
{
    [Fact]
    public void Restore_that_has_ended_should_keep_no_session()
    {
        Run(new() { RaiseLevel = new() { Level = Feature.RestoreStarters } });
        BucketRow bucket = Bench.Bucket();
        Put(bucket, "a=1");
        DeleteBucket();

        var starter = new RestoreStarter { KeyId = "key", KeyMark = "1", Session = "{}", Facts = { ["aws:sourceip"] = "::1" } };
        RestoreRow ended = Restore(new StartRestore(Undelete) { Point = new() { BucketId = bucket.Id }, Starter = starter });

        Assert.Equal((RestoreState.Done, null), (ended.State, ended.Request.Starter));
        WriteGoldenLog("restore-starter-mark");
    }
}
