using System.Collections.Concurrent;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Replication.S3;

/// <summary>Finds out what the buckets of a foreign store can hold, and remembers it for a while. Thread-safe.</summary>
internal sealed class S3TargetChecks(IS3TargetStore other, TimeProvider time)
{
    private const string ProbeKey = "predastore-probe", DefaultKmsKey = "aws/s3";
    private const int KnownMax = 10_000;
    private static readonly TimeSpan Lasts = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<string, (long At, S3TargetBucket State)> _buckets = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<(string Bucket, string KmsKey), long> _encrypts = [];
    private readonly ConcurrentDictionary<string, (long At, bool NeedsHeader)> _sseS3 = new(StringComparer.Ordinal);

    /// <summary>The kinds of checksums that the store has refused, for whole objects or for parts.</summary>
    public ConcurrentDictionary<(ChecksumAlgorithm, ChecksumType, bool InParts), bool> RefusedChecksums { get; } = [];

    /// <summary>True if the store has refused parts of unequal sizes.</summary>
    public bool WantsEqualParts { get; set; }

    /// <summary>The seal that names the KMS key of a copy. Without a name the store takes its default key.</summary>
    public static InnerSeal SealOf(InnerSeal seal, ReplicationFilter? rule) => new()
    {
        Kind = InnerSealKind.InnerSealKms,
        KeyId = rule is { KmsKey.Length: > 0 } ? rule.KmsKey : seal.KeyId == DefaultKmsKey ? "" : seal.KeyId,
        Context = seal.Context,
    };

    /// <exception cref="ReplicationException">The bucket cannot take the link.</exception>
    public async Task<S3TargetBucket> RequireAsync(ReplicationView view, CancellationToken cancel)
    {
        string target = view.Link.Target, named = $"The bucket {target} of the remote {view.Remote.Name}";
        if (view.Link.Site)
            throw new ReplicationException(ReplicationFaultKind.Role, $"The remote {view.Remote.Name} has no link key, so it cannot be a standby.");
        if (!_buckets.TryGetValue(target, out (long At, S3TargetBucket State) known) || time.GetElapsedTime(known.At) >= Lasts
            || view.Link.Error?.Fault == ReplicationFaultKind.NoBucket)
            Keep(_buckets, target, known = (time.GetTimestamp(), await other.BucketAsync(target, cancel).ConfigureAwait(false)));

        return known.State switch
        {
            // Delete markers carry no label, so only this keeps them from going round.
            { MaySendOn: true } => throw new ReplicationException(
                ReplicationFaultKind.TwoWay,
                $"{named} is in a Predastore, and replicates too or denies s3:GetReplicationConfiguration. Objects could go "
                + "back and forth for ever. Give the remote a key from 's3d admin remote accept' there."),
            { HasLocks: false } when view.Head.ObjectLock => throw new ReplicationException(
                ReplicationFaultKind.BucketState,
                $"{named} has no Object Lock, and {view.Link.Bucket} has. Choose a bucket with Object Lock."),
            { HasVersions: false } when !view.Remote.Deletes => throw new ReplicationException(
                ReplicationFaultKind.BucketState,
                $"{named} has no versioning, so each overwrite and deletion erases an object there. Enable versioning there, "
                + "or allow this with --deletes of 's3d admin remote set'."),
            var state => state,
        };
    }

    /// <summary>Also tries the rights, and the storage classes and KMS keys of the rules.</summary>
    public async Task TestAsync(ReplicationView view, CancellationToken cancel)
    {
        _buckets.TryRemove(view.Link.Target, out _);
        await RequireAsync(view, cancel).ConfigureAwait(false);
        IEnumerable<ReplicationFilter> rules = view.Bucket?.Links.FirstOrDefault(link => link.Id == view.Link.Id)?.Rules ?? [];
        try
        {
            foreach (ReplicationFilter rule in rules.DistinctBy(rule => (rule.StorageClass, rule.KmsKey)))
            {
                var name = new S3TargetObjectName(view.Link.Target, rule.Prefix + ProbeKey);
                var row = new VersionRow { Attributes = new Attributes { StorageClass = rule.StorageClass } };
                await other.HeadAsync(name, cancel).ConfigureAwait(false);
                await other.TryWriteAsync(name, row, asksEncryption: false, cancel).ConfigureAwait(false);
                if (rule.KmsKey.Length > 0)
                    await RequireKmsAsync(name, SealOf(new InnerSeal(), rule), cancel).ConfigureAwait(false);
            }
        }
        catch (S3TargetRefusalException refusal)
        {
            throw new ReplicationException(refusal.Error);
        }
    }

    /// <summary>Some stores ignore the headers of SSE-KMS, and would keep the bytes in the clear.</summary>
    public async Task RequireKmsAsync(S3TargetObjectName name, InnerSeal seal, CancellationToken cancel)
    {
        if (_encrypts.TryGetValue((name.Bucket, seal.KeyId), out long at) && time.GetElapsedTime(at) < Lasts)
            return;
        var row = new VersionRow { InnerSeal = seal };
        if (!(await other.TryWriteAsync(name, row, asksEncryption: true, cancel).ConfigureAwait(false)).HasKmsKey)
        {
            throw new S3TargetRefusalException(
                ReplicationFaultKind.Unsupported,
                $"The store of the bucket {name.Bucket} does not encrypt with KMS keys, so objects with SSE-KMS are not sent "
                + "there. Set up its KMS, or leave such objects out of the rule.");
        }

        Keep(_encrypts, (name.Bucket, seal.KeyId), time.GetTimestamp());
    }

    /// <summary>Checks that the store would encrypt an object with SSE-S3, before any of its bytes go there.</summary>
    /// <returns>False if the bucket encrypts by default. The header would then override a KMS key that its owner chose.</returns>
    public async Task<bool> RequireSseS3Async(S3TargetObjectName name, CancellationToken cancel)
    {
        if (_sseS3.TryGetValue(name.Bucket, out (long At, bool NeedsHeader) known) && time.GetElapsedTime(known.At) < Lasts)
            return known.NeedsHeader;
        bool needsHeader = true;
        try
        {
            needsHeader = !await EncryptsAsync(asks: false).ConfigureAwait(false);
        }
        catch (S3TargetRefusalException)
        {
            // A policy may deny writes without the header.
        }

        try
        {
            if (needsHeader && !await EncryptsAsync(asks: true).ConfigureAwait(false))
                throw ReplicaEncryption.Refusal("The target ignores the header of SSE-S3.");
        }
        catch (S3TargetRefusalException refusal) when (refusal.Objection != Objection.None)
        {
            throw ReplicaEncryption.Refusal(refusal.Message);
        }

        Keep(_sseS3, name.Bucket, (time.GetTimestamp(), needsHeader));
        return needsHeader;

        async Task<bool> EncryptsAsync(bool asks) => (await other.TryWriteAsync(
            name, new VersionRow { Attributes = new() { SseS3 = asks } }, asksEncryption: true, cancel).ConfigureAwait(false))
            .IsEncrypted;
    }

    /// <summary>Makes the next encrypted object check the store again.</summary>
    public void ForgetEncryption()
    {
        _encrypts.Clear();
        _sseS3.Clear();
    }

    private static void Keep<TKey, TValue>(ConcurrentDictionary<TKey, TValue> known, TKey key, TValue value)
        where TKey : notnull
    {
        if (known.Count >= KnownMax)
            known.Clear();
        known[key] = value;
    }
}
