namespace Predastore.Actors.Metadata;

/// <content>What a remote is, and who may use it.</content>
public sealed partial class RemoteRow
{
    /// <summary>True if its key is a link key, so that it is a Predastore which merges.</summary>
    public bool Merges => LinkKeyRow.IsId(KeyId);

    /// <summary>True if an administrator lets the buckets of an account replicate to a bucket there.</summary>
    public bool Permits(string account, string target)
        => Allows.Any(one => one.Account == account && BucketPattern.Fits(one.Pattern, target));
}
