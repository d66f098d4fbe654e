using Predastore.Http.Protocol;

namespace Predastore.Http.Remotes;

/// <summary>
/// A request to another store. <see cref="RemoteConnection"/> sends it as a GET or a HEAD, so a move cannot write there.
/// </summary>
/// <param name="Path">Encoded already. It is sent as it is, with its dots and double slashes.</param>
internal sealed record RemoteCall(string Path)
{
    /// <summary>The bucket with which the path begins; null for a request about the whole store.</summary>
    public string? Bucket { get; private init; }

    public bool IsHead { get; init; }

    /// <summary>True to accept the content encodings that an object may be stored in.</summary>
    public bool AcceptsEncodings { get; init; }

    /// <summary>A parameter whose value is null is left out.</summary>
    public IReadOnlyList<(string Name, string? Value)> Query { get; init; } = [];

    /// <summary>With names in lower case.</summary>
    public IReadOnlyList<(string Name, string Value)> Headers { get; init; } = [];

    /// <summary>Of a body that is read at once; 0 leaves it to the caller.</summary>
    public int BytesMax { get; init; } = 256 << 10;

    /// <summary>Sorted and encoded, as a signature needs it.</summary>
    public string QueryText => string.Join('&', Query
        .Where(one => one.Value is not null)
        .OrderBy(one => one.Name, StringComparer.Ordinal)
        .Select(one => $"{one.Name}={PercentCoding.Encode(one.Value!, keepSlash: false)}"));

    public static RemoteCall Of(string bucket, string key = "") => new(
        $"/{PercentCoding.Encode(bucket, keepSlash: false)}{(key.Length > 0 ? "/" : "")}"
        + PercentCoding.Encode(key, keepSlash: true))
    {
        Bucket = bucket,
    };

    public RemoteCall With(string name, string? value = "") => this with { Query = [.. Query, (name, value)] };

    public RemoteCall WithHeader(string name, string value) => this with { Headers = [.. Headers, (name, value)] };
}
