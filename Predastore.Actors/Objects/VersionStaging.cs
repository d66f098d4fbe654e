using Predastore.Actors.Metadata;

namespace Predastore.Actors.Objects;

/// <summary>Stages the data of a version that exists elsewhere: for a migration, a replica, a restore or a copy.</summary>
internal static class VersionStaging
{
    /// <summary>What clients see as SSE-KMS is never compressed, even if only its migration source used a KMS key.</summary>
    public static async Task<IStagedObject> StageAsync(
        this IObjectStore store, BucketRow bucket, VersionRow version, Stream body, long size, CancellationToken cancel)
    {
        if (version.OldKmsKey.Length == 0)
            return await store.StageAsync(bucket, body, size, cancel).ConfigureAwait(false);
        var exempt = new BucketRow(bucket) { Compression = BucketCompression.CompressionOff };
        IStagedObject staged = await store.StageAsync(exempt, body, size, cancel).ConfigureAwait(false);

        // A conversion may reach a part before its version is committed.
        if (staged is StagedShards shards && store.FeatureLevel >= Feature.Compression)
            shards.Row.Codec = DataCodec.CodecIncompressible;
        return staged;
    }
}
