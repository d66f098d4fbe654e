using System.Text;
using CsCheck;
using Predastore.Host.Config;
using Predastore.Host.Nats;
using Predastore.Host.Standalone;
using Predastore.Testing;

namespace Predastore.Host.Tests.Commands;

/// <summary>The parsers of <c>s3d server</c> and of requests over NATS. PREDASTORE_EXPLORE=1 gives them new inputs.</summary>
public sealed class ServerInputSpecs
{
    private static readonly Gen<string> Words = Mixed(
        ":", "9000", "0", "65536", "[", "]", "::1", "host", "\"", "{", "}", "1", "04", "...", "/", "-", "\0", "\n", " ", "ü",
        "public", "predastore-store 1 ", "999999", "{1...9}");

    private static readonly Gen<string> Json = Mixed(
        "{", "}", "[]", ",", ":", "null", "1e99", "\"bucket\":\"one\"", "\"key\":\"k\"", "\"body\":", "\"metadata\":{", "\"a\"",
        "\"\\ud800\"", "\"limit\":0", "{\"bucket\":\"one\",\"key\":\"k\",");

    [Theory]
    [InlineData("0.0.0.0:1", "0.0.0.0", 1)]
    [InlineData("[::1]:9000", "::1", 9000)]
    [InlineData("\"localhost:9001\"", "localhost", 9001)]
    [InlineData(":9090", null, 9090)]
    public void Address_should_take_the_spellings_of_MinIO(string text, string? host, int port)
        => Assert.Equal(new HostPort(host ?? ServerWords.Everywhere, port), ServerWords.Address(new Given("flag", text)));

    [Fact]
    public void Ranges_should_count() => Assert.Equal(
        ["/a09/1", "/a09/2", "/a10/1", "/a10/2"], ServerWords.Folders(["/a{09...10}/{1...2}"]));

    [Fact]
    public void Words_should_give_a_value_or_an_error_of_the_start() => Words.Sample(
        text => Assert.All(
            new Func<object>[]
            {
                () => ServerWords.Address(new Given("flag", text)),
                () => ServerWords.Folders([text]),
                () => ServerWords.Bucket(text, new Given("flag", text)),
                () => StoreNote.Parse(text, "store"),
            },
            read => Assert.True(Record.Exception(read) is null or StartupException)),
        iter: 2000);

    [Fact]
    public void Payload_should_give_a_request_with_its_names_or_an_error() => Json.Sample(
        text => Assert.True(Record.Exception(
            () => Assert.True(NatsRequests.Read("putobject", Encoding.UTF8.GetBytes(text)) is { Bucket: "one", Key: "k" }))
            is null or FormatException),
        iter: 5000);

    [Fact]
    public void Payload_should_be_read_with_a_byte_order_mark()
        => Assert.Equal("k", NatsRequests.Read("getobject", "\uFEFF{\"bucket\": \"one\", \"key\": \"k\"}"u8.ToArray()).Key);

    private static Gen<string> Mixed(params string[] parts) => Gen.Int[0, parts.Length - 1].Select(at => parts[at])
        .Array[0, 6].Select(some => string.Concat(some)).Seeded();
}
