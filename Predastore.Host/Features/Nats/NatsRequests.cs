using System.Text.Json;
using Predastore.Http.Protocol;

namespace Predastore.Host.Features.Nats;

/// <summary>Reads the payload of a request, and refuses what its subject does not take.</summary>
internal static class NatsRequests
{
    /// <summary>The last word of each subject, with the members of its request. Bucket and key must be there.</summary>
    public static readonly IReadOnlyDictionary<string, string[]> Subjects = new Dictionary<string, string[]>
    {
        ["createbucket"] = ["bucket"],
        ["deletebucket"] = ["bucket"],
        ["listbuckets"] = ["prefix", "limit", "after"],
        ["putobject"] = ["bucket", "key", "body", "contentType", "metadata"],
        ["getobject"] = ["bucket", "key", "versionId"],
        ["headobject"] = ["bucket", "key", "versionId"],
        ["deleteobject"] = ["bucket", "key", "versionId"],
        ["listobjects"] = ["bucket", "prefix", "delimiter", "limit", "after"],
    };

    /// <exception cref="FormatException">It says what is wrong.</exception>
    public static NatsRequest Read(string subject, ReadOnlyMemory<byte> payload)
    {
        string[] members = Subjects[subject];
        NatsRequest request;
        try
        {
            using var document = JsonDocument.Parse(JsonBody.Normalize(payload));
            if (document.RootElement.EnumerateObject().Select(member => member.Name).Except(members)
                .FirstOrDefault() is { } other)
                throw new FormatException(
                    $"{subject} has no field \"{SafeText.Line(other)}\". Valid fields: {string.Join(", ", members)}.");
            request = document.Deserialize(NatsJson.Default.NatsRequest)!;
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            throw new FormatException(
                $"The request must be a JSON object, with its body in Base64: {SafeText.Line(error.Message)}", error);
        }

        // An empty key would make a request about an object one about its bucket.
        if (members.Contains("key") && request.Key is not { Length: > 0 })
            throw new FormatException($"{subject} requires the field key.");
        if (members.Contains("bucket") && !ResourceName.IsValidBucket(request.Bucket ?? ""))
            throw new FormatException(
                $"{subject} requires the field bucket, with 3 to 63 lower-case letters, digits, '-' and '.'.");
        if (request.Limit is < 1 or > NatsOperations.PageMax)
            throw new FormatException($"limit must be 1 to {NatsOperations.PageMax}.");
        return request.Metadata?.Any(pair => pair.Value is null || !IsName(pair.Key)) == true
            ? throw new FormatException(
                "Metadata names may contain only letters, digits, '-', '_' and '.', and metadata values must be strings.")
            : request;
    }

    private static bool IsName(string name)
        => name.Length > 0 && name.All(one => char.IsAsciiLetterOrDigit(one) || one is '-' or '_' or '.');
}
