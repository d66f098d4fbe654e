using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Predastore.Http.Policies;

namespace Predastore.Http.Sites;

/// <summary>
/// Combines two texts of one policy. The result has every Deny of either, and the Allows that both plainly include.
/// Invariant: it allows no request that one of the two does not allow. An empty text stands for no policy.
/// </summary>
internal static class CommonPolicy
{
    private const string Statement = "Statement", Version = "Version", Sid = "Sid";
    private const string Action = "Action", Resource = "Resource", Condition = "Condition";

    // The '*' of an ordinary policy does not match the other actions.
    private static readonly string[] OrdinaryActions = ["s3:", "iam:", "sts:"];

    /// <summary>Returns <paramref name="ours"/> itself if it is within <paramref name="theirs"/>.</summary>
    public static ByteString Of(ByteString ours, ByteString theirs, PolicyKind kind)
    {
        try
        {
            ByteString common = ours == theirs ? ours : Combine(ours, theirs, kind);
            if (common != ours && !common.IsEmpty)
                PolicyDocument.Parse(common.Span, kind);
            return common;
        }
        catch (Exception error) when (error is JsonException or PolicyException or ArgumentException or InvalidOperationException)
        {
            return DenyAll(kind);
        }
    }

    /// <summary>A policy with only the Deny statements of a text; empty if it has none.</summary>
    public static ByteString DeniesOf(ByteString text) => Of(text, ByteString.Empty, PolicyKind.Identity);

    /// <summary>What stands for a policy whose effect is not known.</summary>
    public static ByteString DenyAll(PolicyKind kind)
    {
        string scope = kind switch
        {
            PolicyKind.Trust => """ "Principal": "*", "Action": "sts:*" """,
            PolicyKind.Bucket => """ "Principal": "*", "Action": "*", "Resource": "*" """,
            _ => """ "Action": "*", "Resource": "*" """,
        };
        return ByteString.CopyFromUtf8($$"""{"Statement": [{"Sid": "BlockedByRejoin", "Effect": "Deny",{{scope}}}]}""");
    }

    private static ByteString Combine(ByteString ours, ByteString theirs, PolicyKind kind)
    {
        (JsonObject here, JsonObject there) = (Parse(ours), Parse(theirs));
        (List<JsonObject> own, List<JsonObject> other) = (StatementsOf(here), StatementsOf(there));

        // Only the newer language has variables.
        if (!ours.IsEmpty && !theirs.IsEmpty && !JsonNode.DeepEquals(here[Version], there[Version])
            && own.Concat(other).Any(one => one.ToJsonString().Contains("${", StringComparison.Ordinal)))
            return DenyAll(kind);

        List<JsonObject> kept = own.FindAll(one => !IsAllow(one) || other.Exists(wide => Includes(wide, one)));
        List<JsonObject> added = [];
        foreach (JsonObject one in other.Where(one => !IsAllow(one))
            .Concat(own.Except(kept).SelectMany(wide => other.Select(one => Overlap(wide, one))).OfType<JsonObject>()))
        {
            if (!kept.Concat(added).Any(wide => Includes(wide, one)))
                added.Add(one);
        }

        if (kept.Count == own.Count && added.Count == 0)
            return ours;
        if (kept.Count + added.Count == 0)
            return ByteString.Empty;

        // IDs of statements must be unique.
        added.ForEach(one => one.Remove(Sid));
        JsonObject result = ours.IsEmpty ? there : here;
        result[Statement] = new JsonArray([.. kept.Concat(added).Select(one => one.DeepClone())]);
        return ByteString.CopyFromUtf8(result.ToJsonString());
    }

    private static JsonObject Parse(ByteString text) => text.IsEmpty
        ? []
        : JsonNode.Parse(text.Span.StartsWith(Encoding.UTF8.Preamble) ? text.Span[Encoding.UTF8.Preamble.Length..] : text.Span)!
            .AsObject();

    private static List<JsonObject> StatementsOf(JsonObject policy)
        => [.. ItemsOf(policy[Statement]).Select(one => one.AsObject())];

    private static IEnumerable<JsonNode> ItemsOf(JsonNode? node)
        => node is JsonArray list ? list.OfType<JsonNode>() : node is null ? [] : [node];

    private static bool IsAllow(JsonObject statement) => (string?)statement["Effect"] != "Deny";

    // A statement that both include; null if none is found. MinIO's clients list all prefixes of a bucket in one statement.
    private static JsonObject? Overlap(JsonObject first, JsonObject second)
    {
        JsonObject common = (first[Condition] is null ? second : first).DeepClone().AsObject();
        foreach (string name in new[] { Action, Resource }.Where(name => first[name] is not null && second[name] is not null))
        {
            string[] items = [.. ItemsOf(first[name]).Concat(ItemsOf(second[name])).Select(one => (string)one!).Distinct()
                .Where(one => Has(first, name, one) && Has(second, name, one))];
            if (items.Length == 0)
                return null;
            common[name] = new JsonArray([.. items.Select(one => JsonValue.Create(one))]);
        }

        return Includes(first, common) && Includes(second, common) ? common : null;
    }

    private static bool Has(JsonObject statement, string list, string item)
        => ItemsOf(statement[list]).Any(pattern => Matches((string)pattern!, item, list == Action));

    // True if the first statement has its effect on every request on which the second has.
    private static bool Includes(JsonObject wide, JsonObject narrow)
        => wide.Concat(narrow).Select(member => member.Key).All(name => name switch
        {
            Sid => true,
            Condition when wide[name] is null => true,
            Action or Resource when wide[name] is not null && narrow[name] is not null
                => ItemsOf(narrow[name]).All(one => Has(wide, name, (string)one!)),
            _ => JsonNode.DeepEquals(wide[name], narrow[name]),
        });

    private static bool Matches(string pattern, string narrow, bool isAction) => pattern == narrow
        || (pattern is [.. var prefix, '*'] && narrow.StartsWith(prefix, StringComparison.Ordinal)
            && (!isAction || prefix.StartsWith("admin:", StringComparison.Ordinal)
                || OrdinaryActions.Any(service => narrow.StartsWith(service, StringComparison.Ordinal))));
}
