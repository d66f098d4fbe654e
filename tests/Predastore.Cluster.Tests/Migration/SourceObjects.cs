using System.IO.Hashing;
using System.Text;
using Amazon.S3;
using Amazon.S3.Model;

namespace Predastore.Cluster.Tests.Migration;

/// <summary>Writes what a migration has to carry.</summary>
internal static class SourceObjects
{
    public const int PartBytes = 5 << 20;

    /// <summary>Keys that need care in a URL, in XML, or in the order of a listing.</summary>
    public static readonly string[] OddKeys =
    [
        "a b+c", "100%.txt", "q?x=1&y#z", "<tag>&amp;", "grün/日本", "\uFF5E", "\U0001F600", "~*'()!", "dot./..x",
        "a-b", "a/b", "a0",
    ];

    private static readonly ParallelOptions Many = new() { MaxDegreeOfParallelism = 16 };

    public static Task EachAsync<T>(IEnumerable<T> all, Func<T, Task> work)
        => Parallel.ForEachAsync(all, Many, async (one, _) => await work(one));

    public static Task VersioningAsync(this AmazonS3Client s3, string bucket, VersionStatus status)
        => s3.PutBucketVersioningAsync(
            new PutBucketVersioningRequest { BucketName = bucket, VersioningConfig = new() { Status = status } });

    public static Task<PutObjectResponse> WriteAsync(
        this AmazonS3Client s3, string bucket, string key, string text, Action<PutObjectRequest>? more = null)
    {
        var put = new PutObjectRequest
        {
            BucketName = bucket,
            Key = key,
            InputStream = new MemoryStream(Encoding.UTF8.GetBytes(text)),
            UseChunkEncoding = false,
        };
        more?.Invoke(put);
        return s3.PutObjectAsync(put);
    }

    public static async Task InPartsAsync(
        this AmazonS3Client s3, string bucket, string key, int[] numbers, Action<InitiateMultipartUploadRequest>? more = null)
    {
        var begin = new InitiateMultipartUploadRequest { BucketName = bucket, Key = key, ContentType = "video/mp4" };
        more?.Invoke(begin);
        string id = (await s3.InitiateMultipartUploadAsync(begin)).UploadId;
        var complete = new CompleteMultipartUploadRequest { BucketName = bucket, Key = key, UploadId = id };
        foreach (int number in numbers)
        {
            byte[] bytes = new byte[number + (number == numbers[^1] ? 70_000 : PartBytes)];
            new Random(number).NextBytes(bytes);
            complete.AddPartETagsAndChecksums(await s3.UploadPartAsync(new UploadPartRequest
            {
                BucketName = bucket,
                Key = key,
                UploadId = id,
                PartNumber = number,
                UseChunkEncoding = false,
                InputStream = new MemoryStream(bytes),
                ChecksumCRC32 = begin.ChecksumAlgorithm is null ? null : Convert.ToBase64String([.. Crc32.Hash(bytes).Reverse()]),
            }));
        }

        await s3.CompleteMultipartUploadAsync(complete);
    }

    /// <summary>Odd keys and every header, which each store can have.</summary>
    public static async Task PlainAsync(AmazonS3Client s3, string bucket)
    {
        await s3.PutBucketAsync(bucket);
        await EachAsync(OddKeys, key => s3.WriteAsync(bucket, key, key));
        await s3.WriteAsync(bucket, "empty", "");
        await s3.WriteAsync(bucket, "folder/", "");
        await s3.WriteAsync(bucket, "headers", "this is no gzip", put =>
        {
            (put.ContentType, put.Headers.ContentEncoding, put.Headers.CacheControl) = (
                "text/x-odd; a=b", "gzip", "max-age=7,public");
            (put.Headers.ContentDisposition, put.Headers["Content-Language"]) = ("attachment; filename=\"a b\"", "de");
            (put.Metadata["Colour"], put.Metadata["list"], put.ChecksumAlgorithm) = ("red", "a, b,c", ChecksumAlgorithm.SHA256);
        });
        await s3.InPartsAsync(bucket, "parts", [1, 2]);
    }

