using System.Net;
using System.Text.RegularExpressions;
using Predastore.Http.Tests.Wire;
using Predastore.Testing;

namespace Predastore.Http.Tests.Console;

/// <summary>The web console: its files come to everybody, and everything else only to signed requests.</summary>
public sealed partial class ConsoleSpecs(DoorFixture fixture) : IClassFixture<DoorFixture>
{
    private static readonly TimeSpan Limit = WaitLimit.Seconds(90);

    [Fact]
    public async Task Page_and_all_that_it_names_should_come_with_a_strict_policy()
    {
        using HttpClient client = Client();
        var left = new Queue<string>(["/"]);
        var seen = new HashSet<string>();
        while (left.TryDequeue(out string? path))
        {
            if (!seen.Add(path))
                continue;
            using HttpResponseMessage answer = await client.GetAsync(path);
            Assert.True(answer.IsSuccessStatusCode, path);
            Assert.Contains("default-src 'none'", Assert.Single(answer.Headers.GetValues("Content-Security-Policy")), StringComparison.Ordinal);
            foreach (Match link in Links().Matches(await answer.Content.ReadAsStringAsync()))
                left.Enqueue(new Uri(new Uri(fixture.Door.Console, path), link.Groups["path"].Value).AbsolutePath);
        }

        Assert.Contains("/_/console/api/signing.js", seen);
        Assert.Contains($"\"endpoint\":\"https://127.0.0.1:{fixture.Door.Https.Port}\"", await client.GetStringAsync("/_/console/settings.json"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Signed_request_should_be_served_and_no_other()
    {
        using HttpClient client = Client();
        S3Call get = fixture.Door.Call("GET", $"/{DoorFixture.Bucket}/{DoorFixture.Key}") with { Host = fixture.Door.Console.Authority };
        using HttpRequestMessage signed = get.ToMessage(HttpVersion.Version20);
        using HttpResponseMessage answer = await client.SendAsync(signed);
        Assert.Equal(DoorFixture.Content, await answer.Content.ReadAsStringAsync());
        Assert.True(answer.Headers.CacheControl?.NoStore);

        // A link opens its object beside the keys of the user, if this port would serve it.
        S3Call link = get with { Proof = Proof.Query };
        using HttpResponseMessage opened = await client.GetAsync(link.Head.Split(' ')[1]);
        Assert.Equal(HttpStatusCode.NotFound, opened.StatusCode);
        using HttpResponseMessage posted = await client.PostAsync($"/{DoorFixture.Bucket}", new StringContent("x"));
        Assert.Equal(HttpStatusCode.Forbidden, posted.StatusCode);
        using HttpClient s3 = fixture.Door.Client();
        Assert.Equal(HttpStatusCode.Forbidden, (await s3.GetAsync("/_/console/app.js")).StatusCode);
    }

    [SkippableFact]
    [Trait("Tier", "Full")]
    public async Task Browser_should_show_the_form_to_sign_in()
    {
        await using var browser = new Browser(fixture.Door.Console.ToString(), "--ignore-certificate-errors", "--dump-dom");
        Assert.Contains("Sign in with your user name or an access key", await browser.Output.WaitAsync(Limit), StringComparison.Ordinal);
    }

    [GeneratedRegex("""from '(?<path>\.[^']+)'|(?:href|src)="(?<path>\./_/[^"]+)"|(?<path>/_/console/settings\.json)""")]
    private static partial Regex Links();

    private HttpClient Client()
    {
        HttpClient client = fixture.Door.Client();
        client.BaseAddress = fixture.Door.Console;
        return client;
    }
}
