using System.Text.Json.Serialization;

namespace Predastore.Http.Admin.Nodes;

/// <summary>Whole nodes, with their metadata replica and their disks.</summary>
public static class NodeActions
{
    public static readonly AdminContract<NoArguments, NodeList> List = new(
        "node/list", AdminEffect.Reads, NoArguments.Form, NodeJson.Default.NodeList,
        "List all nodes with their names, states and disks. This also works without a quorum.")
    { Needs = ["admin:ServerInfo"], Examples = ["node list"] };

    public static readonly AdminContract<NodeTarget, NodeChange> Add = new(
        "node/add", AdminEffect.Changes, NodeJson.Default.NodeTarget, NodeJson.Default.NodeChange,
        "Cancel the removal of a node; a new host joins with 's3d token' instead. This also cancels the removal of its replica "
            + "or its disks, and waits until a node that is joining is part of the cluster.")
    {
        Needs = ["admin:ManageNodes"],
        UnderLock = LockRule.Allowed,
        MayChangeNothing = true,
        Flags = [Node],
        Examples = ["node add --node host4", "node replace --node host2"],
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
        Examples = ["node remove --node host4"],
    };

    public static readonly AdminContract<NodeMaintenanceChange, NodeChange> Maintenance = new(
        "node/maintenance", AdminEffect.Changes, NodeJson.Default.NodeMaintenanceChange, NodeJson.Default.NodeChange,
        "Put a node into maintenance mode. While it is offline, the cluster does not rebuild its shards on other disks.")
    {
        Needs = ["admin:ManageNodes"],
        UnderLock = LockRule.Allowed,
        Examples = ["node maintenance --node host3 --for 4h", "node maintenance --node 3 --end"],
    };

    internal static AdminContract[] All => [List, Add, Remove, Maintenance];

    private static AdminFlag Node => new("--node NODE", "The node, by name or number.") { IsRequired = true };
}

/// <summary>All nodes. Later versions only add fields.</summary>
/// <param name="Nodes">Sorted by number.</param>
public sealed record NodeList(IReadOnlyList<NodeEntry> Nodes);

/// <summary>One node.</summary>
/// <param name="Node">The node number.</param>
/// <param name="Name">Its name, such as <c>host2</c>.</param>
/// <param name="Address">Its control-plane address, host:port.</param>
/// <param name="State"><c>up</c>, <c>unreachable</c> or <c>down</c>.</param>
/// <param name="Replica">The role of its metadata replica; null if the node has none or is unreachable.</param>
/// <param name="Disks">The IDs of its disks.</param>
public sealed record NodeEntry(uint Node, string Name, string Address, string State, string? Replica, IReadOnlyList<uint> Disks)
{
    /// <summary>True during a graceful shutdown.</summary>
    public bool Stopping { get; init; }

    /// <summary>When maintenance mode ends; null if the node is not in maintenance mode.</summary>
    public DateTimeOffset? MaintenanceUntil { get; init; }

    /// <summary>Its s3d version; null if the node is unreachable.</summary>
    public string? Version { get; init; }

    /// <summary>When it started; null if the node is unreachable or too old to report it.</summary>
    public DateTimeOffset? StartedAt { get; init; }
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
[JsonSerializable(typeof(NodeList))]
[JsonSerializable(typeof(NodeTarget))]
[JsonSerializable(typeof(NodeChange))]
[JsonSerializable(typeof(NodeMaintenanceChange))]
public sealed partial class NodeJson : JsonSerializerContext;
