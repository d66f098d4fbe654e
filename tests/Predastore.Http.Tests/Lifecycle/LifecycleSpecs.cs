using System.Globalization;
using System.Text;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Lifecycle;

/// <summary>Lifecycle rules at the door: what is taken, kept and shown.</summary>
public sealed class LifecycleSpecs(DoorFixture fixture) : IClassFixture<DoorFixture>
{
    private const string Day = "<Expiration><Days>1</Days></Expiration>";
    private const string Tag = "<Tag><Key>a</Key><Value>1</Value></Tag>";
    private const string Small = "<ObjectSizeLessThan>9</ObjectSizeLessThan>";
    private const string Markers = "<ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker>";
    private const string Abort =
        "<AbortIncompleteMultipartUpload><DaysAfterInitiation>2</DaysAfterInitiation></AbortIncompleteMultipartUpload>";

    [Fact]
    public async Task Rules_should_come_back_as_they_were_put_with_an_id_for_each()
    {
        Assert.Equal("404 NoSuchLifecycleConfiguration", await SendAsync("GET"));
        Assert.Equal("200 ", await SendAsync("PUT", body: Rules($"<Prefix>old/</Prefix>{Day}", $"<ID>b</ID><Filter><Tag><Key>a</Key><Value>1</Value></Tag></Filter>{Day}")));
        string shown = (await Call("GET").SendAsync()).Body;
        Assert.Matches("<ID>[0-9a-f]{32}</ID><Status>Enabled</Status><Prefix>old/</Prefix>", shown);
        Assert.Contains("<ID>b</ID><Filter><Tag><Key>a</Key>", shown, StringComparison.Ordinal);
        RawAnswer put = await (fixture.Door.Call("PUT", $"/{DoorFixture.Bucket}/old/k", "x"u8.ToArray())).SendAsync();
        Assert.Contains("expiry-date=\"", put.Headers["x-amz-expiration"], StringComparison.Ordinal);
        Assert.False((await fixture.Door.Call("PUT", $"/{DoorFixture.Bucket}/new").SendAsync()).Headers.ContainsKey("x-amz-expiration"));
        Assert.Equal("204 ", await SendAsync("DELETE"));
        Assert.Equal("404 NoSuchLifecycleConfiguration", await SendAsync("GET"));
    }

    [Theory]
    [InlineData("<Expiration><Days>0</Days></Expiration>", "InvalidArgument")]
    [InlineData("<Expiration><Date>2030-01-01T10:00:00Z</Date></Expiration>", "InvalidArgument")]
    [InlineData("<filter><Prefix>a</Prefix></filter>" + Day, "MalformedXML")]
    [InlineData("<Filter><prefix>a</prefix></Filter>" + Day, "MalformedXML")]
    [InlineData("<Filter><And><Tags/></And></Filter>" + Day, "MalformedXML")]
    [InlineData("<NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays><NewerVersions>5</NewerVersions></NoncurrentVersionExpiration>", "MalformedXML")]
    [InlineData("<Expiration/>", "MalformedXML")]
    [InlineData("<Filter><Prefix>a</Prefix></Filter>", "InvalidRequest")]
    [InlineData("<Transition><Days>1</Days><StorageClass>ATTIC</StorageClass></Transition>", "MalformedXML")]
    [InlineData("<Filter><Prefix/><And><Prefix>tmp/</Prefix></And></Filter>" + Day, "MalformedXML")]
    [InlineData("<Filter><Prefix>a/</Prefix><And><Prefix>b/</Prefix></And></Filter>" + Day, "MalformedXML")]
    [InlineData("<Filter>tmp/</Filter>" + Day, "MalformedXML")]
    [InlineData("<Filter>" + Small + "<And>" + Small + "</And></Filter>" + Day, "MalformedXML")]
    [InlineData("<Filter><And>" + Tag + Tag + "</And></Filter>" + Day, "InvalidRequest")]
    [InlineData("<Filter><Tag><Value>1</Value></Tag></Filter>" + Day, "MalformedXML")]
    [InlineData("<Filter><And><ObjectSizeGreaterThan>9</ObjectSizeGreaterThan>" + Small + "</And></Filter>" + Day,
        "InvalidRequest")]
    [InlineData("<Filter>" + Small + "</Filter>" + Abort, "InvalidRequest")]
    [InlineData("<Filter>" + Tag + "</Filter><Expiration>" + Markers + "</Expiration>", "InvalidRequest")]
    [InlineData("<Expiration><ExpiredObjectDeleteMarker>yes</ExpiredObjectDeleteMarker></Expiration>", "MalformedXML")]
    [InlineData("<Transition><Days>1</Days><Date>2030-01-01T00:00:00Z</Date><StorageClass>GLACIER</StorageClass></Transition>",
        "MalformedXML")]
    [InlineData("<ID>same</ID>" + Day, "InvalidArgument")]
    public async Task Rules_that_make_no_sense_should_be_refused(string rule, string code)
        => Assert.Equal("400 " + code, await SendAsync("PUT", body: Rules(rule, $"<ID>same</ID>{Day}")));

