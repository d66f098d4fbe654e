using System.Text;
using System.Xml.Linq;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Tests.Door;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Operations;

/// <summary>All ten algorithms where one request is not enough: parts, copies, and a cluster that older programs still serve.</summary>
public sealed class NewerChecksumSpecs : DoorSpecs
{
    private const string Text = "123456789";

    public static TheoryData<string> Algorithms => [.. ChecksumNames.All.Select(ChecksumNames.Name)];

    public static TheoryData<string> Newer => ["SHA512", "MD5", "XXHASH64", "XXHASH3", "XXHASH128"];

    private protected override async Task SetUpAsync()
        => Assert.Equal(200, (await _door.Call("PUT", "/sums").SendAsync()).Status);

    [Theory]
    [MemberData(nameof(Algorithms))]
    public async Task Parts_should_make_the_checksum_of_the_object(string name)
    {
        ChecksumAlgorithm algorithm = Parse(name);
        string upload = await CreateAsync(name);
        byte[] body = Encoding.ASCII.GetBytes(Text);
        RawAnswer part = await SendAsync("PUT", "/sums/k", body, ["partNumber=1", upload], (ChecksumNames.Header(algorithm), Of(algorithm, body)));
        Assert.Equal((200, Of(algorithm, body)), (part.Status, part.Headers[ChecksumNames.Header(algorithm)]));
        string element = ChecksumNames.Element(algorithm);
        Assert.Equal(Of(algorithm, body), (await SendAsync("GET", "/sums/k", [], [upload])).Element(element));
        var document = new XElement("CompleteMultipartUpload", new XElement("Part", new XElement("PartNumber", 1),
            new XElement("ETag", part.Headers["ETag"]), new XElement(element, Of(algorithm, body))));
        RawAnswer done = await SendAsync("POST", "/sums/k", Encoding.UTF8.GetBytes(document.ToString()), [upload]);
        bool isWhole = algorithm == ChecksumAlgorithm.ChecksumCrc64Nvme;
        string expected = isWhole ? Of(algorithm, body) : Of(algorithm, Convert.FromBase64String(Of(algorithm, body))) + "-1";
        Assert.Equal((expected, isWhole ? "FULL_OBJECT" : "COMPOSITE"), (done.Element(element), done.Element("ChecksumType")));
        RawAnswer listed = await SendAsync("GET", "/sums", [], ["versions"]);
        Assert.Equal((name, isWhole ? "FULL_OBJECT" : "COMPOSITE"), (listed.Element("ChecksumAlgorithm"), listed.Element("ChecksumType")));
        RawAnswer attributes = await SendAsync("GET", "/sums/k", [], ["attributes"], ("x-amz-object-attributes", "Checksum"));
        Assert.Equal(expected, attributes.Element(element));
    }

    [Theory]
    [MemberData(nameof(Algorithms))]
    public async Task Copy_should_get_the_checksum_that_is_asked_for(string name)
    {
        ChecksumAlgorithm algorithm = Parse(name);
        await SendAsync("PUT", "/sums/source", Encoding.ASCII.GetBytes(Text), []);
        RawAnswer copy = await SendAsync("PUT", "/sums/copy", [], [], ("x-amz-copy-source", "/sums/source"), ("x-amz-checksum-algorithm", name));
        Assert.Equal(Of(algorithm, Encoding.ASCII.GetBytes(Text)), copy.Element(ChecksumNames.Element(algorithm)));
        RawAnswer read = await SendAsync("GET", "/sums/copy", [], [], ("x-amz-checksum-mode", "ENABLED"));
        Assert.Equal((Text, Of(algorithm, Encoding.ASCII.GetBytes(Text))), (read.Body, read.Headers[ChecksumNames.Header(algorithm)]));
    }

    [Fact]
    public async Task Copy_should_be_refused_where_its_source_changes_meanwhile()
    {
        await SendAsync("PUT", "/sums/source", "one"u8.ToArray(), []);
        bool changed = false;
        _door.Store.BeforeOpen = async query =>
        {
            // The second look at the source is for its checksum.
            if (query.VersionId.Length == 0 || changed)
                return;
            changed = true;
            await SendAsync("PUT", "/sums/source", "two"u8.ToArray(), []);
        };
        RawAnswer copy = await SendAsync("PUT", "/sums/copy", [], [], ("x-amz-copy-source", "/sums/source"), ("x-amz-checksum-algorithm", "SHA256"));
        Assert.True(changed);
        Assert.Equal("SlowDown", copy.Code);
        Assert.Equal(404, (await SendAsync("GET", "/sums/copy", [], [])).Status);
    }

