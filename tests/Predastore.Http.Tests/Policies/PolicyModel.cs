using System.Globalization;
using System.Text.Json.Nodes;
using Predastore.Http.Policies;

namespace Predastore.Http.Tests.Policies;

/// <summary>Everything that a decision depends on, as texts.</summary>
internal sealed record ModelCase(
    PolicyPrincipal Caller, string[] Identity, string? Boundary, string[]? Session, string? Bucket, string Owner, AclGrant Acl, string Action, string Resource, Dictionary<string, string[]> Keys);

/// <summary>
/// The rules of AWS's user guide, sentence by sentence, without regard to speed: wildcards by trying everything, documents read anew for each
/// question. It shares no code with the engine.
/// </summary>
internal static class PolicyModel
{
    public static bool IsDenied(ModelCase it)
    {
        string?[] all = [.. it.Identity, it.Boundary, .. it.Session ?? [], it.Bucket];
        return all.OfType<string>().Any(policy => Fitting(policy, "Deny", it).Any());
    }

    public static bool IsAllowed(ModelCase it)
    {
        PolicyPrincipal caller = it.Caller;

        // "An explicit deny in any of these policies overrides the allow."
        if (IsDenied(it))
            return false;

        bool isRoot = caller.Kind == PrincipalKind.Root;
        bool identity = isRoot || it.Identity.Any(policy => Fitting(policy, "Allow", it).Any());
        bool bounds = (it.Boundary is null || Fitting(it.Boundary, "Allow", it).Any()) && (it.Session is null || it.Session.Any(policy => Fitting(policy, "Allow", it).Any()));
        List<string> names = it.Bucket is null ? [] : [.. Fitting(it.Bucket, "Allow", it).SelectMany(statement => Names(statement["Principal"]!)).Where(name => Means(name, caller))];
        bool isAccountNamed = names.Count > 0 || it.Acl != AclGrant.None;
        bool isNamed = names.Any(name => !IsAccount(name, caller.Account)) || it.Acl == AclGrant.Group;

        if (caller.Kind == PrincipalKind.Anonymous)
            return isNamed;
        if (caller.Account != it.Owner)
            return identity && bounds && isAccountNamed;

        // "Permissions granted directly to a session are not limited by an implicit deny" anywhere else; nor are those of a user who has no session.
        bool isDirect = names.Exists(name => name == caller.Arn || (isRoot && IsAccount(name, caller.Account))) && (caller.Kind == PrincipalKind.RoleSession || it.Session is null);
        return isDirect || ((identity || isNamed) && bounds);
    }

    private static IEnumerable<JsonObject> Fitting(string policy, string effect, ModelCase it)
    {
        JsonNode document = JsonNode.Parse(policy)!;
        return document["Statement"]!.AsArray().Select(statement => statement!.AsObject()).Where(statement =>
            (string)statement["Effect"]! == effect
            && (statement["Action"] is { } action ? Texts(action).Any(one => Like(one.ToLowerInvariant(), it.Action.ToLowerInvariant())) : !Texts(statement["NotAction"]!).Any(one => Like(one.ToLowerInvariant(), it.Action.ToLowerInvariant())))
            && (statement["Resource"] is { } resource ? Texts(resource).Any(one => LikeWithVariables(one, it.Resource, it)) : !Texts(statement["NotResource"]!).Any(one => LikeWithVariables(one, it.Resource, it)))
            && (statement["Principal"] is not { } principal || Names(principal).Any(name => Means(name, it.Caller)))
            && (statement["NotPrincipal"] is not { } others || !Names(others).Any(name => Means(name, it.Caller) && (it.Caller.Kind == PrincipalKind.Root || !IsAccount(name, it.Caller.Account))))
            && (statement["Condition"] is not { } conditions || conditions.AsObject().All(operation => operation.Value!.AsObject().All(key => Holds(operation.Key, key.Key, Texts(key.Value!), it)))));
    }

    private static string[] Texts(JsonNode node) => node is JsonArray list ? [.. list.Select(item => (string)item!)] : [(string)node!];

    private static string[] Names(JsonNode principal) => principal is JsonValue everybody ? [(string)everybody!] : Texts(principal["AWS"]!);

    private static bool IsAccount(string name, string account) => name == account || name == $"arn:aws:iam::{account}:root";

