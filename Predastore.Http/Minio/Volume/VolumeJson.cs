using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace Predastore.Http.Minio.Volume;

/// <summary>The file <c>format.json</c>.</summary>
internal sealed record VolumeFormat(string? Format, Guid Id, VolumeDrives? Xl);

/// <summary>The drive IDs of each erasure set.</summary>
internal sealed record VolumeDrives(string[][]? Sets);

/// <summary>The JSON files of a volume.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, AllowDuplicateProperties = false)]
[JsonSerializable(typeof(VolumeFormat))]
[JsonSerializable(typeof(JsonObject))]
internal sealed partial class VolumeJson : JsonSerializerContext;
