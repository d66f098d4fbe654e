using System.Security.Cryptography;
using System.Text.Json.Serialization;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Keys;
using Predastore.Http.Admin.MasterKeys;
using Predastore.Http.Admin.SharedSettings;
using Predastore.Shards.Disk;

namespace Predastore.Host.Deployment.Joining;

/// <summary>A step of the authentication: a SCRAM message, or why there is none.</summary>
/// <param name="Scram">The message of RFC 5802.</param>
/// <param name="Authority">The CA certificate of a member, as PEM; null from any other host.</param>
/// <param name="Error">Why the listener refuses the credential.</param>
internal sealed record Handshake(string Scram = "", string? Authority = null, string? Error = null);

/// <summary>A host that wants to found or join a cluster.</summary>
/// <param name="Host">Where the others reach it.</param>
/// <param name="Directories">Its data directories.</param>
/// <param name="Enrollment">Random, and stored before it is sent, so that a request can be repeated after a crash.</param>
/// <param name="Hosts">The sorted hosts of its command line; none with <c>--join</c>.</param>
/// <param name="Root">The root key of its environment.</param>
/// <param name="DataOf">The cluster whose data its directories hold.</param>
internal sealed record Applicant(
    string Host, IReadOnlyList<string> Directories, byte[] Enrollment, IReadOnlyList<string> Hosts, RootKey? Root, Guid? DataOf)
{
    /// <inheritdoc cref="MemberLocation.Ports"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public PeerPorts? Ports { get; init; }

    /// <summary>Null if a data directory holds its metadata.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? MetadataDirectory { get; init; }

    /// <summary>One for each data directory; null for the defaults.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public IReadOnlyList<DiskLayout>? Layouts { get; init; }

    /// <summary>Where its empty directories are mounted, unless the operator vouches for them.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public IReadOnlyDictionary<string, FolderPlace>? Places { get; init; }

    public string EnrollmentHash() => Convert.ToHexStringLower(SHA256.HashData(Enrollment), 0, 16);
}

/// <summary>All that an admitted host needs to start.</summary>
internal sealed record Welcome(MemberState State, ClusterSecrets Secrets, byte[] MasterKeys)
{
    /// <summary>True if no host of the cluster can go back to a version that needs plain key files.</summary>
    public bool MaySplitKey { get; init; }
}

/// <summary>What a member tells another one.</summary>
/// <param name="Node">Its node number.</param>
/// <param name="Definition">Its copy of the definition.</param>
/// <param name="IsReady">True while it serves.</param>
/// <param name="WantsRestart">True while it waits for its turn to restart.</param>
/// <param name="OwnRoot">Its root key, unless it takes that from the other hosts.</param>
internal sealed record MemberReport(uint Node, ClusterDefinition Definition, bool IsReady, bool WantsRestart, RootKey? OwnRoot)
{
    /// <summary>The access keys of its cluster file; null if it has none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public IReadOnlyList<AuthEntry>? Accounts { get; init; }

    /// <summary>The root key on which the hosts that have their own agree; null while it is being changed.</summary>
    public static RootKey? CommonRoot(IEnumerable<MemberReport> reports)
        => reports.Select(report => report.OwnRoot).OfType<RootKey>().DistinctBy(root => (root.Id, root.Secret)).ToArray()
            is [var only] ? only : null;
}

/// <summary>An application, or a member's copy of the definition.</summary>
internal sealed record PeerRequest(Applicant? Applicant = null, ClusterDefinition? Definition = null)
{
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public KeyDistribution? Keys { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AsksSettings { get; init; }

    /// <summary>A request for MinIO's drives, to a host that is waiting to form a cluster on them.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public byte[]? Drives { get; init; }
}

/// <summary>The outcome of a request.</summary>
/// <param name="Problem">Why it did not succeed.</param>
/// <param name="IsFinal">True if a member has refused it, and repeating it will not help.</param>
/// <param name="Empty">From a host that also waits to form the cluster.</param>
/// <param name="Welcome">For an admitted applicant.</param>
/// <param name="Report">For a member.</param>
internal sealed record PeerResponse(
    string? Problem = null, bool IsFinal = false, Applicant? Empty = null, Welcome? Welcome = null, MemberReport? Report = null)
{
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public KeyHolder? Keys { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public NodeSettingsState? Settings { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public byte[]? Drives { get; init; }

    /// <summary>The transport that the node depends on at present; auto if it can do with either.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public TransportChoice? Transport { get; init; }
}
