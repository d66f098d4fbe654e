using System.Text;
using Predastore.Http.Tests.Door;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Websites;

/// <summary>Buckets as browsers see them: without a signature, on host names of their own.</summary>
public sealed class WebsiteSpecs : DoorSpecs
{
    private const string Site = "<IndexDocument><Suffix>index.html</Suffix></IndexDocument><ErrorDocument><Key>lost.html</Key></ErrorDocument>";
    private const string Redirect = Site + "<RoutingRules><RoutingRule><Redirect>";
    private const string End = "</Redirect></RoutingRule></RoutingRules>";

    private protected override async Task SetUpAsync()
    {
        await OkAsync(_door.Call("PUT", "/site"));
        await OkAsync(_door.Call("PUT", "/site", Encoding.UTF8.GetBytes(
            """{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":"*","Action":["s3:GetObject","s3:ListBucket"],"Resource":["arn:aws:s3:::site","arn:aws:s3:::site/*"]}]}""")) with { Query = ["policy"] });
        foreach ((string key, string text) in ((string, string)[])[("index.html", "home"), ("docs/index.html", "docs"), ("lost.html", "lost"), ("a.txt", "a")])
            await OkAsync(_door.Call("PUT", $"/site/{key}", Encoding.UTF8.GetBytes(text)) with { Headers = [("Content-Type", "text/html")] });
    }

    [Fact]
    public async Task Folders_should_show_their_pages_and_errors_the_error_page()
    {
        await PutAsync(Site);
        Assert.Equal("200 home", await GetAsync("/"));
        Assert.Equal("200 docs", await GetAsync("/docs/"));
        Assert.Equal("200 a", await GetAsync("/a.txt"));
        RawAnswer folder = await Browse("/docs").SendAsync();
        Assert.Equal((302, "/docs/"), (folder.Status, folder.Headers["Location"]));
        RawAnswer lost = await (Browse("/nowhere") with { Headers = [("If-None-Match", "*"), ("Range", "bytes=1-2")] }).SendAsync();
        Assert.Equal((404, "lost", "text/html"), (lost.Status, lost.Body, lost.Headers["Content-Type"]));
        Assert.Equal(404, (await (Browse("/nowhere") with { Method = "HEAD" }).SendAsync()).Status);
        Assert.StartsWith("405 <!DOCTYPE", await GetAsync("/a.txt", "DELETE"), StringComparison.Ordinal);
        Assert.Equal("200 a", await GetAsync("/a.txt"));
    }

