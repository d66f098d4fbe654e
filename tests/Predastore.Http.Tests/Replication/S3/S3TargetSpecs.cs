using System.Text;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Actors.Replication.S3;
using Predastore.Http.Tests.Door;

namespace Predastore.Http.Tests.Replication.S3;

/// <summary>A stream to a model of a third-party S3 target.</summary>
public sealed partial class S3TargetSpecs : IDisposable
{
    private static readonly VersionRow Marked = new() { Attributes = new Attributes { ContentType = "refused" } };

    private readonly ModelStore _store = new();
    private readonly S3TargetSource _source;
    private readonly ModelS3TargetStore _other;

    public S3TargetSpecs()
    {
        _source = new S3TargetSource(_store);
        _source.Connect(_other = new ModelS3TargetStore(_source.Time));
    }

    [Fact]
    public async Task Interrupted_upload_should_resume_with_its_next_part()
    {
        await StartAsync();
        await _source.PutAsync("k", ["one", "two", "three"]);
        _other.Step = step => step == "before part" && _other.Calls.Count(call => call == "part") == 2
            ? throw new ReplicationException(ReplicationFaultKind.Unreachable, "It is away.")
            : Task.CompletedTask;
        await Assert.ThrowsAsync<ReplicationException>(() => _source.PassAsync());
        _other.Step = _ => Task.CompletedTask;
        await _source.DrainAsync();

        Assert.Equal((1, 3), (_other.Calls.Count(call => call == "begin"), _other.Calls.Count(call => call == "part")));
        Assert.Equal((await _source.VersionsAsync("k"))[0].Etag, Assert.Single(_other.Versions).Row.Etag);
        Assert.InRange(_source.Paced, 11, 16);
    }

    [Fact]
    public async Task Failing_older_version_should_hold_newer_ones_for_a_while_and_then_be_named()
    {
        await StartAsync();
        await _source.PutAsync("k", ["old"], Marked);
        await _source.PutAsync("k", ["new"]);
        _other.Admit = RefuseMarked;
        await _source.PassAsync();
        Assert.Empty(_other.Versions);
        Assert.StartsWith(
            "It waits for the older version", (await _source.FailedAsync())[1].Error.Text, StringComparison.Ordinal);

        for (int pass = 0; pass < 3; pass++)
            await _source.PassAsync();
        Assert.Equal("new", Texts());
        _other.Admit = _ => { };
        await _source.DrainAsync();
        Assert.Equal("new old new", Texts());

        await _source.PutAsync("k", ["newest"]);
        await _source.DeleteAsync("k", VersionId.Format((await _source.VersionsAsync("k"))[1]));
        await _source.DrainAsync();
        Assert.Equal("old newest", Texts());
    }

    [Fact]
    public async Task Marker_should_not_take_the_replica_of_one_that_is_deleted_meanwhile()
    {
        await StartAsync();
        await _source.PutAsync("k", ["1"]);
        await _source.DeleteAsync("k");
        await _source.DrainAsync();
        string first = VersionId.Format((await _source.VersionsAsync("k"))[1]);
        await _source.DeleteAsync("k");
        await _source.PutAsync("k", ["2"]);
        _other.Step = step => step == "after head" ? _source.DeleteAsync("k", first) : Task.CompletedTask;
        await _source.PassAsync();
        _other.Step = _ => Task.CompletedTask;
        await _source.DrainAsync();

        Assert.Equal("1 - 2", Texts());
    }

    [Fact]
    public async Task Version_that_is_enqueued_during_a_delivery_should_go_before_newer_ones()
    {
        await _source.CreateAsync();
        string old = await _source.PutAsync("k", ["1"]);
        await _source.PutAsync("k", ["2"]);
        await _source.LinkAsync(deletes: true);
        var tagging = new UpdateVersion { SetTags = true, Tags = { new Pair { Name = "n" } } };
        _other.Step = step => step == "after head" ? _source.UpdateAsync("k", old, tagging) : Task.CompletedTask;
        await _source.PassAsync(rows: 1);
        _other.Step = _ => Task.CompletedTask;
        await _source.DrainAsync();

        Assert.Equal("1 2", Texts());
    }