    /// <summary>So many versions and markers, ten for a key. The bucket had versioning off, on, and suspended.</summary>
    public static async Task HistoryAsync(AmazonS3Client s3, string bucket, int versions)
    {
        int[] keys = [.. Enumerable.Range(0, versions / 10)];
        await s3.PutBucketAsync(bucket);
        await EachAsync(keys.Where(key => key % 3 == 0), key => s3.WriteAsync(bucket, Name(key), $"null {key}"));
        await s3.VersioningAsync(bucket, VersionStatus.Enabled);
        await EachAsync(keys, async key =>
        {
            for (int step = key % 3 == 2 ? 0 : 1; step < 10; step++)
            {
                int kind = (key + step) % 10;
                await (kind == 0 ? s3.DeleteObjectAsync(bucket, Name(key)) : (Task)s3.WriteAsync(
                    bucket, Name(key), $"{key} {step}".PadRight(kind == 1 && key % 10 == 0 ? 100_000 : kind * 20), put =>
                    {
                        put.TagSet = kind == 2 ? [new Tag { Key = "step", Value = $"{step} of 10" }] : null;
                        put.ChecksumAlgorithm = kind == 3 ? ChecksumAlgorithm.CRC32 : null;
                        put.Metadata["step"] = $"{step}";
                    }));
            }
        });
        await s3.VersioningAsync(bucket, VersionStatus.Suspended);
        await EachAsync(keys.Where(key => key % 3 == 1), key => key % 2 == 0
            ? s3.WriteAsync(bucket, Name(key), $"suspended {key}")
            : (Task)s3.DeleteObjectAsync(bucket, Name(key)));

        static string Name(int key) => $"{key % 37}/{key}";
    }

    /// <summary>Versions with each kind of lock and with none, and a default retention that came after them.</summary>
    public static async Task LockedAsync(AmazonS3Client s3, string bucket, int count)
    {
        await s3.PutBucketAsync(new PutBucketRequest { BucketName = bucket, ObjectLockEnabledForBucket = true });
        await EachAsync(Enumerable.Range(0, count), number => s3.WriteAsync(bucket, $"k{number / 2}", $"{number}", put =>
        {
            put.ChecksumAlgorithm = ChecksumAlgorithm.CRC32;
            put.ObjectLockLegalHoldStatus = number % 4 == 1 ? ObjectLockLegalHoldStatus.On : null;
            if (number % 3 == 0)
                return;
            put.ObjectLockMode = number % 3 == 1 ? ObjectLockMode.Compliance : ObjectLockMode.Governance;

            // In a long test, one retention ends before it is migrated.
            put.ObjectLockRetainUntilDate = DateTime.UtcNow.AddSeconds(number == 20 ? 10 : 100_000 + number);
        }));
        await s3.DeleteObjectAsync(bucket, "k0");
        await s3.PutObjectLockConfigurationAsync(new PutObjectLockConfigurationRequest
        {
            BucketName = bucket,
            ObjectLockConfiguration = new()
            {
                ObjectLockEnabled = ObjectLockEnabled.Enabled,
                Rule = new() { DefaultRetention = new() { Mode = ObjectLockRetentionMode.Compliance, Days = 365 } },
            },
        });
    }

    /// <summary>Objects in parts, of which MinIO tells wrong things.</summary>
    public static async Task PartsAsync(AmazonS3Client s3, string bucket)
    {
        await s3.PutBucketAsync(bucket);
        await s3.VersioningAsync(bucket, VersionStatus.Enabled);
        await s3.InPartsAsync(bucket, "one", [1]);
        await s3.InPartsAsync(bucket, "gaps", [1, 3, 7]);
        await s3.InPartsAsync(bucket, "summed", [1, 2], begin => begin.ChecksumAlgorithm = ChecksumAlgorithm.CRC32);
        await s3.InPartsAsync(
            bucket, "sealed gaps", [2, 5], begin => begin.ServerSideEncryptionMethod = ServerSideEncryptionMethod.AES256);
    }
}
