using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Actors.Replication.S3;

namespace Predastore.Http.Tests.Replication.S3;

/// <content>Targets that reject attributes, or do not encrypt.</content>
public sealed partial class S3TargetSpecs
{
    private static readonly VersionRow Encrypted = new() { Attributes = new Attributes { SseS3 = true } };

    [Theory]
    [InlineData("100", "m0 predastore-stamp predastore-time predastore-path predastore-id", null)]
    [InlineData("1880", "m0 predastore-stamp predastore-time predastore-path", null)]
    [InlineData("1950", "m0 predastore-id", null)]
    [InlineData("1900 5 70 20", "m0 m1 m3 predastore-id", "k: metadata:m2")]
    [InlineData("2040", "predastore-id", "k: metadata:m0")]
    public async Task Label_should_shrink_before_metadata_is_dropped(string sizes, string names, string? dropped)
    {
        await StartAsync();
        Reject(
            Rejection.MetadataSize,
            row => row.Attributes.UserMetadata.Sum(one => 11 + one.Name.Length + one.Value.Length) > 2048);
        var attributes = new Attributes
        {
            UserMetadata = { sizes.Split(' ').Select((size, at) => new Pair { Name = $"m{at}", Value = Text(size) }) },
        };
        string id = await _source.PutAsync("k", ["1"], new VersionRow { Attributes = attributes });
        await _source.DrainAsync();

        Assert.Equal(names, string.Join(' ', _other.Versions[0].Row.Attributes.UserMetadata.Select(entry => entry.Name)));
        Assert.Equal(dropped, (await _source.DroppedAsync()).SingleOrDefault());
        Assert.Empty(await _source.CompareAsync(isDeep: true));
        await _source.DeleteAsync("k", id);
        await _source.DrainAsync();
        Assert.Equal(("", 0), (Texts(), (await _source.DroppedAsync()).Count));

        static string Text(string size) => new('v', int.Parse(size, System.Globalization.CultureInfo.InvariantCulture));
    }

    [Fact]
    public async Task Only_rejected_tags_should_be_dropped_until_the_target_takes_them()
    {
        await StartAsync();
        Reject(Rejection.Tag, row => row.Tags.Any(tag => tag.Name.StartsWith('x')));
        string id = await _source.PutAsync("k", ["1"], new VersionRow { Tags = { Tags("a x1 b c x2") } });
        await _source.DrainAsync();
        await RequireTagsAsync("a b c", "k: tag:x1 tag:x2");

        await _source.UpdateAsync("k", id, new UpdateVersion { SetTags = true, Tags = { Tags("a x3 d") } });
        await _source.DrainAsync();
        await RequireTagsAsync("a d", "k: tag:x3");

        _other.Admit = _ => { };
        await _source.ResendAsync();
        await _source.DrainAsync();
        await RequireTagsAsync("a x3 d", null);
    }

    [Fact]
    public async Task Target_without_tags_should_be_named_in_the_status()
    {
        _other.State = _other.State with { HasTags = false };
        await StartAsync();
        await _source.PutAsync("k", ["1"], new VersionRow { Tags = { Tags("a") } });
        await _source.DrainAsync();

        await RequireTagsAsync("", "k: tag:a");
    }

    [Fact]
    public async Task Unexplained_refusal_should_drop_only_its_cause()
    {
        await StartAsync();
        Reject(Rejection.Header, row => row.Attributes.WebsiteRedirect.Length > 0);
        var sum = new Checksum { Algorithm = ChecksumAlgorithm.ChecksumCrc32, Value = ByteString.CopyFrom(1, 2, 3, 4) };
        var attributes = new Attributes { ContentType = "a/b", WebsiteRedirect = "/x", UserMetadata = { Tags("m") } };
        await _source.PutAsync("k", ["1"], new VersionRow { Attributes = attributes, Checksum = sum, Tags = { Tags("a") } });
        await _source.DrainAsync();

        await RequireTagsAsync("a", "k: header:x-amz-website-redirect-location");
        Assert.Equal((sum, "a/b"), (_other.Versions[0].Row.Checksum, _other.Versions[0].Row.Attributes.ContentType));
    }

    [Fact]
    public async Task Rejected_lock_should_fail_the_version()
    {
        await StartAsync(hasLocks: true);
        Reject(Rejection.Header, row => row.LegalHold);
        await _source.PutAsync("k", ["1"], new VersionRow { LegalHold = true, Tags = { Tags("a") } });
        await _source.PassAsync();

        Assert.Equal(("k", ""), (Assert.Single(await _source.FailedAsync()).Key, Texts()));
    }

