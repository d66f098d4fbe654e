using Predastore.Actors.Metadata;
using Predastore.Http.Settings;
using Predastore.Shards.Caching;

namespace Predastore.Http.Identity;

/// <summary>
/// Rules of buckets, read once for each generation of their rows. A request brings the row that it has just read, so a change holds for every
/// request that begins after it: nothing here can be too old.
/// </summary>
/// <param name="identities">Accounts, whose own settings count as well.</param>
public sealed class RuleCache(Identities identities)
{
    /// <summary>Buckets that are kept. Their policies have up to 64 KiB each.</summary>
    private const int BucketsMax = 4096;

    private readonly BoundedCache<ulong, (ulong Generation, BucketRules Rules)> _rules = new(BucketsMax);

    /// <summary>The rules of a bucket as its row has them.</summary>
    public BucketRules Of(BucketRow bucket)
        => PublicAccess.Inherited(bucket, identities.PublicAccessOf) is var blocked && blocked != default
            ? OfBucket(bucket).With(blocked)
            : OfBucket(bucket);

    private BucketRules OfBucket(BucketRow bucket)
    {
        if (bucket.Documents.Count == 0)
            return BucketRules.None;
        if (_rules.TryGet(bucket.Id, out (ulong Generation, BucketRules Rules) known) && known.Generation == bucket.Generation)
            return known.Rules;
        var rules = BucketRules.Read(bucket);
        _rules.Set(bucket.Id, (bucket.Generation, rules));
        return rules;
    }
}
