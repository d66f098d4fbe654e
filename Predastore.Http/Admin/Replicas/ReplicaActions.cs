using System.Text.Json.Serialization;

namespace Predastore.Http.Admin.Replicas;

/// <summary>Who is in the metadata group.</summary>
public static class ReplicaActions
{
    public static readonly AdminContract<NoArguments, ReplicaList> List = new(
        "replica/list", AdminEffect.Reads, NoArguments.Form, ReplicaJson.Default.ReplicaList,
        "List the metadata replicas: voters, learners, and replicas outside the group.");

    public static readonly AdminContract<ReplicaTarget, ReplicaChange> Add = new(
        "replica/add", AdminEffect.Changes, ReplicaJson.Default.ReplicaTarget, ReplicaJson.Default.ReplicaChange,
        "Add a node's new replica as a learner. A learner receives all metadata but does not vote.");

    public static readonly AdminContract<ReplicaTarget, ReplicaChange> Promote = new(
        "replica/promote", AdminEffect.Changes, ReplicaJson.Default.ReplicaTarget, ReplicaJson.Default.ReplicaChange,
        "Promote a node's learner to voter. It must have caught up.");

    public static readonly AdminContract<ReplicaTarget, ReplicaChange> Remove = new(
        "replica/remove", AdminEffect.Changes, ReplicaJson.Default.ReplicaTarget, ReplicaJson.Default.ReplicaChange,
        "Remove a node's replica from the metadata group. A leader transfers leadership first.");

    public static readonly AdminContract<ReplicaTarget, ReplicaChange> Replace = new(
        "replica/replace", AdminEffect.Changes, ReplicaJson.Default.ReplicaTarget, ReplicaJson.Default.ReplicaChange,
        "Replace a node's lost replica with a new one. Start the node with an empty metadata directory and --new-replica first.");
}

/// <summary>What the actions that change one replica's part in the group take.</summary>
/// <param name="Node">Its node.</param>
/// <param name="Incarnation">16 hex digits, where the node has several; else the one there is.</param>
/// <param name="AcceptFewer">True if the group may survive the loss of fewer voters afterwards; for <c>replica/remove</c>.</param>
public sealed record ReplicaTarget(uint Node, string? Incarnation = null, bool AcceptFewer = false);

/// <summary>How a change stands.</summary>
/// <param name="Done">False if it is under way: the same request, asked again, carries it on.</param>
/// <param name="Message">One sentence for the operator.</param>
public sealed record ReplicaChange(bool Done, string Message);

/// <summary>The metadata group and every replica that is in it or could be. It only ever grows.</summary>
public sealed record ReplicaList
{
    /// <summary>Cluster id, 32 hex digits.</summary>
    public required string ClusterId { get; init; }

    /// <summary>The leader's node; null while there is none.</summary>
    public required uint? Leader { get; init; }

    public required ulong Term { get; init; }

    /// <summary>Votes that decide.</summary>
    public required int Quorum { get; init; }

    /// <summary>By node, members of the group first.</summary>
    public required IReadOnlyList<Replica> Replicas { get; init; }
}

/// <summary>One replica.</summary>
/// <param name="Node">Its node.</param>
/// <param name="Incarnation">16 hex digits; another one after its folder was emptied. Empty for a node that does not answer and is no member.</param>
/// <param name="Member"><c>voter</c>, <c>learner</c>, or <c>none</c>: a folder that is no part of the group.</param>
/// <param name="Role">
/// <c>leader</c>, <c>follower</c>, <c>candidate</c>, <c>learner</c>, <c>waiting</c> (to be added), <c>removed</c>, <c>recovering</c>,
/// <c>halted</c>, or <c>unreachable</c>.
/// </param>
/// <param name="Match">Last index the leader knows it to have durably; null where it is not known.</param>
/// <param name="Behind">Entries it lacks of the leader's log; null where it is not known.</param>
/// <param name="Applied">Applied index; null where it does not answer.</param>
/// <param name="Note">What an operator should know; else empty.</param>
public sealed record Replica(
    uint Node, string Incarnation, string Member, string Role, ulong? Match, ulong? Behind, ulong? Applied, string Note);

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
