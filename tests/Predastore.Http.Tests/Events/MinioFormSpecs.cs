using System.Text.Json.Nodes;
using Predastore.Actors.Metadata;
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
    [InlineData("webhook", "ObjectAccessed:*", "--event put,delete")]
    public async Task Wrong_rule_should_be_refused_with_the_reason(string kind, string name, string reason)
    {
        Door.Store.FeatureLevel = 3;
        RawAnswer answer = await Configure(MinioRule(kind, name)).SendAsync();
        Assert.Equal(400, answer.Status);
        Assert.Contains(reason, answer.Body, StringComparison.Ordinal);
    }

    private static string MinioRule(string kind, params string[] events)
        => $"<QueueConfiguration><Id></Id>{string.Concat(events.Select(name => $"<Event>s3:{name}</Event>"))}"
            + $"<Queue>arn:minio:sqs::hook:{kind}</Queue></QueueConfiguration>";
}
