using System.Text.Json;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;
using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Identity;

namespace Predastore.Http.Iam;

/// <summary>The tags and the source identity of a new session of a role.</summary>
/// <param name="Tags">Those that were asked for, and the transitive ones of the session that asks.</param>
/// <param name="SourceIdentity">Null for none.</param>
internal sealed record SessionLabels(IReadOnlyList<SessionTag> Tags, string? SourceIdentity)
{
    private const string TagsClaim = "https://aws.amazon.com/tags";
    private const string FlatTagClaim = TagsClaim + "/principal_tags/";
    private const string SourceClaim = "https://aws.amazon.com/source_identity";
    private const int SourceMax = 64;

    public bool IsEmpty => Tags.Count == 0 && SourceIdentity is null;

    /// <summary>What the parameters of a call ask for.</summary>
    /// <exception cref="IamError">ValidationError, InvalidInput, InvalidParameterValue.</exception>
    public static SessionLabels Of(IamCall call)
        => Checked(call.Tags(), [.. call.Members("TransitiveTagKeys")], call["SourceIdentity"]);

    /// <summary>What a verified web identity token asks for, in the claims that AWS reads.</summary>
    /// <exception cref="IamError">InvalidIdentityToken, and as <see cref="Of(IamCall)"/>.</exception>
    public static SessionLabels Of(JsonWebToken token)
    {
        using var payload = JsonDocument.Parse(Base64UrlEncoder.DecodeBytes(token.EncodedPayload));
        (List<Pair> tags, List<string> transitive, string? source) = ([], [], null);
        foreach (JsonProperty claim in payload.RootElement.EnumerateObject())
            Read(claim.Name, claim.Value);
        return Checked(IamText.Checked(tags), transitive, source);

        // The tags come as one object, or as one claim each from providers that cannot nest.
        void Read(string name, JsonElement value)
        {
            if (name is TagsClaim or TagsClaim + "/principal_tags")
            {
                if (value.ValueKind != JsonValueKind.Object)
                    throw Bad(name, "an object");
                foreach (JsonProperty part in value.EnumerateObject())
                    Read($"{name}/{part.Name}", part.Value);
            }
            else if (name.StartsWith(FlatTagClaim, StringComparison.Ordinal))
            {
                tags.Add(new Pair { Name = name[FlatTagClaim.Length..], Value = One(name, value) });
            }
            else if (name == TagsClaim + "/transitive_tag_keys")
            {
                transitive.AddRange(Texts(name, value));
            }
            else if (name == SourceClaim)
            {
                source = One(name, value);
            }
        }
    }

    /// <summary>These labels with what passes on from the session that asks.</summary>
    /// <exception cref="IamError">The call would change what passes on.</exception>
    public SessionLabels After(Session? maker)
    {
        SessionTag[] inherited = [.. (maker?.Tags ?? []).Where(tag => tag.IsTransitive)];
        if (Array.Find(inherited, old => Tags.Any(tag => AreSame(tag.Key, old.Key))) is { } taken)
            throw Wrong($"The session that signed this call has the transitive tag {taken.Key}. Leave that tag out.");
        if (maker?.SourceIdentity is { } source && SourceIdentity is not null && SourceIdentity != source)
            throw IamError.Invalid(
                $"The session that signed this call has the source identity {source}, which cannot be changed.");
        return Tags.Count + inherited.Length <= IamText.TagsMax
            ? new SessionLabels([.. Tags, .. inherited], SourceIdentity ?? maker?.SourceIdentity)
            : throw IamError.Invalid($"A session can have {IamText.TagsMax} tags, with the transitive ones that it inherits.");
    }

    /// <summary>The value of a tag; null if there is no such tag.</summary>
    public string? ValueOf(string? key) => Tags.FirstOrDefault(tag => AreSame(tag.Key, key))?.Value;

    private static SessionLabels Checked(List<Pair> tags, List<string> transitive, string? source)
    {
        if (transitive.Find(key => !tags.Exists(tag => AreSame(tag.Name, key))) is { } unknown)
            throw Wrong(
                $"The transitive tag key {unknown} is not among the session's tags. Add the tag, or leave the key out.");
        if (source is not null && (source.Length < 2 || !IamCall.IsName(source, SourceMax)))
            throw IamError.Invalid($"SourceIdentity must have 2 to {SourceMax} letters, digits or characters of _+=,.@-");
        return new([.. tags.Select(tag => new SessionTag(tag.Name, tag.Value, transitive.Exists(key => AreSame(key, tag.Name))))],
            source);
    }

    private static string One(string claim, JsonElement value)
        => Texts(claim, value) is [string one] ? one : throw Bad(claim, "one string");

    private static string[] Texts(string claim, JsonElement value)
    {
        JsonElement[] items = value.ValueKind == JsonValueKind.Array ? [.. value.EnumerateArray()] : [value];
        return [.. items.Select(
            item => item.ValueKind == JsonValueKind.String ? item.GetString()! : throw Bad(claim, "strings"))];
    }

    private static bool AreSame(string key, string? other) => string.Equals(key, other, StringComparison.OrdinalIgnoreCase);

    private static IamError Wrong(string message) => new("InvalidParameterValue", 400, message);

    private static IamError Bad(string claim, string kind)
        => new("InvalidIdentityToken", 400, $"The web identity token cannot be accepted: its claim {claim} must hold {kind}.");
}
