using System.Text.Json;
using System.Text.Json.Nodes;
using Predastore.Http.Iam;
using Predastore.Http.Identity;
using Predastore.Http.Protocol;

namespace Predastore.Http.Minio.Mc;

/// <summary>One admin call of MinIO that this store serves.</summary>
/// <param name="Action">The action of IAM that it is closest to. The audit names it so.</param>
/// <param name="Run">Carries it out in the caller's account, and gives the answer; null for none.</param>
internal sealed record McAction(string Action, Func<IamCall, McCall, Task<JsonNode?>> Run)
{
    /// <summary>True if the client encrypts its body.</summary>
    public bool IsBodySealed { get; init; }

    /// <summary>True if the client expects an encrypted answer.</summary>
    public bool IsAnswerSealed { get; init; }

    /// <summary>The status after a success.</summary>
    public int Status { get; init; } = 200;
}

/// <summary>What a client has sent.</summary>
/// <param name="Target">Has the parameters.</param>
/// <param name="Body">Decrypted. It is an empty object if the request has none.</param>
internal sealed record McCall(RawTarget Target, JsonElement Body)
{
    /// <exception cref="IamError">The body is no JSON object.</exception>
    public static McCall Of(RawTarget target, byte[] body)
    {
        try
        {
            JsonElement json = JsonElement.Parse(body.Length == 0 ? "{}"u8 : body);
            // Reading a string later would throw for half of a surrogate pair.
            using (var writer = new Utf8JsonWriter(Stream.Null))
                json.WriteTo(writer);
            return json.ValueKind == JsonValueKind.Object
                ? new McCall(target, json)
                : throw new JsonException("It is not a JSON object.");
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException or ArgumentException)
        {
            throw IamError.Invalid($"The body is not valid JSON: {SafeText.Line(error.Message)}");
        }
    }

    public static string Time(long unixMs) => HttpDate.FormatIso(unixMs);

    /// <exception cref="IamError">It is missing.</exception>
    public string Parameter(string name)
        => Target[name] is { Length: > 0 } value ? value : throw IamError.Invalid($"The call needs the parameter {name}.");

    /// <summary>The users, groups, policies and keys that the body names. It may have secrets besides.</summary>
    public IEnumerable<(string Name, string Value)> Names() => Body.EnumerateObject()
        .Where(member => member.Name is "user" or "targetUser" or "group" or "policies" or "accessKey")
        .Select(member => (member.Name, member.Value.ValueKind == JsonValueKind.Array
            ? string.Join(',', member.Value.EnumerateArray())
            : member.Value.ToString()));

    /// <summary>A member of the body; null if it is missing or null.</summary>
    public JsonElement? Member(string name)
        => Body.TryGetProperty(name, out JsonElement value) && value.ValueKind != JsonValueKind.Null ? value : null;

    /// <summary>A text of the body; null if it is missing or empty.</summary>
    public string? Text(string name) => Member(name) switch
    {
        null => null,
        { ValueKind: JsonValueKind.String } text => text.GetString() is { Length: > 0 } some ? some : null,
        _ => throw IamError.Invalid($"{name} must be a string."),
    };
}
