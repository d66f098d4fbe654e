using System.Text.Json.Serialization;
using Predastore.Actors.Nodes;

namespace Predastore.Http.Admin.Traffic;

/// <summary>What the console shows live.</summary>
public static class TrafficActions
{
    public static readonly AdminContract<NoArguments, NodeTraffic[]> Show = new(
        "traffic", AdminEffect.Reads, NoArguments.Form, TrafficJson.Default.NodeTrafficArray,
        "Show the current S3 traffic of all nodes.")
    { Needs = ["admin:ServerTrace"] };

    internal static AdminContract[] All => [Show];
}

/// <summary>The traffic of one node. The report is null if the node is unreachable.</summary>
public sealed record NodeTraffic(uint Node, TrafficReport? Report, string? Name = null);

/// <summary>The JSON form of <see cref="NodeTraffic"/>, made without reflection.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(NodeTraffic[]))]
public sealed partial class TrafficJson : JsonSerializerContext;
