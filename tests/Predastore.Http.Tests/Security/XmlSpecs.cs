using System.Diagnostics;
using System.Text;
using Predastore.Http.Protocol;
using Predastore.Http.Tests.Wire;
using Predastore.Testing;

namespace Predastore.Http.Tests.Security;

/// <summary>Documents made to hurt: refused quickly, without memory.</summary>
public sealed class XmlSpecs(DoorFixture fixture) : IClassFixture<DoorFixture>
{
    private const int AllocatedBytesMax = 2 << 20;

    public static IEnumerable<object[]> Bombs =>
    [
        ["external entity", "<!DOCTYPE Delete [<!ENTITY x SYSTEM \"file:///etc/passwd\">]><Delete><Object><Key>&x;</Key></Object></Delete>"],
        ["external DTD", "<!DOCTYPE Delete SYSTEM \"http://127.0.0.1:1/x.dtd\"><Delete/>"],
        ["nested entities", "<!DOCTYPE Delete [<!ENTITY a \"aaaaaaaaaa\">" + string.Concat(Enumerable.Range(1, 9).Select(i =>
            $"<!ENTITY {(char)('a' + i)} \"{string.Concat(Enumerable.Repeat($"&{(char)('a' + i - 1)};", 10))}\">")) + "]><Delete><Object><Key>&j;</Key></Object></Delete>"],
        ["undeclared entity", "<Delete><Object><Key>&x;</Key></Object></Delete>"],
        ["depth 10,000", string.Concat(Enumerable.Repeat("<Delete>", 10_000))],
        ["no end", "<Delete><Object><Key>k</Key></Object>"],
        ["another root", "<Remove><Object><Key>k</Key></Object></Remove>"],
        ["not XML", "key=value"],
        ["nothing", " "],
        ["100,000 attributes", "<Delete " + string.Concat(Enumerable.Range(0, 100_000).Select(i => $"a{i}=\"\" ")) + "/>"],
        ["one long name", "<" + new string('D', 1_000_000) + "/>"],
        ["UTF-16 that is none", "<?xml version=\"1.0\" encoding=\"utf-16\"?><Delete/>"],
    ];

    [Theory]
    [MemberData(nameof(Bombs))]
    [Trait("Speed", "Goal")]
    public void S14_bomb_should_be_refused_quickly_and_in_little_memory(string what, string document)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(document);
        Refuse(bytes);
        var fastest = TimeSpan.MaxValue;
        long allocated = 0;

