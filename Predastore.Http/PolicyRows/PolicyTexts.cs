using System.Text.Json;
using System.Text.Json.Nodes;
using Predastore.Actors.Metadata;
using Predastore.Http.Policies;

namespace Predastore.Http.PolicyRows;

/// <summary>Reads policies that were saved.</summary>
internal static class PolicyTexts
{
    private static readonly PolicyDocument DeniesIdentity = PolicyDocument.Parse(
        """{"Statement": {"Sid": "UnreadablePolicy", "Effect": "Deny", "Action": "*", "Resource": "*"}}"""u8, PolicyKind.Identity);

    private static readonly PolicyDocument DeniesBucket = PolicyDocument.Parse(
        """{"Statement": {"Sid": "UnreadablePolicy", "Effect": "Deny", "Principal": "*", "Action": "*", "Resource": "*"}}"""u8, PolicyKind.Bucket);

    private static readonly PolicyDocument DeniesTrust = PolicyDocument.Parse(
        """{"Statement": {"Sid": "UnreadablePolicy", "Effect": "Deny", "Principal": "*", "Action": "sts:*"}}"""u8, PolicyKind.Trust);

    /// <summary>The policy. One that this program cannot read denies everything.</summary>
    public static PolicyDocument Read(ReadOnlySpan<byte> text, PolicyKind kind)
    {
        try
        {
            return PolicyDocument.Parse(text, kind);
        }
        catch (PolicyException)
        {
            return kind switch { PolicyKind.Bucket => DeniesBucket, PolicyKind.Trust => DeniesTrust, _ => DeniesIdentity };
        }
    }

    /// <summary>The version of a managed policy that is in force.</summary>
    public static PolicyVersion Default(IdentityRow policy) => policy.Versions.First(version => version.Number == policy.DefaultVersion);

    /// <summary>True if two policies say the same, whatever their white space, the order of members, and the order of values in lists.</summary>
    public static bool AreSame(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other)
    {
        if (one.SequenceEqual(other))
            return true;
        try
        {
            return JsonNode.DeepEquals(Sorted(JsonNode.Parse(one)), Sorted(JsonNode.Parse(other)));
        }
        catch (JsonException)
        {
            return false;
        }
    }

    private static JsonNode? Sorted(JsonNode? node) => node switch
    {
        JsonObject value => new JsonObject(value.Select(member => KeyValuePair.Create(member.Key, Sorted(member.Value)))),
        JsonArray list when list.All(item => item is JsonValue) => new JsonArray([.. list.Select(item => item!.DeepClone()).OrderBy(item => item.ToJsonString(), StringComparer.Ordinal)]),
        JsonArray list => new JsonArray([.. list.Select(Sorted)]),
        _ => node?.DeepClone(),
    };

    /// <summary>The statements of an identity's inline policies, and of those that are attached to it.</summary>
    public static IEnumerable<PolicyStatement> StatementsOf(IdentityRow holder, IEnumerable<IdentityRow> attached)
        => attached.Select(one => Default(one).Text).Concat(holder.Inline.Select(inline => inline.Text))
            .SelectMany(text => Read(text.Span, PolicyKind.Identity).Statements);
}
