using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;
using Predastore.Actors.Events;
using Predastore.Actors.Metadata;
using Predastore.Host.Features.Events;
using Predastore.Http.Admin.Events;
using Predastore.Shards.Crypto;
using Xunit;

namespace Predastore.Host.Tests.Events;

public sealed class WebhookSinkSpecs
{
    [Theory]
    [InlineData("a key", "a key")]
    [InlineData("YSBrZXk=", "YSBrZXk=")]
    [InlineData("whsec_YSBrZXk=", "whsec_YSBrZXk=", "a key")]
    [InlineData("whsec_YSBrZXk", "whsec_YSBrZXk", "a key")]
    [InlineData("whsec_no Base64!", "whsec_no Base64!")]
    [InlineData("whsec_", "whsec_")]
    public async Task Request_should_be_signed_with_the_text_of_the_key_and_with_what_it_encodes(
        string key, params string[] signers)
    {
        (string signed, string header) = ("", "");
        await using SmallServer receiver = await SmallServer.StartAsync((http, body) =>
        {
            IHeaderDictionary headers = http.Request.Headers;
            signed = $"{headers["webhook-id"]}.{headers["webhook-timestamp"]}.{Encoding.UTF8.GetString(body)}";
            header = $"{headers["webhook-signature"]}";
            return Task.CompletedTask;
        });
        var masters = new MasterKeys(new MasterKey(new byte[MasterKey.SizeBytes]));
        TargetRow target = TargetRows.Read(new EventTarget("hook", "webhook", receiver.Url) { SigningKey = key }, masters);
        await using IEventSink sink = await TargetAccess.Opener(masters)(target, default);
        await sink.SendAsync(new EventMessage("id", "b/k", "{}"u8.ToArray()), default);

        Assert.Equal(signers.Select(Signature), header.Split(' '));

        string Signature(string signer)
            => "v1," + Convert.ToBase64String(
                HMACSHA256.HashData(Encoding.UTF8.GetBytes(signer), Encoding.UTF8.GetBytes(signed)));
    }

    [Theory]
    [InlineData(307, "/new", null)]
    [InlineData(308, "new", null)]
    [InlineData(302, "/new", "returned 302")]
    [InlineData(307, "/old", "more than 5 times")]
    [InlineData(307, "OTHER/s3cret", "only a redirect within the same server")]
    public async Task Event_should_follow_only_a_redirect_that_repeats_it_on_the_same_server(int status, string to, string? error)
    {
        List<string> arrived = [];
        await using SmallServer other = await SmallServer.StartAsync(NoteAsync);
        await using SmallServer receiver = await SmallServer.StartAsync((http, body) =>
        {
            if (http.Request.Path != "/old")
                return NoteAsync(http, body);
            (http.Response.StatusCode, http.Response.Headers.Location) = (status, to.Replace("OTHER", other.Url));
            return Task.CompletedTask;
        });
        var masters = new MasterKeys(new MasterKey(new byte[MasterKey.SizeBytes]));
        TargetRow target = TargetRows.Read(new EventTarget("hook", "webhook", $"{receiver.Url}/old") { Secret = "t" }, masters);
        await using var link = new TargetLink(TargetAccess.Opener(masters), TimeProvider.System);

        string? said = (await link.SendAsync(target, [new EventMessage("id", "b/k", "{}"u8.ToArray())], default))[0];

        Assert.Equal(error is null ? ["POST /new Bearer t {}"] : [], arrived);
        Assert.Matches(error ?? "^$", said ?? "");
        Assert.DoesNotContain("s3cret", said ?? "");

        Task NoteAsync(HttpContext http, byte[] body)
        {
            HttpRequest request = http.Request;
            arrived.Add($"{request.Method} {request.Path} {request.Headers.Authorization} {Encoding.UTF8.GetString(body)}");
            return Task.CompletedTask;
        }
    }

    // Nothing is sent to these addresses.
    [Theory]
    [InlineData("http://a.test/x", "https://a.test/y", true)]
    [InlineData("https://a.test:8443/x", "https://A.test:8443/y?z", true)]
    [InlineData("https://a.test/x", "http://a.test/x", false)]
    [InlineData("http://a.test:8080/x", "https://a.test/x", false)]
    [InlineData("http://a.test/x", "http://b.a.test/x", false)]
    [InlineData("http://a.test/x", "http://u:p@a.test/x", false)]
    [InlineData("http://a.test/x", "ftp://a.test:80/x", false)]
    public void Redirect_should_neither_leave_the_server_nor_drop_TLS(string from, string to, bool isAllowed)
        => Assert.Equal(isAllowed, TargetAddress.AllowsRedirect(new Uri(from), new Uri(to)));
}
