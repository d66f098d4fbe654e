using System.Text.Json.Serialization;

namespace Predastore.Http.Admin.Nodes;

/// <summary>Whole nodes, with their metadata replica and their disks.</summary>
public static class NodeActions
{
    public static readonly AdminContract<NodeTarget, NodeChange> Add = new(
        "node/add", AdminEffect.Changes, NodeJson.Default.NodeTarget, NodeJson.Default.NodeChange,
        "Cancel the removal of a node, of its replica or of its disks, or wait until a new node is part of the cluster.")
    {
        Needs = ["admin:ManageNodes"],
        UnderLock = LockRule.Allowed,
        MayChangeNothing = true,
        Flags = [Node],
        Examples = ["node add --node 4 --config cluster.toml", "node replace --node 2 --config cluster.toml"],
    };

    public static readonly AdminContract<NodeTarget, NodeChange> Remove = new(
        "node/remove", AdminEffect.Changes, NodeJson.Default.NodeTarget, NodeJson.Default.NodeChange,
        "Move the metadata replica and the shards of a node to the others, and remove it permanently. This finishes by itself.")
    {
        Needs = ["admin:Decommission"],
        UnderLock = LockRule.ReducesRedundancy<NodeTarget>(target => target.AcceptFewer),
        MayChangeNothing = true,
        Flags =
        [
            Node,
            new("--allow-reduced-redundancy --fewer",
                "Remove the node even if the metadata quorum then tolerates fewer failures.", "acceptFewer"),
        ],
        Examples = ["node remove --node 4 --config cluster.toml"],
    };

    public static readonly AdminContract<NodeMaintenanceChange, NodeChange> Maintenance = new(
        "node/maintenance", AdminEffect.Changes, NodeJson.Default.NodeMaintenanceChange, NodeJson.Default.NodeChange,
        "Put a node into maintenance mode. While it is offline, the cluster does not rebuild its shards on other disks.")
    {
        Needs = ["admin:ManageNodes"],
        UnderLock = LockRule.Allowed,
        Examples = ["node maintenance --node 3 --for 4h", "node maintenance --node 3 --end"],
    };

    internal static AdminContract[] All => [Add, Remove, Maintenance];

    private static AdminFlag Node => new("--node N", "The node number.") { IsRequired = true };
}

/// <summary>The request of <c>node/maintenance</c>.</summary>
/// <param name="Node">The number of the node.</param>
/// <param name="Seconds">The duration of maintenance mode from now, at most one day; 0 ends it.</param>
public sealed record NodeMaintenanceChange([property: JsonRequired] uint Node, [property: JsonRequired] uint Seconds);

/// <summary>Selects a node.</summary>
/// <param name="Node">The node number.</param>
/// <param name="AcceptFewer">
/// For <c>node/remove</c>: true to allow that the metadata group survives fewer voter failures afterwards.
/// </param>
public sealed record NodeTarget(uint Node, bool AcceptFewer = false);

/// <summary>The progress of a node change.</summary>
/// <param name="Done">False while the change is in progress: repeat the same request to follow it.</param>
/// <param name="Message">What was done, the next step, and how to verify that the change is finished.</param>
public sealed record NodeChange(bool Done, string Message);

/// <summary>The JSON form of what the node actions take and give, made without reflection.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true)]
[JsonSerializable(typeof(NodeTarget))]
[JsonSerializable(typeof(NodeChange))]
[JsonSerializable(typeof(NodeMaintenanceChange))]
public sealed partial class NodeJson : JsonSerializerContext;
