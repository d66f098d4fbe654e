using System.Buffers;
using System.Text;
using System.Text.Json;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Http.Policies;

namespace Predastore.Http.PolicyRows;

/// <summary>Users and roles that a policy names.</summary>
internal static class PolicyPrincipals
{
    private const int NamesAtOnce = 50;

    /// <summary>Their ids now, and the first ARN that nobody has.</summary>
    /// <param name="store">Where identities are.</param>
    /// <param name="policy">The policy.</param>
    /// <param name="account">For ARNs that leave the account out.</param>
    /// <param name="cancel">Ends the query.</param>
    public static async Task<(PrincipalIds Ids, string? Missing)> FindAsync(
        IObjectStore store, PolicyDocument policy, string account, CancellationToken cancel)
    {
        var query = new FindIdentities();
        var arns = new List<string>();
        string? missing = null;
        foreach (string arn in policy.NamedPrincipals)
        {
            if (!Arns.TryParse(arn, out IdentityType kind, out string named, out string name))
            {
                missing ??= arn;
                continue;
            }

            arns.Add(arn);
            query.Names.Add(new IdentityName { Kind = kind, Account = named.Length > 0 ? named : account, Folded = name.ToLowerInvariant() });
        }

        var ids = new PrincipalIds();
        if (arns.Count == 0)
            return (ids, missing);
        QueryResult found = await store.QueryAsync(new Query { FindIdentities = query }, cancel);
        for (int at = 0; at < arns.Count; at++)
        {
            IdentityRow row = found.Identities[at];
            if (row.Id.Length > 0 && (Arns.Of(row) == arns[at] || arns[at].Contains(":::", StringComparison.Ordinal)))
                ids.Items.Add(new Pair { Name = arns[at], Value = row.Id });
            else
                missing ??= arns[at];
        }

        return (ids, missing);
    }

    /// <summary>
    /// The ARNs that the users and roles of some policies have now, by their ids. Those that are gone are left out.
    /// </summary>
    public static async Task<Dictionary<string, string>> ArnsAsync(
        IObjectStore store, IEnumerable<PrincipalIds?> policies, CancellationToken cancel)
    {
        var arns = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (string[] some in policies.SelectMany(ids => ToMap(ids).Values).Distinct().Chunk(NamesAtOnce))
        {
            var query = new FindIdentities();
            query.Names.AddRange(some.Select(id => new IdentityName
            {
                Kind = id.StartsWith("AROA", StringComparison.Ordinal) ? IdentityType.IdentityRole : IdentityType.IdentityUser,
                Id = id,
            }));
            QueryResult found = await store.QueryAsync(new Query { FindIdentities = query }, cancel);
            foreach (IdentityRow row in found.Identities.Where(row => row.Id.Length > 0))
                arns[row.Id] = Arns.Of(row);
        }

        return arns;
    }

    /// <summary>
    /// A saved policy as it reads now: a user or role that was deleted shows as its unique id, and one that was renamed by its
    /// new ARN. All other bytes stay.
    /// </summary>
    /// <param name="text">As it was saved.</param>
    /// <param name="ids">What was saved beside it.</param>
    /// <param name="arns">From <see cref="ArnsAsync"/>.</param>
    public static byte[] Show(ReadOnlySpan<byte> text, PrincipalIds? ids, Dictionary<string, string> arns)
    {
        Dictionary<string, string> changed = ToMap(ids)
            .Where(named => !IsStill(named.Key, arns.GetValueOrDefault(named.Value)))
            .ToDictionary(named => named.Key, named => arns.GetValueOrDefault(named.Value, named.Value));
        if (changed.Count == 0)
            return text.ToArray();

        // Only a principal has a member named AWS. The same ARN in a condition means the name, and stays.
        int start = text.StartsWith(Encoding.UTF8.Preamble) ? Encoding.UTF8.Preamble.Length : 0, copied = 0;
        var shown = new ArrayBufferWriter<byte>();
        var reader = new Utf8JsonReader(text[start..]);
        for (bool isPrincipal = false; reader.Read();)
        {
            if (reader.TokenType == JsonTokenType.PropertyName)
                isPrincipal = reader.ValueTextEquals("AWS"u8);
            if (!isPrincipal || reader.TokenType != JsonTokenType.String
                || !changed.TryGetValue(reader.GetString()!, out string? now))
                continue;
            shown.Write(text[copied..(start + (int)reader.TokenStartIndex + 1)]);
            shown.Write(JsonEncodedText.Encode(now).EncodedUtf8Bytes);
            copied = start + (int)reader.BytesConsumed - 1;
        }

        return [.. shown.WrittenSpan, .. text[copied..]];
    }

    /// <summary>The ids for a policy with statements of two. Where both name an ARN, the first decides.</summary>
    public static PrincipalIds Union(PrincipalIds? first, PrincipalIds? second)
        => new() { Items = { (first?.Items ?? []).UnionBy(second?.Items ?? [], item => item.Name) } };

    /// <summary>A role as the resource of a request to assume it.</summary>
    public static AccessTarget TargetOf(IdentityRow role) => new()
    {
        Owner = role.Account,
        Policy = Policy.Compile(
            PolicyTexts.Read(role.Document.Span, PolicyKind.Trust), $"the trust policy of {Arns.Of(role)}", role.Account,
            ToMap(role.Principals)),
    };

    /// <summary>As <see cref="Policy.Compile"/> wants them.</summary>
    public static IReadOnlyDictionary<string, string> ToMap(PrincipalIds? ids)
        => (ids?.Items ?? []).ToDictionary(item => item.Name, item => item.Value, StringComparer.Ordinal);

    // An ARN without an account was looked up by its name alone.
    private static bool IsStill(string written, string? now) => written == now
        || (now is not null && written.Contains(":::", StringComparison.Ordinal)
            && now.EndsWith(written[written.LastIndexOf('/')..], StringComparison.OrdinalIgnoreCase));
}
