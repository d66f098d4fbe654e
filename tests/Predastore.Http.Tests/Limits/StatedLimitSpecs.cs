using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Protocol;
using Predastore.Http.Tests.Forms;
using Predastore.Http.Tests.Iam;
using Predastore.Http.Tests.Replication;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Limits;

/// <summary>The limits that the manual states for requests: each is accepted, and one more is refused.</summary>
[Trait("Tier", "Full")]
public sealed class StatedLimitSpecs(IamDoor iam) : IClassFixture<IamDoor>
{
    private const long GiB = 1L << 30;
    private const string Ok = "ok";
    private const string Website =
        "<WebsiteConfiguration><IndexDocument><Suffix>i</Suffix></IndexDocument></WebsiteConfiguration>";

    private static readonly Dictionary<string, (long Limit, string Refusal, Request Send)> Table = new()
    {
        ["object bytes"] = (5L << 40, "EntityTooLarge", (t, n) => t.CompleteAsync(n, 5 * GiB)),
        ["part number"] = (10_000, "InvalidArgument", (t, n) => t.UploadPartAsync(n, 0)),
        ["part bytes"] = (5 * GiB, "EntityTooLarge", (t, n) => t.UploadPartAsync(1, n)),
        ["PUT bytes"] = (5 * GiB, "EntityTooLarge", async (t, n) => await AnnounceAsync(await t.ObjectAsync("PUT"), n)),
        ["PUT bytes in chunks"] = (5 * GiB, "EntityTooLarge", (t, n) => t.AnnounceChunksAsync(n)),
        ["CopyObject bytes"] = (5 * GiB, "InvalidRequest", (t, n) => t.CopyAsync(n)),
        ["key bytes"] = (1024, "KeyTooLongError", async (t, n) => await SendAsync(await t.ObjectAsync("PUT", EncodedKey(n)))),
        ["bucket name"] = (63, "InvalidBucketName", (t, n) => SendAsync(t.Door.Call("PUT", $"/{Text(n)}"))),
        ["user metadata bytes"] = (2048, "MetadataTooLarge", (t, n) => t.PutWithAsync(("x-amz-meta-m", Text(n - 1)))),
        ["object tags"] = (10, "BadRequest", (t, n) => t.PutWithAsync(("x-amz-tagging", Each(n, at => $"t{at}=v&")[..^1]))),
        ["header bytes"] = (8 << 10, "RequestHeaderSectionTooLarge", (t, n) => t.SendHeadersAsync(n)),
        ["request line bytes"] = (16 << 10, "414", (t, n) => t.SendLineAsync(n)),
        ["presigned seconds"] = (604_800, "AuthorizationQueryParametersError",
            (t, n) => SendAsync(t.Door.Call("GET", "/") with { Proof = Proof.Query, Expires = $"{n}" })),
        ["DeleteObjects keys"] = (1000, "MalformedXML", (t, n) => t.DeleteAsync(n, 0)),
        ["DeleteObjects bytes"] = (2 << 20, "MalformedXML", (t, n) => t.DeleteAsync(1000, n)),
        ["setting bytes"] = (252 << 10, "EntityTooLarge", (t, n) => t.SetAsync("website", Padded(Website, n))),
        ["bucket tags"] = (50, "InvalidTag", (t, n) => t.SetAsync(
            "tagging", $"<Tagging><TagSet>{Each(n, LongestTag)}</TagSet></Tagging>")),
        ["lifecycle rules"] = (1000, "MalformedXML", (t, n) => t.SetAsync(
            "lifecycle", $"<LifecycleConfiguration>{Each(n, LifecycleRule)}</LifecycleConfiguration>")),
        ["CORS rules"] = (100, "InvalidRequest", (t, n) => t.SetAsync("cors", Cors(n))),
        ["CORS bytes"] = (64 << 10, "MalformedXML", (t, n) => t.SetAsync("cors", Padded(Cors(1), n))),
        ["replication targets"] = (28, "InvalidArgument", (t, n) => t.ReplicateAsync(n, targets: n)),
        ["bucket policy bytes"] = (20 << 10, "PolicyTooLarge", (t, n) => t.SetPolicyAsync(n)),
        ["IAM policy bytes"] = (20 << 10, "MalformedPolicyDocument", (t, n) => t.AskAsync(
            "CreatePolicy", $"PolicyName={IamCast.NewName()}", $"PolicyDocument={Policy(n, "*", "")}")),
        ["keys of a user"] = (100, "LimitExceeded", (t, n) => t.RepeatAsync(n, "CreateAccessKey", _ => Task.FromResult("x=x"))),
        ["tags of a user"] = (50, "ValidationError", (t, n) => t.TagUserAsync(n)),
        ["groups of a user"] = (10, "LimitExceeded", (t, n) => t.RepeatAsync(n, "AddUserToGroup", t.NewGroupAsync)),
        ["policies of a user"] = (20, "LimitExceeded", (t, n) => t.RepeatAsync(n, "AttachUserPolicy", t.NewPolicyAsync)),
        ["session seconds"] = (36 * 3600, "ValidationError",
            (t, n) => t.AskAsUserAsync("GetSessionToken", $"DurationSeconds={n}")),
        ["role session seconds"] = (12 * 3600, "ValidationError", (t, n) => t.AssumeRoleAsync(n)),
    };

