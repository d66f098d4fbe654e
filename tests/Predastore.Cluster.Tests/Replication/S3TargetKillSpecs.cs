using System.Diagnostics;
using System.Text.Json;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;
using Predastore.Cluster.Tests.Sites;
using Predastore.Http.Admin.Replication;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Replication;

/// <summary>
/// Three real nodes replicate to a MinIO with versioning and to a Garage without, while clients write and the leader is killed.
/// Each of the three stores has a network namespace. FOREIGN_KILLS is the number of kills.
/// </summary>
[Collection(HostInterfaces.Name)]
public sealed class S3TargetKillSpecs(ITestOutputHelper output)
{
    private static readonly int Kills = TestVariables.Number("FOREIGN_KILLS", 4);
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2), Delay = TimeSpan.FromMilliseconds(5);
    private static readonly string[] Buckets = ["history", "plain", "videos", "vault"];

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Minio_and_garage_should_get_the_same_objects_through_kills()
    {
        using OtherStore minio = await OtherStore.MinioAsync(isolated: true);
        using OtherStore garage = await OtherStore.GarageAsync(isolated: true);
        using AmazonS3Client versioned = minio.Client(), current = garage.Client();
        using ServerHosts cluster = await ServerHosts.StartAsync(ClusterShape.Three with { Isolated = true }, output);
        using WanLink toMinio = new(), toGarage = new();
        await toMinio.ConnectAsync(cluster.Namespace!, minio.Namespace!, Delay);
        await toGarage.ConnectAsync(cluster.Namespace!, garage.Namespace!, Delay);
        await cluster.RunAsync(async () =>
        {
            Administrator admin = cluster.Admin;
            AmazonS3Client here = cluster.Client();
            await Task.WhenAll(
                SourceObjects.HistoryAsync(here, "history", 200), SourceObjects.PlainAsync(here, "plain"),
                SourceObjects.PartsAsync(here, "videos"), SourceObjects.LockedAsync(here, "vault", 12));
            await here.VersioningAsync("history", VersionStatus.Enabled);
            await here.WriteAsync("vault", "sealed", "1", put => put.ServerSideEncryptionMethod = "aws:kms");
            await EnterAsync(cluster, "minio", minio);
            await EnterAsync(cluster, "garage", garage);
            foreach (string bucket in Buckets)
            {
                await versioned.PutBucketAsync(new PutBucketRequest { BucketName = bucket, ObjectLockEnabledForBucket = true });
                await current.PutBucketAsync(bucket);
                await TwoSites.RuleAsync(here, bucket, bucket == "vault" ? ["minio"] : ["minio", "garage"]);
            }

            // Garage ignores SSE-S3, so that object fails there for as long as it is current.
            await WaitAsync(admin, all => all.Any(one => one is { Remote: "garage", Failures: [{ Key: "sealed gaps" }] }));
            await here.DeleteObjectAsync("videos", "sealed gaps");

            var watch = Stopwatch.StartNew();
            for (int kill = 0; kill < Kills; kill++)
                await KillAsync(cluster, admin, kill);
            await WaitAsync(admin, all => all.All(one => one is { Waiting: 0, Failed: 0, CompleteUntil: not null }));
            output.WriteLine($"{Kills} kills of the leader in {watch.Elapsed.TotalSeconds:0} s");

            here = cluster.Client();
            foreach (string bucket in Buckets)
            {
                List<S3ObjectVersion> own = await StoreComparison.ListAsync(here, bucket);
                string[] there = LinesOf(await StoreComparison.ListAsync(versioned, bucket)), wanted = LinesOf(own);
                (int markers, int copied) = (wanted.Count(IsMarker), there.Count(IsMarker));
                int doubled = there.Length - copied - (wanted.Length - markers);
                output.WriteLine($"{bucket}: {wanted.Length - markers} versions, {doubled} "
                    + $"doubled in MinIO; {markers} markers, {copied} in MinIO");
                Assert.Equal(WithoutRepeats(wanted), WithoutRepeats(there));

                // A kill can repeat a request, or hide a marker behind its neighbour. Both must stay exceptions.
                int allowed = 1 + (Kills / 10);
                Assert.InRange(doubled, 0, allowed);
                Assert.InRange(copied, markers - allowed, markers + allowed);
                if (bucket == "vault")
                    continue;
                Assert.Equal(
                    LinesOf(own.Where(one => one is { IsLatest: true, IsDeleteMarker: not true })),
                    LinesOf(await StoreComparison.ListAsync(current, bucket, hasVersions: false)));
            }

            // Each kill adds about 100 versions, and a deep comparison takes three round trips for each.
            watch.Restart();
            await admin.AdminAsync("replication", "verify", "--deep");
            await WaitAsync(
                admin, all => all.All(one => one is { Comparing: null, Compared.Deep: true }), TimeSpan.FromSeconds(10 * Kills));
            output.WriteLine($"the deep comparison took {watch.Elapsed.TotalSeconds:0} s");
            output.WriteLine(await admin.AdminAsync("replication", "findings"));
            await WaitAsync(admin, all => all.All(one => one.Compared is { Mended: 0, Left: 0 }));
        });
    }

    // The ETag of an object with a KMS key is no MD5. MinIO makes no marker for a key that it does not have.
    private static string[] LinesOf(IEnumerable<S3ObjectVersion> all) =>
    [
        .. all.GroupBy(one => one.Key).OrderBy(key => key.Key, StringComparer.Ordinal)
            .SelectMany(key => key.Reverse().SkipWhile(one => one.IsDeleteMarker == true))
            .Select(
                one => $"{one.Key} {(one.IsDeleteMarker == true ? "marker" : one.Key == "sealed" ? $"{one.Size}" : one.ETag)}"),
    ];

    private static bool IsMarker(string line) => line.EndsWith(" marker", StringComparison.Ordinal);

    private static string[] WithoutRepeats(string[] lines) => [.. lines.Where((line, at) => at == 0 || lines[at - 1] != line)];

    private static async Task EnterAsync(ServerHosts cluster, string name, OtherStore store)
    {
        await File.WriteAllTextAsync(cluster.Files[name], store.Secret);
        await cluster.Admin.AdminAsync(
            "remote", "set", "--name", name, "--address", store.Url, "--key-id", store.KeyId, "--region", store.Region,
            "--secret-file", cluster.Files[name], "--plain-http", "--deletes", "--allow", "123456789012:*");
    }

    // The leader dies as soon as it has sent something of the new writes.
    private static async Task KillAsync(ServerHosts cluster, Administrator admin, int round)
    {
        int leader = await cluster.LeaderAsync();
        AmazonS3Client s3 = cluster.Client((leader % 3) + 1);
        long sent = (await WaitAsync(admin, _ => true)).Sum(one => one.Sent);
        await admin.AdminAsync("replication", "pause", "--remote", "minio");
        await admin.AdminAsync("replication", "pause", "--remote", "garage");
        await SourceObjects.EachAsync(Enumerable.Range(0, 16), async number =>
        {
            string key = $"load/{number}";
            string first = (await s3.WriteAsync("history", key, $"{round} first")).VersionId;
            for (int step = 0; step < 6; step++)
            {
                await ((round + number + step) % 5 == 0
                    ? s3.DeleteObjectAsync("history", key)
                    : (Task)s3.WriteAsync("history", key, $"{round} {step}"));
            }

            if (number == 0)
                await s3.InPartsAsync("videos", $"load/{round % 3}", [1 + round, 2 + round]);
            await s3.WriteAsync("plain", key, first);
        });
        await admin.AdminAsync("replication", "resume", "--remote", "minio");
        await admin.AdminAsync("replication", "resume", "--remote", "garage");
        await WaitAsync(admin, all => all.Sum(one => one.Sent) > sent);
        await cluster.RestartAsync(leader);
        await cluster.WaitReadyAsync();
    }

    private static async Task<IReadOnlyList<OutgoingReplication>> WaitAsync(
        Administrator admin, Func<IReadOnlyList<OutgoingReplication>, bool> wanted, TimeSpan moreTime = default)
    {
        CommandResult? last = null;
        ReplicationReport? report = null;
        await Poll.UntilAsync(
            async () => (last = await admin.TryAdminAsync("replication", "status", "--json"))
                    is { ExitCode: 0, Output: var output }
                && (report = JsonSerializer.Deserialize(output, ReplicationActions.Status.Answer)) is not null
                && wanted(report.Outgoing),
            Limit + moreTime, () => $"{last}", TimeSpan.FromMilliseconds(50));
        return report!.Outgoing;
    }
}
