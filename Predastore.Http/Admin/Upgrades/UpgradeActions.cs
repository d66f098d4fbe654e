using System.Text.Json.Serialization;

namespace Predastore.Http.Admin.Upgrades;

/// <summary>The versions of the nodes, and the end of a rolling upgrade.</summary>
public static class UpgradeActions
{
    public static readonly AdminContract<NoArguments, UpgradeStatus> Status = new(
        "upgrade/status", AdminEffect.Reads, NoArguments.Form, UpgradeJson.Default.UpgradeStatus,
        "Show the active feature level, the levels that each node supports, and whether the upgrade can be finished.")
    { Needs = ["admin:ServerInfo"], Examples = ["upgrade status"] };

    public static readonly AdminContract<NoArguments, UpgradeStatus> Finish = new(
        "upgrade/finish", AdminEffect.Changes, NoArguments.Form, UpgradeJson.Default.UpgradeStatus,
        "Activate the feature level of the new version. Afterwards no node can be rolled back to the old version.")
    { Needs = ["admin:ServerUpdate"], UnderLock = LockRule.Allowed, Examples = ["upgrade finish"] };

    internal static AdminContract[] All => [Status, Finish];
}

/// <summary>The progress of an upgrade. Later versions only add fields.</summary>
public sealed record UpgradeStatus
{
    /// <summary>The active feature level.</summary>
    public required uint Level { get; init; }

    /// <summary>The highest feature level that any node supports.</summary>
    public required uint NextLevel { get; init; }

    /// <summary>True if <c>upgrade/finish</c> would activate <see cref="NextLevel"/> now.</summary>
    public required bool CanFinish { get; init; }

    /// <summary>A short description for the operator.</summary>
    public required string Message { get; init; }

    /// <summary>All nodes, sorted by number.</summary>
    public required IReadOnlyList<UpgradeNodeStatus> Nodes { get; init; }
}

/// <summary>One node.</summary>
/// <param name="Node">The node number.</param>
/// <param name="Version">Its s3d version; null if the node is unreachable or does not report it.</param>
/// <param name="LevelMin">The lowest feature level that it supports; null if the node is unreachable.</param>
/// <param name="LevelMax">The highest feature level that it supports; null if the node is unreachable.</param>
/// <param name="Note">Why the node blocks the next level, and what to do about it; otherwise empty.</param>
public sealed record UpgradeNodeStatus(uint Node, string? Version, uint? LevelMin, uint? LevelMax, string Note)
{
    /// <summary>The name of the node, such as <c>host2</c>; null from older versions.</summary>
    public string? Name { get; init; }
}

/// <summary>The JSON form of what the upgrade actions take and give, made without reflection.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true)]
[JsonSerializable(typeof(UpgradeStatus))]
public sealed partial class UpgradeJson : JsonSerializerContext;
