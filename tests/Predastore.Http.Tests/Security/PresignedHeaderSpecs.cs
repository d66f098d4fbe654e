using System.Security.Cryptography;
using System.Text;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Security;

/// <summary>Headers that a presigner moved into the query: taken as headers are, or refused.</summary>
public sealed class PresignedHeaderSpecs(DoorFixture fixture) : IClassFixture<DoorFixture>
{
    private const string Path = $"/{DoorFixture.Bucket}/moved";

    [Theory]
    [InlineData("x-amz-meta-colour")]
    [InlineData("X-Amz-Meta-Colour")]
    public async Task Name_should_mean_the_same_in_every_case(string name)
    {
        Assert.Equal(200, (await Put($"{name}=blue").SendAsync()).Status);
        Assert.Equal("blue", (await Get().SendAsync()).Headers.GetValueOrDefault("x-amz-meta-colour"));
    }

    [Theory]
    [InlineData("x-amz-meta-a%20b=1")]
    [InlineData("x-amz-meta-%C3%BC=1")]
    [InlineData("x-amz-meta-a%3A=1")]
    [InlineData("x-amz-meta-a%0D%0Ab=1")]
    [InlineData("X-Amz-Meta-%28=1")]
    [InlineData("x-amz-meta-a=1%0D%0Aset-cookie%3A%20a")]
    [InlineData("x-amz-meta-a=%00")]
    [InlineData("Content-Type=a%0D%0Ab")]
    [InlineData("response-content-type=a%0D%0Ab")]
    public async Task What_no_header_could_be_should_be_refused(string parameter)
    {
        RawAnswer answer = await Put(parameter).SendAsync();
        Assert.Equal((400, "InvalidArgument"), (answer.Status, answer.Code));
    }

    [Fact]
    public async Task Text_should_come_back_as_the_bytes_it_is_in_a_header()
    {
        Assert.Equal(200, (await Put("x-amz-meta-word=%E2%82%AC%C3%A0").SendAsync()).Status);
        RawAnswer answer = await Get().SendAsync();
        Assert.Equal((200, Encoding.Latin1.GetString("\u20AC\u00E0"u8)), (answer.Status, answer.Headers["x-amz-meta-word"]));
    }

    [Fact]
    public async Task Wish_for_checksums_should_be_heard()
    {
        Assert.Equal(200, (await Put().SendAsync()).Status);
        foreach (string name in new[] { "x-amz-checksum-mode", "X-Amz-Checksum-Mode" })
            Assert.Contains("x-amz-checksum-crc64nvme", (await Get($"{name}=ENABLED").SendAsync()).Headers.Keys);
        Assert.DoesNotContain("x-amz-checksum-crc64nvme", (await Get().SendAsync()).Headers.Keys);

        S3Call create = fixture.Door.Call("POST", Path) with
        {
            Proof = Proof.Query, Query = ["uploads=", "x-amz-checksum-algorithm=SHA256", "x-amz-checksum-type=COMPOSITE"],
        };
        RawAnswer upload = await create.SendAsync();
        Assert.Equal(("SHA256", "COMPOSITE"), (upload.Headers["x-amz-checksum-algorithm"], upload.Headers["x-amz-checksum-type"]));
    }

    /// <summary>SDKs put the checksum of the empty body there that they sign a URL with. S3 signs it and does nothing else with it.</summary>
    [Theory]
    [InlineData("x-amz-checksum-crc32=AAAAAA%3D%3D")]
    [InlineData("X-Amz-Checksum-Crc32=AAAAAA%3D%3D")]
    [InlineData("x-amz-checksum-md17=AAAA")]
    [InlineData("x-amz-sdk-checksum-algorithm=CRC32")]
    [InlineData("x-amz-trailer=x-amz-checksum-crc32")]
    [InlineData("x-amz-decoded-content-length=7")]
    public async Task What_describes_a_body_should_be_ignored_in_the_query(string parameter)
    {
        Assert.Equal("", (await Put(parameter).SendAsync()).Code);
        Assert.Equal("x", (await Get().SendAsync()).Body);

        // It is signed all the same.
        S3Call bent = Put(parameter) with { BendHead = head => head.Replace(parameter, parameter + "0", StringComparison.Ordinal) };
        Assert.Equal("SignatureDoesNotMatch", (await bent.SendAsync()).Code);
    }

