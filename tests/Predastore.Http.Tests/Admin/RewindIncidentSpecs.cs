using System.Text;
using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Rewind;
using Predastore.Http.Tests.Door;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Admin;

/// <summary>Incidents on the real state machine. Each request for them reads one page of the log.</summary>
public sealed class RewindIncidentSpecs : DoorSpecs
{
    private const string Versioned =
        "PUT /one?versioning <VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";

    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow);

    private IEnumerable<AdminAction> Admin => new RewindAdmin(_door.Gate) { TimeBudget = TimeSpan.Zero }.Actions();

    private protected override Task<WireDoor> StartDoorAsync() => WireDoor.StartAsync(time: _time);

    private protected override async Task SetUpAsync()
    {
        _door.Store.NowMs = () => _time.GetUtcNow().ToUnixTimeMilliseconds();
        await _door.Store.ExecuteAsync(new Command { CountUsage = new CountUsage() }, default);
        await Admin.AskAsync(RewindActions.Set, new(Default: true, KeepSeconds: 3600));
        await SendAsync("PUT /one", "PUT /one/p/a first", "PUT /one/p/b second");
    }

    [Fact]
    public async Task Undo_should_spare_concurrent_overwrites_and_a_repeat_should_be_a_new_incident()
    {
        await SendAsync("PUT /one/p/c old", "DELETE /one/p/a", "PUT /one/p/c new", "DELETE /one/p/b");
        RewindIncident deletion = Assert.Single(await ListAsync(new("one", Prefix: "p/a")));
        Assert.Equal("the root user deleted 2 objects under p/", deletion.Summary);

        RewindRestore restore = await Admin.AskAsync(RewindActions.Restore, deletion.Undo!);
        Assert.Equal("first second new", await ReadAsync("/one/p/a", "/one/p/b", "/one/p/c"));

        await SendAsync("DELETE /one/p/a");
        Assert.Equal([null, null, restore.Id], (await ListAsync(new("one"))).Select(incident => incident.UndoneBy));
    }

    [Fact]
    public async Task Overwrite_in_a_versioned_bucket_should_be_listed_and_undone()
    {
        await SendAsync(Versioned, "PUT /one/p/a wrong", "PUT /one/p/a worse", "PUT /one/p/new created");
        RewindLog log = await Admin.AskAsync(RewindActions.Log, new("one"));
        Assert.Equal(["new-version", "new-version"], log.Changes.Select(change => change.Cause));
        Assert.Empty((await Admin.AskAsync(RewindActions.Log, new("one", Deleted: true))).Changes);
        Assert.Equal(0, (await Admin.AskAsync(RewindActions.Status, new("one"))).Bytes);

        RewindIncident incident = Assert.Single(await ListAsync(new("one")));
        Assert.Equal("the root user overwrote p/a 2 times", incident.Summary);
        await Admin.AskAsync(RewindActions.Restore, incident.Undo!);
        Assert.Equal("first created", await ReadAsync("/one/p/a", "/one/p/new"));
    }

    [Fact]
    public async Task Log_row_of_a_new_version_should_never_be_restored_as_an_object()
    {
        await SendAsync(Versioned, "PUT /one/p/a newer", "PUT /one/p/b newest", "DELETE /one/p/a");
        RewindLog log = await Admin.AskAsync(RewindActions.Log, new("one"));
        await SendAsync($"DELETE /one/p/b?versionId={log.Changes[1].VersionId}");

        await Admin.AskAsync(RewindActions.Restore, new("one", BeforeChange: log.Changes[0].Change, To: "then"));
        await Admin.AskAsync(RewindActions.Restore, new("one", Deleted: true, To: "copy"));
        await Admin.AskAsync(RewindActions.Restore, new("one", Deleted: true));
        await Admin.AskAsync(RewindActions.Purge, new("one"));
        foreach (string bucket in "then copy one".Split(' '))
            Assert.Equal("newer newest", await ReadAsync($"/{bucket}/p/a", $"/{bucket}/p/b"));
    }

    [Fact]
    public async Task Removed_delete_marker_should_not_count_as_an_object()
    {
        await SendAsync(Versioned, "DELETE /one/p/a", "DELETE /one/p/b");
        RewindLog log = await Admin.AskAsync(RewindActions.Log, new("one"));
        await SendAsync($"DELETE /one/p/b?versionId={log.Changes[0].VersionId}");

        RewindIncident incident = Assert.Single(await ListAsync(new("one")));
        Assert.Equal("the root user deleted 2 objects and 1 delete marker under p/", incident.Summary);
    }

    [Fact]
    public async Task Incident_of_a_deleted_bucket_should_be_found_after_its_name_was_reused()
    {
        await SendAsync("DELETE /one/p/a", "DELETE /one/p/b", "DELETE /one");
        string id = Assert.Single(await ListAsync(new("one"))).Id;
        await SendAsync("PUT /one", "PUT /one/x other", "DELETE /one/x");

        RewindIncident incident = Assert.Single(await ListAsync(new("one", Id: id)));
        await Admin.AskAsync(RewindActions.Restore, incident.Undo! with { To = "old" });
        Assert.Equal("first second", await ReadAsync("/old/p/a", "/old/p/b"));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Partly_read_incident_should_have_no_undo()
    {
        await SendAsync([.. Enumerable.Repeat("PUT /one/p/a again", 1002)]);
        IncidentList first = await Admin.AskAsync(RewindActions.Incidents, new("one"));
        RewindIncident part = Assert.Single(first.Incidents);
        Assert.Null(part.Undo);
        Assert.EndsWith("at least 1,000 times", part.Summary, StringComparison.Ordinal);

        RewindIncident whole = Assert.Single(await ListAsync(new("one", After: first.Next)));
        Assert.Equal(1002, whole.Changes);
        IncidentList found = await Admin.AskAsync(RewindActions.Incidents, new("one", Id: part.Id));
        Assert.Null(Assert.Single(found.Incidents).Undo);
        Assert.Equal(whole.Undo, Assert.Single(await ListAsync(new("one", Id: part.Id, After: found.Next))).Undo);
    }

    [Theory]
    [InlineData("4711", null, null, AdminFault.Invalid)]
    [InlineData("deleted-1", "p/", null, AdminFault.Invalid)]
    [InlineData(null, null, "AAAA", AdminFault.Invalid)]
    [InlineData("deleted-4711", null, null, AdminFault.NotFound)]
    public async Task Bad_request_should_be_refused(string? id, string? prefix, string? after, AdminFault fault)
    {
        await SendAsync("DELETE /one/p/a");
        var request = new IncidentsRequest("one", Prefix: prefix, Id: id, After: after);
        Assert.Equal(fault, (await Assert.ThrowsAsync<AdminException>(() => ListAsync(request))).Fault);
    }

    private async Task<IReadOnlyList<RewindIncident>> ListAsync(IncidentsRequest request)
        => (await Admin.AskAsync(RewindActions.Incidents, request)).Incidents;

    private async Task SendAsync(params string[] requests)
    {
        foreach (string[] words in requests.Select(request => request.Split(' ')))
        {
            byte[] body = Encoding.UTF8.GetBytes(words.ElementAtOrDefault(2) ?? "");
            string[] target = words[1].Split('?');
            Assert.Equal("", (await (_door.Call(words[0], target[0], body) with { Query = target[1..] }).SendAsync()).Code);
            _time.Advance(TimeSpan.FromMilliseconds(100));
        }
    }

    private async Task<string> ReadAsync(params string[] paths)
        => string.Join(' ', await Task.WhenAll(paths.Select(async path => (await _door.Call("GET", path).SendAsync()).Body)));
}
