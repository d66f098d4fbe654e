using System.Text;

namespace Predastore.Actors.Metadata.Storage;

/// <content>Keys of usage.</content>
public static partial class KeySchema
{
    internal const byte BucketUsageTable = 0x12;
    internal const byte AccountUsageTable = 0x13;

    /// <summary>Key of what a bucket uses.</summary>
    public static byte[] BucketUsage(ulong bucketId) => InBucket(BucketUsageTable, bucketId, []);

    /// <summary>Key of what the buckets of an account use.</summary>
    public static byte[] AccountUsage(string account) => [AccountUsageTable, .. Encoding.UTF8.GetBytes(account)];

    internal static byte[] VersionSample(ulong bucketId, string key) => OfKey(VersionSampleTable, bucketId, key, []);
}
