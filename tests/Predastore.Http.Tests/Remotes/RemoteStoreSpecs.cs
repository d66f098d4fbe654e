using System.Net;
using Predastore.Actors.Metadata;
using Predastore.Actors.Remotes;
using Predastore.Http.Migration;
using Predastore.Http.Outbound;
using static Predastore.Http.Tests.Remotes.ScriptedStore;

namespace Predastore.Http.Tests.Remotes;

/// <summary>What real stores do seldom, or what only AWS does. The cluster tests ask a real MinIO and Garage.</summary>
public sealed class RemoteStoreSpecs
{
    private const string Tag = "ETag: \"e\"", NoTags = "<Tagging><TagSet/></Tagging>";
    private static readonly RemoteVersion Version =
        new("b", new ListedVersion { Key = "k", Id = "v", Etag = "e", Size = 5 }, false);

    [Theory]
    [InlineData("a/../b//./c", "a/../b//./c")]
    [InlineData("/a b+ü?#%41\\", "/a%20b%2B%C3%BC%3F%23%2541%5C")]
    public async Task Key_should_reach_the_store_unchanged(string key, string sent)
    {
        using var store = new ScriptedStore(_ => Answer(200, "", Tag, "Content-Length: 5"));
        Assert.Equal(key, (await store.Client.FindAsync("b", key, default))!.Key);
        Assert.Equal([$"HEAD /b/{sent}"], store.Requests);
    }

    [Fact]
    public async Task Plain_version_should_cost_one_request_and_keep_its_bytes_and_headers()
    {
        using var store = new ScriptedStore(Usual(_ => Answer(
            200, "hello", Tag, "Content-Encoding: gzip", "X-Amz-Meta-Name: gr\u00c3\u00bcn", "x-amz-meta-bad: a\u0001",
            "x-amz-checksum-crc32: AAAAAQ==-2", "x-amz-server-side-encryption: aws:kms")));
        (await store.Client.OpenAsync(Version, withBytes: true, default)).Body!.Dispose();
        store.Requests.Clear();
        RemoteObject found = await store.Client.OpenAsync(Version, withBytes: true, default);
        Assert.Equal("hello", await TextAsync(found.Body!));
        Assert.DoesNotContain(store.Requests, request => !request.EndsWith("versionId=v", StringComparison.Ordinal));
        Assert.Equal(
            ("gzip", ChecksumType.ChecksumComposite), (found.Headers.Attributes.ContentEncoding, found.Headers.Checksum.Type));
        Assert.Equal([new Pair { Name = "name", Value = "gr\u00c3\u00bcn" }], found.Headers.Attributes.UserMetadata);
        Assert.Equal((true, "unknown"), (found.HasOpaqueEtag, found.Headers.OldKmsKey));
        Assert.Matches("x-amz-meta-bad .* KMS key", found.Loss);
    }

