using System.Text.Json.Nodes;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Policies;

namespace Predastore.Http.Admin.Rewind;

/// <summary>The Deny statements of a bucket policy, with their resources rewritten for another bucket name.</summary>
/// <param name="Text">Null if there are none.</param>
/// <param name="DropsAllows">True if the policy has other statements too.</param>
/// <param name="IsWidened">True if a resource could not be renamed, so that its statement covers the whole bucket.</param>
internal sealed record DenyPolicy(ByteString? Text, bool DropsAllows = false, bool IsWidened = false)
{
    /// <summary>True if a condition seems to name the old bucket. Conditions are not rewritten.</summary>
    public bool HasOldCondition { get; private init; }

    public static DenyPolicy Of(BucketRow source, string name)
    {
        if (!source.Documents.TryGetValue(BucketRow.PolicyDocument, out ByteString? stored))
            return new DenyPolicy(Text: null);
        PolicyDocument policy;
        try
        {
            policy = PolicyDocument.Parse(stored.Span, PolicyKind.Bucket);
        }
        catch (PolicyException)
        {
            // An unreadable policy denies everything.
            return new DenyPolicy(stored);
        }

        JsonNode root = JsonNode.Parse(policy.Text.Bytes)!, statements = root["Statement"]!;
        List<JsonNode?> denials = [];
        bool isWidened = false;
        foreach (PolicyStatement statement in policy.Statements.Where(one => one.Effect == PolicyEffect.Deny))
        {
            JsonObject json = (statements is JsonArray list ? list[statement.Number - 1]! : statements).DeepClone().AsObject();
            if (name != source.Name && !TryRename(json, statement.Resources!, source.Name, name))
            {
                json.Remove("NotResource");
                json["Resource"] = new JsonArray(S3Arn.Bucket(name), S3Arn.Object(name, "*"));
                isWidened = true;
            }

            denials.Add(json);
        }

        root["Statement"] = new JsonArray([.. denials]);
        return new DenyPolicy(
            denials.Count == 0 ? null : ByteString.CopyFromUtf8(root.ToJsonString()),
            denials.Count < policy.Statements.Count, isWidened)
        {
            HasOldCondition = name != source.Name && denials.Exists(
                denial => denial!["Condition"]?.ToJsonString().Contains(source.Name, StringComparison.Ordinal) == true),
        };
    }

    private static bool TryRename(JsonObject statement, PatternList resources, string from, string to)
    {
        string old = S3Arn.Bucket(from);
        List<JsonNode?> renamed = [];
        foreach (string resource in resources.Items.Select(item => item.Text))
        {
            if (resource.StartsWith(old, StringComparison.Ordinal))
                renamed.Add(S3Arn.Bucket(to) + resource[old.Length..]);
            else if (resource.Split('/')[0] is var bucket && (bucket == "*" || bucket == S3Arn.Bucket("*")))
                renamed.Add(resource);
            else
                return false;
        }

        statement[resources.Not ? "NotResource" : "Resource"] = new JsonArray([.. renamed]);
        return true;
    }
}
