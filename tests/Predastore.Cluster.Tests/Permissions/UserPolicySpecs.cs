using System.Collections.Concurrent;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Permissions;

/// <summary>The same policy in a real MinIO and here, and every type of request: nothing is allowed that MinIO denies.</summary>
public sealed class UserPolicySpecs(ITestOutputHelper output)
{
    private const int Workers = 4;

    private readonly ConcurrentQueue<PolicyCase> _left = new(PolicyCase.All);
    private readonly ConcurrentQueue<(PolicyCase Policy, Probe Probe, bool There, bool Here)> _results = new();
    private int _imported;

    [SkippableFact]
    public async Task Translated_policy_should_allow_nothing_that_MinIO_denies()
    {
        using StorePair stores = await StorePair.CreateAsync();
        await stores.Server.StartAsync(stores.Server["data"]);
        await Task.WhenAll(Enumerable.Range(1, Workers).Select(number => CompareAsync(stores, $"user{number}")));

        var wider = _results.Where(one => one is { There: false, Here: true }).ToList();
        var stricter = _results.Where(one => one is { There: true, Here: false }).ToList();
        var unlisted = stricter.Where(one => !StricterCases.OfUsers.Any(rule => rule.Covers(one.Policy, one.Probe))).ToList();
        int allowed = _results.Count(one => one is { There: true, Here: true });
        output.WriteLine($"{_results.Count / Probe.All.Count} policies ({_imported} imported), {Probe.All.Count} requests each: "
            + $"{allowed} allowed by both, {wider.Count} wider here, {stricter.Count} stricter here");
        Assert.True(wider.Count + unlisted.Count == 0, $"Allowed only here:\n{Show(wider)}\nDenied only here:\n{Show(unlisted)}");
        Assert.InRange(allowed, _results.Count / 3, _results.Count * 3 / 4);
        Assert.All(
            StricterCases.OfUsers, rule => Assert.True(stricter.Exists(one => rule.Covers(one.Policy, one.Probe)), rule.Text));
        StricterCases.RequireInManual();

        static string Show(IEnumerable<(PolicyCase Policy, Probe Probe, bool, bool)> results) => string.Join('\n', results
            .GroupBy(one => one.Probe.Name, one => one.Policy).Select(group => $"{group.Key} <- {string.Join("; ", group)}"));
    }

    private async Task CompareAsync(StorePair stores, string user)
    {
        ProbeTarget old = new(stores.Old, user, isMinio: true), ours = new(stores.New, user, isMinio: false);
        await Task.WhenAll(old.PrepareAsync(), ours.PrepareAsync());
        await Task.WhenAll(((string[])["old", "new"]).Select(
            alias => stores.McAsync($"admin user add {alias} {user} {StorePair.UserSecret}")));

        // Each probe can tell a user without permissions from one with all, in both stores.
        Assert.All(await ProbeAsync(), allowed => Assert.Equal("", string.Join('\n', allowed)));
        await InstallAsync(stores, user, new PolicyCase(PolicyForm.Only, "*"));
        string attach = $"PUT /minio/admin/v3/set-user-or-group-policy?isGroup=false&policyName={user}&userOrGroup={user}";
        await Task.WhenAll(stores.Old.RequireAsync(attach), stores.New.RequireAsync(attach));
        Assert.All(await ProbeAsync(),
            allowed => Assert.Equal("", string.Join('\n', Probe.All.Select(one => one.Name).Except(allowed))));

        while (_left.TryDequeue(out PolicyCase? policy))
        {
            await InstallAsync(stores, user, policy);
            HashSet<string>[] allowed = await ProbeAsync();
            foreach (Probe probe in Probe.All)
                _results.Enqueue((policy, probe, allowed[0].Contains(probe.Name), allowed[1].Contains(probe.Name)));
        }

        Task<HashSet<string>[]> ProbeAsync() => Task.WhenAll(
            old.AllowedAsync(stores.Old with { KeyId = user, Secret = StorePair.UserSecret }, Probe.All),
            ours.AllowedAsync(stores.New with { KeyId = user, Secret = StorePair.UserSecret }, Probe.All));
    }

    // This is the request of 'mc admin policy create'. It refuses a policy that loses something, and the import reports that.
    private async Task InstallAsync(StorePair stores, string user, PolicyCase policy)
    {
        string line = $"PUT /minio/admin/v3/add-canned-policy?name={user}", text = policy.TextFor(user);
        await stores.Old.RequireAsync(line, text);
        Reply reply = await stores.New.SendAsync(line, text);
        if (reply.Status == 200)
            return;
        Assert.Contains("No effect in Predastore", reply.Body, StringComparison.Ordinal);
        string report = await stores.ImportAsync("--iam", ("iam-assets/policies.json", $$"""{"{{user}}":{{text}}}"""));
        Assert.Contains("No effect in Predastore", report, StringComparison.Ordinal);
        Interlocked.Increment(ref _imported);
    }
}
