namespace Predastore.Host.Config;

/// <summary><c>[rs]</c>: Reed-Solomon geometry of new objects, K data and M parity shards, K+M at most <see cref="ShardsMax"/>.</summary>
public sealed record RsTable(int Data, int Parity, int Line)
{
    /// <summary>Shards a stripe may have.</summary>
    public const int ShardsMax = 32;

    public int Shards => Data + Parity;
}

/// <summary><c>[[db]]</c>: node <see cref="Node"/> (its <c>id</c>) has a metadata replica, reached at <see cref="Address"/>.</summary>
/// <param name="Path">Absolute, or relative to the node's folder.</param>
/// <param name="DataPort">Port of the data plane of a node without <c>[[storage]]</c>; null where the disks' entries name it.</param>
/// <param name="Line">1-based line of the entry.</param>
public sealed record DbEntry(uint Node, HostPort Address, string Path, int? DataPort, int Line)
{
    /// <summary>False to keep no copies of the replica on the node's disks.</summary>
    public bool CopiesOnDisks { get; init; } = true;
}

/// <summary><c>[[storage]]</c>: one disk. Entries of one node share one address: one listener serves them all.</summary>
/// <param name="Id">The storage id, unique in the cluster for ever.</param>
/// <param name="Node">The node that has the disk; the storage id where the file does not say.</param>
/// <param name="Address">Where the node's data plane is dialled (UDP for QUIC and TCP for TLS, same number).</param>
/// <param name="Path">Absolute, or relative to the node's folder.</param>
/// <param name="Weight">Share of the ring relative to the others, 1..1000; configured capacity, never live free space.</param>
/// <param name="Zone">Failure domain above the host; empty where the file does not say.</param>
/// <param name="Line">1-based line of the entry.</param>
public sealed record StorageEntry(uint Id, uint Node, HostPort Address, string Path, int Weight, string Zone, int Line)
{
    /// <summary>A folder for the disk's index, absolute or relative to the node's folder; null if the disk holds it.</summary>
    public string? IndexPath { get; init; }

    /// <summary>The control port of a node without a <c>[[db]]</c> entry; null for <c>[cluster] port</c>.</summary>
    public int? ControlPort { get; init; }
}

/// <summary><c>[[auth]]</c>: one access key of one account.</summary>
/// <param name="AccountId">12 digits, as AWS writes them.</param>
/// <param name="CanonicalId">64 hex digits; derived from the account id where the file does not say.</param>
/// <param name="IsAdmin">True if this key may see the cluster's status and manage it.</param>
public sealed record AuthEntry(
    string AccessKeyId, string SecretAccessKey, string AccountId, string DisplayName, string? Email, string CanonicalId, bool IsAdmin, int Line)
{
    /// <summary>Names the key and never the secret: records print all members, and options end in logs.</summary>
    public override string ToString() => $"AuthEntry {{ {AccessKeyId}, account {AccountId} }}";
}

/// <summary><c>[[bucket]]</c>: a bucket that exists from the cluster's first day.</summary>
/// <param name="AccountId">Its owner; the first <c>[[auth]]</c> account where the file does not say.</param>
/// <param name="Public">True if everybody may list it without credentials.</param>
public sealed record BucketEntry(string Name, string Region, string AccountId, bool Public, int Line)
{
    /// <summary>The policy that it is created with; null for none.</summary>
    public string? Policy { get; init; }
}

/// <summary>PEM files: a certificate with those between it and its CA, and its private key.</summary>
public sealed record CertificateFiles(string Cert, string Key)
{
    /// <summary>Certificates for the names that this one lacks.</summary>
    public IReadOnlyList<CertificateFiles> Others { get; init; } = [];

    /// <summary>Those of <c>[s3]</c>; null if it names none.</summary>
    internal static CertificateFiles? Of(SettingValues settings)
        => settings.Of(NodeSetting.Cert) is { } cert ? new(cert, settings.Of(NodeSetting.CertKey)!) : null;
}

/// <summary><c>[transport] kind</c>: how shard bytes travel between processes.</summary>
public enum TransportChoice
{
    /// <summary>QUIC where the native library is there, TLS over TCP otherwise and as the fallback.</summary>
    Auto,

    /// <summary>QUIC or no start.</summary>
    Quic,

    /// <summary>TLS 1.3 over TCP only.</summary>
    Tls,
}
