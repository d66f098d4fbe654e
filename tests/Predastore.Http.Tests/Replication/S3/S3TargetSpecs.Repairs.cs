using Predastore.Actors.Metadata;

namespace Predastore.Http.Tests.Replication.S3;

/// <content>What a comparison skips, and what it repairs.</content>
public sealed partial class S3TargetSpecs
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Repair_should_write_changed_damaged_and_unencrypted_replicas_again(bool hasVersions)
    {
        _other.State = _other.State with { HasVersions = hasVersions };
        await StartAsync();
        string[] keys = ["damaged", "fine", "plain", "replaced", "resized"];
        foreach (string key in keys)
            await _source.PutAsync(key, [key], Encrypted);
        await _source.DrainAsync();
        _other.Of("damaged")[0].Bytes[0]++;
        _other.Of("plain")[0].Row.Attributes.SseS3 = false;
        _other.Add("replaced", _other.Of("replaced")[0].Row, [1], "other");
        _other.Of("resized")[0].Row.Size++;

        Assert.Equal(keys.Except(["fine"]), (await _source.CompareAsync(isDeep: true)).Select(one => one.Key).Distinct());
        Assert.Equal(0, (await _source.ViewAsync()).Stream.Backlog);
        await _source.CompareAsync(isDeep: true, repairs: true);
        await _source.DrainAsync();

        Assert.Equal(keys, keys.Select(key => System.Text.Encoding.UTF8.GetString(_other.Of(key)[^1].Bytes)));
        Assert.Equal(9, _other.Calls.Count(call => call == "put"));
        Assert.Empty(await _source.CompareAsync(isDeep: true));
    }

    [Fact]
    public async Task Repair_of_an_older_version_should_leave_the_current_one_on_top()
    {
        await StartAsync();
        string old = await _source.PutAsync("k", ["1"]);
        await _source.PutAsync("k", ["2"]);
        await _source.DrainAsync();
        _other.Versions[0].Bytes[0] = (byte)'x';
        await _source.CompareAsync(isDeep: true, repairs: true);
        await _source.DrainAsync();

        Assert.Equal("x 2 1 2", Texts());
        Assert.Empty(await _source.CompareAsync(isDeep: true));
        await _source.DeleteAsync("k", old);
        await _source.DrainAsync();
        Assert.Equal("2 2", Texts());
    }

    [Fact]
    public async Task Comparison_should_count_the_versions_that_a_target_without_versioning_cannot_hold()
    {
        _other.State = _other.State with { HasVersions = false };
        await StartAsync();
        for (int version = 0; version < 5; version++)
            await _source.PutAsync("k", [$"{version}"]);
        await _source.DrainAsync();

        Assert.Empty(await _source.CompareAsync(isDeep: true, rows: 2));
        Assert.Equal(Enumerable.Repeat(SkipReason.SkipNotCurrent, 4), _source.Skipped);
    }
}
