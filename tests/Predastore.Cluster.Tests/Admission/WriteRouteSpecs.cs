using System.Collections.Concurrent;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace Predastore.Cluster.Tests.Admission;

/// <summary>Seeded property tests of what arrives in a bucket, judged only by what S3 clients see on two real servers.</summary>
public sealed class WriteRouteSpecs(ServerPair servers, ITestOutputHelper output) : IClassFixture<ServerPair>
{
    [Fact]
    public async Task No_route_should_leave_a_version_more_public_or_less_locked_than_the_bucket_allows()
    {
        RouteScenario[] scenarios = [.. ServerPair.Seeds(32).Select(seed => new RouteScenario(servers, seed))];
        await SourceObjects.EachAsync(scenarios, one => one.WriteAsync());
        OneServer target = servers.Target;
        string migrated = string.Join(' ', scenarios.Select(one => $"--bucket {one.BucketOf(WriteRoute.Migration)}"));
        await target.TypeAsync($"admin move start --remote old --no-users {migrated}");
        await target.TypeAsync($"admin move cut --remote old {migrated}");
        await target.TypeAsync($"admin move finish --remote old --wait {migrated}");
        await target.Hosts.ConfirmKeyAsync();
        await target.TypeAsync($"admin backup --repository {target["repository"]}");
        foreach (RouteScenario one in scenarios)
        {
            await target.TypeAsync($"restore object --from {target["repository"]} --bucket {one.Original} --key key "
                + $"--to {one.BucketOf(WriteRoute.Restore)}");
        }

        ConcurrentBag<string> outcomes = [];
        await CheckAllAsync(
            scenarios.SelectMany(_ => Enum.GetValues<WriteRoute>(), (scenario, route) => (scenario, route)),
            async one => outcomes.Add($"{one.route} {await one.scenario.CheckAsync(one.route)}"));

        output.WriteLine(string.Join(", ", outcomes.CountBy(one => one).Select(one => $"{one.Key}: {one.Value}").Order()));
        Assert.Superset(
            new HashSet<string> { "Put refused", "Put public", "Copy public", "Replication public", "Restore public" },
            outcomes.ToHashSet());
    }

    [Fact]
    public async Task Current_status_should_mean_that_both_listings_agree_after_any_rule_edits()
    {
        EditScenario[] scenarios = [.. ServerPair.Seeds(24).Select(seed => new EditScenario(servers, seed))];

        await CheckAllAsync(scenarios, one => one.RunAsync());

        int compared = scenarios.Sum(one => one.Compared);
        output.WriteLine($"{compared} replicas compared");
        Assert.True(compared >= 5 * scenarios.Length, $"Only {compared} replicas were compared.");
    }

    // One failing seed must not hide the others.
    private static async Task CheckAllAsync<T>(IEnumerable<T> cases, Func<T, Task> check)
    {
        ConcurrentBag<string> faults = [];
        await SourceObjects.EachAsync(cases, async one =>
        {
            if (await Record.ExceptionAsync(() => check(one)) is { } fault)
                faults.Add(fault is XunitException ? fault.Message : fault.ToString());
        });
        IEnumerable<string> firstLines = faults.Select(fault => fault.Split('\n')[0]).Order();
        string? shortest = faults.MinBy(fault => fault.Length);
        Assert.True(faults.IsEmpty, $"{faults.Count} failed:\n{string.Join('\n', firstLines)}\n\n{shortest}");
    }
}