    [Fact]
    public async Task Crcs_of_parts_should_be_joined_where_the_upload_names_no_algorithm()
    {
        string upload = await CreateAsync(null);
        byte[] body = Encoding.ASCII.GetBytes(Text);
        RawAnswer part = await SendAsync("PUT", "/sums/k", body, ["partNumber=1", upload], ("x-amz-checksum-crc32", Of(ChecksumAlgorithm.ChecksumCrc32, body)));
        string document = $"<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{part.Headers["ETag"]}</ETag></Part></CompleteMultipartUpload>";
        RawAnswer done = await SendAsync("POST", "/sums/k", Encoding.UTF8.GetBytes(document), [upload]);
        Assert.Equal((Of(ChecksumAlgorithm.ChecksumCrc32, body), "FULL_OBJECT"), (done.Element("ChecksumCRC32"), done.Element("ChecksumType")));
    }

    [Fact]
    public async Task Upload_should_not_end_with_another_checksum_type()
    {
        string upload = await CreateAsync("CRC32");
        RawAnswer part = await SendAsync("PUT", "/sums/k", [1], ["partNumber=1", upload]);
        byte[] document = Encoding.UTF8.GetBytes(
            $"<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{part.Headers["ETag"]}</ETag></Part></CompleteMultipartUpload>");
        Assert.Equal("BadDigest", (await SendAsync("POST", "/sums/k", document, [upload], ("x-amz-checksum-type", "FULL_OBJECT"))).Code);
        Assert.Equal(200, (await SendAsync("POST", "/sums/k", document, [upload], ("x-amz-checksum-type", "COMPOSITE"))).Status);
    }

    // Older nodes read the same rows and know five algorithms.
    [Theory]
    [MemberData(nameof(Newer))]
    public async Task Newer_checksum_should_be_refused_while_older_programs_may_serve(string name)
    {
        ChecksumAlgorithm algorithm = Parse(name);
        byte[] body = Encoding.ASCII.GetBytes(Text);
        (string, string) header = (ChecksumNames.Header(algorithm), Of(algorithm, body));
        string upload = await CreateAsync(null);
        await SendAsync("PUT", "/sums/source", body, []);
        _door.Store.FeatureLevel = 1;
        int commands = _door.Store.Commands;
        Assert.Equal("InvalidRequest", (await SendAsync("PUT", "/sums/k", body, [], header)).Code);
        Assert.Equal("InvalidRequest", (await SendAsync("PUT", "/sums/k", body, ["partNumber=1", upload], header)).Code);
        Assert.Equal("InvalidRequest", (await SendAsync("POST", "/sums/k", [], ["uploads"], ("x-amz-checksum-algorithm", name))).Code);
        Assert.Equal("InvalidRequest", (await SendAsync("PUT", "/sums/k", [], [], ("x-amz-copy-source", "/sums/source"), ("x-amz-checksum-algorithm", name))).Code);
        Assert.Equal("InvalidRequest", (await SendAsync("POST", "/sums/k", "<CompleteMultipartUpload/>"u8.ToArray(), [upload], header)).Code);
        Assert.Equal(commands, _door.Store.Commands);
    }

    private static ChecksumAlgorithm Parse(string name) => ChecksumNames.TryParse(name, out ChecksumAlgorithm algorithm) ? algorithm : throw new ArgumentException(name);

    private static string Of(ChecksumAlgorithm algorithm, byte[] bytes)
    {
        using var hash = new ChecksumHash(algorithm);
        hash.Append(bytes);
        return Convert.ToBase64String(hash.Finish());
    }

    private async Task<string> CreateAsync(string? algorithm)
        => "uploadId=" + (await SendAsync("POST", "/sums/k", [], ["uploads"], algorithm is null ? [] : [("x-amz-checksum-algorithm", algorithm)])).Element("UploadId");

    private Task<RawAnswer> SendAsync(string method, string path, byte[] body, string[] query, params (string Name, string Value)[] headers)
        => (_door.Call(method, path, body) with { Query = query, Headers = headers }).SendAsync();
}
