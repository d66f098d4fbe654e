using System.Text.Json.Serialization;
using Predastore.Host.Deployment.Joining;
using Predastore.Host.Deployment.Keys;

namespace Predastore.Host.Deployment.Definition;

/// <summary>The stored and the transmitted forms. Their property names are part of feature level 4.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, IgnoreReadOnlyProperties = true, UseStringEnumConverter = true,
    RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(MemberState))]
[JsonSerializable(typeof(ClusterSecrets))]
[JsonSerializable(typeof(Handshake))]
[JsonSerializable(typeof(PeerRequest))]
[JsonSerializable(typeof(PeerResponse))]
internal sealed partial class FormationJson : JsonSerializerContext;