    [Theory]
    [InlineData("x", 200, "")]
    [InlineData("", 400, "BadDigest")]
    public async Task Checksum_in_a_signed_header_should_be_that_of_the_body(string text, int status, string code)
    {
        string sha256 = Convert.ToBase64String(SHA256.HashData(Encoding.ASCII.GetBytes(text)));
        RawAnswer answer = await (Put() with { Headers = [("x-amz-checksum-sha256", sha256)] }).SendAsync();
        Assert.Equal((status, code), (answer.Status, answer.Code));
        Assert.Equal(status == 200 ? sha256 : null, answer.Headers.GetValueOrDefault("x-amz-checksum-sha256"));
    }

    [Theory]
    [InlineData("Content-Type")]
    [InlineData("cache-control")]
    [InlineData("Content-Disposition")]
    public async Task Signed_query_should_win_over_an_unsigned_header(string name)
    {
        Assert.Equal(200, (await (Put($"{name}=signed") with { Unsigned = [(name, "other")] }).SendAsync()).Status);
        Assert.Equal("signed", (await Get().SendAsync()).Headers[name]);
        Assert.Equal(501, (await (Put($"{name}=signed") with { Proof = Proof.Header }).SendAsync()).Status);
    }

    [Theory]
    [InlineData("%20", 200)]
    [InlineData("%2B", 403)]
    public async Task Raw_plus_in_a_content_header_should_stand_only_for_a_signed_space(string escape, int status)
    {
        S3Call call = Put($"Content-Type=a{escape}b") with { BendHead = head => head.Replace(escape, "+") };
        Assert.Equal(status, (await call.SendAsync()).Status);
    }

    [Fact]
    public async Task Digest_in_the_query_should_be_verified()
    {
        Assert.Equal("BadDigest", (await Put("Content-MD5=1B2M2Y8AsgTpgAmY7PhCfg%3D%3D").SendAsync()).Code);
        Assert.Equal("BadDigest", (await OnlyInQuery("x-amz-checksum-crc32", "AAAAAA==").SendAsync()).Code);
    }

    [Fact]
    public async Task Response_parameter_should_describe_only_the_response_of_an_upload()
    {
        Assert.Equal("a/b", (await Put("response-content-type=a%2Fb").SendAsync()).Headers["Content-Type"]);
        Assert.NotEqual("a/b", (await Get().SendAsync()).Headers["Content-Type"]);
    }

    [Fact]
    public async Task Signed_header_that_is_only_in_the_query_should_be_seen_by_policies()
    {
        byte[] policy = """
            {"Statement": {"Effect": "Deny", "Principal": "*", "Action": "s3:PutObject", "Resource": "arn:aws:s3:::private/*",
              "Condition": {"StringEquals": {"s3:x-amz-acl": "public-read"}}}}
            """u8.ToArray();
        Assert.Equal("", (await (fixture.Door.Call("PUT", "/private", policy) with { Query = ["policy"] }).SendAsync()).Code);
        S3Call allowed = OnlyInQuery("x-amz-acl", "private");
        S3Call changed = allowed with { Unsigned = [("x-amz-acl", "authenticated-read")] };

        Assert.Equal(200, (await allowed.SendAsync()).Status);
        Assert.Equal("AccessDenied", (await OnlyInQuery("x-amz-acl", "public-read").SendAsync()).Code);
        Assert.Equal("SignatureDoesNotMatch", (await changed.SendAsync()).Code);
    }

    private S3Call OnlyInQuery(string name, string value) => Put($"{name}={Uri.EscapeDataString(value)}") with
    {
        Headers = [(name, value)],
        BendHead = head => head.Replace($"{name}: {value}\r\n", "", StringComparison.Ordinal),
    };

    private S3Call Put(params string[] query) => fixture.Door.Call("PUT", Path, "x"u8.ToArray()) with { Proof = Proof.Query, Query = query };

    private S3Call Get(params string[] query) => fixture.Door.Call("GET", Path) with { Proof = Proof.Query, Query = query };
}
