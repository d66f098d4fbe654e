using System.Text.Json.Nodes;
using Amazon.S3.Util;
using Predastore.Actors.Metadata;
using Predastore.Http.Tests.Forms;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Events;

/// <summary>The rules of a bucket, and the events that requests make.</summary>
public sealed class NotificationSpecs : EventDoor
{
    private const string Pictures =
        "<Filter><S3Key><FilterRule><Name>prefix</Name><Value>in/</Value></FilterRule><FilterRule><Name>suffix</Name><Value>.jpg</Value></FilterRule></S3Key></Filter>";

    public static TheoryData<string, string> Wrong => new()
    {
        { Rule("missing"), "has no target missing" },
        { Rule("theirs"), "has no target theirs" },
        { Rule("a:b"), "not the ARN" },
        { Rule() + Rule(more: Pictures), "1 and 2 overlap" },
        { Rule(more: "<Id>a</Id>") + Rule("other", "<Id>a</Id>"), "have the id a" },
        { Rule(more: "<Event>s3:ObjectAccessed:*</Event>"), "--event put,delete" },
        { Rule(more: Pictures + Pictures), "has the element Filter twice" },
        { Rule(more: "<Filter><Key/></Filter>"), "Filter cannot have the element Key" },
    };

    [Fact]
    public async Task Forced_delete_should_make_an_event_for_each_version()
    {
        await OkAsync(Configure(Rule().Replace("Created", "Removed", StringComparison.Ordinal)));
        await OkAsync(Call("PUT", "d/a", "1"));
        await OkAsync(Call("PUT", "d/b", "2"));
        await OkAsync(Call("DELETE", "d") with { Headers = [("x-minio-force-delete", "true")] });
        await DispatchAsync();
        Assert.Equal(["d/a", "d/b"], Keys.Order());
    }

    [Fact]
    public async Task Rename_should_make_the_events_of_a_copy_and_a_deletion()
    {
        await OkAsync(Call("PUT", "old", "1"));
        await OkAsync(Configure(Rule(more: "<Event>s3:ObjectRemoved:*</Event>")));
        await OkAsync(Call("PUT", "new", "", "renameObject") with { Headers = [("x-amz-rename-source", "old")] });
        await DispatchAsync();
        Assert.Equal(
            ["new ObjectCreated:Copy", "old ObjectRemoved:Delete"],
            Keys.Zip(Records, (key, record) => $"{key} {record["eventName"]}").Order());
    }

