using Predastore.Actors.Metadata;
using Predastore.Actors.Migration;
using Predastore.Actors.Remotes;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Migration;
using Predastore.Http.Admin.Remotes;
using Predastore.Http.Remotes;
using Predastore.Http.Replication;
using Predastore.Http.Tests.Admin;
using Predastore.Http.Tests.Remotes;
using Predastore.Http.Tests.Wire;
using static Predastore.Http.Tests.Remotes.RemoteStoreSpecs;
using static Predastore.Http.Tests.Remotes.ScriptedStore;

namespace Predastore.Http.Tests.Migration;

/// <summary>Sources that respond differently from AWS and MinIO.</summary>
public sealed class OtherSourceSpecs
{
    private const string Unpacked = "the text, unpacked", Token = "<NextContinuationToken>t</NextContinuationToken>";
    private static readonly RemoteVersion Version =
        new("b", new ListedVersion { Key = "k", Id = "v", Etag = "e", Size = 5 }, false);

    /// <summary>Tested only against a mock of R2 and Google Cloud Storage.</summary>
    [Fact]
    public async Task Compressed_object_should_arrive_with_its_stored_bytes_and_encoding()
    {
        using var store = new ScriptedStore(Usual(head =>
            !head.Contains("Accept-Encoding: gzip, br", StringComparison.Ordinal) ? WithoutLength(Unpacked, "W/\"e\"")
            : head.Contains(";accept-encoding", StringComparison.Ordinal) || head.Contains("=accept-", StringComparison.Ordinal)
                ? Error(403, "SignatureDoesNotMatch")
            : head.Contains("bytes=1-2", StringComparison.Ordinal) ? Answer(206, "ZI", "ETag: e", "Content-Range: bytes 1-2/5")
            : Answer(200, "GZIP!", "ETag: e", "Content-Encoding: gzip")));

        Assert.Equal("GZIP!", await TextAsync((await store.Client.OpenAsync(Version, withBytes: true, default)).Body!));
        Assert.Equal("ZI", await TextAsync(await store.Client.ReadAsync(Version, 1, 2, default)));
        Assert.Equal("gzip",
            (await store.Client.OpenAsync(Version, withBytes: false, default)).Headers.Attributes.ContentEncoding);
        Assert.Equal(5ul, (await store.Client.FindAsync("b", "k", default))!.Size);
    }

    /// <summary>Tested only against a mock of a proxy that always decompresses.</summary>
    [Theory]
    [InlineData(Unpacked, "e", 5)]
    [InlineData(Unpacked, "e", 2)]
    [InlineData("abc", "e", 5)]
    [InlineData("12345", "W/e", 5)]
    public async Task Body_that_does_not_end_at_the_listed_size_should_never_be_read_whole(string body, string etag, int length)
    {
        using var store = new ScriptedStore(Usual(_ => WithoutLength(body, etag)));
        Assert.Equal(RemoteStoreFault.Unreadable, (await FaultAsync(ReadAsync())).Fault);

        async Task ReadAsync()
        {
            await using Stream bytes = await store.Client.ReadAsync(Version, 0, length, default);
            await bytes.ReadExactlyAsync(new byte[length]);
        }
    }

    [Fact]
    public async Task Plain_object_should_not_be_taken_from_a_proxy_that_compresses()
    {
        using var store = new ScriptedStore(
            Usual(head => WithoutLength(head.Contains("Accept-Encoding", StringComparison.Ordinal) ? "GZIP!" : "hello", "e")));
        Assert.Equal("hello", await TextAsync((await store.Client.OpenAsync(Version, withBytes: true, default)).Body!));
    }

    [Theory]
    [InlineData(0, "d41d8cd98f00b204e9800998ecf8427e")]
    [InlineData(1, "told")]
    public async Task Object_that_is_listed_without_an_etag_should_get_one_and_be_readable(int size, string etag)
    {
        string page = Page("k").Replace("<ETag>e<", "<ETag>\"\"<").Replace("<Size>1", $"<Size>{size}");
        Func<string, string?> objects = Usual(_ => Answer(200, "", "ETag: told", $"Content-Length: {size}"));
        using var store = new ScriptedStore(head => Asks(head, "versions") ? Answer(200, page) : objects(head));

        ListedVersion listed = (await store.Client.ListAsync("b", "", "", null, 9, default)).Versions.Single();
        RemoteObject found = await store.Client.OpenAsync(new RemoteVersion("b", listed, false), withBytes: false, default);
        Assert.Equal((etag, (ulong)size), (listed.Etag, found.Headers.Size));
    }

