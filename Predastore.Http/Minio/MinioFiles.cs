using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Predastore.Shards;

namespace Predastore.Http.Minio;

/// <summary>A user, by his access key.</summary>
internal sealed record MinioUser(string? SecretKey = null, string? Status = null, string? Policy = null);

/// <summary>A group, by its name.</summary>
internal sealed record MinioGroup(string? Status = null, string[]? Members = null);

/// <summary>The policies of a user or group, with commas between them.</summary>
internal sealed record MinioMapping(string? Policy = null, DateTimeOffset? UpdatedAt = null);

/// <summary>A service account, by its access key.</summary>
internal sealed record MinioServiceAccount
{
    /// <summary>Whose it is: a user, the root, or a user of LDAP or OpenID.</summary>
    public string? Parent { get; init; }

    public string? SecretKey { get; init; }

    /// <summary>The DNs of the groups of an LDAP user.</summary>
    public string?[]? Groups { get; init; }

    public Dictionary<string, JsonElement>? Claims { get; init; }

    /// <summary>Null if it may do whatever its parent may.</summary>
    public JsonElement? SessionPolicy { get; init; }

    public string? Status { get; init; }

    public string? Name { get; init; }

    public string? Description { get; init; }

    /// <summary>1970 or year 1 for never.</summary>
    public DateTimeOffset? Expiration { get; init; }
}

/// <summary>The JSON files of the archive.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, AllowDuplicateProperties = false)]
[JsonSerializable(typeof(JsonElement))]
[JsonSerializable(typeof(Dictionary<string, JsonElement>))]
[JsonSerializable(typeof(Dictionary<string, MinioUser>))]
[JsonSerializable(typeof(Dictionary<string, MinioGroup>))]
[JsonSerializable(typeof(Dictionary<string, MinioMapping>))]
[JsonSerializable(typeof(Dictionary<string, MinioServiceAccount>))]
internal sealed partial class MinioJson : JsonSerializerContext
{
    /// <summary>Reads a file; null is empty.</summary>
    /// <exception cref="MinioArchiveException">It is not what MinIO writes.</exception>
    public static T Read<T>(string archive, ArchiveFile file, JsonTypeInfo<T> form)
        where T : new()
    {
        try
        {
            // People look into these files, and their editors save them as they like.
            return JsonSerializer.Deserialize(TextFile.Decode(file.Bytes), form) ?? new T();
        }
        catch (TextFileException error)
        {
            throw new MinioArchiveException($"{archive}: {file.Path}, line {error.Line}: {error.Message}.");
        }
        catch (JsonException error)
        {
            // The message of the reader repeats the place, and may quote a secret.
            string where = error.LineNumber is { } line ? $", line {line + 1}, byte {error.BytePositionInLine + 1}" : "";
            string what = error.Path is { Length: > 1 } path ? $" at {path}" : "";
            throw new MinioArchiveException($"{archive}: {file.Path}{where}: this is not the JSON that MinIO writes{what}. "
                + "Export it again, or fix the file and pack it again.");
        }
    }
}