    [Fact]
    public async Task Interrupted_upload_should_end_when_a_marker_replaces_its_version_in_a_target_without_versioning()
    {
        _other.State = _other.State with { HasVersions = false };
        await StartAsync();
        await _source.VersioningAsync(Versioning.Suspended);
        await _source.PutAsync("k", ["one", "two"]);
        await KillAsync("after part");
        await _source.DeleteAsync("k");
        await _source.DrainAsync();

        Assert.Empty(_other.Uploads);
    }

    [Theory]
    [InlineData("1 - 2 -")]
    [InlineData("- 1 - -")]
    public async Task New_stream_should_find_the_replicas_of_an_earlier_one(string history)
    {
        await StartAsync();
        foreach (string text in history.Split(' '))
            await (text == "-" ? _source.DeleteAsync("k") : _source.PutAsync("k", [text]));
        await _source.DrainAsync();
        await _source.LinkAsync(deletes: true);
        await _source.DrainAsync(rows: 1);

        Assert.Equal(history, Texts());
        Assert.Empty(await _source.CompareAsync(isDeep: true));
    }

    [Fact]
    public async Task Lock_at_the_target_should_keep_a_deleted_version()
    {
        await StartAsync(hasLocks: true);
        var retention = new Retention { Mode = LockMode.LockGovernance, UntilMs = _source.NowMs + 60_000 };
        string[] ids = [await PutAsync("ours"), await PutAsync("longer"), await PutAsync("held")];
        await _source.DrainAsync();
        _other.Versions[1].Row.Retention = new Retention(retention) { UntilMs = retention.UntilMs * 2 };
        _other.Versions[2].Row.LegalHold = true;
        foreach (string id in ids)
            await _source.DeleteAsync("k", id);
        await _source.DrainAsync();

        Assert.Equal(("longer held", 2), (Texts(), (await _source.ViewAsync()).Stream.Kept));

        Task<string> PutAsync(string text) => _source.PutAsync("k", [text], new VersionRow { Retention = retention });
    }

    [Theory]
    [InlineData(true, 5000)]
    [InlineData(false, 60_000)]
    public async Task Shorter_retention_should_go_only_where_deletions_go(bool deletes, long leftMs)
    {
        await StartAsync(deletes, hasLocks: true);
        string id = await _source.PutAsync("k", ["1"], new VersionRow { Retention = Until(1000) });
        await _source.DrainAsync();
        Assert.Null(_other.Versions[0].Row.Retention);
        foreach (long ms in (long[])[60_000, 5000])
        {
            await _source.UpdateAsync("k", id, new UpdateVersion { SetRetention = Until(ms) });
            await _source.DrainAsync();
        }

        Assert.Equal(Until(leftMs), _other.Versions[0].Row.Retention);

        Retention Until(long ms) => new() { Mode = LockMode.LockGovernance, UntilMs = _source.NowMs + ms };
    }

    [Fact]
    public async Task Object_should_go_without_a_class_or_checksum_that_the_target_refuses()
    {
        await StartAsync();
        int tries = 0;
        _other.Admit = row => _ = (++tries, row) switch
        {
            (_, { Attributes.StorageClass.Length: > 0 }) => throw Refusal(Rejection.StorageClass),
            (_, { Checksum: not null }) => throw Refusal(Rejection.Header),
            _ => 0,
        };
        var sum = new Checksum { Algorithm = ChecksumAlgorithm.ChecksumCrc32, Value = ByteString.CopyFrom(1, 2, 3, 4) };
        var odd = new VersionRow
        {
            Checksum = sum,
            Etag = new string('0', 32),
            Attributes = new Attributes { StorageClass = "GLACIER" },
        };
        await _source.PutAsync("k", ["1"], odd);
        await _source.PutAsync("k", ["2"], new VersionRow { Checksum = sum });
        await _source.PassAsync();

        Assert.Equal(("1 2", 6), (Texts(), tries));
        Assert.Equal(["k: checksum header:x-amz-storage-class", "k: checksum"], await _source.DroppedAsync());

        static S3TargetRefusalException Refusal(Rejection rejection)
            => new(ReplicationFaultKind.Unsupported, "No.") { Rejection = rejection };
    }

