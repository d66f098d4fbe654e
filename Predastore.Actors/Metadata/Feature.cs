namespace Predastore.Actors.Metadata;

/// <summary>The feature level from which a cluster has each feature. Nothing of a feature is written or sent below its level.</summary>
public static class Feature
{
    /// <summary>Sessions that carry tags, a source identity and the key that made them, and the end of all sessions of a root.</summary>
    public const uint SessionFacts = 3;

    /// <summary>The certificates of the CA of an OpenID Connect provider in its row.</summary>
    public const uint ProviderCa = 3;
}
