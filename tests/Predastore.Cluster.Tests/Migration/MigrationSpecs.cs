using System.Diagnostics;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Clients;
using Predastore.Cluster.Tests.Harness;
using Predastore.Http.Admin.Migration;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Migration;

/// <summary>
/// Moves from real stores into three real nodes. MOVE_VERSIONS is the size, MOVE_KILLS the number of kills, and MOVE_MINUTES the
/// longest wait. MOVE_MINIO_FOLDER keeps the filled MinIO of the first test for later runs.
/// </summary>
public sealed class MigrationSpecs(ITestOutputHelper output)
{
    private static readonly int Versions = TestVariables.Number("MOVE_VERSIONS", 2000);
    private static readonly int Kills = TestVariables.Number("MOVE_KILLS", 4);

    // The size of the tests that fill their store anew in each run.
    private static readonly int Few = Math.Min(Versions, 10_000);

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task History_should_migrate_completely_through_kills()
    {
        string? kept = Environment.GetEnvironmentVariable("MOVE_MINIO_FOLDER") is { Length: > 0 } folder
            ? Directory.CreateDirectory(Path.Combine(folder, $"{Versions}")).FullName
            : null;
        if (kept is not null && !File.Exists($"{kept}.filled"))
            Directory.Delete(kept, recursive: true);
        using OtherStore minio = await OtherStore.MinioAsync(kept);
        using AmazonS3Client old = minio.Client();
        var watch = Stopwatch.StartNew();
        if (!File.Exists($"{kept}.filled"))
        {
            await SourceObjects.HistoryAsync(old, "history", Versions);
            await Task.WhenAll(
                SourceObjects.LockedAsync(old, "vault", Versions / 20), SourceObjects.PartsAsync(old, "videos"),
                SourceObjects.PlainAsync(old, "plain"));
            if (kept is not null)
                await File.WriteAllTextAsync($"{kept}.filled", "");
            output.WriteLine($"MinIO was filled in {watch.Elapsed.TotalSeconds:0} s");
        }

        await InClusterAsync(async (cluster, move) =>
        {
            await move.EnterAsync(minio);
            await move.RunAsync("start --bucket history --no-users");
            MigratedBucket listed = (await move.WaitAsync("the rows", all => all[0].Listed))[0];
            double seconds = (DateTimeOffset.UtcNow - listed.Started).TotalSeconds;
            output.WriteLine($"{Versions} rows in {seconds:0.0} s after the start: {Versions / seconds:0} a second");
            watch.Restart();
            await move.RunAsync("start --no-users");
            for (int kill = 0; kill < Kills; kill++)
            {
                if (kill == Kills / 2)
                    await move.RunAsync("cut");
                double share = (double)kill / Kills;
                await move.WaitAsync(
                    $"kill {kill}", all => all.Sum(one => one.Versions - one.VersionsLeft) >= share * listed.Versions);
                int victim = kill % 4 == 3 ? 1 + (kill % 3) : await cluster.LeaderAsync();
                await cluster.RestartAsync(victim);
                await cluster.WaitReadyAsync();
            }

            await move.RunAsync("cut");
            MigrationReport report = await move.FinishAsync();
            output.WriteLine(
                $"the move ended {watch.Elapsed.TotalSeconds:0} s later, through {Kills} kills\n{await move.RunAsync("report")}");
            Assert.Empty(report.Lines);
            Assert.All(report.Buckets, bucket => Assert.Equal(0, bucket.SizeOnly));
            foreach (MigratedBucket bucket in report.Buckets)
                Assert.Equal(bucket.Versions + bucket.DeleteMarkers,
                    await StoreComparison.RequireSameAsync(old, cluster.Client(2), bucket.Bucket));
            GetObjectAttributesResponse summed = await cluster.Client().GetObjectAttributesAsync(
                new() { BucketName = "videos", Key = "summed", ObjectAttributes = [ObjectAttributes.ObjectParts] });
            Assert.Equal([SourceObjects.PartBytes + 1, 70_002], summed.ObjectParts.Parts.Select(part => part.Size));
        });
    }

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Cutover_before_any_copy_should_fail_no_request_and_write_nothing_to_the_source()
    {
        using OtherStore minio = await OtherStore.MinioAsync();
        await using StoreProxy proxy = await StoreProxy.StartAsync(minio);
        using AmazonS3Client old = minio.Client();
        await old.PutBucketAsync("plain");
        await old.PutBucketAsync("versioned");
        await old.VersioningAsync("versioned", VersionStatus.Enabled);
        RememberingClient[] clients =
            [.. Enumerable.Range(0, 6)
                .Select(one => new RememberingClient(one % 2 == 0 ? "plain" : "versioned", one, Few / 24))];
        await Task.WhenAll(clients.Select(client => client.FillAsync(old, Few / 6)));
        await InClusterAsync(async (cluster, move) =>
        {
            // Behind a proxy too, MinIO is known as such.
            await move.EnterAsync(minio, proxy.Url);
            Assert.Contains("readwrite", await move.RunAsync("start --bytes-per-second 1"), StringComparison.Ordinal);
            await Task.WhenAll(clients.Select(client => client.FillAsync(old, 20)));
            await move.RunAsync("cut");
            await Task.WhenAll(clients.Select((client, at) => client.WorkAsync(Node(at), steps => steps < Few / 10)));
            IReadOnlyList<MigratedBucket> held = await move.WaitAsync("a status", _ => true);
            Assert.All(held, bucket => Assert.True(bucket.VersionsLeft > bucket.Versions * 0.9, $"{bucket}"));

            Assert.Contains("no users were imported", await move.RunAsync("start"), StringComparison.Ordinal);
            await move.RunAsync("limit --bytes-per-second none");
            Task<MigrationReport> finish = move.FinishAsync();
            await Task.WhenAll(clients.Select((client, at) => client.WorkAsync(Node(at + 1), _ => !finish.IsCompleted)));
            Assert.All((await finish).Lines, line => Assert.Equal(("setting", null), (line.Kind, line.Bucket)));
            minio.Stop();
            AmazonS3Client reader = Node(0);
            foreach (RememberingClient client in clients)
                await client.CheckAllAsync(reader);
            output.WriteLine(
                $"{clients.Sum(client => client.Steps)} steps of clients; the old store got {string.Join(", ", proxy.Requests)}");
            Assert.Equal(["GET", "HEAD"], proxy.Requests.Keys.Order());

            AmazonS3Client Node(int at) => cluster.Client(1 + (at % 3), config => config.MaxErrorRetry = 0);
        });
    }

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Restic_repository_should_be_intact_after_a_migration_during_a_backup()
    {
        string restic = OtherStore.Program("restic");
        using OtherStore minio = await OtherStore.MinioAsync();
        await InClusterAsync(async (cluster, move) =>
        {
            const string Backup = "head -c 9000000 /dev/urandom > tree/$RANDOM; r backup tree";
            await ResticAsync(here: false, $"mkdir tree; r init; {Backup}");
            await move.EnterAsync(minio);
            Task backups = ResticAsync(
                here: false, $"for _ in 1 2 3; do {Backup}; done; r forget --keep-last 2 --prune; {Backup}");
            await move.RunAsync("start --no-users --bytes-per-second 1MB");
            await backups;
            await move.RunAsync("cut");
            await ResticAsync(here: true, $"{Backup}; r check --read-data");
            Assert.True(
                (await move.WaitAsync("a status", _ => true))[0].VersionsLeft > 0, "all bytes had come before restic turned");
            await move.RunAsync("limit --bytes-per-second none");
            Task more = ResticAsync(here: true, $"{Backup}; r forget --keep-last 3 --prune");
            Assert.Empty((await move.FinishAsync()).Lines);
            await more;
            minio.Stop();
            await ResticAsync(here: true, "r check --read-data; r restore latest --target back; diff -r tree back/tree");

            async Task ResticAsync(bool here, string script)
            {
                string function = $"r() {{ '{restic}' --no-cache --quiet --cacert '{cluster.Files.CaFile}' \"$@\"; }}";
                (int code, string said) = await ClientSpecs.RunAsync("bash", ["-ec", $"{function}; {script}"], minio[""], new()
                {
                    ["RESTIC_REPOSITORY"] =
                        $"s3:{(here ? cluster.Endpoint(2).GetLeftPart(UriPartial.Authority) : minio.Url)}/restic",
                    ["RESTIC_PASSWORD"] = "password",
                    ["AWS_ACCESS_KEY_ID"] = here ? ClusterFolder.AccessKeyId : minio.KeyId,
                    ["AWS_SECRET_ACCESS_KEY"] = here ? ClusterFolder.SecretAccessKey : minio.Secret,
                    ["AWS_DEFAULT_REGION"] = here ? ClusterFolder.Region : minio.Region,
                });
                Assert.True(code == 0, $"{script}\n{said}");
            }
        });
    }

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Encrypted_versions_should_keep_their_etags_and_come_with_the_key_of_their_client()
    {
        using OtherStore minio = await OtherStore.MinioAsync(tls: true);
        using AmazonS3Client old = minio.Client();
        string key = Convert.ToBase64String(new byte[32]), wrong = Convert.ToBase64String([1, .. new byte[31]]);
        await old.PutBucketAsync("sealed");
        await old.WriteAsync("sealed", "kms", "kms", put => put.ServerSideEncryptionMethod = ServerSideEncryptionMethod.AWSKMS);
        PutObjectResponse own = await old.WriteAsync("sealed", "own", "secret", put =>
        {
            put.ServerSideEncryptionCustomerMethod = ServerSideEncryptionCustomerMethod.AES256;
            (put.ServerSideEncryptionCustomerProvidedKey, put.TagSet) = (key, [new Tag { Key = "a", Value = "b" }]);
        });
        await InClusterAsync(async (cluster, move) =>
        {
            AmazonS3Client here = cluster.OnceClient(2);
            await move.EnterAsync(minio.Url, minio.KeyId, minio.Secret, "--ca", minio.CaFile!);
            await move.RunAsync("start --no-users");
            await move.RunAsync("cut");
            await move.WaitAsync("the version that needs a key", all => all[0] is { Failing: 1, VersionsLeft: 1 });
            await Assert.ThrowsAnyAsync<AmazonS3Exception>(() => ReadAsync(wrong));
            Assert.Equal(("secret", own.ETag, 1), await ReadAsync(key));
            Assert.Equal(["kms"], (await move.FinishAsync()).Lines.Select(line => line.Name));
            minio.Stop();
            Assert.Equal(("secret", own.ETag, 1), await ReadAsync(key));
            await Assert.ThrowsAnyAsync<AmazonS3Exception>(() => here.TextAsync("sealed", "own"));
            Assert.Equal("kms", await here.TextAsync("sealed", "kms"));

            async Task<(string, string, int?)> ReadAsync(string with)
            {
                using GetObjectResponse got = await here.GetObjectAsync(new GetObjectRequest
                {
                    BucketName = "sealed",
                    Key = "own",
                    ServerSideEncryptionCustomerProvidedKey = with,
                    ServerSideEncryptionCustomerMethod = ServerSideEncryptionCustomerMethod.AES256,
                });
                using var reader = new StreamReader(got.ResponseStream);
                return (await reader.ReadToEndAsync(), got.ETag, got.TagCount);
            }
        });
    }

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Garage_should_give_its_objects_as_null_versions()
    {
        using OtherStore garage = await OtherStore.GarageAsync();
        using AmazonS3Client old = garage.Client();
        await SourceObjects.PlainAsync(old, "plain");
        await SourceObjects.EachAsync(Enumerable.Range(0, Few), key => old.WriteAsync("plain", $"many/{key}", $"{key}"));
        await old.WriteAsync("plain", "two//slashes", "x");
        await InClusterAsync(async (cluster, move) =>
        {
            await move.EnterAsync(garage);
            output.WriteLine(await move.RunAsync("start"));
            await move.RunAsync("cut");
            Assert.Equal("7", await cluster.Client(3).TextAsync("plain", "many/7"));
            Assert.Null(await cluster.Client(3).TextAsync("plain", "many/7/below"));
            await cluster.RestartAsync(await cluster.LeaderAsync());
            await cluster.WaitReadyAsync();
            MigrationReport report = await move.FinishAsync();
            Assert.Equal(["users of old"], report.Lines.Select(line => line.Name ?? line.Text));
            await StoreComparison.RequireSameAsync(old, cluster.Client(), "plain", hasVersions: false);
        });
    }

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Another_predastore_should_give_its_history_and_settings()
    {
        using var server = new OneServer();
        await server.StartAsync(server["data"]);
        using AmazonS3Client old = server.Client();
        await Task.WhenAll(
            SourceObjects.HistoryAsync(old, "history", Few / 10), SourceObjects.LockedAsync(old, "vault", 12),
            SourceObjects.PartsAsync(old, "videos"), SourceObjects.PlainAsync(old, "plain"));
        await old.WriteAsync("plain", "two//slashes", "x");
        await old.PutBucketTaggingAsync("plain", [new Tag { Key = "team", Value = "red" }]);
        await old.PutBucketWebsiteAsync("plain", new WebsiteConfiguration { IndexDocumentSuffix = "index.html" });
        await InClusterAsync(async (cluster, move) =>
        {
            await move.EnterAsync(server.Url, OneServer.User, OneServer.Password);
            await move.RunAsync("start --no-users");
            await move.RunAsync("cut");
            MigrationReport report = await move.FinishAsync();
            Assert.StartsWith(
                "Its setting website", Assert.Single(report.Lines.Select(line => line.Text)), StringComparison.Ordinal);
            foreach (MigratedBucket bucket in report.Buckets)
                await StoreComparison.RequireSameAsync(old, cluster.Client(), bucket.Bucket);
            Assert.Equal(
                "red", (await cluster.Client().GetBucketTaggingAsync(new() { BucketName = "plain" })).TagSet.Single().Value);
        });
    }

    private async Task InClusterAsync(Func<ServerHosts, MigrationAdministrator, Task> test)
    {
        using ServerHosts cluster = await ServerHosts.StartAsync(ClusterShape.Three, output);
        await cluster.RunAsync(() => test(cluster, new MigrationAdministrator(cluster)));
    }
}