    // Sends a request of a size, and returns "ok" or the code of its error.
    private delegate Task<string> Request(StatedLimitSpecs test, long size);

    public static TheoryData<string> Names => [.. Table.Keys];

    private WireDoor Door => iam.Door;

    [Theory]
    [MemberData(nameof(Names))]
    public async Task Limit_should_be_accepted_and_one_more_refused(string name)
    {
        (long limit, string refusal, Request send) = Table[name];
        Assert.Equal((Ok, refusal), (await send(this, limit), await send(this, limit + 1)));
    }

    [Theory]
    [InlineData(5 << 20, Ok)]
    [InlineData((5 << 20) - 1, "EntityTooSmall")]
    public async Task Part_that_is_not_the_last_should_need_5_MiB(int bytes, string outcome)
        => Assert.Equal(outcome, await CompleteAsync(bytes + 1, bytes));

    [Theory]
    [InlineData(400, Ok)]
    [InlineData(450, "EntityTooLarge")]
    public async Task Bucket_should_take_about_400_replication_rules(int rules, string outcome)
        => Assert.Equal(outcome, await ReplicateAsync(rules, targets: 1));

    /// <summary>The server does not count every separator, so it accepts a few bytes more.</summary>
    [Theory]
    [InlineData(64, Ok)]
    [InlineData(65, "MaxPostPreDataLengthExceeded")]
    public async Task Form_should_take_64_KiB_of_fields(int kibibytes, string outcome)
        => Assert.Equal(outcome, await PostFormAsync(kibibytes << 10));

    [Theory]
    [InlineData(64_000, 2, true)]
    [InlineData(64_001, 2, false)]
    [InlineData(16, 16, true)]
    [InlineData(17, 17, false)]
    public void Xml_should_have_at_most_64000_elements_in_16_levels(int elements, int levels, bool isAccepted)
    {
        string xml = Each(levels - 1, _ => "<a>") + Each(elements - levels + 1, _ => "<b/>") + Each(levels - 1, _ => "</a>");
        Exception? refusal = Record.Exception(() => XmlNode.ParseLoose(Encoding.UTF8.GetBytes(xml), "a"));
        Assert.Equal(isAccepted ? null : typeof(S3Exception), refusal?.GetType());
    }

    private static string Text(long length) => new('x', (int)length);

    private static string Each(long count, Func<int, string> item) => string.Concat(Enumerable.Range(0, (int)count).Select(item));

    private static string Padded(string document, long bytes) => document.PadRight((int)bytes);

    // Every byte takes three characters in the URL.
    private static string EncodedKey(long bytes) => Each(bytes, _ => "%20");

    private static string LongestTag(int at) => $"<Tag><Key>{at:D128}</Key><Value>{Text(256)}</Value></Tag>";

    private static string LifecycleRule(int at)
        => $"<Rule><Expiration><Days>30</Days></Expiration><ID>expire-customer-{at:D5}</ID>"
        + $"<Filter><Prefix>customers/{at:D5}/tmp/</Prefix></Filter><Status>Enabled</Status></Rule>";

    private static string Cors(long rules)
        => "<CORSConfiguration>" + Each(rules, at => "<CORSRule><AllowedMethod>GET</AllowedMethod>"
        + $"<AllowedOrigin>https://app{at}.example.com</AllowedOrigin></CORSRule>") + "</CORSConfiguration>";

