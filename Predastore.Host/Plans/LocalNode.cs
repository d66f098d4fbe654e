using Predastore.Host.Config;
using Predastore.Http.Admin.Ldap;
using Predastore.Http.Migration.Volume;
using Predastore.Http.Minio.Mc;

namespace Predastore.Host.Plans;

/// <summary>What an input says about this node, besides the cluster and the settings.</summary>
/// <param name="Node">Its number.</param>
/// <param name="Folder">Its own directory. Relative paths of the map and of logs are below it.</param>
/// <param name="Facts">What follows from the kind of input.</param>
/// <param name="Ports">What it opens for clients.</param>
/// <param name="Peers">How it listens for the other nodes.</param>
internal sealed record LocalNode(uint Node, string Folder, InputFacts Facts, ClientPorts Ports, PeerBinding Peers)
{
    /// <summary>The root keys. The account of the first is the default of admin actions.</summary>
    public required IReadOnlyList<AuthEntry> Accounts { get; init; }

    /// <summary>Those that it creates unless they exist.</summary>
    public required IReadOnlyList<BucketEntry> Buckets { get; init; }

    /// <summary>Finds more buckets to create while the node runs; null for none.</summary>
    public Func<IEnumerable<BucketEntry>>? FindBuckets { get; init; }

    /// <summary>Absolute paths. The first key encrypts, and all decrypt.</summary>
    public required IReadOnlyList<string> MasterKeyFiles { get; init; }

    /// <summary>The arguments of <c>s3d recover</c> for it, so that its messages name a command that works as printed.</summary>
    public required string RecoverArguments { get; init; }

    /// <summary>True to mirror the metadata replica on the data disks, where the parity requires it.</summary>
    public required bool MirrorsReplica { get; init; }

    /// <summary>Null if its <see cref="IMembership"/> issues its certificate, or if it needs none.</summary>
    public TlsFiles? Tls { get; init; }

    /// <summary>True if all nodes of the cluster run in this process, and the in-process transport joins them.</summary>
    public bool SharesProcess { get; init; }

    /// <summary>The disks that must not be opened, each with the reason.</summary>
    public IReadOnlyDictionary<uint, string> FencedDisks { get; init; } = new Dictionary<uint, string>();

    /// <summary>Null if there is no MinIO volume.</summary>
    public VolumeImportOptions? MinioImport { get; init; }

    /// <summary>Null leaves the stored LDAP configuration as it is.</summary>
    public LdapEnvironment? Ldap { get; init; }

    /// <summary>The name in <c>MINIO_KMS_SECRET_KEY</c>; null without that variable.</summary>
    public string? KmsKey { get; init; }

    /// <summary>Those of <c>MINIO_NOTIFY_*</c>.</summary>
    public IReadOnlyList<TargetVariables> EventTargets { get; init; } = [];
}

/// <summary>The ways in which the inputs differ on purpose. Code outside of an input asks these, and not for the input.</summary>
/// <param name="StartedAs">The name of the input in the status.</param>
internal sealed record InputFacts(string StartedAs)
{
    /// <summary>False if no other node can exist until a restart.</summary>
    public bool OpensPeerPorts { get; init; } = true;

    /// <summary>The name of a node whose address only stands in for one, because it has no peers; else null.</summary>
    public string? MachineName { get; init; }

    /// <summary>True if the node is ready only once it has created its buckets.</summary>
    public bool AwaitsBuckets { get; init; }

    /// <summary>
    /// True if the operator lists the disks and the replica with their paths, and copies that list to every node. The node then
    /// opens a disk as soon as it is listed, and never moves its replica. The status names each difference between the lists.
    /// </summary>
    public bool HasListedPaths { get; init; }
}

/// <summary>Where a node listens for other nodes, and what errors tell the operator to change.</summary>
/// <param name="Bind">Null for its own host. It may be a wildcard.</param>
/// <param name="ControlOption">Changes the control port.</param>
/// <param name="DataOption">Changes the data port.</param>
/// <param name="HostOption">Changes the host.</param>
/// <param name="MembershipPort">Null unless it is open from the start.</param>
internal sealed record PeerBinding(
    string? Bind, string ControlOption, string DataOption, string HostOption, int? MembershipPort = null);

/// <summary>The PEM files of a node, with absolute paths. The one certificate serves S3, control and data plane.</summary>
/// <param name="CaFile">The cluster CA; the only authority that peers are checked against.</param>
/// <param name="CertFile">The node's certificate.</param>
/// <param name="KeyFile">Its private key.</param>
internal sealed record TlsFiles(string CaFile, string CertFile, string KeyFile);