    [Fact]
    public async Task Version_that_has_come_back_should_not_be_resent()
    {
        await StartAsync();
        await _source.PutAsync("k", ["1"]);
        await _source.DrainAsync();
        Attributes label = _other.Versions[0].Row.Attributes.Clone();
        await _source.PutAsync("k", ["restored by hand"], new VersionRow { Attributes = label.Clone() });
        label.UserMetadata.Single(pair => pair.Name == "predastore-path").Value += ".0123456789ab";
        await _source.PutAsync("k", ["echo"], new VersionRow { Attributes = label });
        await _source.PassAsync();

        Assert.Equal(("1 restored by hand", ReplicationFaultKind.TwoWay), (Texts(), Assert.Single(
            await _source.FailedAsync()).Error.Fault));
    }

    [Theory]
    [InlineData(false, true, "has no versioning")]
    [InlineData(true, false, "has no Object Lock")]
    public async Task Test_should_refuse_a_bucket_that_cannot_hold_the_versions(bool hasVersions, bool hasLocks, string words)
    {
        await StartAsync(deletes: false, hasLocks: true);
        _other.State = _other.State with { HasVersions = hasVersions, HasLocks = hasLocks };
        ReplicationException error = await Assert.ThrowsAsync<ReplicationException>(
            async () => await _source.Target.TestAsync(await _source.ViewAsync(), default));
        Assert.Contains(words, error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, "Missing gone,Extra other,Extra stranger,Behind tagged,Damaged wrong")]
    [InlineData(false, "Missing gone,Changed other,Extra stranger,Behind tagged,Damaged wrong")]
    public async Task Comparison_should_name_each_difference_and_repair_what_it_can(bool hasVersions, string wanted)
    {
        _other.State = _other.State with { HasVersions = hasVersions };
        await StartAsync();
        foreach (string key in (string[])["fine", "gone", "other", "tagged", "wrong"])
            await _source.PutAsync(key, [key]);
        await _source.DrainAsync();
        _other.Versions.Remove(_other.Of("gone")[0]);
        _other.Add("other", new VersionRow(), [1], "1");
        _other.Add("stranger", new VersionRow(), [1], "1");
        _other.Of("tagged")[0].Row.Tags.Add(new Pair { Name = "added" });
        _other.Of("wrong")[0].Bytes[0]++;

        Assert.Equal(wanted, Names(await _source.CompareAsync(isDeep: true)));
        await _source.DrainAsync();
        Assert.Equal(string.Join(',', wanted.Split(',')[1..3]), Names(await _source.CompareAsync(isDeep: false)));
        Assert.Empty(_other.Of("tagged")[0].Row.Tags);

        static string Names(List<Finding> all)
            => string.Join(',', all.Select(one => $"{one.Kind} {one.Key}"["Finding".Length..]));
    }

    [Fact]
    public async Task Comparison_should_end_a_range_early_among_many_extra_objects()
    {
        await StartAsync();
        await _source.PutAsync("z", ["1"]);
        await _source.DrainAsync();
        _other.Versions.Clear();
        for (int key = 0; key < 300; key++)
            _other.Add($"{key}", new VersionRow(), [], "");

        Assert.InRange(
            (await _source.Target.CompareAsync(
                await _source.ViewAsync(), new(ByteString.Empty, ByteString.Empty, [], false), default)).Findings.Count, 1, 256);
        Assert.Equal(301, (await _source.CompareAsync(isDeep: false)).DistinctBy(one => one.Key).Count());
    }

    public void Dispose()
    {
        _source.Dispose();
        _other.Dispose();
        _store.Dispose();
    }

    private static void RefuseMarked(VersionRow row)
    {
        if (row.Attributes.ContentType == Marked.Attributes.ContentType)
            throw new S3TargetRefusalException(ReplicationFaultKind.Quota, "Full.");
    }

    private string Texts()
        => string.Join(' ', _other.Of("k").Select(one => one.Row.DeleteMarker ? "-" : Encoding.UTF8.GetString(one.Bytes)));

    // After that, newer versions of the key go ahead.
    private async Task RefuseThreeTimesAsync()
    {
        _other.Admit = _ => throw new S3TargetRefusalException(ReplicationFaultKind.Quota, "Full.");
        for (int pass = 0; pass < 3; pass++)
            await _source.PassAsync();
    }

    private async Task StartAsync(bool deletes = true, bool hasLocks = false)
    {
        await _source.CreateAsync(hasLocks: hasLocks);
        await _source.LinkAsync(deletes);
    }
}
