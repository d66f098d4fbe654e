using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Predastore.Actors.Problems;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Figures;
using Predastore.Http.Admin.MasterKeys;
using Predastore.Http.Admin.Replication;

namespace Predastore.Host.Features.Support;

/// <summary>
/// A response of the admin API for a support archive. It keeps numbers, times, <see cref="KnownNames"/> and the text fields
/// that are listed here. So a new field is withheld until somebody decides that it is safe. Pure.
/// </summary>
internal static class RedactedJson
{
    private static readonly JsonSerializerOptions Readable = new()
    {
        WriteIndented = true,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    // Each is a fixed word, an ID that the store has made, or describes the hardware.
    private static readonly Dictionary<Type, string[]> Shown = new()
    {
        [typeof(ClusterStatus)] = ["clusterId", "version", "health", "startedAs"],
        [typeof(Problem)] = ["code", "severity", "cause"],
        [typeof(NodeStatus)] = ["roles", "state", "version"],
        [typeof(JobStatus)] = ["place", "state"],
        [typeof(ReplicaStatus)] = ["role"],
        [typeof(StorageStatus)] = ["state", "zone", "fileSystem"],
        [typeof(PeerTransportStatus)] = ["kind"],
        [typeof(BrokenLinkStatus)] = ["port", "address"],
        [typeof(StorageProgress)] = ["work"],
        [typeof(WorkStatus)] = ["kind"],
        [typeof(MasterKeyStatus)] = ["state"],
        [typeof(ReplicationSite)] = ["role"],
        [typeof(OutgoingReplication)] = ["state"],
        [typeof(ReplicationFault)] = ["class"],
        [typeof(SpaceForecast)] = ["state", "message"],
    };

    public static string Of<T>(T value, JsonTypeInfo<T> form, KnownNames names)
        => Redact(JsonSerializer.SerializeToNode(value, form), form, isShown: false, names)?.ToJsonString(Readable) + "\n";

    private static JsonNode? Redact(JsonNode? node, JsonTypeInfo form, bool isShown, KnownNames names)
    {
        switch (node)
        {
            case null:
                return null;
            case JsonArray items when form.ElementType is { } element:
                return new JsonArray([.. items.Select(item => Redact(item, form.Options.GetTypeInfo(element), isShown, names))]);
            case JsonObject fields when form.Kind == JsonTypeInfoKind.Object:
                return new JsonObject(
                    from field in form.Properties
                    where fields.ContainsKey(field.Name)
                    let shown = Shown.GetValueOrDefault(form.Type)?.Contains(field.Name) == true
                    select KeyValuePair.Create(
                        field.Name, Redact(fields[field.Name], form.Options.GetTypeInfo(field.PropertyType), shown, names)));
            case JsonValue when isShown || node.GetValueKind() != JsonValueKind.String || IsTimeOrEnum(form.Type):
                return node.DeepClone();
            case JsonValue when form.Type == typeof(string):
                return names.Show(node.GetValue<string>());
            default:
                // Such as a dictionary, whose keys are text too.
                return Redaction.Withheld;
        }
    }

    private static bool IsTimeOrEnum(Type type)
        => (Nullable.GetUnderlyingType(type) ?? type) is var plain && (plain.IsEnum || plain == typeof(DateTimeOffset));
}
