using System.Net;
using System.Security.Cryptography;
using System.Text;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;

namespace Predastore.Cluster.Tests.Takeover;

/// <summary>Objects in every form that MinIO stores them in, and what a client sees of them.</summary>
internal static class MinioContent
{
    public const string UserSecret = "the-secret-of-a-user";
    public const int MiB = 1 << 20;

    public static readonly string[] Buckets = ["history", "packed", "plain", "sealed", "vault"];

    public static byte[] Noise(int size, int seed = 0)
    {
        byte[] bytes = new byte[size];
        Seeded.From(size, seed).NextBytes(bytes);
        return bytes;
    }

    /// <summary>Text that compresses, with matches at many distances.</summary>
    public static byte[] Prose(int size)
    {
        var random = new Random(size);
        var text = new StringBuilder();
        while (text.Length < size)
            text.Append($"{text.Length} GET /items/{random.Next(999)} ").Insert(text.Length, "ok ", random.Next(40)).Append('\n');
        return Encoding.ASCII.GetBytes(text.ToString(0, size));
    }

    public static Task<PutObjectResponse> PutAsync(
        this AmazonS3Client s3, string bucket, string key, byte[] bytes, Action<PutObjectRequest>? more = null)
        => s3.WriteAsync(bucket, key, "", put =>
        {
            (put.InputStream, put.ContentType) =
                (new MemoryStream(bytes), key.EndsWith(".txt", StringComparison.Ordinal) ? "text/plain" : "image/png");
            more?.Invoke(put);
        });

    /// <summary>Fills <see cref="Buckets"/>, and adds the user <c>reader</c>.</summary>
    public static async Task FillAsync(OtherStore minio, AmazonS3Client old)
    {
        await Task.WhenAll(
            SourceObjects.HistoryAsync(old, "history", 60), SourceObjects.LockedAsync(old, "vault", 12), PlainAsync(old),
            PackedAsync(old), SealedAsync(old),
            minio.McAsync($"mc admin user add old reader {UserSecret}; mc admin policy attach old readonly --user reader"));

        // Two versions share their files.
        await old.VersioningAsync("history", VersionStatus.Enabled);
        await ReplaceMetadataAsync(old, "history", "shared", (await old.PutAsync("history", "shared", Noise(300_000))).VersionId);
    }

    /// <summary>Every field of every version, and ranges of the large ones across blocks, packages and parts.</summary>
    public static async Task<List<string>> InventoryAsync(AmazonS3Client s3, params string[] buckets)
    {
        List<string> lines = [];
        foreach (string bucket in buckets is [] ? Buckets : buckets)
        {
            lines.AddRange(await StoreComparison.DescribeAsync(s3, bucket));
            foreach (S3ObjectVersion version in (await StoreComparison.ListAsync(s3, bucket)).Where(one => one.Size > 100_000))
            {
                long size = version.Size!.Value;
                foreach (long start in ((long[])[1, 65_530, MiB - 3, SourceObjects.PartBytes - 9, size - 70_001, size - 1])
                    .Where(at => at < size))
                    lines.Add(await RangeAsync(s3, bucket, version, new ByteRange(start, start + 69_999)));
            }
        }

        return lines;
    }

    /// <summary>Whether a user with <see cref="UserSecret"/> may read, and may write.</summary>
    public static async Task<(bool Reads, bool Writes)> PermissionsAsync(ServerHosts hosts, string user)
    {
        AmazonS3Client s3 = hosts.Client(hosts.Gateway, credentials: new BasicAWSCredentials(user, UserSecret));
        return (await MayAsync(s3.TextAsync("plain", "a0")), await MayAsync(s3.WriteAsync("plain", "by a user", "x")));

        static async Task<bool> MayAsync(Task request)
        {
            try
            {
                await request;
                return true;
            }
            catch (AmazonS3Exception error) when (error.StatusCode == HttpStatusCode.Forbidden)
            {
                return false;
            }
        }
    }

    private static async Task<string> RangeAsync(AmazonS3Client s3, string bucket, S3ObjectVersion version, ByteRange range)
    {
        using GetObjectResponse got = await s3.GetObjectAsync(
            new GetObjectRequest { BucketName = bucket, Key = version.Key, VersionId = version.VersionId, ByteRange = range });
        return $"{bucket}/{version.Key} {got.ContentRange} {Convert.ToHexString(await SHA256.HashDataAsync(got.ResponseStream))}";
    }

    private static async Task PlainAsync(AmazonS3Client old)
    {
        await SourceObjects.PlainAsync(old, "plain");
        await SourceObjects.EachAsync(
            [1, 1000, 100_000, 300_001, MiB, MiB + 1], size => old.PutAsync("plain", $"size/{size}", Noise(size)));
        await old.PutAsync("plain", "reduced", Noise(400_000), put => put.StorageClass = S3StorageClass.ReducedRedundancy);
        await old.PutAsync("plain", "replaced", Noise(20_000));
        await ReplaceMetadataAsync(old, "plain", "replaced", null);
    }

    // Above 8 MiB, a compressed object has an index.
    private static async Task PackedAsync(AmazonS3Client old)
    {
        await old.PutBucketAsync("packed");
        await SourceObjects.EachAsync([30_000, 9 * MiB], size => old.PutAsync("packed", $"{size}.txt", Prose(size)));
        await old.PutAsync("packed", "noise.txt", Noise(200_000));
        await old.InPartsAsync("packed", "parts.txt", [1, 3], begin => begin.ContentType = "text/plain");
    }

    private static async Task SealedAsync(AmazonS3Client old)
    {
        await old.PutBucketAsync("sealed");
        await old.VersioningAsync("sealed", VersionStatus.Enabled);
        foreach (ServerSideEncryptionMethod method in (
            ServerSideEncryptionMethod[])[ServerSideEncryptionMethod.AES256, ServerSideEncryptionMethod.AWSKMS])
        {
            (string Key, byte[] Bytes)[] objects =
                [("empty", []), ("small <&>", Noise(500)), ("large", Noise(MiB + 7)), ("packed.txt", Prose(2 * MiB))];
            await SourceObjects.EachAsync(
                objects, one => old.PutAsync("sealed", one.Key, one.Bytes, put => put.ServerSideEncryptionMethod = method));
        }

        await old.InPartsAsync(
            "sealed", "parts", [2, 5], begin => begin.ServerSideEncryptionMethod = ServerSideEncryptionMethod.AES256);
    }

    // MinIO then numbers the shards anew in the metadata, but not in the files.
    private static Task<CopyObjectResponse> ReplaceMetadataAsync(AmazonS3Client old, string bucket, string key, string? version)
        => old.CopyObjectAsync(new CopyObjectRequest
        {
            SourceBucket = bucket,
            SourceKey = key,
            SourceVersionId = version,
            DestinationBucket = bucket,
            DestinationKey = key,
            MetadataDirective = S3MetadataDirective.REPLACE,
            ContentType = "image/changed",
        });
}
