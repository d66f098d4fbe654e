using System.Collections.Concurrent;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Replication.S3;

/// <summary>Detects the capabilities of the buckets at a third-party S3 target, and caches them briefly. Thread-safe.</summary>
internal sealed class S3TargetChecks(IS3TargetStore client, TimeProvider time)
{
    private const string ProbeKey = "predastore-probe", DefaultKmsKey = "aws/s3";
    private const int CacheEntriesMax = 10_000;
    private static readonly TimeSpan CacheTtl = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<string, (long At, S3TargetBucket State)> _buckets = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<(string Bucket, string KmsKey), long> _kmsChecks = [];
    private readonly ConcurrentDictionary<string, (long At, bool NeedsHeader)> _sseS3Checks = new(StringComparer.Ordinal);

    /// <summary>The kinds of checksums that the target has rejected, for whole objects or for parts.</summary>
    public ConcurrentDictionary<(ChecksumAlgorithm, ChecksumType, bool InParts), bool> RefusedChecksums { get; } = [];

    /// <summary>True if the target has rejected parts of unequal sizes.</summary>
    public bool WantsEqualParts { get; set; }

    /// <summary>True if the target has rejected a precondition that was true.</summary>
    public bool RefusesConditions { get; set; }

    /// <summary>The KMS key and context of a replica. Without a key id the target uses its default key.</summary>
    public static InnerSeal KmsSettingsOf(InnerSeal seal, ReplicationFilter? rule)
    {
        string keyId = seal.KeyId == DefaultKmsKey ? "" : seal.KeyId;
        if (rule is { KmsKey.Length: > 0 })
            keyId = rule.KmsKey;
        return new InnerSeal { Kind = InnerSealKind.InnerSealKms, KeyId = keyId, Context = seal.Context };
    }

    /// <exception cref="ReplicationException">The bucket cannot be the target of this stream.</exception>
    public async Task<S3TargetBucket> RequireAsync(ReplicationView view, CancellationToken cancel)
    {
        string target = view.Stream.Target, subject = $"The bucket {target} of the remote {view.Remote.Name}";
        if (view.Stream.Site)
            throw new ReplicationException(
                ReplicationFaultKind.Role, $"The remote {view.Remote.Name} has no replication key, so it cannot be a standby.");
        if (!_buckets.TryGetValue(target, out (long At, S3TargetBucket State) cached)
            || time.GetElapsedTime(cached.At) >= CacheTtl
            || view.Stream.Error?.Fault == ReplicationFaultKind.NoBucket)
            Cache(
                _buckets, target, cached = (time.GetTimestamp(), await client.BucketAsync(target, cancel).ConfigureAwait(false)));

        return cached.State switch
        {
            // Delete markers carry no label, so only this check keeps them from looping between two buckets.
            { MayReplicateOnward: true } => throw new ReplicationException(
                ReplicationFaultKind.TwoWay,
                $"{subject} is in a Predastore, and replicates too or denies s3:GetReplicationConfiguration. Objects could go "
                + "back and forth, and old data would replace new. Two-way replication is not supported: remove one direction. "
                + "For a chain, use a replication key from 's3d admin remote accept' at the target."),
            { HasLocks: false } when view.Head.ObjectLock => throw new ReplicationException(
                ReplicationFaultKind.BucketState,
                $"{subject} has no Object Lock, and {view.Stream.Bucket} has. Choose a bucket with Object Lock."),
            { HasVersions: false } when !view.Remote.Deletes => throw new ReplicationException(
                ReplicationFaultKind.BucketState,
                $"{subject} has no versioning, so each overwrite and deletion erases a replica. Enable versioning on it, "
                + "or allow this with 's3d admin remote set --deletes'."),
            var state => state,
        };
    }

