using System.Text.Json.Nodes;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Http.Requests;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Events;

/// <summary>Rules with an ARN of MinIO. The expected names and values are those that MinIO 2025-01-20 sent.</summary>
public sealed class MinioFormSpecs : EventDoor
{
    private const string Tags = "<Tagging><TagSet/></Tagging>";

    [Fact]
    public async Task Receiver_should_get_what_MinIO_sent()
    {
        Door.Store.FeatureLevel = 3;
        await OkAsync(Configure(MinioRule("webhook", "ObjectCreated:*", "ObjectRemoved:*")));
        const string Key = "in/red%20flower%2B%C3%A4.txt";
        await OkAsync(Call("PUT", Key, "hi\n") with
        {
            Headers = [("content-type", "text/plain"), ("cache-control", "no-cache"), ("x-amz-meta-my-color", "red")],
        });
        await OkAsync(Call("PUT", Key, Tags, "tagging"));
        await OkAsync(Call("DELETE", Key, "", "tagging"));
        await OkAsync(Call("DELETE", Key));
        await DispatchAsync();

        string[] names =
            ["s3:ObjectCreated:Put", "s3:ObjectCreated:PutTagging", "s3:ObjectCreated:DeleteTagging", "s3:ObjectRemoved:Delete"];
        Assert.Equal(names, Messages.Select(message => $"{message["EventName"]}"));
        Assert.Equal(names, Records.Select(record => $"{record["eventName"]}"));
        Assert.All(Messages, message => Assert.Equal("photos/in/red flower+ä.txt", $"{message["Key"]}"));
        Assert.Equal(("minio:s3", "127.0.0.1"), ($"{Records[0]["eventSource"]}", $"{Records[0]["source"]!["host"]}"));
        JsonObject made = Records[0]["s3"]!["object"]!.AsObject();
        Assert.True(made.Remove("sequencer"));
        JsonNode? expected = JsonNode.Parse("""
            {"key": "in%2Fred+flower%2B%C3%A4.txt", "size": 3, "eTag": "764efa883dda1e11db47671c4a3bbd9e",
             "contentType": "text/plain",
             "userMetadata": {"X-Amz-Meta-My-Color": "red", "cache-control": "no-cache", "content-type": "text/plain"}}
            """);
        Assert.True(JsonNode.DeepEquals(expected, made), made.ToJsonString());
        Assert.Equal(["key", "sequencer"], Records[^1]["s3"]!["object"]!.AsObject().Select(member => member.Key));
    }

    [Fact]
    public async Task Rule_from_before_the_upgrade_should_keep_its_form_until_it_is_removed()
    {
        // Only the name of the target counted then.
        string old = MinioRule("kafka", "ObjectCreated:*");
        Door.Store.FeatureLevel = 2;
        await OkAsync(Configure(old));
        await OkAsync(Call("PUT", "a"));
        Door.Store.FeatureLevel = 3;
        await OkAsync(Call("PUT", "b"));
        await OkAsync(Configure(old + MinioRule("kafka", "ObjectRemoved:*")));
        await OkAsync(Call("DELETE", "b"));
        await OkAsync(Configure(""));
        await OkAsync(Configure(MinioRule("webhook", "ObjectCreated:*")));
        await OkAsync(Configure(MinioRule("webhook", "ObjectCreated:Put")));
        await OkAsync(Call("PUT", "b"));
        await DispatchAsync();

        Assert.Equal(
            [EventNames.Put, EventNames.Put, EventNames.Delete, "s3:" + EventNames.Put],
            Records.Select(record => $"{record["eventName"]}"));
    }

    [Fact]
    public async Task Event_that_two_rules_name_differently_should_come_once()
    {
        Door.Store.FeatureLevel = 3;
        await OkAsync(Call("PUT", "k"));
        await OkAsync(Configure(MinioRule("webhook", "ObjectCreated:PutTagging") + MinioRule("webhook", "ObjectTagging:*")));
        await OkAsync(Call("PUT", "k", Tags, "tagging"));
        await DispatchAsync();
        Assert.Equal(["k"], Keys);
    }

