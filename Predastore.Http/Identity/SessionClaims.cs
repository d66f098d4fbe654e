using Predastore.Http.Auth;
using Predastore.Http.Policies;

namespace Predastore.Http.Identity;

/// <summary>
/// The claims that a session keeps of its web identity token. A session's token travels in a header, so not all may fit.
/// Invariant: a claim that may have been left out is unknown to policies, and never absent. Otherwise a Deny would not apply.
/// </summary>
internal sealed class SessionClaims(Session session) : IRequestKeys
{
    /// <summary>Of the claims that no policy names yet. A bucket policy or a later edit may test them.</summary>
    private const int SpareCharactersMax = 1024;

    private static readonly string[] AlwaysKept = ["sub", "aud", "oaud", "azp", "amr", "email", "app_id"];

    private readonly string _prefix = PrefixOf(session.Provider ?? "");

    private readonly Dictionary<string, string[]> _values =
        new(session.Claims ?? new Dictionary<string, string[]>(), StringComparer.OrdinalIgnoreCase);

    /// <summary>Who has signed in.</summary>
    public string? Person => First("email") ?? First("sub");

    /// <summary>A new session with the claims that its policies name, and as many others as fit.</summary>
    public static Session Keep(Session session, WebIdentity web, IEnumerable<Policy> policies)
    {
        string prefix = PrefixOf(web.Provider);
        var kept = new Dictionary<string, string[]>(StringComparer.OrdinalIgnoreCase);

        // An empty list records that the token lacks the claim.
        foreach (string key in policies.SelectMany(policy => policy.Statements).SelectMany(statement => statement.Keys)
            .Select(key => key.ToString()).Where(key => key.StartsWith(prefix, StringComparison.OrdinalIgnoreCase)))
            kept[key] = [];
        (int spare, bool hasAll) = (SpareCharactersMax, true);
        foreach ((string name, string[] values) in web.Keys.All.Where(claim => claim.Value.Length > 0).OrderBy(SizeOf))
        {
            bool isNeeded = kept.ContainsKey(prefix + name) || AlwaysKept.Contains(name, StringComparer.OrdinalIgnoreCase);
            if (isNeeded || (spare -= SizeOf(new(name, values))) >= 0)
                kept[prefix + name] = values;
            else
                hasAll = false;
        }

        return session with { Provider = web.Provider, Claims = kept, HasAllClaims = hasAll };

        static int SizeOf(KeyValuePair<string, string[]> claim) => claim.Key.Length + claim.Value.Sum(value => value.Length + 1);
    }

    public KeyValues Find(ConditionKey key)
    {
        string name = key.ToString();
        if (_values.TryGetValue(name, out string[]? values))
            return new KeyValues(values);
        return session.HasAllClaims || !name.StartsWith(_prefix, StringComparison.OrdinalIgnoreCase)
            || AlwaysKept.Contains(name[_prefix.Length..], StringComparer.OrdinalIgnoreCase)
            ? default
            : new KeyValues { UnknownBecause = "the session has not kept it. Name it in the role's policy, and sign in again." };
    }

    private static string PrefixOf(string providerArn)
        => providerArn[(providerArn.IndexOf('/', StringComparison.Ordinal) + 1)..] + ":";

    private string? First(string claim) => _values.GetValueOrDefault(_prefix + claim)?.FirstOrDefault();
}
