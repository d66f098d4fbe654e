using System.Diagnostics;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.WholeStore.Checks;
using Predastore.Cluster.Tests.WholeStore.Client;
using Predastore.Cluster.Tests.WholeStore.Model;
using Predastore.Cluster.Tests.WholeStore.Servers;

namespace Predastore.Cluster.Tests.WholeStore.Steps;

/// <summary>Steps whose result must not depend on the number of clients, buckets or delete markers.</summary>
internal static class SizeSteps
{
    private const int RecoveryPointSeconds = 30;

    // A page reads some thousand rows.
    private static readonly TimeSpan PageCpuMax = TimeSpan.FromMilliseconds(400);

    public static readonly Operation[] All =
    [
        new("crowd", 1, CrowdAsync) { NeedsHealth = true, Seconds = 10, Percent = 25 },
        new("recovery point", 2, RecoveryPointAsync)
        {
            NeedsHealth = true, Seconds = 8, Percent = 80, Fits = one => one.Peer == PeerRole.Standby,
        },
        new("deleted folder", 2, ListDeletedFolderAsync)
        {
            NeedsHealth = true, Seconds = 5, Percent = 100, Fits = one => one.Ballast == BallastKind.SettingsAndMarkers,
        },
    ];

    // All clients connect, and then each sends a request. They may have to wait or get SlowDown, but each gets a response.
    private static async Task<bool> CrowdAsync(Run run)
    {
        (Member host, int clients) = (run.Random.Any(run.Site.Hosts)!, run.Random.Of(1200, 2000));
        run.Log($"{clients} clients connect to host {host.Number}");
        run.Site.Trouble.Disturb();

        // A full server lets the last clients wait before they are connected.
        var all = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        (Task start, int connected) = (Task.WhenAny(all.Task, Task.Delay(TimeSpan.FromSeconds(3))), 0);
        Task ConnectedAsync() => Interlocked.Increment(ref connected) == clients && all.TrySetResult() ? all.Task : start;

        // With a body, the client does not repeat it on another connection.
        Request request = LoadSteps.Put(Racers.Bucket, "crowd", [1]);
        Response[] responses = await Task.WhenAll(Enumerable.Range(0, clients).Select(async _ =>
        {
            using var own = new Connections(run.Machines.CaFile, usesHttp2: false, ConnectedAsync);
            return await own.SendAsync(run.Site.Url(host), request, TimeSpan.FromMinutes(3));
        }));
        Response[] wrong = [.. responses.Where(response => response.Status is not (200 or 503))];
        Finding.Unless(wrong is [], "a crowd gets no response", () => $"{wrong.Length} of {clients} clients got {wrong[0]}");
        return true;
    }

    // A standby that has caught up gets the next write soon, also after a restart, and whatever the idle buckets need.
    private static async Task<bool> RecoveryPointAsync(Run run)
    {
        await TakeoverSteps.FinishAsync(run);
        await GrowthSteps.FinishUpgradeAsync(run, await PeerSteps.HealthyAsync(run));
        await PeerSteps.AwaitStandbyAsync(run);
        foreach (Member host in run.Site.Hosts.Where(_ => run.Random.Chance(70)))
        {
            await GrowthSteps.RestartAsync(run.Gateway, host);
            await run.Gateway.HealAsync();
        }

        string bucket = run.Deployment.Ballast == BallastKind.None
            ? Racers.Bucket
            : Ballast.NameOf(run.Random.Next(1, Ballast.Buckets));
        Request put = LoadSteps.Put(bucket, run.Model.NewName("fresh"), [1]), read = new("GET", bucket, put.Key);
        await run.Gateway.MustAsync(put, run.Random);
        await PeerSteps.AwaitStandbyAsync(run, RecoveryPointSeconds, "the recovery point is late");
        await run.Peer!.MustAsync(read);
        await run.Gateway.MustAsync(read with { Method = "DELETE" });
        return true;
    }

    private static async Task<bool> ListDeletedFolderAsync(Run run)
    {
        Request listing = new Request("GET", Ballast.Markers).Ask("list-type", 2).Ask("delimiter", "/");
        List<string> folders = [];
        for (Response? page = null; page?.Field("IsTruncated") != "false";)
        {
            page = await ReadPageAsync(run, listing.Ask("continuation-token", page?.Field("NextContinuationToken")));
            folders.AddRange(page.All("CommonPrefixes").Select(folder => folder.Value));
        }

        Finding.Unless(folders is [Ballast.KeptFolder], "wrong listing", () => $"{listing} has {string.Join(", ", folders)}");
        return true;
    }

    // Background work, such as the indexing after an upgrade, is measured in a pause of the same length, and subtracted. It can
    // also end between the two, so the cheapest of three reads counts.
    private static async Task<Response> ReadPageAsync(Run run, Request listing)
    {
        S3dProcess server = run.Site[run.Site.Hosts[0]];
        for (int reads = 1; ; reads++)
        {
            (TimeSpan before, long began) = (server.CpuTime, Stopwatch.GetTimestamp());
            Response page = await run.Gateway.MustAsync(listing);
            TimeSpan after = server.CpuTime, used = after - before;
            if (used > PageCpuMax)
            {
                await Task.Delay(Stopwatch.GetElapsedTime(began));
                used -= server.CpuTime - after;
            }

            if (used <= PageCpuMax)
                return page;
            Finding.Unless(reads < 3, "a request does unbounded work", () => $"{listing} took {used.TotalSeconds:0.0} s of CPU");
        }
    }
}