    [Fact]
    public void Rule_for_removals_should_hear_of_objects_that_expire()
    {
        var rule = new NotificationRule { Events = { "ObjectRemoved:*" }, MinioForm = true };
        Assert.Equal(
            [EventNames.Delete, EventNames.Marker, EventNames.Expired, EventNames.ExpiredMarker],
            EventNames.All.Where(name => EventNames.Fits(rule, name, "k")));
    }

    [Theory]
    [InlineData("kafka", "ObjectCreated:*", "the target hook is of the kind webhook")]
    [InlineData("redis", "ObjectCreated:*", "the target hook is of the kind webhook")]
    [InlineData("webhook", "ObjectAccessed:GetRetention", "is not supported")]
    public async Task Wrong_rule_should_be_refused_with_the_reason(string kind, string name, string reason)
    {
        Door.Store.FeatureLevel = 3;
        RawAnswer answer = await Configure(MinioRule(kind, name)).SendAsync();
        Assert.Equal(400, answer.Status);
        Assert.Contains(reason, answer.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Rule_that_is_sent_twice_should_get_the_error_that_mc_can_ignore()
    {
        Door.Store.FeatureLevel = 3;
        string rule = MinioRule("webhook", "ObjectCreated:*");
        S3Call twice = Configure(rule + rule);
        Assert.Contains("are the same", (await twice.SendAsync()).Body, StringComparison.Ordinal);
        RawAnswer ofMc = await (twice with { Unsigned = [("User-Agent", "MinIO (linux; amd64) mc")] }).SendAsync();
        Assert.Contains("filtering rule defined with overlapping prefixes", ofMc.Body, StringComparison.Ordinal);

        // A rule that asks for more is no repeat, so it must be stored.
        await OkAsync(Configure(rule + MinioRule("webhook", "ObjectCreated:*", "ObjectRemoved:*")));
        await OkAsync(Call("PUT", "k"));
        await OkAsync(Call("DELETE", "k"));
        await DispatchAsync();
        Assert.Equal(["s3:ObjectCreated:Put", "s3:ObjectRemoved:Delete"], Messages.Select(message => $"{message["EventName"]}"));
    }

    [Fact]
    public async Task Reads_should_succeed_without_a_quorum_and_be_reported_afterwards()
    {
        S3Call configure = Configure(MinioRule("webhook", "ObjectAccessed:*"));
        Door.Store.FeatureLevel = Feature.ReadEvents - 1;
        Assert.Equal(501, (await configure.SendAsync()).Status);
        Door.Store.FeatureLevel = Feature.ReadEvents;
        await OkAsync(configure);
        await OkAsync(Call("PUT", "k", "hi\n"));
        Door.Store.BeforeCommand = () => throw new StoreException(StoreFailure.Unavailable, "no leader is known");

        await OkAsync(Call("GET", "k"));
        await OkAsync(Call("HEAD", "k"));
        Assert.Equal(404, (await Call("GET", "missing").SendAsync()).Status);
        await DispatchAsync(outbox => outbox.Sent == 2);

        Assert.Equal(["s3:ObjectAccessed:Get", "s3:ObjectAccessed:Head"], Messages.Select(message => $"{message["EventName"]}"));
        Assert.All(Records, record => Assert.Equal(3, (int)record["s3"]!["object"]!["size"]!));
    }

    [Fact]
    public async Task Reads_beyond_the_memory_of_the_node_should_be_dropped_and_reported()
    {
        Door.Store.FeatureLevel = Feature.ReadEvents;
        var reads = new ReadEvents(Door.Gate);
        var read = new ObjectRead { Key = new string('k', 1000) };
        for (int count = 0; count < (ReadEvents.WaitingBytesMax / read.CalculateSize()) + 7; count++)
            reads.Add(read);

        ExpectedFault fault = await Assert.ThrowsAsync<ExpectedFault>(() => reads.Job.Round(new JobRound(default)));

        Assert.Contains("of 7 reads were dropped", fault.Message, StringComparison.Ordinal);
    }

    private static string MinioRule(string kind, params string[] events)
        => $"<QueueConfiguration><Id></Id>{string.Concat(events.Select(name => $"<Event>s3:{name}</Event>"))}"
            + $"<Queue>arn:minio:sqs::hook:{kind}</Queue></QueueConfiguration>";
}
