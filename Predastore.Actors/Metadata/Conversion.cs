namespace Predastore.Actors.Metadata;

/// <content>Which data a conversion replaces. The estimate, the workers and the state machine share these rules.</content>
public sealed partial class Conversion
{
    /// <summary>The percentage of a partition that has no row left.</summary>
    public const uint Complete = 100;

    public bool IsRunning => Percents.Count > 0;

    /// <summary>Converts one bucket to its setting. Without a bucket, it compresses all buckets with compression on.</summary>
    public static Conversion Of(BucketRow? bucket, Counters store) => bucket is null
        ? new Conversion()
        : new Conversion { BucketId = bucket.Id, Bucket = bucket.Name, Decompresses = !bucket.Compresses(store) };

    /// <summary>True if the row is in its bucket, and not in the wanted form yet.</summary>
    internal bool Covers(DataRow row) => row.Codec == (Decompresses ? DataCodec.CodecZstd : DataCodec.CodecUntried)
        && (BucketId == 0 || row.Keys.Any(key => key.BucketId == BucketId));

    /// <summary>Among the buckets that share some data, one with compression off decides.</summary>
    internal bool IsAllowedBy(IEnumerable<BucketRow> sharing, Counters store)
        => Decompresses || sharing.All(bucket => bucket.Compresses(store));
}