    [Fact]
    public async Task Each_operation_should_make_its_event()
    {
        await OkAsync(Configure(Rule(more: "<Event>s3:ObjectRemoved:*</Event><Event>s3:ObjectTagging:*</Event><Event>s3:ObjectAcl:Put</Event>")));
        await OkAsync(Call("PUT", "k", "1"));
        Assert.Equal(204, (await new FormCall(Door, "photos", [("key", "k")]).Sign(WireDoor.Main, """{"bucket":"photos"}""", """{"key":"k"}""").SendAsync()).Status);
        await OkAsync(Call("PUT", "k") with { Headers = [("x-amz-copy-source", "/photos/k"), ("x-amz-metadata-directive", "REPLACE")] });
        string upload = "uploadId=" + (await OkAsync(Call("POST", "k", "", "uploads"))).Element("UploadId");
        string etag = (await OkAsync(Call("PUT", "k", "part", upload, "partNumber=1"))).Headers["ETag"];
        await OkAsync(Call("POST", "k", $"<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{etag}</ETag></Part></CompleteMultipartUpload>", upload));
        await OkAsync(Call("PUT", "k", "<Tagging><TagSet/></Tagging>", "tagging"));
        await OkAsync(Call("DELETE", "k", "", "tagging"));
        await OkAsync(Call("PUT", "k", "", "acl") with { Headers = [("x-amz-acl", "private")] });
        await OkAsync(Call("DELETE", "k"));
        await OkAsync(Call("PUT", "", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>", "versioning"));
        RawAnswer marker = await OkAsync(Call("DELETE", "k"));
        await DispatchAsync();

        Assert.Equal("s3:TestEvent", $"{Messages.First()["Event"]}");
        Assert.Equal(
            [EventNames.Put, EventNames.Post, EventNames.Copy, EventNames.Complete, EventNames.TagsPut, EventNames.TagsDeleted, EventNames.AclPut, EventNames.Delete, EventNames.Marker],
            Records.Select(record => $"{record["eventName"]}"));
        Assert.All(Records, record => Assert.Equal("arn:aws:iam::111111111111:root", $"{record["userIdentity"]!["principalId"]}"));
        Assert.Equal(marker.Headers["x-amz-version-id"], $"{Records[^1]["s3"]!["object"]!["versionId"]}");
    }

    [Fact]
    public async Task Sdk_should_read_the_event_of_a_key_that_passes_the_filter()
    {
        await OkAsync(Configure(Rule(more: "<Id>new</Id>" + Pictures)) with { Headers = [("x-amz-skip-destination-validation", "true")] });
        RawAnswer put = await OkAsync(Call("PUT", "in/a%20%2B%C3%A4.jpg", "12345"));
        foreach (S3Call other in (S3Call[])[Call("PUT", "in/a.png"), Call("PUT", "out/a.jpg"), Call("DELETE", "in/a%20%2B%C3%A4.jpg")])
            await OkAsync(other);
        await DispatchAsync();

        JsonNode message = Assert.Single(Messages);
        S3EventNotification.S3EventNotificationRecord record = Assert.Single(S3EventNotification.ParseJson(message.ToJsonString()).Records);
        Assert.Equal(("new", "photos", "in/a+%2B%C3%A4.jpg", 5), (record.S3.ConfigurationId, record.S3.Bucket.Name, record.S3.Object.Key, record.S3.Object.Size));
        Assert.Equal((put.Headers["ETag"].Trim('"'), put.Headers["x-amz-request-id"]), (record.S3.Object.ETag, record.ResponseElements.XAmzRequestId));
        Assert.Equal("127.0.0.1", record.RequestParameters.SourceIPAddress);
    }

    [Fact]
    public async Task Rules_that_come_during_an_upload_should_tell_of_it()
    {
        Door.Store.BeforeBody = _ => OkAsync(Configure(Rule()));
        await OkAsync(Call("PUT", "slow", "1"));
        await DispatchAsync();
        Assert.Equal(["slow"], Keys);
    }

    [Theory]
    [InlineData("Queue", "arn:minio:sqs::hook:webhook")]
    [InlineData("Topic", "arn:aws:sns:eu-west-1:123456789012:hook")]
    [InlineData("CloudFunction", "arn:aws:lambda:eu-west-1:123456789012:function:hook")]
    public async Task Rules_should_come_back_as_they_were_put_until_they_are_removed(string kind, string arn)
    {
        string rule = $"<{kind}Configuration><Id>a</Id><{kind}>{arn}</{kind}><Event>s3:ObjectCreated:Put</Event>{Pictures}</{kind}Configuration>";
        await OkAsync(Configure(rule));
        Assert.Contains(rule, (await OkAsync(Call("GET", "", "", "notification"))).Body, StringComparison.Ordinal);
        await OkAsync(Configure(""));
        Assert.DoesNotContain(kind, (await OkAsync(Call("GET", "", "", "notification"))).Body, StringComparison.Ordinal);
        Door.Store.FeatureLevel = 1;
        await OkAsync(Configure(""));
        Assert.Equal(501, (await Configure(rule).SendAsync()).Status);
    }

    [Theory]
    [MemberData(nameof(Wrong))]
    public async Task Wrong_rules_should_be_refused_with_the_reason(string rules, string reason)
    {
        await SetAsync(Hook with { Name = "theirs", Accounts = [WireDoor.Other.Account.Id] });
        RawAnswer answer = await Configure(rules).SendAsync();
        Assert.Equal(400, answer.Status);
        Assert.Contains(reason, answer.Body, StringComparison.Ordinal);
    }
}
