using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Rewind;

public sealed class RestoreStarterSpecs : RestoreBench
{
    [Fact]
    public void Restore_that_has_ended_should_keep_no_session_token()
    {
        Run(new() { RaiseLevel = new() { Level = Feature.RestoreStarters } });
        BucketRow bucket = Bench.Bucket();
        Put(bucket, "a=1");
        DeleteBucket();

        var starter = new RestoreStarter { KeyId = "key", SessionToken = "token", Facts = { ["aws:sourceip"] = "192.0.2.1" } };
        RestoreRow ended = Restore(new StartRestore(Undelete) { Point = new() { BucketId = bucket.Id }, Starter = starter });

        Assert.Equal((RestoreState.Done, null), (ended.State, ended.Request.Starter));
        WriteGoldenLog("restore-starter");
    }
}
