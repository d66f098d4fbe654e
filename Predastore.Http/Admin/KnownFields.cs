using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Predastore.Http.Protocol;

namespace Predastore.Http.Admin;

/// <summary>
/// Finds the fields of a request that the parser would ignore. The records themselves stay tolerant, because responses and stored
/// data use them too, and those may come from a later version.
/// </summary>
internal static class KnownFields
{
    /// <exception cref="JsonException">A field at any depth is unknown or repeated.</exception>
    public static void Require(ReadOnlyMemory<byte> json, JsonTypeInfo form)
    {
        using var document = JsonDocument.Parse(json, new JsonDocumentOptions { AllowDuplicateProperties = false });
        Require(document.RootElement, form, "");
    }

    // A value of the wrong kind is left to the parser.
    private static void Require(JsonElement value, JsonTypeInfo form, string path)
    {
        if ((value.ValueKind, form.Kind) is (JsonValueKind.Array, JsonTypeInfoKind.Enumerable))
        {
            foreach ((int at, JsonElement item) in value.EnumerateArray().Index())
                Require(item, form.Options.GetTypeInfo(form.ElementType!), $"{path}[{at}]");
        }

        if ((value.ValueKind, form.Kind) is not (JsonValueKind.Object, JsonTypeInfoKind.Object))
            return;
        string? tag = form.PolymorphismOptions?.TypeDiscriminatorPropertyName;
        JsonPropertyInfo[] known = [.. (tag is null ? form : KindOf(value, form, tag, path)).Properties
            .Where(one => one.Get is not null)];
        foreach (JsonProperty given in value.EnumerateObject().Where(one => one.Name != tag))
        {
            string name = $"{path}.{given.Name}".TrimStart('.');
            JsonPropertyInfo match = Array.Find(known, one => one.Name == given.Name) ?? throw new JsonException(
                $"There is no field {SafeText.Line(name)}. "
                + (known is [] ? "Send no fields." : $"The fields are: {string.Join(", ", known.Select(one => one.Name))}."));
            Require(given.Value, form.Options.GetTypeInfo(match.PropertyType), name);
        }
    }

    private static JsonTypeInfo KindOf(JsonElement value, JsonTypeInfo form, string tag, string path)
    {
        IList<JsonDerivedType> kinds = form.PolymorphismOptions!.DerivedTypes;
        string? given = value.TryGetProperty(tag, out JsonElement word) ? word.ToString() : null;
        return kinds.FirstOrDefault(kind => kind.TypeDiscriminator!.Equals(given)).DerivedType is { } type
            ? form.Options.GetTypeInfo(type)
            : throw new JsonException(
                $"{path}.{tag} must be one of: {string.Join(", ", kinds.Select(kind => kind.TypeDiscriminator))}.");
    }
}
