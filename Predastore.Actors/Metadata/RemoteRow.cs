using Google.Protobuf;

namespace Predastore.Actors.Metadata;

/// <content>What a remote is, and who may use it.</content>
public sealed partial class RemoteRow
{
    /// <summary>True if it has a replication key, and so is a Predastore cluster, not a third-party S3 target.</summary>
    public bool Merges => ReplicationKeyRow.IsId(KeyId);

    /// <summary>True if another remote, present or former, has the name, the address or the access key of this one.</summary>
    public bool IsSameStore(string name, string address, string keyId) => Name == name || (KeyId.Length > 0 && KeyId == keyId)
        || (Address.Length > 0 && Normalized(Address).Equals(Normalized(address), StringComparison.OrdinalIgnoreCase));

    private static string Normalized(string address)
    {
        ReadOnlySpan<char> host = address.AsSpan(address.IndexOf("//", StringComparison.Ordinal) + 1).Trim('/');
        return (host.EndsWith(":80") || host.EndsWith(":443") ? host[..host.LastIndexOf(':')] : host).ToString();
    }

    /// <summary>True if its address has no TLS.</summary>
    public bool IsPlain => Address.StartsWith("http:", StringComparison.Ordinal);

    /// <summary>True if it needs <see cref="Feature.RemoteOptions"/>.</summary>
    public bool HasOptions => SessionToken.Count > 0 || VirtualHost || RequesterPays || Proxy is not null;

    /// <summary>The bucket for which MinIO's admin API has registered this remote; null for any other remote.</summary>
    public string? MinioSourceBucket => MinioSettings.GetValueOrDefault("sourcebucket");

    /// <summary>Why it must not be the other site, which receives all access keys; null if it may.</summary>
    public string? RefusalAsSite => NotForSite ? Untrusted("join sites") : null;

    /// <summary>Why it must not be the source of a migration, which supplies users and policies; null if it may.</summary>
    public string? RefusalAsSource => NotForMigration ? Untrusted("start migrations") : null;

    private string Untrusted(string use)
        => $"The connection of the remote {Name} was set by someone who may not {use}. "
            + "Set it again with 's3d admin remote set', with its address and key, and with --proxy if it has one.";

    /// <summary>Everything in it that the master key wraps.</summary>
    public IEnumerable<ByteString> Wrapped
        => Proxy is { Credentials.IsEmpty: false } ? [Secret, .. SessionToken, Proxy.Credentials] : [Secret, .. SessionToken];

    /// <summary>Replaces each of <see cref="Wrapped"/>.</summary>
    public void Rewrap(Func<ByteString, ByteString> change)
    {
        Secret = change(Secret);
        for (int piece = 0; piece < SessionToken.Count; piece++)
            SessionToken[piece] = change(SessionToken[piece]);
        if (Proxy is { Credentials.IsEmpty: false })
            Proxy.Credentials = change(Proxy.Credentials);
    }

    /// <summary>True if an administrator lets the buckets of an account replicate to a bucket of this remote.</summary>
    public bool Permits(string account, string target)
        => Allows.Any(one => one.Account == account && BucketPattern.Fits(one.Pattern, target));
}