        // The best of three: on a busy machine one run may have been made to wait.
        for (int i = 0; i < 3; i++)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            long started = Stopwatch.GetTimestamp();
            Refuse(bytes);
            TimeSpan took = Stopwatch.GetElapsedTime(started);
            allocated = GC.GetAllocatedBytesForCurrentThread() - before;
            fastest = took < fastest ? took : fastest;
        }

        SpeedGoal.Within(0.05, fastest.TotalSeconds, what);
        Assert.True(allocated <= AllocatedBytesMax, $"{what}: {allocated} bytes");
    }

    [Fact]
    public void S14_text_in_many_pieces_should_not_cost_their_square()
    {
        string key = string.Concat(Enumerable.Repeat("k<!---->", 100_000));
        byte[] bytes = Encoding.UTF8.GetBytes($"<Delete><Object><Key>{key}</Key></Object></Delete>");
        long before = GC.GetAllocatedBytesForCurrentThread();
        Assert.Equal(100_000, XmlNode.Parse(bytes, "Delete")["Object"]!.TextOf("Key")!.Length);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 20L * bytes.Length);
    }

    [Theory]
    [MemberData(nameof(Bombs))]
    [Trait("Speed", "Goal")]
    public async Task S14_bomb_should_be_answered_with_MalformedXML_and_delete_nothing(string what, string document)
    {
        RawAnswer answer = await Delete(Encoding.UTF8.GetBytes(document)).SendAsync();
        Assert.True(answer is { Status: 400, Code: "MalformedXML" }, $"{what}: {answer}");
        await fixture.AssertKeptAsync();
    }

    [Fact]
    public async Task S14_one_thousand_and_one_deletes_should_be_refused()
    {
        string keys = string.Concat(Enumerable.Repeat($"<Object><Key>{DoorFixture.Key}</Key></Object>", 1001));
        Assert.Equal("MalformedXML", (await Delete(Encoding.UTF8.GetBytes($"<Delete>{keys}</Delete>")).SendAsync()).Code);
        await fixture.AssertKeptAsync();
    }

    [Fact]
    public async Task S14_document_of_100_MB_should_be_refused_unread()
    {
        foreach ((string path, string query) in new[]
        {
            ($"/{DoorFixture.Bucket}", "delete"), ($"/{DoorFixture.Bucket}/upload", $"uploadId={fixture.UploadId}"),
        })
        {
            S3Call call = fixture.Door.Call("POST", path) with
            {
                Query = [query], Length = 100_000_000, Payload = "UNSIGNED-PAYLOAD", Headers = [("Content-MD5", "1B2M2Y8AsgTpgAmY7PhCfg==")],
            };
            RawAnswer answer = await call.SendAsync();
            Assert.Equal((400, "MalformedXML"), (answer.Status, answer.Code));
        }
    }

    [Theory]
    [InlineData("<CompleteMultipartUpload/>")]
    [InlineData("<CompleteMultipartUpload><Part><ETag>x</ETag></Part></CompleteMultipartUpload>")]
    [InlineData("<CompleteMultipartUpload><Part><PartNumber>-1</PartNumber><ETag>x</ETag></Part></CompleteMultipartUpload>")]
    [InlineData("<CompleteMultipartUpload><Part><PartNumber>1</PartNumber></Part></CompleteMultipartUpload>")]
    [InlineData("<!DOCTYPE x><CompleteMultipartUpload/>")]
    public async Task S14_malformed_list_of_parts_should_be_refused(string document)
    {
        S3Call call = fixture.Door.Call("POST", $"/{DoorFixture.Bucket}/upload", Encoding.UTF8.GetBytes(document)) with { Query = [$"uploadId={fixture.UploadId}"] };
        Assert.Equal("MalformedXML", (await call.SendAsync()).Code);
    }

    [Fact]
    public async Task Complete_in_chunks_should_be_read_like_any_other()
    {
        S3Call part = fixture.Door.Call("PUT", $"/{DoorFixture.Bucket}/chunky", "a part"u8.ToArray());
        string upload = (await (part with { Method = "POST", Body = [], Query = ["uploads"] }).SendAsync()).Element("UploadId");
        RawAnswer stored = await (part with { Query = ["partNumber=1", $"uploadId={upload}"] }).SendAsync();
        string document = $"<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{stored.Headers["ETag"]}</ETag></Part></CompleteMultipartUpload>";
        S3Call complete = fixture.Door.Call("POST", $"/{DoorFixture.Bucket}/chunky") with { Query = [$"uploadId={upload}"] };
        RawAnswer answer = await ChunkedBody.Unsigned(complete, [Encoding.UTF8.GetBytes(document)]).SendAsync();
        Assert.Equal(200, answer.Status);
        Assert.Equal("a part", (await fixture.Door.Call("GET", $"/{DoorFixture.Bucket}/chunky").SendAsync()).Body);
    }

    private static void Refuse(byte[] bytes)
    {
        S3Exception refused = Assert.Throws<S3Exception>(() => XmlNode.Parse(bytes, "Delete"));
        Assert.Equal("MalformedXML", refused.Error.Code);
    }

    private S3Call Delete(byte[] document) => fixture.Door.Call("POST", $"/{DoorFixture.Bucket}", document) with
    {
        Query = ["delete"],
        Headers = [("Content-MD5", Convert.ToBase64String(System.Security.Cryptography.MD5.HashData(document)))],
    };
}
