using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Predastore.Http.Protocol;

namespace Predastore.Http.Identity.Vault;

/// <summary>What Vault answered.</summary>
/// <param name="Status">HTTP status.</param>
/// <param name="Body">Empty if it is no JSON object.</param>
internal sealed record VaultAnswer(HttpStatusCode Status, JsonObject Body)
{
    public bool IsGood => (int)Status is >= 200 and < 300;

    /// <summary>Its errors, as one line.</summary>
    public string Why => SafeText.Line(string.Join(' ',
        string.Join(", ", Body["errors"] as JsonArray ?? []).Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)));

    /// <summary>True if Vault says that the token does not exist. Older versions say only "permission denied".</summary>
    public bool IsTokenInvalid => Status == HttpStatusCode.Forbidden && Says("invalid token");

    public static VaultAnswer Read(HttpStatusCode status, string text)
    {
        try
        {
            var strict = new JsonDocumentOptions { AllowDuplicateProperties = false };
            return new VaultAnswer(status, JsonNode.Parse(text, documentOptions: strict) as JsonObject ?? []);
        }
        catch (JsonException)
        {
            return new VaultAnswer(status, []);
        }
    }

    public bool Says(string words) => Why.Contains(words, StringComparison.Ordinal);

    /// <summary>A member of an object of the body; null if there is none of this type.</summary>
    public T? Find<T>(string part, string member)
        where T : struct
        => (Body[part] as JsonObject)?[member] is JsonValue value && value.TryGetValue(out T found) ? found : null;

    /// <summary>Never the body: it may have a key or the token.</summary>
    public override string ToString() => $"{(int)Status} {Why}".TrimEnd();
}
