using System.Collections.Frozen;

namespace Predastore.Actors.Metadata;

/// <summary>
/// The feature level from which every node heeds a document of a bucket or an identity. An older replica would store any name,
/// and its gate would then ignore the setting. So a new name gets the level of the release that brings it.
/// </summary>
public static class DocumentLevels
{
    /// <summary>Documents of buckets, by name. The gate's table of settings names the others.</summary>
    public static FrozenDictionary<string, uint> Buckets { get; } = new Dictionary<string, uint>
    {
        [BucketRow.SlashesDocument] = Feature.LeadingSlashes,
        ["fromMinio"] = Feature.StoreAcls,
        ["lifecycle"] = Feature.Lifecycle,
        ["lifecycleRules"] = Feature.Lifecycle,
        ["mfaDeleteOff"] = Feature.MfaDeleteOff,
        ["policyLocksOutRoot"] = Feature.BucketSettings,
        ["policyPrincipals"] = Feature.BucketSettings,
        ["requestLimits"] = Feature.BucketSettings,
    }.ToFrozenDictionary();

    /// <summary>Documents of users and of the settings of accounts, by name.</summary>
    public static FrozenDictionary<string, uint> Identities { get; } = new Dictionary<string, uint>
    {
        ["publicAccessBlock"] = Feature.Identities,
        ["requestLimits"] = Feature.Identities,
    }.ToFrozenDictionary();

    /// <exception cref="ArgumentException">The name has no level yet.</exception>
    public static uint OfBucket(string name, IReadOnlyDictionary<string, uint>? settings)
        => settings is not null && settings.TryGetValue(name, out uint level) ? level : Of(Buckets, name);

    /// <exception cref="ArgumentException">The name has no level yet.</exception>
    public static uint OfIdentity(string name) => Of(Identities, name);

    private static uint Of(FrozenDictionary<string, uint> levels, string name) => levels.TryGetValue(name, out uint level)
        ? level
        : throw new ArgumentException($"The document {name} has no feature level: add it to {nameof(DocumentLevels)}.");
}
