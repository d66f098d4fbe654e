using System.Text.Json;
using System.Text.Json.Nodes;
using Predastore.Http.Iam;
using Predastore.Http.Identity;
using Predastore.Http.Protocol;
using Predastore.Shards;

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

    /// <summary>True if the body is not JSON. It is then in <see cref="McCall.Raw"/>.</summary>
    public bool IsBodyRaw { get; init; }

    /// <summary>True if the response is a string that is sent as plain text.</summary>
    public bool IsAnswerText { get; init; }

    /// <summary>True for a change of the configuration. Clients ask for a restart unless they hear that it is applied.</summary>
    public bool AppliesConfig { get; init; }

    /// <summary>
    /// True if a failed admin action gets the S3 error that caused it. After a 503, mc then retries through a switch of sites.
    /// </summary>
    public bool HasS3Errors { get; init; }

    /// <summary>The status after a success.</summary>
    public int Status { get; init; } = 200;
}

/// <summary>What a client has sent.</summary>
/// <param name="Target">Has the parameters.</param>
/// <param name="Body">Decrypted. It is an empty object if the request has none.</param>
internal sealed record McCall(RawTarget Target, JsonElement Body)
{
    /// <summary>The decrypted body of a call that takes no JSON.</summary>
    public byte[] Raw { get; init; } = [];

    /// <summary>True if the caller lacks the admin action, and was let in by <see cref="OwnKeys"/>.</summary>
    public bool IsSelfService { get; init; }

    /// <summary>True for a call of <c>mc idp ldap</c>. Its names never mean local users or groups.</summary>
    public bool IsOfLdap => Target.Path.Contains("/idp/ldap/", StringComparison.Ordinal);

    /// <exception cref="IamError">The body is no JSON object.</exception>
    public static McCall Of(RawTarget target, byte[] body)
    {
        try
        {
            // mc sends a policy file as the editor saved it.
            JsonElement json = JsonElement.Parse(body.Length == 0 ? "{}" : TextFile.Decode(body));
            // Reading a string later would throw for half of a surrogate pair.
            using (var writer = new Utf8JsonWriter(Stream.Null))
                json.WriteTo(writer);
            return json.ValueKind == JsonValueKind.Object
                ? new McCall(target, json)
                : throw new JsonException("It is not a JSON object.");
        }
        catch (Exception error)
            when (error is JsonException or InvalidOperationException or ArgumentException or TextFileException)
        {
            throw IamError.Invalid($"The body is not valid JSON: {SafeText.Line(error.Message)}");
        }
    }

    public static string Time(long unixMs) => HttpDate.FormatIso(unixMs);

    public static JsonArray List(IEnumerable<string> texts) => new([.. texts.Select(text => JsonValue.Create(text))]);

    /// <summary>Reads the status of a user, group or key.</summary>
    public static bool MeansDisabled(string status) => status switch
    {
        "enabled" or "on" => false,
        "disabled" or "off" => true,
        _ => throw IamError.Invalid("The status must be enabled or disabled."),
    };

    /// <summary>The distinct values of a parameter that may be repeated.</summary>
    public string[] Parameters(string name)
        => [.. Target.Parameters.Where(one => one.Name == name && one.Value.Length > 0).Select(one => one.Value).Distinct()];

    /// <exception cref="IamError">It is missing.</exception>
    public string Parameter(string name)
        => Target[name] is { Length: > 0 } value ? value : throw IamError.Invalid($"The call needs the parameter {name}.");

    /// <summary>The users, groups, policies and keys that the body names. It may have secrets besides.</summary>
    public IEnumerable<(string Name, string Value)> Names() => Body.EnumerateObject()
        .Where(member => member.Name is "user" or "targetUser" or "group" or "policies" or "accessKey"
            or "members" or "isRemove" or "newStatus")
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

    /// <summary>The distinct strings of an array in the body; empty if it is missing.</summary>
    public string[] Texts(string name) => Member(name) switch
    {
        null => [],
        { ValueKind: JsonValueKind.Array } list when list.EnumerateArray().All(item => item.ValueKind == JsonValueKind.String)
            => [.. list.EnumerateArray().Select(item => item.ToString()).Distinct()],
        _ => throw IamError.Invalid($"{name} must be an array of strings."),
    };

    /// <summary>A boolean of the body; false if it is missing.</summary>
    public bool Flag(string name) => Member(name)?.ValueKind switch
    {
        null or JsonValueKind.False => false,
        JsonValueKind.True => true,
        _ => throw IamError.Invalid($"{name} must be true or false."),
    };

    /// <summary>A number of the body; 0 if it is missing.</summary>
    public long Number(string name) => Member(name) switch
    {
        null => 0,
        { ValueKind: JsonValueKind.Number } value when value.TryGetInt64(out long number) && number >= 0 => number,
        _ => throw IamError.Invalid($"{name} must be a whole number from 0 to {long.MaxValue}."),
    };
}
