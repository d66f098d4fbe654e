using System.Text.Json;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;
using Predastore.Http.Policies;

namespace Predastore.Http.Identity.Providers;

/// <summary>
/// The claims of a verified token as condition keys: <c>PROVIDER:CLAIM</c>, and <c>PROVIDER:CLAIM.MEMBER</c> within an object.
/// As in AWS, <c>aud</c> is the client that asked for the token, and <c>oaud</c> is the token's own <c>aud</c>.
/// </summary>
internal sealed class TokenClaims : IRequestKeys
{
    private readonly Dictionary<string, string[]> _values = new(StringComparer.OrdinalIgnoreCase);
    private readonly string _prefix;

    /// <param name="provider">The provider's URL without its scheme.</param>
    /// <param name="token">Its token.</param>
    public TokenClaims(string provider, JsonWebToken token)
    {
        _prefix = provider + ":";
        using JsonDocument payload = JsonDocument.Parse(Base64UrlEncoder.DecodeBytes(token.EncodedPayload));
        Add("", payload.RootElement);

        // Keys have no case, and claims have: a claim "SUB" that a user may choose must not stand for "sub".
        string[] audiences = [.. token.Audiences];
        _values["sub"] = Some(token.Subject);
        _values["azp"] = Some(token.Azp);
        _values["oaud"] = audiences;
        _values["aud"] = _values["azp"] is [_] client ? client : audiences;
        _values["app_id"] = [.. _values["aud"].Take(1)];
    }

    /// <summary>The client that the token was made for.</summary>
    public string Audience => _values["aud"].FirstOrDefault("");

    /// <summary>Every client that the token names.</summary>
    public IEnumerable<string> Clients => _values["azp"].Concat(_values["oaud"]);

    /// <summary>All claims, by their names without the provider.</summary>
    public IReadOnlyDictionary<string, string[]> All => _values;

    /// <inheritdoc/>
    public KeyValues Find(ConditionKey key)
        => key.ToString() is var name && name.StartsWith(_prefix, StringComparison.OrdinalIgnoreCase)
            && _values.TryGetValue(name[_prefix.Length..], out string[]? values) ? new KeyValues(values) : default;

    private static string[] Some(string? value) => string.IsNullOrEmpty(value) ? [] : [value];

    private static IEnumerable<string> TextsOf(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.String => [value.GetString()!],
        JsonValueKind.Number or JsonValueKind.True or JsonValueKind.False => [value.GetRawText()],
        JsonValueKind.Array => value.EnumerateArray().SelectMany(TextsOf),
        _ => [],
    };

    // Of two claims with one key, a member of an object goes before a name with a dot, and lower case before capitals.
    private void Add(string path, JsonElement claims)
    {
        foreach (JsonProperty claim in claims.EnumerateObject()
            .OrderBy(claim => claim.Value.ValueKind != JsonValueKind.Object).ThenBy(claim => claim.Name.Any(char.IsUpper)))
        {
            if (claim.Value.ValueKind == JsonValueKind.Object)
                Add($"{path}{claim.Name}.", claim.Value);
            else
                _values.TryAdd(path + claim.Name, [.. TextsOf(claim.Value)]);
        }
    }
}
