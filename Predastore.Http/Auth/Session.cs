using System.Text.Json;
using System.Text.Json.Serialization;
using Predastore.Actors.Metadata;

namespace Predastore.Http.Auth;

/// <summary>
/// A session: its token holds all of it, so that no row is written for it. The members from <see cref="Grounds"/> on belong to
/// <see cref="Feature.SessionFacts"/>, and a session that was made below that level has none of them.
/// </summary>
internal sealed record Session
{
    /// <summary>Access key id: ASIA..</summary>
    public required string Id { get; init; }

    public required string Secret { get; init; }

    public required string Account { get; init; }

    /// <summary>User, role, or account for its root.</summary>
    public required IdentityType Kind { get; init; }

    /// <summary>Id of the user, role or account.</summary>
    public required string Principal { get; init; }

    /// <summary>Name that the caller gave the session.</summary>
    public string Name { get; init; } = "";

    public required long IssuedMs { get; init; }

    public required long ExpiresMs { get; init; }

    /// <summary>A policy that bounds the session; null for none.</summary>
    public string? Policy { get; init; }

    /// <summary>Managed policies that bound the session.</summary>
    public IReadOnlyList<string> PolicyIds { get; init; } = [];

    /// <summary>
    /// Whose session it is, and whose key or sessions led to it. It ends when the sessions of one of them are ended.
    /// </summary>
    public IReadOnlyList<SessionGround>? Grounds { get; init; }

    /// <summary>The lasting key that made it, or that made the first session of its chain.</summary>
    public SessionKey? Key { get; init; }

    /// <summary>The bounds of the sessions that it was made with.</summary>
    public IReadOnlyList<SessionBound>? Bounds { get; init; }

    /// <summary>True for a session of GetSessionToken, and for one that such a session made without a role.</summary>
    public bool IsBarredFromIam { get; init; }

    /// <summary>True if a role session has the admin permissions of its role.</summary>
    public bool Administers { get; init; }

    /// <summary>Its tags. They replace those of its role that have the same key.</summary>
    public IReadOnlyList<SessionTag>? Tags { get; init; }

    public string? SourceIdentity { get; init; }

    /// <summary>ARN of the provider whose token it was given for.</summary>
    public string? Provider { get; init; }

    /// <summary>The condition keys of that token.</summary>
    public IReadOnlyDictionary<string, string[]>? Claims { get; init; }

    /// <summary>True if <see cref="Claims"/> lacks none. From <see cref="Feature.SessionClaims"/>.</summary>
    public bool HasAllClaims { get; init; }

    /// <summary>The token that it was read from.</summary>
    [JsonIgnore]
    public string Token { get; init; } = "";

    /// <summary>Identifies the master key and purpose that opened the token; null for the key of a pair of sites.</summary>
    [JsonIgnore]
    public ulong? WrappingKeyId { get; init; }

    /// <summary>Identifies the key of a pair of sites that opened the token; null for a master key. Records keep it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ulong? SiteKeyId { get; init; }

    /// <summary>True if it comes from <see cref="ToRecord"/>, not from a token. It must never authenticate a request.</summary>
    [JsonIgnore]
    public bool IsRecord => Token.Length == 0;

    /// <summary>The session that <see cref="ToRecord"/> has described.</summary>
    public static Session FromRecord(string json)
        => JsonSerializer.Deserialize(json, SessionJson.Default.Session)! with { Token = "" };

    /// <summary>Describes it for unencrypted metadata. The mark of its key would allow guessing that secret.</summary>
    public string ToRecord() => JsonSerializer.Serialize(
        this with { Secret = "", Key = Key is null ? null : Key with { Mark = "" } }, SessionJson.Default.Session);

    /// <summary>Its own bound, if it has one, and those that it inherited.</summary>
    public IEnumerable<SessionBound> AllBounds()
        => Policy is null && PolicyIds.Count == 0 ? Bounds ?? [] : [new SessionBound(Policy, PolicyIds), .. Bounds ?? []];

    /// <summary>Names the session and never its secret.</summary>
    public override string ToString() => $"Session {{ {Id}, {Kind} {Principal} }}";
}

/// <summary>Somebody whom a session depends on.</summary>
/// <param name="Kind">User, role, or account for its root.</param>
/// <param name="Id">His id.</param>
/// <param name="EndedMs">
/// When his sessions had last been ended. Any other value ends the session, whatever the clocks of the nodes say.
/// </param>
internal sealed record SessionGround(IdentityType Kind, string Id, long EndedMs);

/// <summary>The key that a session was made with.</summary>
/// <param name="Id">Its id.</param>
/// <param name="Mark">Changes when the key is disabled, made again, or gets another secret.</param>
internal sealed record SessionKey(string Id, string Mark);

/// <summary>Policies that together say how far a session reaches at most.</summary>
internal sealed record SessionBound(string? Policy, IReadOnlyList<string> PolicyIds);

/// <summary>A tag of a session. A transitive one passes to the sessions of the roles that it assumes.</summary>
internal sealed record SessionTag(string Key, string Value, bool IsTransitive);

[JsonSerializable(typeof(Session))]
[JsonSourceGenerationOptions(DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault)]
internal sealed partial class SessionJson : JsonSerializerContext;
