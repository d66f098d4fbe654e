using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Sites;

/// <summary>
/// Two real clusters, each with its own CA and master key. <see cref="Here"/> knows the other as the remote "dr".
/// </summary>
internal sealed class TwoSites(Site here, Site there, ITestOutputHelper output)
{
    public const string Account = "123456789012";

    /// <summary>SITES_DELAY_MS: what a packet takes from one site to the other, in the long tests.</summary>
    public static readonly int DelayMs = TestVariables.Number("SITES_DELAY_MS", 50);

    public Site Here => here;

    public Site There => there;

    /// <summary>Only the long tests have one.</summary>
    public WanLink Line { get => field ?? throw new InvalidOperationException("these sites share one network"); private set; }

    /// <summary>A long test, between two clusters of three nodes in two network namespaces.</summary>
    public static Task RunAsync(
        ITestOutputHelper output, Func<TwoSites, Task> test, string? program = null, [CallerMemberName] string name = "")
    {
        // An older program may not know how to form a cluster.
        ClusterShape shape = ClusterShape.Three with { Isolated = true, Program = program, HasFile = program is not null };
        return RunAsync(shape, output, async sites =>
        {
            using WanLink line = sites.Line = new WanLink();
            await line.ConnectAsync(
                sites.Here.Cluster.Namespace!, sites.There.Cluster.Namespace!, TimeSpan.FromMilliseconds(DelayMs));
            long started = Stopwatch.GetTimestamp();
            await test(sites);
            sites.Say($"{name} took {Stopwatch.GetElapsedTime(started).TotalSeconds:0} s, with {DelayMs} ms in each direction");
        });
    }

    public static Task RunAsync(ClusterShape shape, ITestOutputHelper output, Func<TwoSites, Task> test)
        => RunAsync(shape, shape, output, test);

    public static async Task RunAsync(ClusterShape shape, ClusterShape other, ITestOutputHelper output, Func<TwoSites, Task> test)
    {
        Task<ServerHosts>[] starts = [ServerHosts.StartAsync(shape, output), ServerHosts.StartAsync(other, output)];
        await ((Task)Task.WhenAll(starts)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        using Site? here = starts[0].IsCompletedSuccessfully ? new Site(await starts[0]) : null;
        using Site? there = starts[1].IsCompletedSuccessfully ? new Site(await starts[1]) : null;
        await Task.WhenAll(starts);
        await here!.Cluster.RunAsync(() => there!.Cluster.RunAsync(() => test(new TwoSites(here, there, output))));
    }

    /// <summary>Sends everything in a bucket to the one of the same name, at each remote; without any, at "dr".</summary>
    public static Task RuleAsync(AmazonS3Client s3, string bucket, params string[] remotes)
    {
        IEnumerable<ReplicationRule> rules = remotes.DefaultIfEmpty("dr").Select((remote, at) => new ReplicationRule
        {
            Status = ReplicationRuleStatus.Enabled,
            Priority = at + 1,
            Filter = new ReplicationRuleFilter { Prefix = "" },
            DeleteMarkerReplication = new() { Status = DeleteMarkerReplicationStatus.Enabled },
            ExistingObjectReplication = new() { Status = ExistingObjectReplicationStatus.Enabled },
            Destination = new ReplicationDestination { BucketArn = $"arn:aws:s3:::{remote}/{bucket}" },
        });
        var all = new ReplicationConfiguration { Role = $"arn:aws:iam::{Account}:role/replication", Rules = [.. rules] };
        return s3.PutBucketReplicationAsync(new() { BucketName = bucket, Configuration = all });
    }

    public void Say(string line) => new ChaosOptions().Say(output, line);

    /// <summary>Issues a key there, and enters it here.</summary>
    public async Task ConnectAsync(string accept, params string[] more)
    {
        JsonNode issued = await there.JsonAsync($"remote accept --name main {accept}");
        string file = here.Cluster.Files["dr.secret"];
        await File.WriteAllTextAsync(file, (string)issued["secret"]!);
        await here.AdminAsync(
            $"remote set --name dr --address {there.Address} --key-id {issued["key"]!["keyId"]}",
            ["--secret-file", file, "--ca", there.Cluster.Files.CaFile, .. more]);
    }

    /// <summary>Makes a bucket at both sites, which replicates with all its deletions.</summary>
    public async Task LinkAsync(string bucket, bool versioned = true)
    {
        await ConnectAsync($"--bucket {bucket} --deletes", "--allow", $"{Account}:{bucket}", "--deletes");
        await Task.WhenAll(here.BucketAsync(bucket, versioned), there.BucketAsync(bucket, versioned));
        await RuleAsync(here.S3, bucket);
        await here.DrainAsync();
    }

    /// <summary>Makes the other site the standby of this one.</summary>
    public async Task JoinAsync()
    {
        await ConnectAsync("--site");
        await here.AdminAsync($"site join --remote dr --address {here.Address} --ca {here.Cluster.CaFile}");
        await CaughtUpAsync(there);
    }

    /// <summary>Waits until a standby knows that it has all that was acknowledged until now.</summary>
    public static Task CaughtUpAsync(Site standby)
    {
        DateTimeOffset now = DateTimeOffset.UtcNow;
        return standby.WaitAsync(
            "site status", json => (string?)json["role"] == "standby" && (DateTimeOffset?)json["completeUntil"] >= now);
    }
}
