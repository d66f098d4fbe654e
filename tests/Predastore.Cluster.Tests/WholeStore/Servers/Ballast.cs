using System.Collections.Concurrent;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.WholeStore.Checks;
using Predastore.Cluster.Tests.WholeStore.Client;
using Predastore.Cluster.Tests.WholeStore.Model;
using Predastore.Cluster.Tests.WholeStore.Steps;

namespace Predastore.Cluster.Tests.WholeStore.Servers;

/// <summary>
/// A store with thousands of buckets, users and open uploads, which the model ignores. Some buckets have large settings, and one
/// may have a folder with a million delete markers. It is built once for each program, and each seed gets a copy.
/// </summary>
internal static class Ballast
{
    public const int Buckets = 4000;
    public const string DeletedFolder = "gone/", KeptFolder = "kept/";

    private const string Prefix = Racers.Bucket + "-ballast-";
    private const int BucketsWithRules = 400, Users = 2000, Uploads = 3000, MarkerBatches = 1000, Clients = 16;

    private static readonly ConcurrentDictionary<string, SemaphoreSlim> Turns = [];

    /// <summary>The bucket with the delete markers.</summary>
    public static string Markers => NameOf(0);

    public static string NameOf(int number) => $"{Prefix}{number:d4}";

    public static bool Has(string bucket) => bucket.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>Puts it onto the drive of a single server that has not started yet.</summary>
    public static async Task CopyAsync(Run run)
    {
        Member host = run.Site.Hosts.Single();
        long built = File.GetLastWriteTimeUtc(host.Program ?? S3dProcess.Program).Ticks;
        string archive = Path.GetFullPath($"../ballast-{run.Deployment.Ballast}-{built}.tar", Program.Results);
        SemaphoreSlim turn = Turns.GetOrAdd(archive, _ => new SemaphoreSlim(1));
        await turn.WaitAsync();
        try
        {
            if (!File.Exists(archive))
                await BuildAsync(run.Deployment, host.Program, archive);
        }
        finally
        {
            turn.Release();
        }

        await run.Machines.ShellAsync($"tar -xf {archive} -C {run.Site.Directories(host).Single()}");
    }

    private static async Task BuildAsync(Deployment wanted, string? program, string archive)
    {
        var plain = new Deployment(1, 1, PeerRole.None, "ext4", false, false, null, false, false);
        await using Machines machines = await Machines.MakeAsync(plain);
        await machines.SetUpAsync();
        var site = new Site(machines, plain, 1, 1, 1, program);
        var gateway = new Gateway(site, machines.Connections, _ => { });
        await site.StartAsync(site.Hosts[0]);
        await gateway.HealAsync();
        await gateway.AwaitFeatureLevelAsync();

        string rules = BucketSteps.IdleRules("ballast", 700);
        await EachAsync(Buckets, n => new Request("PUT", NameOf(n)));
        await EachAsync(BucketsWithRules, n => new Request("PUT", NameOf(1 + n)).Ask("lifecycle").Sending(rules));
        await EachAsync(Uploads, n => new Request("POST", NameOf(Buckets - 1), $"{n}").Ask("uploads"));
        await EachAsync(Users, clients: 1, request: n => AccessSteps.Identity(
            "SetUser", ("UserName", Prefix + n), ("AccessKeyId", Prefix + n), ("SecretAccessKey", $"secret-of-{Prefix}{n}")));
        await gateway.MustAsync(BucketSteps.VersioningOf(new Bucket(Markers) { Versioning = Versioning.Enabled }));
        await gateway.MustAsync(new Request("PUT", Markers, KeptFolder + "key"));
        await EachAsync(wanted.Ballast == BallastKind.SettingsAndMarkers ? MarkerBatches : 1, clients: 2, request: n
            => BucketSteps.Deletion(Markers, Enumerable.Range(0, 1000).Select(key => $"{DeletedFolder}{n:d3}/{key:d3}")));

        await site.StopAsync(site.Hosts[0], isOrderly: true);
        await machines.ShellAsync(
            $"tar -cSf {archive}.new -C {site.Directories(site.Hosts[0])[0]} _predastore; mv {archive}.new {archive}");

        Task EachAsync(int count, Func<int, Request> request, int clients = Clients)
            => LoadSteps.EachAsync(count, clients, n => gateway.MustAsync(request(n)));
    }
}
