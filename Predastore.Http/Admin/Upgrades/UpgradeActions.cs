using System.Text.Json.Serialization;

namespace Predastore.Http.Admin.Upgrades;

/// <summary>The versions of the nodes, and the end of a rolling upgrade.</summary>
public static class UpgradeActions
{
    public static readonly AdminContract<NoArguments, UpgradeStatus> Status = new(
        "upgrade/status", AdminEffect.Reads, NoArguments.Form, UpgradeJson.Default.UpgradeStatus,
        "Show the active feature level, the levels that each node supports, and whether the upgrade can be finished.");

    public static readonly AdminContract<NoArguments, UpgradeStatus> Finish = new(
        "upgrade/finish", AdminEffect.Changes, NoArguments.Form, UpgradeJson.Default.UpgradeStatus,
        "Activate the feature level of the new version. Afterwards no node can be rolled back to the old version.");
}

/// <summary>How an upgrade stands. It only ever grows.</summary>
public sealed record UpgradeStatus
{
    /// <summary>Feature level in force.</summary>
    public required uint Level { get; init; }

    /// <summary>Highest feature level that any node serves.</summary>
    public required uint NextLevel { get; init; }

    /// <summary>True if <c>upgrade/finish</c> would put <see cref="NextLevel"/> in force now.</summary>
    public required bool CanFinish { get; init; }

    /// <summary>One or two sentences for the operator.</summary>
    public required string Message { get; init; }

    /// <summary>By number.</summary>
    public required IReadOnlyList<UpgradeNodeStatus> Nodes { get; init; }
}

/// <summary>One node.</summary>
/// <param name="Node">Its number.</param>
/// <param name="Version">Version of its program; null if the node does not answer or does not say.</param>
/// <param name="LevelMin">Lowest feature level that it serves; null if the node does not answer.</param>
/// <param name="LevelMax">Highest one, likewise.</param>
/// <param name="Note">Why the node is in the way of the next level, and what to do about it; else empty.</param>
public sealed record UpgradeNodeStatus(uint Node, string? Version, uint? LevelMin, uint? LevelMax, string Note);

/// <summary>The JSON form of what the upgrade actions take and give, made without reflection.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true)]
[JsonSerializable(typeof(UpgradeStatus))]
public sealed partial class UpgradeJson : JsonSerializerContext;
