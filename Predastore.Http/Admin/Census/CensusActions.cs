using System.Text.Json.Serialization;
using Predastore.Actors.Maintenance;

namespace Predastore.Http.Admin.Census;

/// <summary>Counts the shards on all disks against the data rows.</summary>
public static class CensusActions
{
    public static readonly AdminContract<CensusStep, CensusResult> Count = new(
        "census", AdminEffect.Reads, CensusJson.Default.CensusStep, CensusJson.Default.CensusResult,
        "Run a consistency check: compare the shards on all disks with the metadata, and list what is missing, "
            + "mismatched or orphaned.")
    {
        Needs = ["admin:Heal"],
        Flags = [new("--from N", "Start at this partition, to resume an interrupted check.")],
        Examples = ["fsck --config cluster.toml"],
    };

    internal static AdminContract[] All => [Count];
}

/// <summary>The request of <c>census</c>, the consistency check.</summary>
/// <param name="From">A partition from 0 to 63: check one or more partitions, starting with this one. Default: check all.</param>
public sealed record CensusStep(uint? From = null);

/// <summary>The JSON form of what the census takes and gives, made without reflection.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true)]
[JsonSerializable(typeof(CensusStep))]
[JsonSerializable(typeof(CensusResult))]
public sealed partial class CensusJson : JsonSerializerContext;
