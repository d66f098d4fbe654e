using System.Text.Json.Serialization;
using Predastore.Shards.Disk;

namespace Predastore.Host.Deployment.Definition;

/// <summary>A host of the cluster.</summary>
/// <param name="Node">Its node number.</param>
/// <param name="Disks">Its disk IDs.</param>
/// <param name="Enrollment">The hash of the enrollment ID with which it was last admitted.</param>
/// <param name="Location">Where it runs.</param>
/// <param name="HasReplica">True if it keeps a metadata replica.</param>
internal sealed record ClusterMember(
    uint Node, IReadOnlyList<uint> Disks, string Enrollment, MemberLocation Location, bool HasReplica = false)
{
    /// <summary>True once the operator has asked for its removal.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsLeaving { get; init; }

    /// <summary>True if it may leave although the voters then tolerate fewer failures.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AcceptsFewer { get; init; }

    /// <summary>True if the operator has removed its replica from the group, so that only a command brings it back.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsReplicaRemoved { get; init; }

    /// <summary>Its disks that are removed once they are drained.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public IReadOnlyList<uint>? LeavingDisks { get; init; }

    /// <summary>Its directories that have had a file system of their own. Null until it has run at feature level 5.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public IReadOnlyDictionary<string, FolderPlace>? Mounts { get; init; }

    /// <summary>True for a joined witness, which cannot start without a replica.</summary>
    [JsonIgnore]
    public bool NeedsReplica => Disks is [] && !Location.IsFromFile;

    /// <summary>True if the operator has listed its replica, so that it is no stand-in which the reconciler may move.</summary>
    [JsonIgnore]
    public bool HasListedReplica => Location is { IsFromFile: true, Db: not null };
}
