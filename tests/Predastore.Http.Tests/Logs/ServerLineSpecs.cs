using System.Text;
using System.Text.RegularExpressions;
using CsCheck;
using Predastore.Http.Logs;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Routing;
using Predastore.Testing;

namespace Predastore.Http.Tests.Logs;

/// <summary>One line of a bucket's access log, as programs for Amazon's logs read it.</summary>
public sealed partial class ServerLineSpecs
{
    private static readonly AccessLine Common = new(
        new DateTimeOffset(2019, 2, 6, 0, 0, 38, TimeSpan.Zero), "3E57427F3EXAMPLE", "192.0.2.3", null, null, "GetObject", "photos", "a b/ü.jpg", 200, null, 0, 113, 7.4);

    [Fact]
    public void Line_should_have_all_fields_in_amazons_order()
    {
        ServerLine line = new(Common, "0123owner")
        {
            Requester = "arn:aws:iam::111111111111:user/ann", Operation = "REST.GET.OBJECT",
            Request = new RequestLine("GET", "/photos/a%20b/%C3%BC.jpg?versionId=v1&X-Amz-Signature=abc&x%2Damz%2Dsecurity-token=t", "HTTP/1.1"),
            ObjectSize = 4096, TurnAroundMs = 2.6, Referer = "", UserAgent = "say \"hi\"\\\t\u00fc", VersionId = "v1", Signature = "SigV4",
            AuthType = "QueryString", Cipher = "TLS_AES_256_GCM_SHA384", Tls = "TLSv1.3", Host = "photos.s3.test", NeededAcl = true,
        };
        Assert.Equal(
            "0123owner photos [06/Feb/2019:00:00:38 +0000] 192.0.2.3 arn:aws:iam::111111111111:user/ann 3E57427F3EXAMPLE REST.GET.OBJECT a%20b/%C3%BC.jpg "
            + "\"GET /photos/a%20b/%C3%BC.jpg?versionId=v1&X-Amz-Signature=HIDDEN&x%2Damz%2Dsecurity-token=HIDDEN HTTP/1.1\" 200 - 113 4096 7 3 \"-\" "
            + "\"say %22hi%22\\%09%FC\" v1 3E57427F3EXAMPLE SigV4 TLS_AES_256_GCM_SHA384 QueryString photos.s3.test TLSv1.3 - Yes -\n",
            Write(line));
    }

    [Theory]
    [InlineData("X-Amz-Credential")]
    [InlineData("AWSAccessKeyId")]
    public void Key_id_in_a_url_should_be_hidden_unless_it_has_authenticated_the_request(string name)
    {
        var line = new ServerLine(Common, "o") { Operation = "-", Request = new("GET", $"/b/k?{name}=my-secret", "HTTP/1.1") };
        Assert.Contains($"?{name}=HIDDEN ", Write(line));
        Assert.Contains("=my-secret ", Write(line with { Common = Common with { AccessKey = "my-secret" } }));
    }

    [Fact]
    public void Deletion_should_have_no_request_of_its_own()
        => Assert.Equal(
            "0123owner photos [06/Feb/2019:00:00:38 +0000] 192.0.2.3 - 3E57427F3EXAMPLE BATCH.DELETE.OBJECT k - 204 - - - 7 - - - - 3E57427F3EXAMPLE - - - - - - - -\n",
            Write(new ServerLine(Common with { Key = "k", Status = 204, Sent = 0 }, "0123owner") { Operation = ServerOperations.Deletion }));

    [Fact]
    public void Nothing_that_a_client_sends_should_move_a_field()
        => Gen.String.Array[6].Seeded().Sample(texts =>
        {
            ServerLine line = new(Common with { Key = texts[0], Error = texts[1] }, "o")
            {
                Operation = "REST.GET.OBJECT", Request = new RequestLine("GET", texts[2], "HTTP/1.1"), Referer = texts[3], UserAgent = texts[4], Host = texts[5],
            };
            Match fields = Amazons().Match(Write(line));
            Assert.True(fields.Success);
            Assert.Equal(("200", "3E57427F3EXAMPLE", "-"), (fields.Groups["status"].Value, fields.Groups["host"].Value, fields.Groups["region"].Value));
        });

    [Theory]
    [InlineData("GET", "/b", "list-type=2", "REST.GET.BUCKET")]
    [InlineData("GET", "/b", "versions", "REST.GET.BUCKETVERSIONS")]
    [InlineData("GET", "/b", "logging", "REST.GET.LOGGING_STATUS")]
    [InlineData("PUT", "/b", "publicAccessBlock", "REST.PUT.PUBLIC_ACCESS_BLOCK")]
    [InlineData("POST", "/b", "delete", "REST.POST.MULTI_OBJECT_DELETE")]
    [InlineData("PUT", "/b/k", "uploadId=u&partNumber=1", "REST.PUT.PART")]
    [InlineData("POST", "/b/k", "uploadId=u", "REST.POST.UPLOAD")]
    [InlineData("GET", "/b/k", "tagging", "REST.GET.OBJECT_TAGGING")]
    [InlineData("PUT", "/b/k", "legal-hold", "REST.PUT.LEGAL_HOLD")]
    [InlineData("OPTIONS", "/b/k", "", "REST.OPTIONS.PREFLIGHT")]
    public void Operations_should_have_the_names_that_amazon_gives_them(string method, string path, string query, string name)
    {
        RawTarget target = RawTarget.Parse($"{path}?{query}");
        Route route = Routes.Find(method, ResourceName.From(target, "127.0.0.1", []), target, new Microsoft.AspNetCore.Http.HeaderDictionary());
        Assert.Equal(name, ServerOperations.Of(route));
    }

    private static string Write(ServerLine line)
    {
        var text = new StringBuilder();
        line.Write(text);
        return text.ToString();
    }

    // As people write it for Athena: words, one time in brackets, and three texts in quotes.
    [GeneratedRegex("""^\S+ \S+ \[[^\]]*\] \S+ \S+ \S+ \S+ \S+ "[^"]*" (?<status>\S+) \S+ \S+ \S+ \S+ \S+ "[^"]*" "[^"]*" \S+ (?<host>\S+) \S+ \S+ \S+ \S+ \S+ \S+ \S+ (?<region>\S+)\n$""")]
    private static partial Regex Amazons();
}