    /// <summary>Tested only against a mock of AWS.</summary>
    [Theory]
    [InlineData("GLACIER", "")]
    [InlineData("DEEP_ARCHIVE", "")]
    [InlineData("GLACIER_IR", "GLACIER_IR")]
    public async Task Restored_object_should_leave_its_archive_class_and_say_so(string there, string here)
    {
        using var store = new ScriptedStore(Usual(_ => Answer(200, "hello", "ETag: e", $"x-amz-storage-class: {there}")));
        RemoteObject found = await store.Client.OpenAsync(Version, withBytes: false, default);
        Assert.Equal((here, here != there),
            (found.Headers.Attributes.StorageClass, found.Loss.Contains(there, StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Source_without_versions_should_be_listed_again_by_the_other_operation()
    {
        using var store = new ScriptedStore(head => Asks(head, "versions") || Asks(head, "versioning")
            ? Error(501, "NotImplemented")
            : Answer(200, Objects(Asks(head, "marker") ? Page("b") : Page("a").Replace("false", "true"))
                .Replace("</IsTruncated>", Asks(head, "list-type") ? $"</IsTruncated>{Token}" : "</IsTruncated>")));
        var source = store.Client;
        VerificationPage first = await source.ListForVerificationAsync("b", history: false, "", default);
        VerificationPage last = await source.ListForVerificationAsync("b", history: false, first.Next, default);
        Assert.Equal(("a", "b", ""), (first.Versions.Single().Key, last.Versions.Single().Key, last.Next));
        Assert.Equal("GET /b?encoding-type=url&marker=a&max-keys=701", store.Requests.Last());
    }

    /// <summary>
    /// Tested only against a mock of Google Cloud Storage. The root of the versioning document is that of moto.
    /// </summary>
    [Fact]
    public async Task Start_should_offer_current_objects_and_a_failing_listing_should_stop_the_cutover()
    {
        string page = Objects(Page("k"));
        using var store = new ScriptedStore(head =>
            Asks(head, "versioning")
                ? Answer(200, "<GetBucketVersioningResponse><Status>Enabled</Status></GetBucketVersioningResponse>")
            : Asks(head, "max-keys") ? Answer(200, page)
            : Error(501, "NotImplemented"));
        await using WireDoor gateway = await WireDoor.StartAsync();
        AdminAction[] actions =
            [.. new RemoteAdmin(gateway.Gate, new ReplicationPeers(gateway.Gate.Masters, gateway.Gate.Time).TestKeyAsync)
                .Actions(), .. MigrationAdmins.Of(gateway.Gate, WireDoor.Main.Account.Id)];
        await actions.AskAsync(
            RemoteActions.Set, new RemoteChange("old", store.Address, "key", "secret") { PlainHttp = true, SkipTest = true });
        var start = new MigrationStart("old", ["photos"]) { NoUsers = true };

        Assert.Matches("--current-only", (await actions.AskAsync(MigrationActions.Start, start)).Refused.Single().Reason);
        Assert.Equal(["photos"], (await actions.AskAsync(MigrationActions.Start, start with { CurrentOnly = true })).Started);
        Assert.Equal("Enabled", (await gateway.AsMain().GetBucketVersioningAsync("photos")).VersioningConfig.Status);
        Assert.False((await actions.AskAsync(MigrationActions.Slashes, new SlashChange("photos"))).Drop);

        page = page.Replace("<Size>1", "<Size>x");
        AdminException refusal =
            await Assert.ThrowsAsync<AdminException>(() => actions.AskAsync(MigrationActions.Cut, new MigrationCutover("old")));
        Assert.Matches("has no size.* No bucket was cut over", refusal.Message);
    }

    private static string Objects(string page)
        => page.Replace("ListVersionsResult", "ListBucketResult").Replace("Version>", "Contents>");

    private static string WithoutLength(string body, string etag)
        => $"HTTP/1.1 200 X\r\nConnection: close\r\nETag: {etag}\r\n\r\n{body}";
}