    [Fact]
    public async Task Dropped_attributes_should_be_recorded_although_the_sender_dies_after_the_write()
    {
        await StartAsync();
        Reject(Rejection.Header, row => row.Tags.Concat(row.Attributes.UserMetadata).Any(pair => pair.Name == "x"));
        await _source.PutAsync(
            "k", ["1"], new VersionRow { Tags = { Tags("a x") }, Attributes = new() { UserMetadata = { Tags("m x") } } });
        await KillAsync("after put");
        await _source.DrainAsync();

        await RequireTagsAsync("a", "k: tag:x metadata:x");
    }

    [Fact]
    public async Task Nothing_should_be_dropped_before_the_cluster_can_record_it()
    {
        await StartAsync();
        Reject(Rejection.Tag, row => row.Tags.Count > 0);
        await _source.PutAsync("k", ["1"], new VersionRow { Tags = { Tags("x") } });
        _store.FeatureLevel = Feature.DegradedReplicas - 1;
        await _source.PassAsync();

        Assert.Equal(("k", ""), (Assert.Single(await _source.FailedAsync()).Key, Texts()));
    }

    /// <summary>Tested only against a mock of R2.</summary>
    [Fact]
    public async Task Unequal_parts_should_go_as_equal_ones_also_after_a_restart()
    {
        _other.WantsEqualParts = true;
        await StartAsync();
        await _source.PutAsync("k", ["ab", "cdef", "ghij", "k"]);
        _other.Step = step => step == "after part" && _other.Calls.Count(call => call == "part") == 6
            ? throw new ReplicationException(ReplicationFaultKind.Unreachable, "It is away.")
            : Task.CompletedTask;
        await Assert.ThrowsAsync<ReplicationException>(() => _source.PassAsync());
        _other.Step = _ => Task.CompletedTask;
        _source.Connect(_other);
        await _source.DrainAsync();

        Assert.Equal(("abcdefghijk", 7, 0), (Texts(), _other.Calls.Count(call => call == "part"), _other.Uploads.Count));
        Assert.Equal(["k: part-sizes"], await _source.DroppedAsync());
        Assert.Empty(await _source.CompareAsync(isDeep: true));
    }

    [Theory]
    [InlineData("refuses")]
    [InlineData("ignores")]
    [InlineData("only promises")]
    public async Task Sse_s3_object_should_fail_and_leave_no_plain_bytes_where_it_is_not_encrypted(string target)
    {
        await StartAsync();
        _other.Encrypts = (_, isTrial) => isTrial && target == "only promises";
        Reject(Rejection.Header, row => row.Attributes.SseS3 && target == "refuses");
        await _source.PutAsync("k", ["secret"], Encrypted);
        await _source.PutAsync("k", ["ordinary"]);
        await _source.PassAsync();

        Assert.Contains("must be encrypted", Assert.Single(await _source.FailedAsync()).Error.Text, StringComparison.Ordinal);
        Assert.Equal("ordinary", Texts());
    }

    [Fact]
    public async Task Plain_replica_of_an_sse_s3_object_should_not_be_adopted_after_a_kill()
    {
        await StartAsync();
        _other.Encrypts = (_, isTrial) => isTrial;
        await _source.PutAsync("k", ["secret"], Encrypted);
        await KillAsync("after put");
        await _source.PassAsync();

        Assert.Contains("without encryption", Assert.Single(await _source.FailedAsync()).Error.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Sse_s3_header_should_not_override_the_default_encryption_of_the_target()
    {
        await StartAsync();
        _other.Encrypts = (_, _) => true;
        Reject(Rejection.None, row => row.Attributes.SseS3);
        await _source.PutAsync("k", ["secret"], Encrypted);
        await _source.DrainAsync();

        Assert.Equal("secret", Texts());
    }

    private static IEnumerable<Pair> Tags(string names) => names.Split(' ').Select(name => new Pair { Name = name, Value = "v" });

    private void Reject(Rejection rejection, Func<VersionRow, bool> rejects) => _other.Admit = row =>
    {
        if (rejects(row))
            throw new S3TargetRefusalException(ReplicationFaultKind.Unsupported, "No.") { Rejection = rejection };
    };

    private async Task RequireTagsAsync(string there, string? dropped)
    {
        Assert.Equal(there, string.Join(' ', Assert.Single(_other.Versions).Row.Tags.Select(tag => tag.Name)));
        Assert.Equal(dropped, (await _source.DroppedAsync()).SingleOrDefault());
        Assert.Empty(await _source.CompareAsync(isDeep: true));
    }
}
