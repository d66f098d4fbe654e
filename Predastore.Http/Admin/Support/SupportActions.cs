using System.Text.Json.Serialization;

namespace Predastore.Http.Admin.Support;

/// <summary>The parts of the archive that <c>s3d support</c> writes. They work without a quorum.</summary>
public static class SupportActions
{
    private static readonly string[] Permissions = ["admin:ServerInfo", "admin:ServerTrace"];

    public static readonly AdminContract<NoArguments, SupportPart> Cluster = new(
        "support/cluster", AdminEffect.Reads, NoArguments.Form, SupportJson.Default.SupportPart,
        "Get the status, the problems and the history for a bug report, without secrets and without names of objects, "
        + "buckets or users.")
    { Needs = Permissions };

    public static readonly AdminContract<SupportNode, SupportPart> Node = new(
        "support/node", AdminEffect.Reads, SupportJson.Default.SupportNode, SupportJson.Default.SupportPart,
        "Get the settings, metrics, host facts and recent log lines of one node, redacted in the same way.")
    { Needs = Permissions, IsStrict = true };

    internal static AdminContract[] All => [Cluster, Node];
}

/// <summary>Selects a node.</summary>
public sealed record SupportNode(uint Node);

/// <summary>Some files of a support archive. Their content is for people, and may change with any release.</summary>
/// <param name="Missing">What could not be collected.</param>
/// <param name="Nodes">The nodes of the cluster.</param>
public sealed record SupportPart(IReadOnlyList<SupportFile> Files, IReadOnlyList<string> Missing, IReadOnlyList<uint> Nodes);

/// <summary>One text file of a support archive.</summary>
public sealed record SupportFile(string Name, string Text);

/// <summary>The JSON forms of the support actions, made without reflection.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(SupportNode))]
[JsonSerializable(typeof(SupportPart))]
public sealed partial class SupportJson : JsonSerializerContext;
