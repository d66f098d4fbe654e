using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>The reads that gateways report.</summary>
public sealed class ReadEventSpecs : BenchSpecs
{
    private const int QueueBytes = 2000;

    private readonly BucketRow _bucket;

    public ReadEventSpecs()
    {
        for (uint level = 2; level <= Feature.ReadEvents; level++)
            Run(new() { RaiseLevel = new() { Level = level, Origin = 7 } });
        _bucket = _bench.Bucket();
        var target = new TargetRow { Name = "t", BytesMax = QueueBytes, DaysMax = 1, CoreNats = true, DropUnrouted = true };
        (target.AuthScheme, target.Declare) = ("Token", new() { Type = "fanout", Durable = true, AutoDelete = true });
        Run(new() { PutTarget = target });
        var rule = new NotificationRule
        {
            Target = "t",
            Arn = "arn:minio:sqs::t:webhook",
            MinioForm = true,
            Prefix = "in/",
            Events = { EventNames.Put, "ObjectAccessed:*" },
        };
        var update = new Command { UpdateBucket = new() { Name = "b", Notifications = new() { Rules = { rule } } } };
        Assert.Equal(Feature.ReadEvents, CommandLevel.Of(update));
        Run(update);
    }

    private QueryResult Page => _bench.Ask(new Query { ListEvents = new ListEvents { Target = "t" } });

    /// <summary>With <c>GOLDEN_LOGS</c> it writes their golden log.</summary>
    [Fact]
    public void Read_should_become_an_event_if_a_rule_of_its_bucket_asks_for_it()
    {
        var head = new ObjectRead(Read("in/b")) { IsHead = true, Size = 3, Etag = "e", VersionId = "v" };
        head.Headers.Add(new EventHeader { Name = "content-type", Value = "text/plain" });
        head.Origin = new EventOrigin { Principal = "ann" };
        ObjectRead[] reads = [Read("in/a"), Read("out"), new(head) { BucketId = 999 }, head];
        Run(new() { ReportReads = new() { Reads = { reads } } });

        Assert.Equal([(EventNames.Get, "in/a"), (EventNames.Head, "in/b")], Page.Events.Select(row => (row.Name, row.Key)));
        Assert.True(Page.Events[1] is { Size: 3, Etag: "e", VersionId: "v", Origin.Principal: "ann", Headers.Count: 1 });
        Assert.NotEqual(Page.Events[0].Sequencer, Page.Events[1].Sequencer);
        _bench.WriteGoldenLog("read-events");
    }

    [Fact]
    public void Reads_should_never_displace_a_change_from_a_full_queue()
    {
        _bench.Put(_bucket, "in/first");
        Run(new() { ReportReads = new() { Reads = { Enumerable.Repeat(Read("in/a"), 100) } } });
        _bench.Put(_bucket, "in/last");

        Assert.Equal(["in/first", "in/last"], Page.Events.Where(row => row.Name == EventNames.Put).Select(row => row.Key));
        Assert.Equal(102ul, Page.Outboxes[0].Outbox.Dropped + (ulong)Page.Events.Count);
        _bench.WriteGoldenLog("read-events-full");
    }

    private ObjectRead Read(string key) => new() { BucketId = _bucket.Id, Key = key };

    private void Run(Command command) => Assert.Equal(
        ResultCode.ResultOk, _bench.Execute(new Command(command) { FeatureLevel = CommandLevel.Of(command) }).Code);
}
