using System.Text;
using CsCheck;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Deployment.Server;
using Predastore.Host.Features.Nats;
using Predastore.Shards;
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
                () => NamedBucket.Parse(text, new Given("flag", text)),
                () => StoreNote.Parse(text, "store"),
            },
            read => Assert.True(Record.Exception(read) is null or StartupException)),
        iter: 2000);

    [Fact]
    public void Hosts_and_disks_of_a_cluster_should_take_ranges()
    {
        Assert.Equal(["h1", "h2"], HostsAndDisks.ReadHosts(["h{1...2}"]));
        Assert.Equal(["/d1", "/d2"], HostsAndDisks.ReadDisks(["/d{1...2}/"]));
        Assert.Throws<StartupException>(() => HostsAndDisks.ReadHost("h{1...2}", "--as"));
        Assert.Throws<StartupException>(() => HostsAndDisks.ReadDisks(["/d{1...999999}/{1...999999}"]));
    }

    [Fact]
    public void Quoted_value_should_be_read_back() => Mixed("a", " ", "#", "=", "$B", "\\", "'", "ü").Sample(value =>
    {
        Assert.Equal(value, EnvironmentFile.Parse($"# note\n\nexport A=\"{value}\" # note\n")["A"].Value);
        Assert.Equal($"{value} b", EnvironmentFile.Parse($"; note\r\nA=\"{value}\\\r\n b\"\r\n")["A"].Value);
        Assert.Equal("/" + value, new MinioOpts($"--json -S=\"/{value}\" --quiet").Take("-S")!.Text);
    });

    [Fact]
    public void Setting_should_be_read_back() => Words.Sample(value => Assert.Equal(
        value, SettingTables.Parse(new SettingTables { ["s3", "key"] = value }.ToToml(), "file")["s3", "key"]));

    [Fact]
    public void Any_text_should_give_settings_or_an_error()
        => Mixed("export ", "A", "=", "A=", "\"", "'", "#", " ", "\n", "\\\n", "\0", "-S", "-", "[s3]\n", "[", "]", "1").Sample(
            text =>
            {
                Assert.True(Record.Exception(() => EnvironmentFile.Parse(text)) is null or TextFileException);
                Assert.True(Record.Exception(() => new MinioOpts(text).Take("-S")) is null or StartupException);
                Assert.True(Record.Exception(() => SettingTables.Parse(text, "file").ToToml()) is null or ClusterFileException);
            },
            iter: 3000);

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