    [Theory]
    [InlineData("retention")]
    [InlineData("legal-hold")]
    [InlineData("tagging")]
    public async Task Key_that_may_not_read_a_lock_or_tags_should_not_see_a_version_without(string denied)
    {
        Func<string, string?> allowed = Usual(head => Asks(head, "retention") || Asks(head, "legal-hold")
            ? Error(404, "NoSuchObjectLockConfiguration")
            : Answer(200, "hello", Tag));
        using var store = new ScriptedStore(head => Asks(head, denied) ? Error(403, "AccessDenied") : allowed(head));
        RemoteStoreException fault = await FaultAsync(store.Client.OpenAsync(Version with { HasLocks = true }, true, default));
        Assert.Equal(RemoteStoreFault.Unreadable, fault.Fault);
        Assert.Contains("may not read the", fault.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(404, "NoSuchVersion", true, RemoteStoreFault.Gone, "no longer has")]
    [InlineData(404, "NoSuchBucket", false, RemoteStoreFault.Unusable, "NoSuchBucket")]
    [InlineData(404, "", true, RemoteStoreFault.Unusable, "not an S3 response")]
    [InlineData(403, "InvalidObjectState", true, RemoteStoreFault.Unreadable, "archived")]
    [InlineData(403, "AccessDenied", true, RemoteStoreFault.Unreadable, "may not read")]
    [InlineData(403, "AccessDenied", false, RemoteStoreFault.Unusable, "denies the access key")]
    [InlineData(500, "InternalError", true, RemoteStoreFault.Unreadable, "Check its log")]
    [InlineData(503, "SlowDown", true, RemoteStoreFault.Unusable, "503 SlowDown")]
    [InlineData(307, "TemporaryRedirect", false, RemoteStoreFault.Unusable, "redirects are not followed")]
    public async Task Error_should_be_blamed_on_the_version_only_if_the_store_works(
        int status, string code, bool lists, RemoteStoreFault wanted, string words)
    {
        Func<string, string?> failing = _ => code.Length > 0 ? Error(status, code) : Answer(status, "<html/>");
        using var store = new ScriptedStore(lists ? Usual(failing) : failing);
        RemoteStoreException fault = await FaultAsync(store.Client.OpenAsync(Version, withBytes: false, default));
        Assert.Equal((wanted, true), (fault.Fault, fault.Message.Contains(words, StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Only_a_missing_key_should_be_no_key()
    {
        using var store = new ScriptedStore(
            head => Error(404, head.Contains("/b/", StringComparison.Ordinal) ? "NoSuchKey" : "NoSuchBucket"));
        Assert.Null(await store.Client.FindAsync("b", "k", default));
        Assert.Equal(RemoteStoreFault.Unusable, (await FaultAsync(store.Client.FindAsync("gone", "k", default))).Fault);
    }

    [Theory]
    [InlineData(200, "ETag: other", RemoteStoreFault.Gone)]
    [InlineData(200, Tag, RemoteStoreFault.Unreadable)]
    [InlineData(206, Tag + "\r\nContent-Range: bytes 0-1/5", RemoteStoreFault.Unreadable)]
    [InlineData(206, Tag + "\r\nContent-Range: bytes 2-3/6", RemoteStoreFault.Unreadable)]
    public async Task Other_bytes_than_the_range_should_be_refused(int status, string headers, RemoteStoreFault wanted)
    {
        using var store = new ScriptedStore(_ => Answer(status, "hello", headers));
        Assert.Equal(wanted, (await FaultAsync(store.Client.ReadAsync(Version, 2, 2, default))).Fault);
    }

    [Theory]
    [InlineData("llo")]
    [InlineData("")]
    public async Task Interrupted_body_should_resume_or_fail(string rest)
    {
        using var store = new ScriptedStore(head => head.Contains("bytes=2-4", StringComparison.Ordinal)
            ? Answer(206, rest, Tag, "Content-Range: bytes 2-4/5", "Content-Length: 3")
            : Answer(206, "he", Tag, "Content-Range: bytes 0-4/5", "Content-Length: 5"));
        Task<string> reading = TextAsync(await store.Client.ReadAsync(Version, 0, 5, default));
        if (rest.Length > 0)
            Assert.Equal("hello", await reading);
        else
            Assert.Contains("stopped sending after 2 of 5 bytes", (await FaultAsync(reading)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Transient_error_should_be_retried_and_silence_should_time_out()
    {
        int tries = 0;
        using var flaky = new ScriptedStore(_ => ++tries < 3 ? Error(503, "SlowDown") : Answer(200, Page("a")));
        Assert.Single((await flaky.Client.ListAsync("b", "", "", null, 9, default)).Versions);
        using var silent = new ScriptedStore(_ => null, timeout: TimeSpan.FromMilliseconds(50));
        Assert.Contains(
            "too slow", (await FaultAsync(silent.Client.FindAsync("b", "k", default))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Refused_address_should_get_no_connection()
    {
        // The rule is asked about addresses without a connection. Loopback stands in for them in the connect.
        Assert.All(["169.254.0.1", "fe80::1", "::ffff:169.254.0.1"], text =>
            Assert.True(AddressFilter.IsLinkLocal(IPAddress.Parse(text))));
        using var store = new ScriptedStore(_ => Answer(200), IPAddress.IsLoopback);
        Assert.Contains(
            "link-local", (await FaultAsync(store.Client.FindAsync("b", "k", default))).Message, StringComparison.Ordinal);
        Assert.Empty(store.Requests);
    }

    [Theory]
    [InlineData("")]
    [InlineData("<Status>Enabled</Status>")]
    public async Task Objects_should_stand_for_versions_only_in_a_bucket_without_history(string status)
    {
        using var store = new ScriptedStore(head => Asks(head, "versions") ? Error(501, "NotImplemented")
            : Asks(head, "versioning") ? Answer(200, $"<VersioningConfiguration>{status}</VersioningConfiguration>")
            : Answer(200, Page("a").Replace("ListVersionsResult", "ListBucketResult").Replace("Version>", "Contents>")));
        Task<RemotePage> listing = store.Client.ListAsync("b", "", "", null, 9, default);
        if (status.Length == 0)
            Assert.Equal("null", (await listing).Versions.Single().Id);
        else
            Assert.Equal(RemoteStoreFault.Unusable, (await FaultAsync(listing)).Fault);
    }

    [Theory]
    [InlineData("a/", "a", "a/.b a/c a/d")]
    [InlineData("a/", "b", "")]
    [InlineData("a/.", "", "a/.b")]
    [InlineData("a//", "", "")]
    [InlineData("", "a/c/../x", "a/d b")]
    public async Task Prefixes_and_markers_that_minio_refuses_should_still_list(string prefix, string after, string wanted)
    {
        using var store = new ScriptedStore(head =>
        {
            var query = System.Web.HttpUtility.ParseQueryString(head.Split(' ', '?')[2]);
            (string start, string marker) = (query["prefix"] ?? "", query["key-marker"] ?? "");
            return $"{start} {marker}".Split('/', ' ').Any(name => name is "." or "..")
                || start.Contains("//", StringComparison.Ordinal)
                ? Error(400, "XMinioInvalidResourceName")
                : marker.Length > 0 && !marker.StartsWith(start, StringComparison.Ordinal) ? Error(501, "NotImplemented")
                : Answer(200, Page([.. ((string[])["a/.b", "a/c", "a/d", "b"])
                    .Where(key => key.StartsWith(start, StringComparison.Ordinal) && string.CompareOrdinal(key, marker) > 0)]));
        });
        RemotePage page = await store.Client.ListAsync("b", prefix, after, null, 9, default);
        Assert.Equal(wanted, string.Join(' ', page.Versions.Select(version => version.Key)));
    }

    [Theory]
    [InlineData(3, "3 2")]
    [InlineData(4, "")]
    public async Task Parts_that_the_attributes_do_not_list_should_be_requested_one_by_one(int first, string wanted)
    {
        using var store = new ScriptedStore(head => Asks(head, "attributes")
            ? Answer(200, "<GetObjectAttributesResponse><ObjectParts/></GetObjectAttributesResponse>")
            : Answer(206, "", "ETag: e-2", $"Content-Length: {(head.Contains("partNumber=1") ? first : 2)}"));
        RemoteVersion version = Version with { Listed = new ListedVersion(Version.Listed) { Etag = "e-2" } };
        Assert.Equal(wanted, string.Join(' ', (await store.Client.PartsAsync(version, default)).Select(part => part.Size)));
    }

    [Fact]
    public async Task Sse_c_key_should_not_be_sent_over_plain_http()
    {
        using var store = new ScriptedStore(Usual(_ => Answer(200, "hello", Tag)));
        using var key = new ClientKey(new byte[32], new InnerSeal(), Shards.Crypto.InnerKey.Generate());
        await FaultAsync(store.Client.OpenAsync(Version with { Key = key }, withBytes: true, default));
        Assert.Empty(store.Requests);
    }

    [Fact]
    public async Task Only_a_minio_should_be_known_as_one()
    {
        using var aws = new ScriptedStore(_ => Answer(404, "", "Server: AmazonS3"));
        using var proxied = new ScriptedStore(_ => Answer(404, "", "Server: nginx", "X-Minio-Error-Code: NoSuchKey"));
        Assert.False(await new SourceSettings(aws.Client.Connection).IsMinioAsync("b", default));
        Assert.True(await new SourceSettings(proxied.Client.Connection).IsMinioAsync("b", default));
    }

    internal static bool Asks(string head, string name)
        => head.Split('\n')[0].Split('?', '&').Skip(1).Any(one => one.Split('=')[0] == name);

    internal static Func<string, string?> Usual(Func<string, string?> rest)
        => head => Asks(head, "versions") ? Answer(200, Page()) : Asks(head, "tagging") ? Answer(200, NoTags) : rest(head);

    internal static string Page(params string[] keys) => "<ListVersionsResult><IsTruncated>false</IsTruncated>" + string.Concat(
        keys.Select(key => $"<Version><Key>{key}</Key><LastModified>2026-01-01T00:00:00Z</LastModified><Size>1</Size>"
            + "<ETag>e</ETag></Version>"))
        + "</ListVersionsResult>";

    internal static Task<RemoteStoreException> FaultAsync(Task call) => Assert.ThrowsAsync<RemoteStoreException>(() => call);

    internal static async Task<string> TextAsync(Stream body)
    {
        using var reader = new StreamReader(body);
        return await reader.ReadToEndAsync();
    }
}
