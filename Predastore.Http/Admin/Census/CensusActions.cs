using System.Text.Json.Serialization;
using Predastore.Actors.Maintenance;

namespace Predastore.Http.Admin.Census;

/// <summary>Counts the shards on all disks against the data rows.</summary>
public static class CensusActions
{
    public static readonly AdminContract<NoArguments, CensusResult> Count = new(
        "census", AdminEffect.Reads, NoArguments.Form, CensusJson.Default.CensusResult,
        "Compare the data on all disks with the metadata, and list what is missing, wrong or left over.");
}

/// <summary>The JSON form of what the census takes and gives, made without reflection.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true)]
[JsonSerializable(typeof(CensusResult))]
public sealed partial class CensusJson : JsonSerializerContext;
