using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Predastore.Http.Policies;

/// <summary>
/// Bucket policies that <c>mc anonymous set</c> can edit. It reads the policy, removes only the actions that it writes itself,
/// and stores the rest. So any other action that the store adds for everybody would survive <c>mc anonymous set none</c>.
/// </summary>
public static class AnonymousPolicy
{
    private const string Location = "s3:GetBucketLocation", List = "s3:ListBucket", Uploads = "s3:ListBucketMultipartUploads";
    private const string Get = "s3:GetObject", Delete = "s3:DeleteObject";

    private static readonly string[] Write = ["s3:PutObject", Delete, "s3:AbortMultipartUpload", "s3:ListMultipartUploadParts"];

    // Version 0.3.0 added the first to each policy from MinIO that had the second.
    private static readonly Dictionary<string, string> Versions =
        new() { ["s3:GetObjectVersion"] = Get, ["s3:DeleteObjectVersion"] = Delete, ["s3:ListBucketVersions"] = List };

    /// <summary>The actions that mc adds and removes.</summary>
    public static IReadOnlyList<string> Actions { get; } = [Location, List, Uploads, Get, .. Write];

    /// <summary>True for an action on versions that MinIO gives along with one of <see cref="Actions"/>.</summary>
    public static bool IsOfVersions(string action) => Versions.ContainsKey(action);

    /// <summary>What mc writes for <c>download</c>, <c>upload</c> or, with both, <c>public</c>.</summary>
    public static string Of(string bucket, bool downloads, bool uploads) => Document(
        Statement([Location, .. If(downloads, List), .. If(uploads, Uploads)], S3Arn.Bucket(bucket)),
        Statement([.. If(downloads, Get), .. If(uploads, Write)], S3Arn.Object(bucket, "*")));

    /// <summary>What the ACL <c>public-read</c> of a bucket gives: listings, and no objects.</summary>
    public static string OfListing(string bucket) => Document(Statement([Location, List, Uploads], S3Arn.Bucket(bucket)));

    /// <summary>Today's text for the policy that version 0.3.0 gave a default bucket, which mc cannot edit; else null.</summary>
    public static string? OfOldDefault(string bucket, string stored)
    {
        foreach ((bool downloads, bool uploads) in (ReadOnlySpan<(bool, bool)>)[(true, false), (false, true), (true, true)])
        {
            string[] actions = [.. If(downloads, Get, List), .. If(uploads, Write), Location];
            if (stored == Document(Statement(actions, S3Arn.Bucket(bucket), S3Arn.Object(bucket, "*"))))
                return Of(bucket, downloads, uploads);
        }

        return null;
    }

    /// <summary>
    /// Completes an edit by mc: where it has removed an action, the action on versions that the stored policy had beside it goes
    /// too. A policy that mc did not write is returned as it is.
    /// </summary>
    /// <param name="stored">The policy before the edit.</param>
    /// <param name="edited">The policy after it.</param>
    /// <returns>Null if nothing is left.</returns>
    public static string? AfterEdit(string stored, string edited) => Close(edited, version => StatementsOf(stored)?.Any(
        statement => statement!["Action"] is JsonArray actions
            && actions.Any(one => IsText(one, version)) && actions.Any(one => IsText(one, Versions[version]))) == true);

    /// <summary>Completes an edit that mc made under version 0.3.0. Null if nothing is left.</summary>
    public static string? AfterOldEdit(string stored) => Close(stored, _ => true);

    /// <summary>Removes the actions on versions that version 0.3.0 added to the Allows of a translated policy.</summary>
    public static void RemoveAddedVersions(JsonArray statements) => RemoveVersions(statements, (_, isAlone) => !isAlone);

    /// <summary>The statements of a policy without white space that has its version first; else null.</summary>
    public static JsonArray? StatementsOf(string text)
    {
        if (!text.StartsWith("{\"Version\":\"", StringComparison.Ordinal))
            return null;
        try
        {
            var strict = new JsonDocumentOptions { AllowDuplicateProperties = false };
            return JsonNode.Parse(Encoding.UTF8.GetBytes(text), documentOptions: strict) is JsonObject { Count: 2 } policy
                && policy["Statement"] is JsonArray statements && statements.All(statement => statement is JsonObject)
                && policy.ToJsonString().Length >= text.Length ? statements : null;
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            // The second is thrown for half of a surrogate pair.
            return null;
        }
    }

    private static string? Close(string policy, Func<string, bool> wasAdded)
    {
        if (StatementsOf(policy) is not { } statements || !statements.All(IsOfMc)
            || !RemoveVersions(statements, (version, isAlone) => isAlone && wasAdded(version)))
            return policy;

        // mc drops the last statement if it only tells the location.
        return statements.Count <= 1 && statements.All(IsOnlyLocation) ? null : statements.Root.ToJsonString();
    }

    private static bool RemoveVersions(JsonArray statements, Func<string, bool, bool> removes)
    {
        int removed = 0;
        foreach (JsonNode? statement in statements.Where(one => IsText(one!["Effect"], "Allow") && IsForEverybody(one)))
        {
            if (statement!["Action"] is not JsonArray actions)
                continue;
            foreach ((string version, string plain) in Versions)
            {
                if (removes(version, !actions.Any(action => IsText(action, plain))))
                    removed += actions.RemoveAll(action => IsText(action, version));
            }
        }

        statements.RemoveAll(statement => statement!["Action"] is JsonArray { Count: 0 });
        return removed > 0;
    }

    // mc writes the members in the order of the alphabet, and the principal and the actions always as lists.
    private static bool IsOfMc(JsonNode? statement)
    {
        string[] names = [.. statement!.AsObject().Select(member => member.Key)];
        return names.SequenceEqual(names.Order(StringComparer.Ordinal)) && statement["Action"] is JsonArray
            && statement["Resource"] is JsonArray
            && statement["Principal"] is JsonObject principal && principal["AWS"] is JsonArray;
    }

    private static bool IsForEverybody(JsonNode statement)
        => statement["Principal"]?.ToJsonString() is "\"*\"" or """{"AWS":["*"]}""";

    private static bool IsOnlyLocation(JsonNode? statement) => IsText(statement!["Effect"], "Allow") && IsForEverybody(statement)
        && statement["Action"] is JsonArray actions && actions.All(action => IsText(action, Location));

    private static bool IsText(JsonNode? node, string text)
        => node is JsonValue value && value.TryGetValue(out string? it) && it == text;

    private static string[] If(bool holds, params string[] actions) => holds ? actions : [];

    private static JsonObject Statement(string[] actions, params string[] resources) => new()
    {
        ["Effect"] = "Allow",
        ["Principal"] = "*",
        ["Action"] = new JsonArray([.. actions.Select(action => JsonValue.Create(action))]),
        ["Resource"] = new JsonArray([.. resources.Select(resource => JsonValue.Create(resource))]),
    };

    private static string Document(params JsonNode[] statements)
        => new JsonObject { ["Version"] = "2012-10-17", ["Statement"] = new JsonArray(statements) }.ToJsonString();
}
