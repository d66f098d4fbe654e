using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Http.Tests.Door;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Logs;

/// <summary>Buckets whose access log goes into a bucket.</summary>
public sealed class BucketLoggingSpecs : DoorSpecs
{
    private const string Simple = "<TargetBucket>logs</TargetBucket><TargetPrefix>from/</TargetPrefix>";
    private const string Policy = """
        {"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"Service":"logging.s3.amazonaws.com"},"Action":"s3:PutObject",
        "Resource":"arn:aws:s3:::logs/from/*","Condition":{"ArnLike":{"aws:SourceArn":"arn:aws:s3:::source"},"StringEquals":{"aws:SourceAccount":"111111111111"}}}]}
        """;

    private protected override async Task SetUpAsync()
    {
        foreach (string bucket in (string[])["/source", "/logs"])
            await OkAsync(_door.Call("PUT", bucket));
    }

    [Fact]
    public async Task Requests_should_be_in_the_target_bucket_when_the_node_has_stopped()
    {
        await OkAsync(Setting("/logs", "policy", Policy));
        await OkAsync(Logging(Simple));
        await OkAsync(_door.Call("PUT", "/source/a%20b", "12345"u8.ToArray()));
        await OkAsync(_door.Call("GET", "/source/a%20b") with { Proof = Proof.Query });
        Assert.Equal(403, (await (_door.Call("GET", "/source/a%20b") with { Key = null }).SendAsync()).Status);
        Assert.Equal(403, (await (_door.Call("GET", "/source/a%20b") with { Key = WireDoor.Main with { Secret = "wrong" } }).SendAsync()).Status);
        await OkAsync(Setting("/source", "delete", "<Delete><Object><Key>a b</Key></Object></Delete>", "POST"));

        await _door.CloseAsync(CancellationToken.None);

        (string key, string text) = Assert.Single(await ReadAsync("logs"));
        Assert.Matches("^from/[0-9]{4}-[0-9]{2}-[0-9]{2}-[0-9]{2}-[0-9]{2}-[0-9]{2}-[0-9A-F]{16}$", key);
        string owner = WireDoor.Main.Account.CanonicalId;

        // A client can have its answer, and send the next request, before the line of the first one is written.
        Assert.Equivalent(new[]
        {
            $"{owner} REST.PUT.OBJECT a%20b 200 - 5 SigV4 AuthHeader",
            $"{owner} REST.GET.OBJECT a%20b 200 - 5 SigV4 QueryString",
            "- REST.GET.OBJECT a%20b 403 AccessDenied 5 - -",
            "- REST.GET.OBJECT a%20b 403 SignatureDoesNotMatch - - -",
            $"{owner} REST.POST.MULTI_OBJECT_DELETE - 200 - - SigV4 AuthHeader",
            $"{owner} BATCH.DELETE.OBJECT a%20b 204 - - SigV4 AuthHeader",
        }, text.TrimEnd('\n').Split('\n').Select(Summarise), strict: true);
    }

    [Fact]
    public async Task Bucket_that_gets_its_own_log_should_not_grow_by_itself()
    {
        await OkAsync(Setting("/logs", "acl", "", headers: [("x-amz-acl", "log-delivery-write")]));
        await OkAsync(Setting("/logs", "logging", $"<BucketLoggingStatus><LoggingEnabled>{Simple}</LoggingEnabled></BucketLoggingStatus>"));
        await OkAsync(_door.Call("GET", "/logs"));
        await _door.CloseAsync(CancellationToken.None);
        await _door.CloseAsync(CancellationToken.None);
        Assert.Single(await ReadAsync("logs"));
    }

    [Theory]
    [InlineData("DeliveryTime")]
    [InlineData("EventTime")]
    public async Task Keys_can_have_folders_for_account_region_bucket_and_day(string source)
    {
        await OkAsync(Setting("/logs", "policy", Policy));
        await OkAsync(Logging($"{Simple}<TargetObjectKeyFormat><PartitionedPrefix><PartitionDateSource>{source}</PartitionDateSource></PartitionedPrefix></TargetObjectKeyFormat>"));
        await OkAsync(_door.Call("GET", "/source"));
        await _door.CloseAsync(CancellationToken.None);
        string time = source == "EventTime" ? "00-00-00" : "[0-9]{2}-[0-9]{2}-[0-9]{2}";
        Assert.Matches(
            $"^from/111111111111/{WireDoor.Region}/source/([0-9]{{4}})/([0-9]{{2}})/([0-9]{{2}})/\\1-\\2-\\3-{time}-[0-9A-F]{{16}}$", Assert.Single(await ReadAsync("logs")).Key);
    }

