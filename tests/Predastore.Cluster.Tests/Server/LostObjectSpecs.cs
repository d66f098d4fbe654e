using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;
using Predastore.Cluster.Tests.Sites;
using Predastore.Testing;

namespace Predastore.Cluster.Tests.Server;

/// <summary>A real server with one disk loses objects, and its operator follows <c>s3d admin damage</c>.</summary>
public sealed class LostObjectSpecs : OneServerSpecs
{
    private const int Small = 20_000, Large = 300_000, FirstPart = 5 << 20;

    [Fact]
    public async Task Loss_should_be_critical_across_a_restart_until_each_object_is_restored_or_given_up()
    {
        string backup = $"admin backup --repository {_server["repository"]}";
        await _server.StartAsync(_server["d"]);
        await _server.Hosts.ConfirmKeyAsync();
        using (AmazonS3Client s3 = _server.Client())
        {
            await s3.PutBucketAsync("photos");
            await s3.PutNoiseAsync("photos", "intact", Small);
            await s3.PutNoiseAsync("photos", "saved", Large);
            await _server.TypeAsync(backup);
            await s3.PutNoiseAsync("photos", "new\u001b[2J", Large);
            await s3.PutNoiseAsync("photos", "deleted", Large);
            await s3.DeleteObjectAsync("photos", "deleted");
            await s3.PutLockedAsync("vault", "locked", Large);
            await _server.LoseAsync("d", lost: 4, bytesMin: Large);
        }

        await _server.Process.KillAsync();
        await _server.StartAsync(_server["d"]);
        JsonNode status = JsonNode.Parse(await _server.TypeAsync("status --json"))!;
        JsonNode problem = status["problems"]![0]!;
        Assert.Equal(("critical", "objects-lost"), ((string?)status["health"], (string?)problem["code"]));
        Assert.DoesNotContain("healed", status["warnings"]!.ToJsonString());
        string listed = await _server.TypeAsync(((string)problem["command"]!)["s3d ".Length..]);
        Assert.Matches(
            @"lost +photos/new\S+ .*\nlost +photos/saved .*\nlost +vault/locked .*locked\)\nlost +photos/deleted .*history",
            listed);
        Assert.DoesNotContain('\u001b', listed);
        string cursor = Regex.Match(await _server.TypeAsync("admin damage list --limit 1"), @"--after \S+").Value;
        Assert.StartsWith("lost         photos/saved ", await _server.TypeAsync($"admin damage list {cursor}"));
        Assert.Contains("Shard 0 of photos/saved (", await _server.TypeAsync("admin fsck", exit: 1));
        await _server.TypeAsync(backup, exit: 1);

        Assert.Contains(
            "3 objects are still lost", await _server.TypeAsync($"admin damage restore --from {_server["repository"]}", exit: 1));
        await _server.TypeAsync("admin damage give-up", exit: 2);
        Assert.Contains(
            "later losses", await _server.TypeAsync("admin problem acknowledge --code objects-lost --for 9d", exit: 6));
        Assert.Contains("no bucket fotos", await _server.TypeAsync("admin damage give-up --bucket fotos --yes", exit: null));
        Assert.Contains("Done: 1 removed.", await _server.TypeAsync("admin damage give-up --bucket photos --key deleted --yes"));
        Assert.Contains("Done: 1 removed, 1 kept.", await _server.TypeAsync("admin damage give-up --yes"));

        await _server.TypeAsync("status --fail-if degraded");
        await _server.TypeAsync(backup);
        await _server.WaitForAsync("admin fsck", "exact");
        Assert.Contains("bucket photos key deleted version null", await _server.TypeAsync("admin audit --json"));
        using AmazonS3Client after = _server.Client();
        Assert.Equal(["intact", "saved"], (await after.ListObjectsAsync("photos")).S3Objects.Select(one => one.Key));
        Assert.Equal(Noise.Bytes(Large), await after.BytesAsync("photos", "saved"));
        Assert.Single((await after.ListObjectsAsync("vault")).S3Objects);
    }

