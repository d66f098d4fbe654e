using System.Text;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Tests.Rights;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Cors;

/// <summary>What becomes of a bucket's CORS settings.</summary>
public sealed class CorsSettingsSpecs(PolicyDoor door) : IClassFixture<PolicyDoor>
{
    private const string Rule = "<CORSRule><AllowedMethod>GET</AllowedMethod><AllowedOrigin>*</AllowedOrigin></CORSRule>";

    public static readonly TheoryData<string, string, string> Refused = new()
    {
        { "", "MalformedXML", "" },
        { "<CORSConfiguration/>", "MalformedXML", "no CORSRule" },
        { "<CORSConfiguration><CORSRule><AllowedMethod>GET</AllowedMethod></CORSRule></CORSConfiguration>", "MalformedXML", "AllowedOrigin" },
        { "<CORSConfiguration><CORSRule><AllowedOrigin>*</AllowedOrigin></CORSRule></CORSConfiguration>", "MalformedXML", "AllowedMethod" },
        { Document("<AllowedMethod>get</AllowedMethod>"), "InvalidRequest", "get" },
        { Document("<AllowedMethod>OPTIONS</AllowedMethod>"), "InvalidRequest", "OPTIONS" },
        { Document("<AllowedOrigin>http://*.*</AllowedOrigin>"), "InvalidRequest", "http://*.*" },
        { Document("<AllowedHeader>x-*-*</AllowedHeader>"), "InvalidRequest", "x-*-*" },
        { Document("<ExposeHeader>x-amz-*</ExposeHeader>"), "InvalidRequest", "x-amz-*" },
        { Document("<ExposeHeader>two words</ExposeHeader>"), "InvalidRequest", "two words" },
        { Document("<MaxAgeSeconds>-1</MaxAgeSeconds>"), "MalformedXML", "MaxAgeSeconds" },
        { Document($"<ID>{new string('i', 256)}</ID>"), "InvalidRequest", "255" },
        { $"<CORSConfiguration>{string.Concat(Enumerable.Repeat(Rule, 101))}</CORSConfiguration>", "InvalidRequest", "100" },
        { $"<CORSConfiguration>{new string(' ', 64 << 10)}{Rule}</CORSConfiguration>", "MalformedXML", "" },
    };

    [Fact]
    public async Task Settings_should_come_back_in_their_order_until_they_are_deleted()
    {
        const string Rules = "<CORSRule><ID>a &amp; b</ID><AllowedMethod>PUT</AllowedMethod><AllowedMethod>GET</AllowedMethod><AllowedOrigin>http://b</AllowedOrigin>"
            + "<AllowedOrigin>http://a</AllowedOrigin><AllowedHeader>X-*</AllowedHeader><ExposeHeader>ETag</ExposeHeader><MaxAgeSeconds>0</MaxAgeSeconds></CORSRule>" + Rule;
        await door.DoneAsync("PUT", query: "cors", body: $"<CORSConfiguration>{Rules}</CORSConfiguration>");
        Assert.Equal(Rules, (await door.DoneAsync("GET", query: "cors")).Body.Split("2006-03-01/\">")[1].Replace("</CORSConfiguration>", "", StringComparison.Ordinal));
        await door.DoneAsync("DELETE", query: "cors");
        await door.DoneAsync("DELETE", query: "cors");
        Assert.Equal((404, "NoSuchCORSConfiguration"), await door.AskAsync(WireDoor.Main, "GET", query: "cors"));
    }

    [Theory]
    [MemberData(nameof(Refused))]
    public async Task Settings_that_S3_refuses_should_be_refused_with_the_reason(string document, string code, string reason)
    {
        RawAnswer answer = await door.Call(WireDoor.Main, "PUT", query: "cors", body: document).SendAsync();
        Assert.Equal((400, code), (answer.Status, answer.Code));
        Assert.Contains(reason, answer.Element("Message"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Settings_that_cannot_be_read_should_let_no_page_in_and_the_owner_mend_them()
    {
        var update = new UpdateBucket { Name = PolicyDoor.Bucket, PutDocuments = { ["cors"] = ByteString.CopyFrom(Encoding.UTF8.GetBytes("<CORS")) } };
        await door.Door.Store.ExecuteAsync(new Command { UpdateBucket = update }, CancellationToken.None);
        RawAnswer answer = await (door.Call(WireDoor.Main, "GET") with { Unsigned = [("Origin", "http://a")] }).SendAsync();
        Assert.Equal(200, answer.Status);
        Assert.DoesNotContain("Access-Control-Allow-Origin", answer.Headers.Keys);
        await door.DoneAsync("DELETE", query: "cors");
    }

    private static string Document(string more)
        => $"<CORSConfiguration><CORSRule><AllowedMethod>GET</AllowedMethod><AllowedOrigin>*</AllowedOrigin>{more}</CORSRule></CORSConfiguration>";
}
