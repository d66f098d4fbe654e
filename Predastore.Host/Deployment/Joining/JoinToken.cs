using System.Globalization;
using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Predastore.Host.Deployment.Keys;

namespace Predastore.Host.Deployment.Joining;

/// <summary>
/// <c>s3d1-EXPIRY-RANDOM.PIN.SECRET</c>. The secret is derived from the authority and the ID, so only a member can issue a token,
/// any member can verify it, and nobody can extend it.
/// </summary>
internal sealed partial record JoinToken(string Id, string Pin, string Secret)
{
    private const string IdPattern = "s3d1-[0-9]{1,11}-[0-9a-f]{16}";

    public DateTimeOffset Expires
        => DateTimeOffset.FromUnixTimeSeconds(long.Parse(Id.Split('-')[1], CultureInfo.InvariantCulture));

    public string Text => $"{Id}.{Pin}.{Secret}";

    public static JoinToken Issue(ClusterAuthority authority, string cluster, DateTimeOffset expires) => OfId(
        $"s3d1-{expires.ToUnixTimeSeconds()}-{RandomNumberGenerator.GetHexString(16, lowercase: true)}", authority, cluster)!;

    /// <summary>The token that a cluster would have issued with an ID; null if the text is no ID.</summary>
    public static JoinToken? OfId(string id, ClusterAuthority authority, string cluster)
        => IdForm().IsMatch(id) ? new JoinToken(id, authority.Pin(), authority.Derive($"token {cluster} {id}")[..32]) : null;

    public static JoinToken? TryParse(string text) => Form().Match(text.Trim()) is { Success: true, Groups: var parts }
        ? new JoinToken(parts[1].Value, parts[2].Value, parts[3].Value)
        : null;

    public Scram Credential() => Scram.OfRandom(Id, Secret);

    /// <summary>Names no secret, because records print all their members.</summary>
    public override string ToString() => Id;

    [GeneratedRegex($@"\A{IdPattern}\z")]
    private static partial Regex IdForm();

    [GeneratedRegex(@"\A(" + IdPattern + @")\.([0-9a-f]{64})\.([0-9a-f]{32})\z")]
    private static partial Regex Form();
}