    [Fact]
    public async Task Setting_should_be_shown_as_it_was_put_and_end_with_an_empty_one()
    {
        await OkAsync(Setting("/logs", "policy", Policy));
        await OkAsync(Logging(Simple));
        Assert.Contains(Simple, (await OkAsync(_door.Call("GET", "/source") with { Query = ["logging"] })).Body, StringComparison.Ordinal);
        await OkAsync(Setting("/source", "logging", "<BucketLoggingStatus/>"));
        Assert.DoesNotContain("LoggingEnabled", (await OkAsync(_door.Call("GET", "/source") with { Query = ["logging"] })).Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("<TargetBucket>logs</TargetBucket><TargetPrefix>other/</TargetPrefix>", "AccessDenied")]
    [InlineData("<TargetBucket>missing</TargetBucket><TargetPrefix/>", "InvalidTargetBucketForLogging")]
    [InlineData("<TargetBucket>others</TargetBucket><TargetPrefix/>", "InvalidTargetBucketForLogging")]
    [InlineData("<TargetBucket>logs</TargetBucket>", "MalformedXML")]
    [InlineData("<TargetPrefix/>", "MalformedXML")]
    [InlineData(Simple + "<TargetObjectKeyFormat><PartitionedPrefix><PartitionDateSource>Never</PartitionDateSource></PartitionedPrefix></TargetObjectKeyFormat>", "MalformedXML")]
    [InlineData(Simple + "<TargetObjectKeyFormat><SimplePrefix/><PartitionedPrefix/></TargetObjectKeyFormat>", "MalformedXML")]
    [InlineData(Simple + "<TargetGrants><Grant><Permission>READ</Permission></Grant></TargetGrants>", "MalformedXML")]
    [InlineData(Simple + "<TargetGrants><Grant><Grantee><ID>nobody</ID></Grantee><Permission>READ</Permission></Grant></TargetGrants>", "InvalidArgument")]
    public async Task Setting_that_could_not_work_should_be_refused(string settings, string code)
    {
        await OkAsync(_door.Call("PUT", "/others") with { Key = WireDoor.Other });
        await OkAsync(Setting("/logs", "policy", Policy));
        Assert.Equal(code, (await Logging(settings).SendAsync()).Code);
        Assert.DoesNotContain("LoggingEnabled", (await OkAsync(_door.Call("GET", "/source") with { Query = ["logging"] })).Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "")]
    [InlineData("{\"Service\":\"logging.s3.amazonaws.com\"}", "\"AWS\":\"*\"")]
    [InlineData("arn:aws:s3:::source", "arn:aws:s3:::another")]
    [InlineData("111111111111", "999999999999")]
    [InlineData("\"Effect\":\"Allow\"", "\"Effect\":\"Deny\"")]
    public async Task Only_a_policy_for_this_log_should_let_it_in(string what, string with)
    {
        if (what.Length > 0)
            await OkAsync(Setting("/logs", "policy", Policy.Replace(what, with.StartsWith("\"AWS", StringComparison.Ordinal) ? $"{{{with}}}" : with, StringComparison.Ordinal)));
        Assert.Equal("AccessDenied", (await Logging(Simple).SendAsync()).Code);
    }

    [Fact]
    public async Task Access_control_list_should_not_let_logs_in_where_lists_do_not_count()
    {
        await OkAsync(Setting("/logs", "acl", "", headers: [("x-amz-acl", "log-delivery-write")]));
        await OkAsync(Logging(Simple));
        await OkAsync(Setting("/logs", "acl", "", headers: [("x-amz-acl", "private")]));
        await OkAsync(Setting("/logs", "ownershipControls", "<OwnershipControls><Rule><ObjectOwnership>BucketOwnerEnforced</ObjectOwnership></Rule></OwnershipControls>"));
        Assert.Equal("AccessDenied", (await Logging(Simple).SendAsync()).Code);
    }

    [Fact]
    public async Task Others_should_not_set_it_even_if_a_policy_lets_them()
    {
        await OkAsync(Setting("/logs", "policy", Policy));
        await OkAsync(Setting("/source", "policy", """{"Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:PutBucketLogging","Resource":"arn:aws:s3:::source"}]}"""));
        Assert.Equal("AccessDenied", (await (Logging(Simple) with { Key = WireDoor.Other }).SendAsync()).Code);
        Assert.Equal("AccessDenied", (await (Setting("/source", "logging", "<BucketLoggingStatus/>") with { Key = WireDoor.Other }).SendAsync()).Code);
    }

    [Fact]
    public async Task Grants_should_let_others_read_the_log()
    {
        await OkAsync(Setting("/logs", "policy", Policy));
        await OkAsync(Logging($"{Simple}<TargetGrants><Grant><Grantee><ID>{WireDoor.Other.Account.CanonicalId}</ID></Grantee><Permission>READ</Permission></Grant></TargetGrants>"));
        await OkAsync(_door.Call("GET", "/source"));
        await using (WireDoor beside = await WireDoor.StartAsync(beside: _door))
        {
            await _door.CloseAsync(CancellationToken.None);
            (string key, _) = Assert.Single(await ReadAsync("logs"));
            Assert.Equal(200, (await (beside.Call("GET", $"/logs/{key}") with { Key = WireDoor.Other }).SendAsync()).Status);
        }
    }

    [Fact]
    public async Task Log_should_be_encrypted_as_its_bucket_wants()
    {
        await OkAsync(Setting("/logs", "policy", Policy));
        await OkAsync(Setting("/logs", "encryption", "<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>aws:kms</SSEAlgorithm></ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>"));
        await OkAsync(Logging(Simple));
        await OkAsync(_door.Call("GET", "/source"));
        await using (WireDoor beside = await WireDoor.StartAsync(beside: _door))
        {
            await _door.CloseAsync(CancellationToken.None);
            QueryResult found = await _door.Store.QueryAsync(new Query { ListVersions = new ListVersions { Bucket = "logs", Limit = 10 } }, CancellationToken.None);
            RawAnswer log = await beside.Call("GET", $"/logs/{Assert.Single(found.Entries).Version.Key}").SendAsync();
            Assert.Equal("aws:kms", log.Headers["x-amz-server-side-encryption"]);
            Assert.Contains("REST.GET.BUCKET", log.Body, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Setting_should_wait_for_the_end_of_an_upgrade()
    {
        await OkAsync(Setting("/logs", "acl", "", headers: [("x-amz-acl", "log-delivery-write")]));
        _door.Store.FeatureLevel = 1;
        RawAnswer refused = await Logging(Simple).SendAsync();
        Assert.Equal("NotImplemented", refused.Code);
        Assert.Contains("s3d admin upgrade finish", refused.Body, StringComparison.Ordinal);
        await OkAsync(Setting("/source", "logging", "<BucketLoggingStatus/>"));
    }

    private static Task<RawAnswer> OkAsync(S3Call call) => call.DoneAsync();

    private S3Call Logging(string settings) => Setting("/source", "logging", $"<BucketLoggingStatus><LoggingEnabled>{settings}</LoggingEnabled></BucketLoggingStatus>");

    private S3Call Setting(string bucket, string name, string document, string method = "PUT", IReadOnlyList<(string, string)>? headers = null)
    {
        byte[] body = Encoding.UTF8.GetBytes(document);
        string digest = Convert.ToBase64String(System.Security.Cryptography.MD5.HashData(body));
        return _door.Call(method, bucket, body) with { Query = [name], Headers = [("Content-MD5", digest), .. headers ?? []] };
    }

    // The door is closed by then.
    private async Task<List<(string Key, string Text)>> ReadAsync(string bucket)
    {
        QueryResult found = await _door.Store.QueryAsync(new Query { ListVersions = new ListVersions { Bucket = bucket, Limit = 100 } }, CancellationToken.None);
        var objects = new List<(string, string)>();
        foreach (VersionRow row in found.Entries.Select(entry => entry.Version))
        {
            await using IObjectReader reader = await _door.Store.OpenAsync(new GetVersion { Bucket = bucket, Key = row.Key }, CancellationToken.None);
            await reader.StartAsync(0, (long)row.Size, CancellationToken.None);
            using var text = new MemoryStream();
            await reader.CopyToAsync(System.IO.Pipelines.PipeWriter.Create(text, new(leaveOpen: true)), CancellationToken.None);
            objects.Add((row.Key, Encoding.UTF8.GetString(text.ToArray())));
        }

        return objects;
    }

    // Requester, operation, key, status, error, size of the object, signature and kind of authentication.
    private static string Summarise(string line)
    {
        string[] words = System.Text.RegularExpressions.Regex.Replace(line, "\"[^\"]*\"", "Q").Split(' ');
        return string.Join(' ', words[5], words[7], words[8], words[10], words[11], words[13], words[20], words[22]);
    }
}
