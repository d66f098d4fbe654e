using System.Text.Json;
using System.Text.Json.Serialization;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Keys;
using Predastore.Shards.Disk;

namespace Predastore.Host.Deployment.Definition;

/// <summary>The file <c>member</c>: JSON with a checksum. Writing it makes a host a member.</summary>
/// <param name="Node">The node number of this host.</param>
/// <param name="Definition">The newest definition that it has seen.</param>
internal sealed record MemberState(uint Node, ClusterDefinition Definition)
{
    /// <summary>Counts the writes, to find the newest copy.</summary>
    public ulong Serial { get; init; }

    /// <summary>The encrypted <see cref="ClusterSecrets"/>.</summary>
    public IReadOnlyList<byte[]> Secrets { get; init; } = [];

    /// <summary>The ID of the master key that the cluster last used.</summary>
    public string? MasterKey { get; init; }

    /// <summary>True until the node has added its replica and its disks to the cluster.</summary>
    public bool IsJoining { get; init; }

    /// <summary>True while a joining host is an additional one, and does not take the place of a member.</summary>
    public bool IsAdditional { get; init; }

    /// <summary>True while a joining host has lost the disks that it had before.</summary>
    public bool ReplacesDisks { get; init; }

    /// <summary>The home with which the node last was a full member. A start while it is unmounted does not change it.</summary>
    public string? ConfirmedHome { get; init; }

    /// <summary>The settings with which the node last became ready.</summary>
    public SharedSettings? WorkingSettings { get; init; }

    /// <summary>The last recovery for which this host has set its replica aside, or had none to set aside.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public RecoveryMark? FollowedRecovery { get; init; }

    /// <summary>True from a recovery until the node has begun to compare its disks with the recovered metadata.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool NeedsScrub { get; init; }

    /// <summary>True if this host may have a replica of a Raft group that a recovery has replaced.</summary>
    [JsonIgnore]
    public bool PredatesRecovery => Definition.Recovery is { } last && last != FollowedRecovery;

    /// <exception cref="StartupException">The cluster has removed this node.</exception>
    [JsonIgnore]
    public ClusterMember Self => Definition.Find(Node) ?? throw new StartupException(
        $"node {Node} was removed from its cluster; to use this host again, empty its directories, and join with --join");

    /// <summary>Null if the bytes are damaged.</summary>
    public static MemberState? TryDecode(byte[] file)
    {
        try
        {
            return ChecksummedFile.TryDecode(file) is { } json
                ? JsonSerializer.Deserialize(json, FormationJson.Default.MemberState)
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    public byte[] Encode()
        => ChecksummedFile.Encode(JsonSerializer.SerializeToUtf8Bytes(this, FormationJson.Default.MemberState));
}
