using System.Text;
using System.Xml.Linq;
using Predastore.Http.Tests.Rights;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Operations;

/// <summary>Tags of buckets through S3 Control, at the host that its clients make up.</summary>
public sealed class ResourceTagsSpecs : IAsyncLifetime
{
    private const string Tags = "/v20180820/tags/arn%3Aaws%3As3%3A%3A%3A";

    private readonly PolicyDoor _door = new();

    public Task InitializeAsync() => _door.InitializeAsync();

    public Task DisposeAsync() => _door.DisposeAsync();

    [Fact]
    public async Task Calls_should_change_the_named_tags_and_keep_the_others()
    {
        Assert.Equal("", await ListAsync());
        Assert.Equal(204, (await Tag(("a", "1"), ("b", "2"), ("c", "3")).SendAsync()).Status);
        Assert.Equal(204, (await Tag(("b", "4"), ("d", "5")).SendAsync()).Status);
        Assert.Equal(204, (await Untag("a", "c", "missing").SendAsync()).Status);

        Assert.Equal("b4d5", await ListAsync());
        Assert.Equal("b4d5", XDocument.Parse((await _door.DoneAsync("GET", query: "tagging")).Body).Root!.Value);
    }

    [Fact]
    public async Task Change_should_keep_a_tag_that_was_set_after_it_read_the_bucket()
    {
        _door.Door.Store.BeforeCommand = Tag(("b", "2")).SendAsync;
        Assert.Equal(204, (await Tag(("a", "1")).SendAsync()).Status);
        Assert.Equal("a1b2", await ListAsync());
    }

    [Fact]
    public async Task Policies_should_see_the_tags_of_a_call()
    {
        await Tag(("team", "red")).SendAsync();
        await _door.SetPolicyAsync(
            PolicyDoor.Statement(
                "Deny", "s3:TagResource", """, "Condition": {"StringEquals": {"aws:RequestTag/team": "blue"}}"""),
            PolicyDoor.Statement(
                "Deny", "s3:UntagResource", """, "Condition": {"ForAnyValue:StringEquals": {"aws:TagKeys": "team"}}"""));

        Assert.Equal(403, (await Tag(("team", "blue")).SendAsync()).Status);
        Assert.Equal(403, (await Untag("other", "team").SendAsync()).Status);
        Assert.Equal(204, (await Tag(("team", "green")).SendAsync()).Status);
        Assert.Equal("teamgreen", await ListAsync());
    }

    [Fact]
    public async Task Wrong_calls_should_get_errors_in_the_form_of_S3_Control_and_change_nothing()
    {
        await Tag([.. Enumerable.Range(0, 50).Select(i => ($"{i}", ""))]).SendAsync();
        string before = await ListAsync();
        foreach ((S3Call call, string code) in new[]
        {
            (Tag(("more", "")), "InvalidTag"),
            (Untag("1") with { Headers = [("x-amz-account-id", WireDoor.Other.Account.Id)] }, "AccessDenied"),
            (Untag("1") with { Path = Tags + "absent" }, "NoSuchBucket"),
            (Untag("1") with { Path = Tags + PolicyDoor.Bucket + "%2Fk" }, "InvalidURI"),
            (Call("PUT") with { Path = "/v20180820/configuration/publicAccessBlock" }, "NotImplemented"),
        })
        {
            XElement? error = XDocument.Parse((await call.SendAsync()).Body).Element("ErrorResponse")?.Element("Error");
            Assert.Equal(code, error?.Element("Code")?.Value);
        }

        _door.Door.Store.FeatureLevel = 2;
        Assert.Equal(501, (await Untag("1").SendAsync()).Status);
        Assert.Equal(before, await ListAsync());
    }

    [Fact]
    public async Task Bucket_with_the_name_of_the_path_should_stay_a_bucket()
    {
        await _door.Door.Call("PUT", "/v20180820").SendAsync();
        await _door.Door.Call("PUT", Tags + PolicyDoor.Bucket, "object"u8.ToArray()).SendAsync();
        Assert.Equal("object", (await _door.Door.Call("GET", Tags + PolicyDoor.Bucket).SendAsync()).Body);
    }

    private async Task<string> ListAsync()
    {
        XElement root = XDocument.Parse((await Call("GET").SendAsync()).Body).Root!;
        Assert.Equal("ListTagsForResourceResult", root.Name.LocalName);
        return root.Value;
    }

    private S3Call Tag(params (string Key, string Value)[] tags)
    {
        string elements = string.Concat(tags.Select(tag => $"<Tag><Key>{tag.Key}</Key><Value>{tag.Value}</Value></Tag>"));
        return Call("POST") with { Body = Encoding.UTF8.GetBytes(
            $"<TagResourceRequest><Tags>{elements}</Tags></TagResourceRequest>") };
    }

    private S3Call Untag(params string[] keys) => Call("DELETE") with { Query = [.. keys.Select(key => $"tagKeys={key}")] };

    private S3Call Call(string method) => _door.Door.Call(method, Tags + PolicyDoor.Bucket) with
    {
        Host = $"{WireDoor.Main.Account.Id}.{WireDoor.Domain}", Headers = [("x-amz-account-id", WireDoor.Main.Account.Id)],
    };
}
