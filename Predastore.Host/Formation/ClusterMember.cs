using System.Text.Json.Serialization;
using Predastore.Shards.Disk;

namespace Predastore.Host.Formation;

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

    /// <summary>Its directories that have had a file system of their own. Null until it has run at feature level 5.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public IReadOnlyDictionary<string, FolderPlace>? Mounts { get; init; }
}
