using System.Collections.Concurrent;
using System.IO.Compression;
using System.Text;
using System.Text.Json;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;
using Predastore.Http.Admin.Migration;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Migration;

/// <summary>
/// Migrates 3,000 awkward keys from real stores. The result is compared with what the writer has recorded, and with no listing of
/// the source, because that may omit the same keys each time.
/// </summary>
public sealed class AwkwardKeySpecs(ITestOutputHelper output)
{
    private const string Plain = "plain", Versioned = "versioned";

    // For each key, newest first.
    private readonly ConcurrentDictionary<(string Bucket, string Key), List<Written>> _record = [];

    [SkippableFact]
    public async Task Migration_from_seaweedfs_should_match_the_record_of_the_writer()
    {
        using OtherStore source = await OtherStore.SeaweedAsync();
        await MigrateAsync(source, hasVersions: true);
    }

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Migration_from_minio_should_match_the_record_of_the_writer()
    {
        using OtherStore source = await OtherStore.MinioAsync();
        await MigrateAsync(source, hasVersions: true);
    }

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Migration_from_garage_should_match_the_record_of_the_writer()
    {
        using OtherStore source = await OtherStore.GarageAsync();
        await MigrateAsync(source, hasVersions: false);
    }

    // 1,500 for each bucket. A page of 1,000 ends within logs/, and "-", "." and " " sort before "/".
    private static string[] Keys() =>
    [
        .. Enumerable.Range(0, 1005).Select(at => $"logs/{at:0000}"),
        "logs.txt", "logs-old/1", "logs-old/2", "logs-old/deleted", "logs deleted", "logs0", "z", "100% done.pdf",
        "a+b c", "a%2Bb",
        "ü/\uFF5E", "ü/\U0001F600", "q?x=1&y#z", "<&>'\"", "folder/",
        .. Enumerable.Range(0, 120).SelectMany(at => (string[])[$"m/{at}/x", $"m/{at}.json", $"m/{at}-1/x", $"m/{at} 2"]),
    ];

