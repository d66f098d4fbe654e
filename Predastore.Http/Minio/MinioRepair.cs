using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Predastore.Http.Policies;
using Predastore.Http.PolicyRows;

namespace Predastore.Http.Minio;

/// <summary>The repair of a stored policy.</summary>
/// <param name="Text">The text to store; null if the policy is to be deleted.</param>
/// <param name="Reason">What is wrong with the stored text, as a sentence.</param>
/// <param name="IsCertain">False if a person or another program could have written the same text on purpose.</param>
public sealed record PolicyRepair(string? Text, string Reason, bool IsCertain);

/// <summary>Finds the policies that version 0.3.0 left too open. It recognises them by the layout of their text.</summary>
public static class MinioRepair
{
    private const string TooWide = "It has the form of a policy from MinIO, and allows requests that MinIO refused.";

    /// <summary>The repair of a bucket policy; null if it needs none.</summary>
    public static PolicyRepair? OfBucket(string bucket, string stored)
    {
        if (AnonymousPolicy.OfOldDefault(bucket, stored) is { } editable)
            return new(editable, "Version 0.3.0 wrote it for a default bucket, in another form than 'mc anonymous set'.", true);
        if (AnonymousPolicy.AfterOldEdit(stored) is var closed && closed != stored)
            return new(closed, "'mc anonymous set' closed it only partly: anyone can still access the versions.", true);
        if (TranslationOf(stored, isOfBucket: true) is not { } statements)
            return null;
        AnonymousPolicy.RemoveAddedVersions(statements);
        string? text = Narrow(statements, bucket);
        return IsSame(text, stored) ? null : new(
            text, "It has the form of a policy from MinIO, with permissions that MinIO did not give or mc cannot remove.", false);
    }

    /// <summary>The repair of a managed policy or the policy of a key; null if it needs none. It only takes away.</summary>
    public static PolicyRepair? OfIdentity(string stored)
    {
        if (TranslationOf(stored, isOfBucket: false) is not { } statements)
            return null;
        string text = Narrow(statements, null) ?? MinioPolicy.Nothing;
        return IsSame(text, stored) ? null : new(text, TooWide, false);
    }

    private static string? Narrow(JsonArray statements, string? bucket)
        => new MinioPolicy(bucket) { OnlyNarrows = true }.Convert(JsonElement.Parse(statements.Root.ToJsonString()));

    private static bool IsSame(string? text, string stored)
        => text is not null && PolicyTexts.AreSame(Encoding.UTF8.GetBytes(text), Encoding.UTF8.GetBytes(stored));

    // The translation of 0.3.0 wrote its members in this order, and lists even for one value.
    private static JsonArray? TranslationOf(string stored, bool isOfBucket)
    {
        string[] order = ["Effect", "Action", "Resource", .. isOfBucket ? (string[])["Principal"] : []];
        return AnonymousPolicy.StatementsOf(stored) is { Count: > 0 } statements && statements.All(IsTranslated)
            && !stored.Contains("aws:userid", StringComparison.OrdinalIgnoreCase) ? statements : null;

        bool IsTranslated(JsonNode? statement)
        {
            var members = statement!.AsObject().Where(member => member.Key is not ("Sid" or "Condition")).ToList();
            if (!members.Select(member => member.Key.Replace("Not", "", StringComparison.Ordinal)).SequenceEqual(order)
                || members[1].Value is not JsonArray || members[2].Value is not JsonArray resources
                || (isOfBucket && !IsAny(members[3].Value)))
                return false;

            // Its Allows never had the resource "*", and the Denies of a bucket were only for anonymous callers.
            return members[0].Value?.ToJsonString() == "\"Allow\""
                ? !resources.Any(IsAny)
                : !isOfBucket || statement.ToJsonString()
                    .Contains("\"aws:PrincipalType\":\"Anonymous\"", StringComparison.Ordinal);
        }

        static bool IsAny(JsonNode? node) => node?.ToJsonString() == "\"*\"";
    }
}
