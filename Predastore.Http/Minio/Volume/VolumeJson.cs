using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace Predastore.Http.Minio.Volume;

/// <summary>The file <c>format.json</c>.</summary>
/// <param name="Format">The kind of deployment.</param>
/// <param name="Id">The deployment ID.</param>
/// <param name="Xl">The place of the drive.</param>
internal sealed record VolumeFormat(string? Format, Guid Id, VolumeDrives? Xl);

/// <summary>The place of a drive.</summary>
/// <param name="This">Its UUID.</param>
/// <param name="Sets">The drive UUIDs of each erasure set of its own pool.</param>
/// <param name="DistributionAlgo">How keys are assigned to sets.</param>
internal sealed record VolumeDrives(string? This, string[][]? Sets, string? DistributionAlgo);

/// <summary>A data key as MinIO wrapped it until 2024.</summary>
internal sealed record WrappedKmsKey(string? Aead, byte[]? Iv, byte[]? Nonce, byte[]? Bytes);

/// <summary>The start of an encrypted object below <c>.minio.sys/config</c>.</summary>
internal sealed record ConfigurationHeader(
    [property: JsonPropertyName("keyid")] string? KeyId, [property: JsonPropertyName("kmskey")] byte[]? KmsKey,
    string? Algorithm, byte[]? Nonce);

/// <summary>The JSON files of MinIO's drives.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, AllowDuplicateProperties = false)]
[JsonSerializable(typeof(VolumeFormat))]
[JsonSerializable(typeof(WrappedKmsKey))]
[JsonSerializable(typeof(ConfigurationHeader))]
[JsonSerializable(typeof(Dictionary<string, string>))]
[JsonSerializable(typeof(JsonObject))]
internal sealed partial class VolumeJson : JsonSerializerContext;