    [Fact]
    public async Task Errors_without_a_page_should_be_said_in_html_that_nobody_can_write_into()
    {
        await PutAsync("<IndexDocument><Suffix>index.html</Suffix></IndexDocument>");
        RawAnswer lost = await Browse("/%3Cscript%3E").SendAsync();
        Assert.Equal(404, lost.Status);
        Assert.Contains("<li>Code: NoSuchKey</li>", lost.Body, StringComparison.Ordinal);
        Assert.Contains("&lt;script&gt;", lost.Body, StringComparison.Ordinal);
        Assert.Contains("NoSuchBucket", (await (Browse("/") with { Host = "absent.web.test" }).SendAsync()).Body, StringComparison.Ordinal);
        await OkAsync(_door.Call("DELETE", "/site") with { Query = ["website"] });
        Assert.Contains("NoSuchWebsiteConfiguration", (await Browse("/").SendAsync()).Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("<RedirectAllRequestsTo><HostName>www.example.org</HostName><Protocol>https</Protocol></RedirectAllRequestsTo>", "/a/b%20c", "301 https://www.example.org/a/b%20c")]
    [InlineData(Site + "<RoutingRules><RoutingRule><Condition><KeyPrefixEquals>old/</KeyPrefixEquals></Condition><Redirect><ReplaceKeyPrefixWith>new/</ReplaceKeyPrefixWith><HttpRedirectCode>302</HttpRedirectCode></Redirect></RoutingRule></RoutingRules>",
        "/old/x", "302 http://site.web.test/new/x")]
    [InlineData(Site + "<RoutingRules><RoutingRule><Condition><HttpErrorCodeReturnedEquals>404</HttpErrorCodeReturnedEquals></Condition><Redirect><HostName>other.test</HostName><ReplaceKeyWith>r</ReplaceKeyWith></Redirect></RoutingRule></RoutingRules>",
        "/nowhere", "301 http://other.test/r")]
    [InlineData("<RedirectAllRequestsTo><HostName>app.test/log in</HostName></RedirectAllRequestsTo>", "/a",
        "301 http://app.test/log%20in/a")]
    [InlineData(Redirect + "<ReplaceKeyPrefixWith>#/</ReplaceKeyPrefixWith>" + End, "/a%23%3F",
        "301 http://site.web.test/#/a%23%3F")]
    [InlineData(Redirect + "<ReplaceKeyWith>ü?to=%2F&amp;5%</ReplaceKeyWith>" + End, "/a",
        "301 http://site.web.test/%C3%BC?to=%2F&5%25")]
    public async Task Redirects_should_go_where_the_settings_say(string settings, string path, string expected)
    {
        await PutAsync(settings);
        RawAnswer answer = await Browse(path).SendAsync();
        Assert.Equal(expected, $"{answer.Status} {answer.Headers.GetValueOrDefault("Location")}");
    }

    [Theory]
    [InlineData("moved", "/moved", "https://example.org/")]
    [InlineData("lost.html", "/nowhere", "/a.txt")]
    public async Task Object_or_error_page_should_redirect_where_it_says(string key, string path, string location)
    {
        await PutAsync(Site);
        await OkAsync(_door.Call("PUT", $"/site/{key}") with { Headers = [("x-amz-website-redirect-location", location)] });
        RawAnswer moved = await Browse(path).SendAsync();
        Assert.Equal((301, location, ""), (moved.Status, moved.Headers["Location"], moved.Body));
    }

    [Theory]
    [InlineData("javascript:1")]
    [InlineData("example.org")]
    public async Task Redirect_of_an_object_should_be_a_path_or_a_url(string location)
    {
        S3Call put = _door.Call("PUT", "/site/moved") with { Headers = [("x-amz-website-redirect-location", location)] };
        Assert.Equal("400 InvalidRedirectLocation", (await put.SendAsync()).ToString());
    }

    [Fact]
    public async Task Host_with_a_path_should_wait_for_the_end_of_an_upgrade()
    {
        _door.Store.FeatureLevel = 2;
        Assert.Equal(501, (await Settings(Redirect + "<HostName>app.test/login</HostName>" + End).SendAsync()).Status);
    }

    [Fact]
    public async Task Private_bucket_should_stay_private()
    {
        await OkAsync(_door.Call("PUT", "/closed"));
        await OkAsync(_door.Call("PUT", "/closed/index.html", "x"u8.ToArray()));
        await OkAsync(_door.Call("PUT", "/closed", Encoding.UTF8.GetBytes($"<WebsiteConfiguration>{Site}</WebsiteConfiguration>")) with { Query = ["website"] });
        RawAnswer answer = await (Browse("/") with { Host = "closed.web.test", Key = WireDoor.Main }).SendAsync();
        Assert.Equal(403, answer.Status);
        Assert.Contains("AccessDenied", answer.Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("<IndexDocument><Suffix>a/b</Suffix></IndexDocument>", "InvalidArgument")]
    [InlineData("<ErrorDocument><Key>e</Key></ErrorDocument>", "InvalidArgument")]
    [InlineData("<RedirectAllRequestsTo><HostName>a b</HostName></RedirectAllRequestsTo>", "InvalidRequest")]
    [InlineData("<RedirectAllRequestsTo><HostName>a</HostName><Protocol>ftp</Protocol></RedirectAllRequestsTo>", "InvalidRequest")]
    [InlineData(Site + "<RoutingRules><RoutingRule><Redirect><HttpRedirectCode>200</HttpRedirectCode></Redirect></RoutingRule></RoutingRules>", "InvalidRequest")]
    [InlineData(Site + "<RoutingRules/>", "MalformedXML")]
    [InlineData(Redirect + End, "MalformedXML")]
    [InlineData(Redirect + "<HostName>https://app.test</HostName>" + End, "InvalidRequest")]
    [InlineData(Redirect + "<HostName>/app.test</HostName>" + End, "InvalidRequest")]
    [InlineData("<IndexDocument><Suffix>i</Suffix></IndexDocument><ErrorDocument><Key/></ErrorDocument>", "InvalidArgument")]
    public async Task Settings_that_make_no_sense_should_be_refused(string settings, string code)
        => Assert.Equal(code, (await Settings(settings).SendAsync()).Code);

    private S3Call Settings(string settings)
        => _door.Call("PUT", "/site", Encoding.UTF8.GetBytes($"<WebsiteConfiguration>{settings}</WebsiteConfiguration>")) with { Query = ["website"] };

    private Task PutAsync(string settings) => OkAsync(Settings(settings));

    private static async Task OkAsync(S3Call call) => Assert.InRange((await call.SendAsync()).Status, 200, 204);

    private S3Call Browse(string path) => _door.Call("GET", path) with { Key = null, Host = "site.web.test" };

    private async Task<string> GetAsync(string path, string method = "GET")
    {
        RawAnswer answer = await (Browse(path) with { Method = method }).SendAsync();
        return $"{answer.Status} {answer.Body}";
    }
}
