using System.Text;
using Predastore.Actors.Replication;
using Predastore.Actors.Replication.S3;
using Predastore.Http.Tests.Door;

namespace Predastore.Http.Tests.Replication.S3;

/// <summary>A request that has failed reaches a third-party target after newer ones.</summary>
public sealed class LateWriteSpecs : IDisposable
{
    private readonly ModelStore _store = new();
    private readonly S3TargetSource _source;
    private readonly ModelS3TargetStore _other;

    public LateWriteSpecs()
    {
        _source = new S3TargetSource(_store);
        _source.Connect(_other = new ModelS3TargetStore(_source.Time));
    }

    private string? Current
        => _other.Of("k") is [.., { Row.DeleteMarker: false } top] ? Encoding.UTF8.GetString(top.Bytes) : null;

    public static IEnumerable<object[]> Cases
        => from steps in new[] { ("old", "new"), ("old", "delete"), ("old", "erase"), ("delete", "new") }
           from hasVersions in new[] { true, false }
           from newLeader in new[] { "never", "before the retry", "after the retry", "after the next change" }
           select new object[] { steps.Item1, steps.Item2, hasVersions, newLeader };

    public void Dispose()
    {
        _source.Dispose();
        _store.Dispose();
    }

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task Late_request_should_not_stay_on_top(string late, string next, bool hasVersions, string newLeader)
    {
        _other.State = _other.State with { HasVersions = hasVersions };
        string id = await DelayAsync(late);
        ChangeLeader("before the retry");
        await _source.DrainAsync();
        ChangeLeader("after the retry");
        await (next == "new" ? _source.PutAsync("k", [next]) : _source.DeleteAsync("k", next == "erase" ? id : ""));
        await _source.DrainAsync();
        ChangeLeader("after the next change");
        string? expected = Current;
        await BeatAsync(TimeSpan.FromMinutes(14));

        _other.Late!();
        Assert.NotEqual(expected, Current);
        await BeatAsync(TimeSpan.FromSeconds(10));

        Assert.Equal(expected, Current);
        int versions = _other.Versions.Count;
        await BeatAsync(TimeSpan.FromHours(1));
        Assert.Equal(versions, _other.Versions.Count);
        await BeatAsync(TimeSpan.FromSeconds(10));
        Assert.Equal(0, (await _source.ViewAsync()).Stream.Watched);

        void ChangeLeader(string when)
        {
            if (newLeader == when)
                _source.Connect(_other);
        }
    }

    [Fact]
    public async Task Late_duplicate_should_go_with_its_version()
    {
        string id = await DelayAsync("old");
        await _source.PutAsync("k", ["new"]);
        await _source.DrainAsync();
        _other.Late!();
        await BeatAsync(TimeSpan.FromSeconds(10));

        await _source.DeleteAsync("k", id);
        await _source.DrainAsync();

        Assert.DoesNotContain("old", _other.Versions.Select(one => Encoding.UTF8.GetString(one.Bytes)));
    }

    [Fact]
    public async Task Target_with_preconditions_should_refuse_a_late_write()
    {
        _other.Meets = (wanted, current) => wanted == current;
        await DelayAsync("old");
        await _source.PutAsync("k", ["new"]);
        await _source.DrainAsync();

        Assert.Equal(Rejection.Condition, Assert.Throws<S3TargetRefusalException>(_other.Late!).Rejection);
    }

    [Fact]
    public async Task Target_that_misjudges_preconditions_should_get_only_one()
    {
        int asked = 0;
        _other.Meets = (_, _) => ++asked < 0;
        await StartAsync();
        await _source.PutAsync("k", ["one", "two"]);
        await _source.DrainAsync();

        Assert.Equal(("onetwo", 1), (Current, asked));
    }

    [Fact]
    public async Task Checks_should_end_when_the_signature_has_expired()
    {
        await DelayAsync("old");
        await _source.PutAsync("k", ["new"]);
        await _source.DrainAsync();
        await BeatAsync(TimeSpan.FromMinutes(31));
        _other.Calls.Clear();

        await BeatAsync(TimeSpan.FromSeconds(10));

        Assert.DoesNotContain("head", _other.Calls);
    }

    private async Task StartAsync()
    {
        await _source.CreateAsync();
        await _source.LinkAsync(deletes: true);
        await _source.PutAsync("k", ["first"]);
        await _source.DrainAsync();
    }

    // Returns the version ID of an upload.
    private async Task<string> DelayAsync(string step)
    {
        await StartAsync();
        string id = step == "delete" ? "" : await _source.PutAsync("k", [step]);
        if (step == "delete")
            await _source.DeleteAsync("k");
        _other.Delays = true;
        await Assert.ThrowsAsync<ReplicationException>(() => _source.PassAsync());
        return id;
    }

    private async Task BeatAsync(TimeSpan after)
    {
        _source.Time.Advance(after);
        await _source.Target.HeartbeatAsync(await _source.ViewAsync(), default);
    }
}
