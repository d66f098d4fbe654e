using System.Text;
using Predastore.Actors.Metadata;

namespace Predastore.Http.Tests.Replication.S3;

/// <content>Targets that map two keys to one. Case folding and proxies are tested only against the model.</content>
public sealed partial class S3TargetSpecs
{
    public static TheoryData<bool, string, string, string, string> Aliases()
    {
        TheoryData<bool, string, string, string, string> cases = [];
        foreach (bool hasVersions in (bool[])[true, false])
        {
            cases.Add(hasVersions, "slash", "k", "/k", "/k");
            cases.Add(hasVersions, "slash", "/k", "k", "/k");
            cases.Add(hasVersions, "proxy", "k", "/k", "/k");
            cases.Add(hasVersions, "proxy", "/k", "k", "k");
            cases.Add(hasVersions, "case", "k", "K", "K");
            cases.Add(hasVersions, "case", "K", "k", "k");
        }

        return cases;
    }

    [Theory]
    [MemberData(nameof(Aliases))]
    public async Task Aliasing_key_should_fail_and_neither_overwrite_nor_delete_the_other_replica(
        bool hasVersions, string target, string first, string second, string failing)
    {
        await StartAliasingAsync(hasVersions);
        _other.TellsKey = target != "proxy";
        foreach (string key in (string[])[first, second])
        {
            await _source.PutAsync(key, [key]);
            await _source.PassAsync();
        }

        string arrived = failing == first ? second : first;
        BacklogEntry failed = Assert.Single(await _source.FailedAsync());
        Assert.Equal((failing, arrived), (failed.Key, Texts()));
        Assert.Contains("Rename the object", failed.Error.Text, StringComparison.Ordinal);

        await _source.DeleteAsync(failing);
        await _source.PassAsync();
        Assert.Equal(arrived, Texts());
        foreach (VersionRow row in await _source.VersionsAsync(failing))
            await _source.DeleteAsync(failing, VersionId.Format(row));
        await _source.DrainAsync();
        Assert.Equal(arrived, Texts());
    }

    [Fact]
    public async Task Aliasing_keys_of_one_batch_should_not_both_find_the_key_unoccupied()
    {
        await StartAliasingAsync(hasVersions: false);
        await _source.PutAsync("k", ["k"]);
        await _source.PutAsync("K", ["K"]);
        var slow = new TaskCompletionSource();
        _other.Step = step => step == "before put" ? slow.Task : Task.CompletedTask;
        Task pass = _source.PassAsync();
        slow.SetResult();
        await pass;
        await _source.PassAsync();

        Assert.Equal(("K", "k"), (Assert.Single(await _source.FailedAsync()).Key, Texts()));
    }

    [Fact]
    public async Task Aliasing_key_should_not_adopt_the_delete_marker_of_the_other()
    {
        await StartAliasingAsync(hasVersions: true);
        await _source.PutAsync("k", ["k"]);
        await _source.DeleteAsync("k");
        await _source.DrainAsync();
        await _source.DeleteAsync("K");
        await _source.PassAsync();
        await _source.DeleteAsync("K", VersionId.Format((await _source.VersionsAsync("K"))[0]));
        await _source.DrainAsync();

        Assert.Equal("k -", Texts());
    }

    [Theory]
    [InlineData(true, "k", "/k")]
    [InlineData(true, "/k", "k")]
    [InlineData(false, "k", "/k")]
    [InlineData(false, "/k", "k")]
    public async Task Comparison_should_find_and_correct_what_an_older_release_has_mixed_up(
        bool hasVersions, string first, string second)
    {
        await SendAsOlderReleaseAsync(hasVersions, first, second);
        Assert.Contains(await _source.CompareAsync(isDeep: false), finding => finding.Key == "/k");
        await _source.PassAsync();
        await _source.PassAsync();

        Assert.Equal("/k", Assert.Single(await _source.FailedAsync()).Key);
        Assert.Equal("k", Encoding.UTF8.GetString(_other.Of("k")[^1].Bytes));
    }

    [Fact]
    public async Task Comparison_should_report_a_replica_that_an_older_release_has_overwritten_for_another_case()
    {
        await SendAsOlderReleaseAsync(hasVersions: false, "k", "K");
        Finding finding = Assert.Single(await _source.CompareAsync(isDeep: false));

        Assert.Equal(("k", FindingKind.FindingChanged), (finding.Key, finding.Kind));
    }

    [Theory]
    [InlineData("k", "K")]
    [InlineData("k", "/k")]
    [InlineData("/k", "k")]
    public async Task Replica_of_an_older_release_should_not_be_overwritten_for_another_key(string old, string key)
    {
        await SendAsOlderReleaseAsync(hasVersions: false, old);
        await _source.PutAsync(key, [key]);
        await _source.PassAsync();

        Assert.Equal((key, old), (Assert.Single(await _source.FailedAsync()).Key, Texts()));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Replica_of_an_older_release_should_be_replaced_and_deleted_for_its_own_key(bool hasVersions)
    {
        await SendAsOlderReleaseAsync(hasVersions, "k");
        await _source.PutAsync("k", ["new"]);
        await _source.DeleteAsync("k", VersionId.Format((await _source.VersionsAsync("k"))[0]));
        await _source.DrainAsync();

        Assert.Equal("new", Texts());
    }

    private async Task StartAliasingAsync(bool hasVersions)
    {
        _other.State = _other.State with { HasVersions = hasVersions };
        _other.StoredKey = key => key.TrimStart('/').ToLowerInvariant();
        await StartAsync();
    }

    // The keys go to a target that keeps them apart. Then the replicas lose their ids, and move to where 0.3.0 put them.
    private async Task SendAsOlderReleaseAsync(bool hasVersions, params string[] keys)
    {
        await StartAliasingAsync(hasVersions);
        (Func<string, string> stored, _other.StoredKey) = (_other.StoredKey, key => key);
        foreach (string key in keys)
            await _source.PutAsync(key, [key]);
        await _source.DrainAsync();
        _other.StoredKey = stored;
        _other.Versions.RemoveRange(0, hasVersions ? 0 : keys.Length - 1);
        foreach (VersionRow row in _other.Versions.Select(one => one.Row))
        {
            row.Key = stored(row.Key);
            row.Attributes.UserMetadata.Remove(row.Attributes.UserMetadata.Single(entry => entry.Name == "predastore-id"));
        }
    }
}
