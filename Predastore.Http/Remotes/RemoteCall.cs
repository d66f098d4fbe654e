using Predastore.Http.Protocol;

namespace Predastore.Http.Remotes;

/// <summary>
/// An unsigned request to a remote. <see cref="RemoteConnection"/> sends it only as GET or HEAD, so a migration cannot modify its
/// source.
/// </summary>
/// <param name="Path">Already percent-encoded. It is sent unchanged, including dot segments and double slashes.</param>
internal sealed record RemoteCall(string Path)
{
    /// <summary>The bucket at the start of the path; null for a request about the whole store.</summary>
    public string? Bucket { get; private init; }

    public bool IsHead { get; init; }

    /// <summary>PUT or DELETE; null for a read. Such a request may be sent several times too.</summary>
    public HttpMethod? Change { get; init; }

    public byte[]? Body { get; init; }

    /// <summary>True to accept the content encodings that an object may be stored in.</summary>
    public bool AcceptsEncodings { get; init; }

    /// <summary>Parameters whose value is null are omitted.</summary>
    public IReadOnlyList<(string Name, string? Value)> Query { get; init; } = [];

    /// <summary>Header names must be in lower case.</summary>
    public IReadOnlyList<(string Name, string Value)> Headers { get; init; } = [];

    /// <summary>The largest body that is buffered. With 0, the caller streams the body.</summary>
    public int BytesMax { get; init; } = 256 << 10;

    /// <summary>The canonical query string for the signature: sorted and encoded.</summary>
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