    private static string Policy(long bytes, string resource, string principal)
    {
        string policy = $$"""{"Version":"2012-10-17","Statement":[{"Sid":"?",{{principal}}"Effect":"Deny","""
            + $"\"Action\":\"s3:GetObject\",\"Resource\":\"arn:aws:s3:::{resource}/*\"}}]}}";
        return policy.Replace("?", Text(bytes - policy.Length + 1), StringComparison.Ordinal);
    }

    private static string OutcomeOf(RawAnswer answer)
        => answer.Status < 300 ? Ok : answer.Code is "" ? answer.Status.ToString(CultureInfo.InvariantCulture) : answer.Code;

    private static async Task<string> SendAsync(S3Call call) => OutcomeOf(await call.SendAsync());

    // The server asks for the body only if it accepts its length.
    private static async Task<string> AnnounceAsync(S3Call call, long bytes)
    {
        call = call with { Length = bytes, Unsigned = [("Expect", "100-continue")] };
        call = call with { Payload = call.Payload ?? "UNSIGNED-PAYLOAD" };
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        using var client = new System.Net.Sockets.TcpClient();
        await client.ConnectAsync(call.Door, limit.Token);
        await client.GetStream().WriteAsync(Encoding.Latin1.GetBytes(call.Head), limit.Token);
        using var reader = new StreamReader(client.GetStream());
        return await reader.ReadLineAsync(limit.Token) == "HTTP/1.1 100 Continue" ? Ok : await SendAsync(call);
    }

    private async Task<S3Call> ObjectAsync(string method, string key = "k")
        => Door.Call(method, $"/{await Door.BucketAsync()}/{key}");

    // The framing makes the body longer than the object.
    private async Task<string> AnnounceChunksAsync(long bytes) => await AnnounceAsync(await ObjectAsync("PUT") with
    {
        Payload = "STREAMING-UNSIGNED-PAYLOAD-TRAILER",
        Headers = [("x-amz-decoded-content-length", $"{bytes}"), ("x-amz-trailer", "x-amz-checksum-crc32")],
    }, bytes + (bytes / 100));

    private async Task<string> PutWithAsync((string, string) header)
        => await SendAsync(await ObjectAsync("PUT") with { Headers = [header] });

    private async Task<(SeededParts Upload, RawAnswer Answer)> AssembleAsync(long bytes, long partBytes)
    {
        SeededParts upload = await SeededParts.CreateAsync(Door, ChecksumAlgorithm.ChecksumCrc32);
        List<PartRow> parts = await upload.PutManyAsync((int)(bytes / partBytes), partBytes);
        if (bytes % partBytes > 0)
            parts.Add(await upload.PutAsync(parts.Count + 1, bytes % partBytes));
        return (upload, await upload.CompleteAsync(parts));
    }

    private async Task<string> CompleteAsync(long bytes, long partBytes)
        => OutcomeOf((await AssembleAsync(bytes, partBytes)).Answer);

    private async Task<string> CopyAsync(long bytes)
        => await PutWithAsync(("x-amz-copy-source", (await AssembleAsync(bytes, GiB)).Upload.Path));

    private async Task<string> UploadPartAsync(long number, long bytes)
    {
        S3Call create = await ObjectAsync("POST") with { Query = ["uploads"] };
        string id = (await create.SendAsync()).Element("UploadId");
        S3Call put = create with { Method = "PUT", Query = [$"partNumber={number}", $"uploadId={id}"] };
        return await (bytes == 0 ? SendAsync(put) : AnnounceAsync(put, bytes));
    }

    private Task<string> SendHeadersAsync(long bytes)
    {
        S3Call call = Door.Call("GET", "/") with { Unsigned = [("X-Filler", "x")] };
        int headers = call.Head.Length - "GET / HTTP/1.1\r\n\r\n".Length;
        return SendAsync(call with { Unsigned = [("X-Filler", Text(bytes - headers + 1))] });
    }

    private Task<string> SendLineAsync(long bytes)
        => SendAsync(Door.Call("GET", "/") with { Query = [$"x-filler={Text(bytes - "GET /?x-filler= HTTP/1.1\r\n".Length)}"] });

