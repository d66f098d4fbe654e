using System.Text.Json.Serialization;

namespace Predastore.Http.Admin.Nodes;

/// <summary>Whole nodes, with their metadata replica and their disks.</summary>
public static class NodeActions
{
    public static readonly AdminContract<NodeTarget, NodeChange> Add = new(
        "node/add", AdminEffect.Changes, NodeJson.Default.NodeTarget, NodeJson.Default.NodeChange,
        "Add a new node: make its metadata replica a voter and add its disks to the ring. "
        + "The node must be running, and listed in the cluster file of every node.");

    public static readonly AdminContract<NodeTarget, NodeChange> Remove = new(
        "node/remove", AdminEffect.Changes, NodeJson.Default.NodeTarget, NodeJson.Default.NodeChange,
        "Drain a node and remove it permanently. Its disks and its metadata replica cannot rejoin.");

    public static readonly AdminContract<NodeMaintenanceChange, NodeChange> Maintenance = new(
        "node/maintenance", AdminEffect.Changes, NodeJson.Default.NodeMaintenanceChange, NodeJson.Default.NodeChange,
        "Put a node into maintenance mode. While it is offline, the cluster does not rebuild its shards on other disks.");
}

/// <summary>What <c>node/maintenance</c> takes.</summary>
/// <param name="Node">The number of the node.</param>
/// <param name="Seconds">How long it may be away from now on, at most a day; 0 ends the maintenance.</param>
public sealed record NodeMaintenanceChange([property: JsonRequired] uint Node, [property: JsonRequired] uint Seconds);

/// <summary>What the node actions take.</summary>
/// <param name="Node">Its number.</param>
/// <param name="AcceptFewer">True if the metadata group may survive the loss of fewer voters afterwards; for <c>node/remove</c>.</param>
public sealed record NodeTarget(uint Node, bool AcceptFewer = false);

/// <summary>How a change stands.</summary>
/// <param name="Done">False if it is under way: the same request, asked again, carries it on.</param>
/// <param name="Message">What was done, what comes next, and how to see that it is finished.</param>
public sealed record NodeChange(bool Done, string Message);

/// <summary>The JSON form of what the node actions take and give, made without reflection.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true)]
[JsonSerializable(typeof(NodeTarget))]
[JsonSerializable(typeof(NodeChange))]
[JsonSerializable(typeof(NodeMaintenanceChange))]
public sealed partial class NodeJson : JsonSerializerContext;