    [Fact]
    public async Task Copy_made_after_the_backup_should_be_restored_from_the_next_one()
    {
        string repository = _server["repository"];
        await _server.StartAsync(_server["d"]);
        using AmazonS3Client s3 = _server.Client();
        await s3.PutBucketAsync("photos");
        await s3.PutNoiseAsync("photos", "old", Large);
        await _server.Hosts.ConfirmKeyAsync();
        await _server.TypeAsync($"admin backup --repository {repository}");
        await s3.CopyObjectAsync("photos", "old", "photos", "new");
        await s3.DeleteObjectAsync("photos", "old");
        await _server.LoseAsync("d", lost: 2);

        Assert.Contains("make a new backup", await _server.TypeAsync($"admin damage restore --from {repository}", exit: 1));
        await _server.TypeAsync($"admin backup --repository {repository}");
        await _server.TypeAsync($"admin damage restore --from {repository}");
        Assert.Equal(Noise.Bytes(Large), await s3.BytesAsync("photos", "new"));
    }

    [Fact]
    public async Task Another_predastore_should_return_replicas_only_if_allowed_and_keep_those_that_are_given_up()
    {
        using var target = new OneServer();
        await Task.WhenAll(_server.StartAsync(_server["d"]), target.StartAsync(target["d"]));
        const string Accept = "admin remote accept --name main --bucket photos --deletes --json";
        JsonNode key = JsonNode.Parse(await target.TypeAsync(Accept))!;
        await _server.AddRemoteAsync(
            "dr", target.Url, $"{key["key"]!["keyId"]}", $"{key["secret"]}", $"--deletes --allow {TwoSites.Account}:*");
        using AmazonS3Client here = _server.Client(), there = target.Client();
        await ReplicateAndLoseAsync(here, there);

        Assert.Contains("add --restores", await _server.TypeAsync("admin damage restore --from-replica", exit: 1));
        await _server.TypeAsync("admin damage give-up --key single --yes");
        await target.TypeAsync(Accept + " --restores");
        await _server.TypeAsync("admin damage restore --from-replica");
        Assert.Equal(PartsBody(), await here.BytesAsync("photos", "parts"));
        await _server.TypeAsync("admin replication verify --bucket photos --repair --wait", exit: null);
        Assert.Equal(Noise.Bytes(Large), await there.BytesAsync("photos", "single"));

        await target.LoseAsync("d", lost: 1, bytesMin: FirstPart);
        string repair = Regex.Match(await target.TypeAsync("admin damage list"), "at the source: s3d (.*)").Groups[1].Value;
        await _server.TypeAsync($"{repair} --wait", exit: null);
        await target.WaitForAsync("status --json", "\"lost\": 0,");
        Assert.Equal(PartsBody(), await there.BytesAsync("photos", "parts"));
    }

    [SkippableFact]
    public async Task Third_party_target_should_repair_only_with_the_bytes_of_the_etag()
    {
        using OtherStore minio = await OtherStore.MinioAsync();
        await _server.StartAsync(_server["d"]);
        await _server.AddRemoteAsync("dr", minio.Url, minio.KeyId, minio.Secret, $"--deletes --allow {TwoSites.Account}:*");
        using AmazonS3Client here = _server.Client(), there = minio.Client();
        await ReplicateAndLoseAsync(here, there, hasVersions: false);
        await there.PutObjectAsync(new() { BucketName = "photos", Key = "single", ContentBody = new string('x', Large) });

        string said = await _server.TypeAsync("admin damage restore --from-replica", exit: 1);
        Assert.Matches("restored +photos/parts .*\nskipped +photos/single .*Its replica has other data", said);
        Assert.Equal(PartsBody(), await here.BytesAsync("photos", "parts"));
    }

