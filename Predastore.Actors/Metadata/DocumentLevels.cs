using System.Collections.Frozen;

namespace Predastore.Actors.Metadata;

/// <summary>
/// The feature level from which every node heeds a document of a bucket or an identity. An older replica would store any name,
/// and its gate would then ignore the setting. So a new name gets the level of the release that brings it.
/// </summary>
public static class DocumentLevels
{
    /// <summary>Documents of buckets, by name.</summary>
    public static FrozenDictionary<string, uint> Buckets { get; } = new Dictionary<string, uint>
    {
        ["cors"] = Feature.BucketSettings,
        ["encryption"] = Feature.BucketSettings,
        ["lifecycle"] = Feature.Lifecycle,
        ["lifecycleRules"] = Feature.Lifecycle,
        ["logging"] = Feature.BucketSettings,
        ["mfaDeleteOff"] = Feature.MfaDeleteOff,
        ["ownershipControls"] = Feature.BucketSettings,
        ["policy"] = Feature.BucketSettings,
        ["policyLocksOutRoot"] = Feature.BucketSettings,
        ["policyPrincipals"] = Feature.BucketSettings,
        ["publicAccessBlock"] = Feature.BucketSettings,
        ["requestLimits"] = Feature.BucketSettings,
        ["website"] = Feature.BucketSettings,
    }.ToFrozenDictionary();

    /// <summary>Documents of users and of the settings of accounts, by name.</summary>
    public static FrozenDictionary<string, uint> Identities { get; } = new Dictionary<string, uint>
    {
        ["publicAccessBlock"] = Feature.Identities,
        ["requestLimits"] = Feature.Identities,
    }.ToFrozenDictionary();

    /// <exception cref="ArgumentException">The name has no level yet.</exception>
    public static uint OfBucket(string name) => Of(Buckets, name);

    /// <exception cref="ArgumentException">The name has no level yet.</exception>
    public static uint OfIdentity(string name) => Of(Identities, name);

    private static uint Of(FrozenDictionary<string, uint> levels, string name) => levels.TryGetValue(name, out uint level)
        ? level
        : throw new ArgumentException($"The document {name} has no feature level: add it to {nameof(DocumentLevels)}.");
}
