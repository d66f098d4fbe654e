using System.Text.Json.Serialization;

namespace Predastore.Host.Features.Nats;

/// <summary>A request. Each subject takes only its own members.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record NatsRequest
{
    public string? Bucket { get; init; }

    public string? Key { get; init; }

    public string? VersionId { get; init; }

    /// <summary>The object. Without it, the answer has a link for the upload.</summary>
    public byte[]? Body { get; init; }

    public string? ContentType { get; init; }

    public Dictionary<string, string>? Metadata { get; init; }

    public string? Prefix { get; init; }

    public string? Delimiter { get; init; }

    /// <summary>The most entries of a listing.</summary>
    public int? Limit { get; init; }

    /// <summary><see cref="NatsAnswer.Next"/> of the page before.</summary>
    public string? After { get; init; }
}

/// <summary>An answer. Members without a value are left out.</summary>
internal sealed record NatsAnswer
{
    /// <summary>As in HTTP.</summary>
    public int Status { get; init; } = 200;

    /// <summary>The error code of S3.</summary>
    public string? Error { get; init; }

    public string? Message { get; init; }

    public string? RequestId { get; init; }

    public string? Etag { get; init; }

    public string? VersionId { get; init; }

    public long? Size { get; init; }

    public DateTimeOffset? LastModified { get; init; }

    public string? ContentType { get; init; }

    public Dictionary<string, string>? Metadata { get; init; }

    public byte[]? Body { get; init; }

    /// <summary>A presigned URL, for an object that does not go through the broker.</summary>
    public string? Url { get; init; }

    /// <summary>The headers that an upload to <see cref="Url"/> must have.</summary>
    public IReadOnlyDictionary<string, string>? Headers { get; init; }

    public IReadOnlyList<NatsBucket>? Buckets { get; init; }

    public IReadOnlyList<NatsObject>? Objects { get; init; }

    public IReadOnlyList<string>? Prefixes { get; init; }

    /// <summary>Where the next page begins; null after the last one.</summary>
    public string? Next { get; init; }

    public static NatsAnswer Refusal(int status, string error, string message)
        => new() { Status = status, Error = error, Message = message };
}

internal sealed record NatsBucket(string Name, DateTimeOffset Created);

internal sealed record NatsObject(string Key, long Size, string Etag, DateTimeOffset LastModified);

/// <summary>The JSON form of these, made without reflection.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(NatsRequest))]
[JsonSerializable(typeof(NatsAnswer))]
internal sealed partial class NatsJson : JsonSerializerContext;
