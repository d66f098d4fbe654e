using System.Text.Json.Serialization;

namespace Predastore.Http.Admin.Replicas;

/// <summary>Who is in the metadata group.</summary>
public static class ReplicaActions
{
    public static readonly AdminContract<NoArguments, ReplicaList> List = new(
        "replica/list", AdminEffect.Reads, NoArguments.Form, ReplicaJson.Default.ReplicaList,
        "List the metadata replicas: voters, learners, and replicas outside the group.")
    { Needs = ["admin:ServerInfo"], Examples = ["replica list"] };

    public static readonly AdminContract<ReplicaTarget, ReplicaChange> Add = new(
        "replica/add", AdminEffect.Changes, ReplicaJson.Default.ReplicaTarget, ReplicaJson.Default.ReplicaChange,
        "Add a node's new replica as a learner. A learner receives all metadata but does not vote.")
    { Needs = ["admin:ManageNodes"], UnderLock = LockRule.Allowed, Flags = [Node, Id], Examples = ["replica add --node host4"] };

    public static readonly AdminContract<ReplicaTarget, ReplicaChange> Promote = new(
        "replica/promote", AdminEffect.Changes, ReplicaJson.Default.ReplicaTarget, ReplicaJson.Default.ReplicaChange,
        "Promote a node's learner to voter. It must have caught up.")
    { Needs = ["admin:ManageNodes"], UnderLock = LockRule.Allowed, Flags = [Node, Id], Examples = ["replica promote --node 4"] };

    public static readonly AdminContract<ReplicaTarget, ReplicaChange> Remove = new(
        "replica/remove", AdminEffect.Changes, ReplicaJson.Default.ReplicaTarget, ReplicaJson.Default.ReplicaChange,
        "Remove a node's replica from the metadata group. A leader transfers leadership first.")
    {
        Needs = ["admin:ManageNodes"],
        UnderLock = LockRule.ReducesRedundancy<ReplicaTarget>(target => target.AcceptFewer),
        Flags =
        [
            Node,
            Id,
            new("--allow-reduced-redundancy --fewer",
                "Remove the replica even if the metadata quorum then tolerates fewer failures.", "acceptFewer"),
        ],
        Examples = ["replica remove --node 4"],
    };

    public static readonly AdminContract<ReplicaTarget, ReplicaChange> Replace = new(
        "replica/replace", AdminEffect.Changes, ReplicaJson.Default.ReplicaTarget, ReplicaJson.Default.ReplicaChange,
        "Wait until a node's new replica has replaced its lost one. Only a cluster below feature level 5 needs this.")
    {
        Needs = ["admin:ManageNodes"],
        UnderLock = LockRule.Allowed,
        Flags = [Node, Id],
        Examples = ["replica replace --node 2"],
        MayChangeNothing = true,
    };

    internal static AdminContract[] All => [List, Add, Promote, Remove, Replace];

    private static AdminFlag Node => new("--node NODE", "The node of the replica, by name or number.") { IsRequired = true };

    private static AdminFlag Id
        => new("--replica HEX",
            "The replica's ID, as shown by 'replica list'. Only needed if the node has several replicas.", "incarnation");
}

/// <summary>Selects a metadata replica.</summary>
/// <param name="Node">Its node.</param>
/// <param name="Incarnation">16 hex digits. Required only if the node has several replicas.</param>
/// <param name="AcceptFewer">
/// For <c>replica/remove</c>: true to allow that the group survives fewer voter failures afterwards.
/// </param>
public sealed record ReplicaTarget(uint Node, string? Incarnation = null, bool AcceptFewer = false);

/// <summary>The progress of a replica change.</summary>
/// <param name="Done">False while the change is in progress: repeat the same request to continue it.</param>
/// <param name="Message">A one-sentence description.</param>
public sealed record ReplicaChange(bool Done, string Message);

/// <summary>
/// The metadata group, with every replica that is a member or could become one. Later versions only add fields.
/// </summary>
public sealed record ReplicaList
{
    /// <summary>Cluster id, 32 hex digits.</summary>
    public required string ClusterId { get; init; }

    /// <summary>The leader's node; null while there is none.</summary>
    public required uint? Leader { get; init; }

    public required ulong Term { get; init; }

    /// <summary>The number of votes that form a majority.</summary>
    public required int Quorum { get; init; }

    /// <summary>Sorted by node, members of the group first.</summary>
    public required IReadOnlyList<Replica> Replicas { get; init; }
}

/// <summary>One replica.</summary>
/// <param name="Node">Its node.</param>
/// <param name="Incarnation">
/// 16 hex digits, which change when its directory is emptied. Empty for an unreachable node that is not a member.
/// </param>
/// <param name="Member"><c>voter</c>, <c>learner</c>, or <c>none</c> for a replica that is not a member of the group.</param>
/// <param name="Role">
/// <c>leader</c>, <c>follower</c>, <c>candidate</c>, <c>learner</c>, <c>waiting</c> (to be added), <c>removed</c>, <c>recovering</c>,
/// <c>halted</c>, or <c>unreachable</c>.
/// </param>
/// <param name="Match">The last log index that the leader knows to be durable on this replica; null if unknown.</param>
/// <param name="Behind">How many log entries it is behind the leader; null if unknown.</param>
/// <param name="Applied">The last log index that it has applied; null if it is unreachable.</param>
/// <param name="Note">Advice for the operator, or empty.</param>
public sealed record Replica(
    uint Node, string Incarnation, string Member, string Role, ulong? Match, ulong? Behind, ulong? Applied, string Note)
{
    /// <summary>The name of the node, such as <c>host2</c>; null from older versions.</summary>
    public string? Name { get; init; }
}

/// <summary>The words of <see cref="Replica.Member"/>.</summary>
public static class ReplicaMembers
{
    public const string Voter = "voter";
    public const string Learner = "learner";
    public const string None = "none";
}

/// <summary>The JSON form of what the replica actions take and give, made without reflection.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true)]
[JsonSerializable(typeof(ReplicaList))]
[JsonSerializable(typeof(ReplicaTarget))]
[JsonSerializable(typeof(ReplicaChange))]
public sealed partial class ReplicaJson : JsonSerializerContext;
