using System.Text;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests.Upgrades;

/// <summary>
/// Fills a cluster of three with a little of everything that a release can store. At the end node 3 was killed: what was written after that
/// waits for its heal, and what was deleted last is garbage. All of it has to be few bytes: what is stored is encrypted and does not shrink.
/// </summary>
internal static class GoldenWorkload
{
    // Around the boundaries of data in the row, of a fragment and of a cell.
    private static readonly int[] Sizes = [0, 1, 4096, 4097, 8192, 8193, 20_000];

    private static readonly DateTime Far = new(2099, 1, 1, 0, 0, 0, DateTimeKind.Utc);

    public static async Task FillAsync(ServerHosts cluster)
    {
        AmazonS3Client s3 = cluster.Client(1);
        await PlainAsync(s3);
        await VersionedAsync(s3);
        await LockedAsync(s3);
        await PartsAsync(s3);

        await cluster.KillAsync(3);
        await Wait.UntilAsync(async () =>
        {
            try
            {
                await PutAsync(s3, "plain", "while node 3 is away", 9000);
                return true;
            }
            catch (Exception e) when (NoAnswer.Is(e))
            {
                return false;
            }
        }, TimeSpan.FromSeconds(60), "a write without node 3");
        await PutAsync(s3, "versioned", "while node 3 is away", 5000);
        await s3.DeleteObjectAsync("plain", "deleted at the end");
        await s3.DeleteObjectAsync("versioned", "v");
    }

    private static async Task PlainAsync(AmazonS3Client s3)
    {
        await s3.PutBucketAsync("plain");
        await s3.PutBucketTaggingAsync("plain", [new Tag { Key = "stage", Value = "golden" }]);
        foreach (int size in Sizes)
            await PutAsync(s3, "plain", $"size/{size:d5}", size);
        await PutAsync(s3, "plain", "ä key with spaces, a + and 'quotes'", 10);
        await PutAsync(s3, "plain", "overwritten", 5000);
        await PutAsync(s3, "plain", "overwritten", 6000);
        await PutAsync(s3, "plain", "deleted early", 5000);
        await s3.DeleteObjectAsync("plain", "deleted early");
        await PutAsync(s3, "plain", "deleted at the end", 5000);
        var described = new PutObjectRequest
        {
            BucketName = "plain", Key = "described", ContentBody = "<p>", ContentType = "text/html", CannedACL = S3CannedACL.PublicRead,
            ChecksumAlgorithm = ChecksumAlgorithm.SHA256, TagSet = [new Tag { Key = "a", Value = "1" }, new Tag { Key = "b", Value = "" }],
        };
        described.Headers.CacheControl = "max-age=60";
        described.Headers.ContentDisposition = "inline";
        described.Metadata.Add("colour", "blue");
        await s3.PutObjectAsync(described);
        await s3.CopyObjectAsync("plain", "size/20000", "plain", "copy");
    }

    private static async Task VersionedAsync(AmazonS3Client s3)
    {
        await s3.PutBucketAsync(new PutBucketRequest { BucketName = "versioned", CannedACL = S3CannedACL.PublicRead });
        await PutAsync(s3, "versioned", "v", 11);
        await VersioningAsync(s3, VersionStatus.Enabled);
        await PutAsync(s3, "versioned", "v", 12);
        await PutAsync(s3, "versioned", "v", 5013);
        await s3.DeleteObjectAsync("versioned", "v");
        await VersioningAsync(s3, VersionStatus.Suspended);
        await PutAsync(s3, "versioned", "v", 14);
        await VersioningAsync(s3, VersionStatus.Enabled);
        await PutAsync(s3, "versioned", "v", 15);
        await s3.CopyObjectAsync("plain", "size/20000", "versioned", "copy from another bucket");
    }

    private static async Task LockedAsync(AmazonS3Client s3)
    {
        await s3.PutBucketAsync(new PutBucketRequest { BucketName = "locked", ObjectLockEnabledForBucket = true });
        await s3.PutObjectAsync(new PutObjectRequest
        {
            BucketName = "locked", Key = "retained", ContentBody = "kept", ObjectLockMode = ObjectLockMode.Compliance, ObjectLockRetainUntilDate = Far,
        });
        await s3.PutObjectAsync(new PutObjectRequest { BucketName = "locked", Key = "held", ContentBody = "held", ObjectLockLegalHoldStatus = ObjectLockLegalHoldStatus.On });
        await s3.PutObjectLockConfigurationAsync(new PutObjectLockConfigurationRequest
        {
            BucketName = "locked",
            ObjectLockConfiguration = new ObjectLockConfiguration
            {
                ObjectLockEnabled = ObjectLockEnabled.Enabled,
                Rule = new ObjectLockRule { DefaultRetention = new DefaultRetention { Mode = ObjectLockRetentionMode.Governance, Days = 1 } },
            },
        });
        await s3.PutObjectAsync(new PutObjectRequest { BucketName = "locked", Key = "by default", ContentBody = "kept for a day" });
    }

    // A part that is not the last has 5 MiB at least: completed uploads of several parts are in the golden logs.
    private static async Task PartsAsync(AmazonS3Client s3)
    {
        await s3.PutBucketAsync("parts");
        foreach ((string key, int parts) in new[] { ("complete", 1), ("open", 2), ("aborted", 1) })
        {
            string upload = (await s3.InitiateMultipartUploadAsync("parts", key)).UploadId;
            List<PartETag> made = [];
            for (int number = 1; number <= parts; number++)
                made.Add(new PartETag(await s3.UploadPartAsync(new UploadPartRequest
                {
                    BucketName = "parts", Key = key, UploadId = upload, PartNumber = number, InputStream = new MemoryStream(BytesOf(key, 6000 + number)),
                })));
            if (key == "complete")
                await s3.CompleteMultipartUploadAsync(new CompleteMultipartUploadRequest { BucketName = "parts", Key = key, UploadId = upload, PartETags = made });
            else if (key == "aborted")
                await s3.AbortMultipartUploadAsync("parts", key, upload);
        }
    }

    private static async Task VersioningAsync(AmazonS3Client s3, VersionStatus status) => await s3.PutBucketVersioningAsync(
        new PutBucketVersioningRequest { BucketName = "versioned", VersioningConfig = new S3BucketVersioningConfig { Status = status } });

    private static async Task PutAsync(AmazonS3Client s3, string bucket, string key, int size) =>
        await s3.PutObjectAsync(new PutObjectRequest { BucketName = bucket, Key = key, InputStream = new MemoryStream(BytesOf(key, size)) });

    private static byte[] BytesOf(string key, int size) => Content.Of(Encoding.UTF8.GetByteCount(key), size, size);
}