    // The fields count with their boundaries and headers, up to the first byte of the file.
    private async Task<string> PostFormAsync(long bytes)
    {
        string bucket = await Door.BucketAsync();
        FormCall form = new FormCall(Door, bucket, [("key", "k"), ("x-ignore-filler", "FILLER")]) { File = "FILE"u8.ToArray() }
            .Sign(WireDoor.Main, $$"""{"bucket": "{{bucket}}"}""", """{"key": "k"}""");
        string Fill(string body)
        {
            int others = body.IndexOf("\nFILE\r", StringComparison.Ordinal) + 1 - "FILLER".Length;
            return body.Replace("FILLER", Text(bytes - others), StringComparison.Ordinal);
        }

        return OutcomeOf(await (form with { Bend = Fill }).SendAsync());
    }

    private async Task<string> DeleteAsync(long keys, long bytes)
    {
        string list = Each(keys, at => $"<Object><Key>{at:D4}{Text(1020)}</Key><VersionId>null</VersionId></Object>");
        return await SendDocumentAsync("POST", await Door.BucketAsync(), "delete", Padded($"<Delete>{list}</Delete>", bytes));
    }

    private async Task<string> SetAsync(string name, string document)
        => await SendDocumentAsync("PUT", await Door.BucketAsync(), name, document);

    private async Task<string> SetPolicyAsync(long bytes)
    {
        string bucket = await Door.BucketAsync();
        return await SendDocumentAsync("PUT", bucket, "policy", Policy(bytes, bucket, "\"Principal\":\"*\","));
    }

    private async Task<string> ReplicateAsync(long rules, long targets)
    {
        await Documents.AllowAsync(Door);
        string list = Each(rules, at => Documents.Rule(
            $"<ID>rule-{at}</ID><Priority>{at}</Priority><Filter><Prefix>customers/{at:D5}/</Prefix></Filter>"
            + Documents.Status("DeleteMarkerReplication", "Enabled"), $"{Documents.Copies}-{rules}-{at % targets}"));
        return await SetAsync("replication", Documents.Of(list));
    }

    private Task<string> SendDocumentAsync(string method, string bucket, string name, string document)
    {
        byte[] body = Encoding.UTF8.GetBytes(document);
        (string, string) digest = ("Content-MD5", Convert.ToBase64String(MD5.HashData(body)));
        return SendAsync(Door.Call(method, $"/{bucket}", body) with { Query = [name], Headers = [digest] });
    }

    private Task<string> AskAsync(string action, params string[] pairs) => iam.TryAsync(WireDoor.Main, action, pairs);

    private async Task<string> AskAsUserAsync(string action, params string[] pairs)
    {
        (_, AccessKey user) = await iam.UserWithAsync(IamCast.Statement("Allow", "*"));
        return await iam.TryAsync(user, action, pairs);
    }

    private async Task<string> AssumeRoleAsync(long seconds)
    {
        (string name, string arn) = await iam.RoleAsync();
        Assert.Equal(Ok, await AskAsync("UpdateRole", $"RoleName={name}", "MaxSessionDuration=43200"));
        return await AskAsUserAsync("AssumeRole", $"RoleArn={arn}", "RoleSessionName=work", $"DurationSeconds={seconds}");
    }

    private Task<string> TagUserAsync(long tags) => AskAsync("CreateUser",
    [
        $"UserName={IamCast.NewName()}",
        .. Enumerable.Range(1, (int)tags)
            .SelectMany(at => (string[])[$"Tags.member.{at}.Key=t{at}", $"Tags.member.{at}.Value=v"]),
    ]);

    private async Task<string> NewGroupAsync(string name)
        => $"GroupName={(await iam.DoneAsync("CreateGroup", ("GroupName", name)))["GroupName"]}";

    private async Task<string> NewPolicyAsync(string name)
    {
        IamReply made = await iam.DoneAsync("CreatePolicy", ("PolicyName", name), ("PolicyDocument", Policy(200, "*", "")));
        return $"PolicyArn={made["Arn"]}";
    }

    // The outcome of the last of so many calls for one user.
    private async Task<string> RepeatAsync(long count, string action, Func<string, Task<string>> parameter)
    {
        (string user, string outcome) = (IamCast.NewName(), Ok);
        await iam.DoneAsync("CreateUser", ("UserName", user));
        for (int at = 0; at < count && outcome == Ok; at++)
            outcome = await AskAsync(action, $"UserName={user}", await parameter(IamCast.NewName()));
        return outcome;
    }
}
