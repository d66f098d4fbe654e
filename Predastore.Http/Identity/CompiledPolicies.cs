using System.Security.Cryptography;
using Predastore.Actors.Metadata;
using Predastore.Http.Policies;
using Predastore.Http.PolicyRows;
using Predastore.Shards;
using Predastore.Shards.Caching;

namespace Predastore.Http.Identity;

/// <summary>
/// Compiles the policy of an identity once for all users and sessions that have it. A policy is found by the hash of its text, so
/// an entry is never outdated. Thread-safe.
/// </summary>
internal static class CompiledPolicies
{
    /// <summary>How much larger than its text a compiled policy is.</summary>
    public const int Expansion = 6;

    private const int OverheadBytes = 1024;

    private static readonly BoundedCache<(string Hash, string Name, PolicyScope Scope), Policy> Policies
        = new(MachineLimits.Current.RuleCacheBytes);

    public static Policy Of(ReadOnlySpan<byte> text, string name, PolicyScope scope)
    {
        (string, string, PolicyScope) key = (Convert.ToHexString(SHA256.HashData(text)), name, scope);
        if (Policies.TryGet(key, out Policy? known))
            return known;
        var policy = Policy.Compile(PolicyTexts.Read(text, PolicyKind.Identity), name, (ActionScope)scope);
        Policies.Set(key, policy, OverheadBytes + (Expansion * text.Length));
        return policy;
    }
}