    private static bool Means(string name, PolicyPrincipal caller)
        => name == "*" || (caller.Account.Length > 0 && IsAccount(name, caller.Account)) || (caller.Arn.Length > 0 && name == caller.Arn) || name == caller.RoleArn;

    private static bool Holds(string operation, string key, string[] here, ModelCase it)
    {
        string[] there = ValuesOf(key, it);
        if (operation == "Null")
            return here.Contains(there.Length == 0 ? "true" : "false");
        bool ifExists = operation.EndsWith("IfExists", StringComparison.Ordinal);
        string[] parts = operation.Replace("IfExists", "").Split(':');
        string name = parts[^1].Replace("Not", "");
        bool isNegated = name != parts[^1];
        bool isOne(string value) => here.Any(one => Compare(name, one, value, it)) != isNegated;
        return parts[0] switch
        {
            "ForAllValues" => there.All(isOne),
            "ForAnyValue" => there.Any(isOne),
            _ when there.Length == 0 => ifExists || isNegated,
            _ => isNegated ? there.All(isOne) : there.Any(isOne),
        };
    }

    private static bool Compare(string name, string here, string there, ModelCase it) => name switch
    {
        "StringEquals" => Replace(here, it) is { } text && string.Concat(text.Select(one => one.Text)) == there,
        "StringEqualsIgnoreCase" => Replace(here, it) is { } text && string.Equals(string.Concat(text.Select(one => one.Text)), there, StringComparison.OrdinalIgnoreCase),
        "StringLike" => LikeWithVariables(here, there, it),
        "NumericLessThan" => double.TryParse(there, CultureInfo.InvariantCulture, out double number) && number < double.Parse(here, CultureInfo.InvariantCulture),
        "NumericEquals" => double.TryParse(there, CultureInfo.InvariantCulture, out double number) && number == double.Parse(here, CultureInfo.InvariantCulture),
        "IpAddress" => System.Net.IPNetwork.Parse(here).Contains(System.Net.IPAddress.Parse(there)),
        "Bool" => here == there,
        _ => throw new NotSupportedException(name),
    };

    private static string[] ValuesOf(string key, ModelCase it) => key.ToLowerInvariant() switch
    {
        "aws:username" => it.Caller.UserName is { } name ? [name] : [],
        "aws:principaltag/team" => it.Caller.Tags.TryGetValue("team", out string? team) ? [team] : [],
        "aws:principalaccount" => it.Caller.Account.Length > 0 ? [it.Caller.Account] : [],
        _ => it.Keys.GetValueOrDefault(key.ToLowerInvariant(), []),
    };

    private static bool Like(string pattern, string text) => Like([.. pattern.Select(one => (one, true))], text);

    private static bool LikeWithVariables(string pattern, string text, ModelCase it) => Replace(pattern, it) is { } replaced && Like([.. replaced], text);

    // A star or question mark is a wildcard only where the policy itself has it.
    private static bool Like(ReadOnlySpan<(char Text, bool IsPattern)> pattern, ReadOnlySpan<char> text)
    {
        if (pattern.IsEmpty)
            return text.IsEmpty;
        if (pattern[0] == ('*', true))
            return Like(pattern[1..], text) || (!text.IsEmpty && Like(pattern, text[1..]));
        return !text.IsEmpty && (pattern[0] == ('?', true) || pattern[0].Text == text[0]) && Like(pattern[1..], text[1..]);
    }

    // Null if a variable has no value.
    private static List<(char Text, bool IsPattern)>? Replace(string text, ModelCase it)
    {
        var replaced = new List<(char, bool)>();
        while (text.Length > 0)
        {
            if (!text.StartsWith("${", StringComparison.Ordinal))
            {
                replaced.Add((text[0], true));
                text = text[1..];
                continue;
            }

            string[] variable = text[2..text.IndexOf('}')].Split(", ");
            text = text[(text.IndexOf('}') + 1)..];
            string? value = variable[0] is "*" or "?" or "$" ? variable[0]
                : ValuesOf(variable[0], it) is [string only] ? only
                : variable.Length > 1 ? variable[1].Trim('\'') : null;
            if (value is null)
                return null;
            replaced.AddRange(value.Select(one => (one, false)));
        }

        return replaced;
    }
}