    [Fact]
    public async Task Smallest_size_for_transitions_should_be_shown_as_it_was_set()
    {
        const string Header = "x-amz-transition-default-minimum-object-size";
        S3Call put = Call("PUT", body: Rules(Day));
        Assert.Equal("all_storage_classes_128K", (await put.SendAsync()).Headers[Header]);
        foreach (string value in (string[])["varies_by_storage_class", "all_storage_classes_128K"])
        {
            Assert.Equal(value, (await (put with { Headers = [.. put.Headers, (Header, value)] }).SendAsync()).Headers[Header]);
            Assert.Equal(value, (await Call("GET").SendAsync()).Headers[Header]);
        }

        Assert.Equal("InvalidArgument", (await (put with { Headers = [.. put.Headers, (Header, "1")] }).SendAsync()).Code);
        Assert.Equal("204 ", await SendAsync("DELETE"));
    }

    [Fact]
    public async Task Headers_should_name_a_rule_only_where_it_will_act()
    {
        const string Path = $"/{DoorFixture.Bucket}/old/k";
        Assert.Equal("200 ", await SendAsync("PUT", body: Rules($"<ID>r</ID><Prefix>old/</Prefix>{Day}{Abort}")));
        await fixture.Door.Call("PUT", Path).SendAsync();
        RawAnswer named = await (fixture.Door.Call("HEAD", Path) with { Query = ["versionId=null"] }).SendAsync();
        Assert.Equal((200, false), (named.Status, named.Headers.ContainsKey("x-amz-expiration")));

        RawAnswer begun = await (fixture.Door.Call("POST", Path) with { Query = ["uploads"] }).SendAsync();
        RawAnswer parts = await (fixture.Door.Call("GET", Path) with { Query = [$"uploadId={begun.Element("UploadId")}"] })
            .SendAsync();
        foreach (RawAnswer answer in (RawAnswer[])[begun, parts])
        {
            Assert.Equal("r", answer.Headers["x-amz-abort-rule-id"]);
            var due = DateTimeOffset.Parse(answer.Headers["x-amz-abort-date"], CultureInfo.InvariantCulture);
            Assert.InRange((due - DateTimeOffset.UtcNow).TotalDays, 1.9, 3);
        }

        RawAnswer other = await (fixture.Door.Call("POST", $"/{DoorFixture.Bucket}/new") with { Query = ["uploads"] })
            .SendAsync();
        Assert.DoesNotContain("x-amz-abort-rule-id", other.Headers.Keys);
        Assert.Equal("204 ", await SendAsync("DELETE"));
    }

    [Theory]
    [InlineData(10, "200 ", "")]
    [InlineData(90, "400 EntityTooLarge", "may take 258048 bytes")]
    public async Task Thousand_rules_should_be_stored_or_refused_with_the_limit(int prefixChars, string outcome, string words)
    {
        string prefix = new('p', prefixChars);
        string[] rules = [.. Enumerable.Range(0, 1000)
            .Select(i => $"<ID>{i}</ID><Filter><Prefix>{prefix}{i}</Prefix></Filter>{Day}")];
        RawAnswer answer = await Call("PUT", body: Rules(rules)).SendAsync();
        Assert.Equal(outcome, $"{answer.Status} {answer.Code}");
        Assert.Contains(words, answer.Body, StringComparison.Ordinal);
        Assert.Equal("204 ", await SendAsync("DELETE"));
    }

    private static string Rules(params string[] rules)
        => $"<LifecycleConfiguration>{string.Concat(rules.Select(rule => $"<Rule><Status>Enabled</Status>{rule}</Rule>"))}</LifecycleConfiguration>";

    private S3Call Call(string method, string query = "lifecycle", string body = "")
    {
        byte[] bytes = Encoding.UTF8.GetBytes(body);
        return fixture.Door.Call(method, "/" + DoorFixture.Bucket, bytes) with
        {
            Query = query.Length > 0 ? [query] : [],
            Headers = bytes.Length > 0 ? [("Content-MD5", Convert.ToBase64String(System.Security.Cryptography.MD5.HashData(bytes)))] : [],
        };
    }

    private async Task<string> SendAsync(string method, string query = "lifecycle", string body = "")
    {
        RawAnswer answer = await Call(method, query, body).SendAsync();
        return $"{answer.Status} {answer.Code}";
    }
}