    /// <summary>Also tests the permissions, and the storage classes and KMS keys of the rules.</summary>
    public async Task TestAsync(ReplicationView view, CancellationToken cancel)
    {
        _buckets.TryRemove(view.Stream.Target, out _);
        await RequireAsync(view, cancel).ConfigureAwait(false);
        IEnumerable<ReplicationFilter> rules = view.Bucket?.Links.FirstOrDefault(one => one.Id == view.Stream.Id)?.Rules ?? [];
        try
        {
            foreach (ReplicationFilter rule in rules.DistinctBy(rule => (rule.StorageClass, rule.KmsKey)))
            {
                var name = new S3TargetObjectName(view.Stream.Target, rule.Prefix + ProbeKey);
                var row = new VersionRow { Attributes = new Attributes { StorageClass = rule.StorageClass } };
                await client.HeadAsync(name, cancel).ConfigureAwait(false);
                await client.TryWriteAsync(name, row, asksEncryption: false, cancel).ConfigureAwait(false);
                if (rule.KmsKey.Length > 0)
                    await RequireKmsAsync(name, KmsSettingsOf(new InnerSeal(), rule), cancel).ConfigureAwait(false);
            }
        }
        catch (S3TargetRefusalException refusal)
        {
            throw new ReplicationException(refusal.Error);
        }
    }

    /// <summary>Some targets ignore the SSE-KMS headers, and would store plaintext.</summary>
    public async Task RequireKmsAsync(S3TargetObjectName name, InnerSeal seal, CancellationToken cancel)
    {
        if (_kmsChecks.TryGetValue((name.Bucket, seal.KeyId), out long at) && time.GetElapsedTime(at) < CacheTtl)
            return;
        var row = new VersionRow { InnerSeal = seal };
        if (!(await client.TryWriteAsync(name, row, asksEncryption: true, cancel).ConfigureAwait(false)).HasKmsKey)
        {
            throw new S3TargetRefusalException(
                ReplicationFaultKind.Unsupported,
                $"The target bucket {name.Bucket} does not encrypt with KMS keys, so objects with SSE-KMS are not replicated. "
                + "Set up KMS at the target, or exclude such objects from the rule.");
        }

        Cache(_kmsChecks, (name.Bucket, seal.KeyId), time.GetTimestamp());
    }

    /// <summary>Checks that the target would encrypt an object with SSE-S3, before any of its data is sent.</summary>
    /// <returns>
    /// Whether to send the SSE-S3 header. False if the bucket encrypts by default: the header would override a KMS key that its
    /// owner chose.
    /// </returns>
    public async Task<bool> RequireSseS3Async(S3TargetObjectName name, CancellationToken cancel)
    {
        if (_sseS3Checks.TryGetValue(name.Bucket, out (long At, bool NeedsHeader) cached)
            && time.GetElapsedTime(cached.At) < CacheTtl)
            return cached.NeedsHeader;
        bool needsHeader = true;
        try
        {
            needsHeader = !await EncryptsAsync(withHeader: false).ConfigureAwait(false);
        }
        catch (S3TargetRefusalException)
        {
            // A policy may deny writes without the header.
        }

        try
        {
            if (needsHeader && !await EncryptsAsync(withHeader: true).ConfigureAwait(false))
                throw ReplicaEncryption.Refusal("The target ignores the header of SSE-S3.");
        }
        catch (S3TargetRefusalException refusal) when (refusal.Rejection != Rejection.None)
        {
            throw ReplicaEncryption.Refusal(refusal.Message);
        }

        Cache(_sseS3Checks, name.Bucket, (time.GetTimestamp(), needsHeader));
        return needsHeader;

        async Task<bool> EncryptsAsync(bool withHeader) => (await client.TryWriteAsync(
            name, new VersionRow { Attributes = new() { SseS3 = withHeader } }, asksEncryption: true, cancel)
                .ConfigureAwait(false))
            .IsEncrypted;
    }

    /// <summary>Makes the next encrypted object check the target again.</summary>
    public void ForgetEncryption()
    {
        _kmsChecks.Clear();
        _sseS3Checks.Clear();
    }

    private static void Cache<TKey, TValue>(ConcurrentDictionary<TKey, TValue> cached, TKey key, TValue value)
        where TKey : notnull
    {
        if (cached.Count >= CacheEntriesMax)
            cached.Clear();
        cached[key] = value;
    }
}