    [Fact]
    public async Task Standby_should_return_encrypted_objects_and_keep_those_that_are_given_up()
    {
        using var standby = new OneServer();
        await Task.WhenAll(_server.StartAsync(_server["d"]), standby.StartAsync(standby["d"]));
        JsonNode key = JsonNode.Parse(await standby.TypeAsync("admin remote accept --name main --site --json"))!;
        await _server.AddRemoteAsync("dr", standby.Url, $"{key["key"]!["keyId"]}", $"{key["secret"]}");
        await _server.TypeAsync($"admin site join --remote dr --address {_server.Url} --plain-http");
        await _server.TypeAsync("admin encryption-key add --name photos");
        using AmazonS3Client here = _server.Client(), there = standby.Client();
        await here.PutBucketAsync("photos");
        await here.PutNoiseAsync("photos", "single", Large);
        await here.PutNoiseAsync("photos", "secret", Large, put => (put.ServerSideEncryptionMethod,
            put.ServerSideEncryptionKeyManagementServiceKeyId) = (ServerSideEncryptionMethod.AWSKMS, "photos"));
        await ArrivalAsync(there, "secret", "single");
        await _server.LoseAsync("d", lost: 2);

        await _server.TypeAsync("admin damage give-up --key single --yes");
        await _server.TypeAsync("admin damage restore --from-replica");
        Assert.Equal(Noise.Bytes(Large), await here.BytesAsync("photos", "secret"));
        await here.PutNoiseAsync("photos", "then", Small);
        await ArrivalAsync(there, "secret", "single", "then");
        Assert.Equal(Noise.Bytes(Large), await there.BytesAsync("photos", "single"));

        // The standby loses an object that the primary has, and the one that the primary has given up.
        await standby.LoseAsync("d", lost: 2, bytesMin: Large);
        Assert.Contains("verify --deep", await standby.TypeAsync("admin damage restore --from-replica", exit: 6));
        Assert.Contains("verify --deep", await standby.TypeAsync("admin damage give-up --yes", exit: 6));
        await _server.TypeAsync("admin replication verify --deep --wait", exit: null);
        await standby.WaitForAsync("admin damage list", "Listed: 1 lost.");
        Assert.Contains("Done: 1 removed.", await standby.TypeAsync("admin damage give-up --on-standby --yes"));
        Assert.Equal(Noise.Bytes(Large), await there.BytesAsync("photos", "secret"));
    }

    private static byte[] PartsBody() => [.. Noise.Bytes(FirstPart), .. Noise.Bytes(FirstPart + 1)];

    private static Task ArrivalAsync(AmazonS3Client there, params string[] keys) => Wait.UntilAsync(
        async () => (await there.ListBucketsAsync()).Buckets?.Count > 0
            && (await there.ListObjectsAsync("photos")).S3Objects?.Select(one => one.Key).SequenceEqual(keys) == true,
        OneServer.Limit, "the replicas have arrived");

    // Loses the object "single", and both parts of the object "parts".
    private async Task ReplicateAndLoseAsync(AmazonS3Client here, AmazonS3Client there, bool hasVersions = true)
    {
        var enabled = new S3BucketVersioningConfig { Status = VersionStatus.Enabled };
        foreach (AmazonS3Client s3 in new[] { here, there })
        {
            await s3.PutBucketAsync("photos");
            if (hasVersions)
                await s3.PutBucketVersioningAsync(new() { BucketName = "photos", VersioningConfig = enabled });
        }

        await TwoSites.RuleAsync(here, "photos");
        await here.PutNoiseAsync("photos", "single", Large);
        string id = (await here.InitiateMultipartUploadAsync("photos", "parts")).UploadId;
        var complete = new CompleteMultipartUploadRequest { BucketName = "photos", Key = "parts", UploadId = id };
        for (int number = 1; number <= 2; number++)
        {
            var bytes = new MemoryStream(Noise.Bytes(FirstPart + number - 1));
            complete.AddPartETags(await here.UploadPartAsync(
                new() { BucketName = "photos", Key = "parts", UploadId = id, PartNumber = number, InputStream = bytes }));
        }

        await here.CompleteMultipartUploadAsync(complete);
        await ArrivalAsync(there, "parts", "single");
        await _server.LoseAsync("d", lost: 2);
        await _server.WaitForAsync("admin damage list", "parts 1 2");
    }
}
