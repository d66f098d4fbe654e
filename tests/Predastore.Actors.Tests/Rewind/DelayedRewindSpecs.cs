using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Rewind;

/// <summary>A restore or a purge arrives after its client has gone, and after newer changes.</summary>
public sealed class DelayedRewindSpecs : RestoreBench
{
    private readonly BucketRow _bucket;
    private readonly RewindPoint _first;

    public DelayedRewindSpecs()
    {
        Run(new() { RaiseLevel = new() { Level = Feature.Fencing } });
        _bucket = Bench.Bucket();
        Put(_bucket, "a=1 b=1 c=1");
        _first = Now(_bucket);
        Put(_bucket, "a=2 b=2 c=2");
    }

    [Fact]
    public void Restore_should_leave_the_keys_that_have_changed_since_its_ticket()
    {
        Command restore = WithTicket(new() { Restore = new() { Point = _first } });
        Put(_bucket, "a=3");
        Delete("b");

        RestoreRow job = Finish(Run(restore).Rewind.Restores[0]);

        Assert.Equal("a=3 c=1", Objects());
        Assert.Equal(["a Changed", "b Changed"], LeftOut(job));
        Run(WithTicket(new() { Purge = new() { BucketId = _bucket.Id } }));
        WriteGoldenLog("delayed-rewind");
    }

    [Theory]
    [InlineData("")]
    [InlineData("a")]
    public void Purge_should_leave_the_history_of_later_changes(string key)
    {
        Command purge = WithTicket(new() { Purge = new() { BucketId = _bucket.Id, Key = key } });
        RewindPoint second = Now(_bucket);
        Delete("a");

        Assert.Equal(key == "" ? 3u : 1u, Run(purge).Rewind.FreedRows);

        Assert.Equal("a=2 b=2 c=2", Objects(second));
    }

    private Command WithTicket(ChangeRewind change)
    {
        var command = new Command { WriteId = Bench.NextWriteId(), ChangeRewind = change, Fence = new() { Seen = Bench.Index } };
        ulong ticket = Run(command, ResultCode.ResultFenced).Index;
        return new Command(command) { Fence = new() { Seen = ticket, Ticket = ticket, Refusals = 1 } };
    }
}