    private static byte[] Gzip(string text)
    {
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Fastest))
            gzip.Write(Encoding.UTF8.GetBytes(string.Concat(Enumerable.Repeat(text, 200))));
        return packed.ToArray();
    }

    private async Task MigrateAsync(OtherStore source, bool hasVersions)
    {
        using var server = new OneServer();
        using AmazonS3Client old = source.Client();
        await source.CreateBucketAsync(Plain);
        await source.CreateBucketAsync(Versioned);
        await Task.WhenAll(
            server.StartAsync(server["data"]), FillAsync(old, Plain, false), FillAsync(old, Versioned, hasVersions));
        Assert.Equal(3000, _record.Count);
        await File.WriteAllTextAsync(server["secret"], source.Secret);
        await server.AskAsync(
            "admin", "remote", "set", "--name", "old", "--address", source.Url, "--key-id", source.KeyId,
            "--region", source.Region,
            "--secret-file", server["secret"], "--plain-http");
        await MoveAsync("start", "--no-users");
        await MoveAsync("cut");
        await MoveAsync("finish");
        MigrationReport report = null!;
        await Harness.Wait.UntilAsync(HasEndedAsync, TimeSpan.FromMinutes(8), "the end of the migration");
        output.WriteLine(await MoveAsync("finish", "--wait"));
        source.Stop();

        Assert.DoesNotContain(report.Lines, line => line.Kind != "setting");
        using AmazonS3Client here = server.Client();
        foreach (MigratedBucket bucket in report.Buckets)
        {
            await RequireRecordAsync(here, bucket.Bucket);

            // With delete markers in a bucket, SeaweedFS omits keys from ListObjectsV2 too.
            int current = _record.Count(one => one.Key.Bucket == bucket.Bucket && one.Value is [{ Bytes: not null }, ..]);
            Assert.Equal(current, bucket.Verified!.Same + bucket.Verified.Unlisted);
        }

        // Only MinIO drops the slash.
        await here.PutBucketPolicyAsync(Plain, """
            {"Statement": [{"Effect": "Allow", "Principal": "*", "Action": ["s3:GetObject", "s3:ListBucket"],
              "Resource": ["arn:aws:s3:::plain", "arn:aws:s3:::plain/*"]}]}
            """);
        Assert.Equal(source.KeyId == OtherStore.MinioRoot ? 200 : 404, (int)await server.StatusOfAsync("/plain//logs.txt"));

        Task<string> MoveAsync(params string[] words) => server.AskAsync(["admin", "move", .. words, "--remote", "old"]);

        // Each look starts a process, so fewer of them leave the CPU to the migration.
        async Task<bool> HasEndedAsync()
        {
            await Task.Delay(2000);
            report = JsonSerializer.Deserialize(await MoveAsync("report", "--json"), MigrationJson.Default.MigrationReport)!;
            return report.Buckets.All(bucket => bucket.Phase == "done" || bucket.Stuck);
        }
    }

    private async Task FillAsync(AmazonS3Client old, string bucket, bool hasVersions)
    {
        if (hasVersions)
            await old.VersioningAsync(bucket, VersionStatus.Enabled);
        await SourceObjects.EachAsync(Keys().Index(), async one =>
        {
            (int at, string key) = one;
            List<Written> history = _record[(bucket, key)] = [];
            if (at % 19 == 0 || key == "logs.txt")
                await PutAsync(Encoding.UTF8.GetBytes("an older version"), null);
            bool isEmpty = at % 23 == 0 || key.EndsWith('/'), isPacked = !isEmpty && at % 29 == 0;
            await PutAsync(isEmpty ? [] : isPacked ? Gzip(key) : Encoding.UTF8.GetBytes(key), isPacked ? "gzip" : null);
            if (key.EndsWith("deleted", StringComparison.Ordinal) || (at % 31 == 0 && at > 1020))
                Note(new Written((await old.DeleteObjectAsync(bucket, key)).VersionId, null, null));

            async Task PutAsync(byte[] bytes, string? encoding)
            {
                PutObjectResponse put = await old.WriteAsync(bucket, key, "", request
                    => (request.InputStream, request.Headers.ContentEncoding) = (new MemoryStream(bytes), encoding));
                Note(new Written(put.VersionId, bytes, encoding));
            }

            void Note(Written written)
            {
                if (!hasVersions)
                    history.Clear();
                if (hasVersions || written.Bytes is not null)
                    history.Insert(0, written with { Id = hasVersions ? written.Id ?? "null" : "null" });
            }
        });
    }

    private async Task RequireRecordAsync(AmazonS3Client here, string bucket)
    {
        ILookup<string, S3ObjectVersion> listed = (await StoreComparison.ListAsync(here, bucket)).ToLookup(one => one.Key);
        var differences = new ConcurrentQueue<string>(listed.Select(key => key.Key).Except(Keys()));
        await SourceObjects.EachAsync(Keys(), async key =>
        {
            List<Written> found = [];
            foreach (S3ObjectVersion version in listed[key])
            {
                using GetObjectResponse? got =
                    version.IsDeleteMarker == true ? null : await here.GetObjectAsync(bucket, key, version.VersionId);
                using var bytes = new MemoryStream();
                await (got?.ResponseStream ?? Stream.Null).CopyToAsync(bytes);
                found.Add(new Written(version.VersionId, got is null ? null : bytes.ToArray(), got?.Headers.ContentEncoding));
            }

            (string wanted, string have) = (string.Join(", ", _record[(bucket, key)]), string.Join(", ", found));
            if (wanted != have)
                differences.Enqueue($"{key}: written [{wanted}], here [{have}]");
        });
        Assert.True(differences.IsEmpty,
            $"{differences.Count} keys of {bucket} differ:\n{string.Join('\n', differences.Take(9))}");
    }

    // Without bytes it is a delete marker.
    private sealed record Written(string? Id, byte[]? Bytes, string? Encoding)
    {
        public override string ToString() => $"{Id} {(Bytes is null ? "marker" : Convert.ToBase64String(Bytes))} {Encoding}";
    }
}
