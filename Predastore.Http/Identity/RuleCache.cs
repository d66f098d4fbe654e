using Predastore.Actors.Metadata;
using Predastore.Http.Settings;
using Predastore.Shards;
using Predastore.Shards.Caching;

namespace Predastore.Http.Identity;

/// <summary>
/// Rules of buckets, read once for each generation of their rows. A request brings the row that it has just read, so a change holds for every
/// request that begins after it: nothing here can be too old.
/// </summary>
/// <param name="identities">Accounts, whose own settings count as well.</param>
/// <param name="machine">Gives the size of the cache.</param>
public sealed class RuleCache(Identities identities, MachineLimits machine)
{
    // What the rules of any bucket take, and how much larger than its document a parsed setting is. A policy grows more.
    private const int BucketBytes = 2 << 10, Expansion = 2, PolicyExpansion = 4;

    private readonly BoundedCache<ulong, (ulong Generation, BucketRules Rules)> _rules = new(machine.RuleCacheBytes);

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
        int bytes = BucketBytes + (Expansion * RowMemory.DocumentBytes(bucket))
            + (PolicyExpansion * (bucket.Documents.GetValueOrDefault(BucketRules.PolicyDocument)?.Length ?? 0));
        _rules.Set(bucket.Id, (bucket.Generation, rules), bytes);
        return rules;
    }
}
