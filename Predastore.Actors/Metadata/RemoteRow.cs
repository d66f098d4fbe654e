namespace Predastore.Actors.Metadata;

/// <content>What a remote is, and who may use it.</content>
public sealed partial class RemoteRow
{
    /// <summary>True if its key is a link key, so that it is a Predastore which merges.</summary>
    public bool Merges => LinkKeyRow.IsId(KeyId);

    /// <summary>True if another remote, present or former, has the name, the address or the access key of this one.</summary>
    public bool IsSameStore(string name, string address, string keyId) => Name == name || (KeyId.Length > 0 && KeyId == keyId)
        || (Address.Length > 0 && Normalized(Address).Equals(Normalized(address), StringComparison.OrdinalIgnoreCase));

    private static string Normalized(string address)
    {
        ReadOnlySpan<char> host = address.AsSpan(address.IndexOf("//", StringComparison.Ordinal) + 1).Trim('/');
        return (host.EndsWith(":80") || host.EndsWith(":443") ? host[..host.LastIndexOf(':')] : host).ToString();
    }

    /// <summary>True if an administrator lets the buckets of an account replicate to a bucket there.</summary>
    public bool Permits(string account, string target)
        => Allows.Any(one => one.Account == account && BucketPattern.Fits(one.Pattern, target));
}
