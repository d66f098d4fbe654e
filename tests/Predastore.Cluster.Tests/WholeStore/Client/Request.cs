using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using System.Xml.Linq;

namespace Predastore.Cluster.Tests.WholeStore.Client;

/// <summary>Who signs a request. An anonymous caller has no key.</summary>
internal sealed record Caller(string? KeyId, string Secret = "", string? Token = null)
{
    public static readonly Caller Root = new("admin", "a-long-secret"), Anonymous = new((string?)null);

    public override string ToString() => (KeyId ?? "anonymous") + (Token is null ? "" : " (session)");
}

/// <summary>An S3, STS or admin request before it is signed.</summary>
internal sealed record Request(string Method, string Bucket, string? Key = null)
{
    public ImmutableSortedDictionary<string, string> Query { get; init; } = Empty;

    public ImmutableSortedDictionary<string, string> Headers { get; init; } = Empty;

    public ReadOnlyMemory<byte> Body { get; init; }

    public Caller Caller { get; init; } = Caller.Root;

    public string Service { get; init; } = "s3";

    /// <summary>The value of <c>x-amz-content-sha256</c>. Default: the hash of the body.</summary>
    public string? PayloadHash { get; init; }

    public bool IsPresigned { get; init; }

    /// <summary>True if the request announces no length.</summary>
    public bool IsChunked { get; init; }

    /// <summary>Sends the body in its own way, as a slow client does.</summary>
    public Func<Stream, Task>? Writer { get; init; }

    /// <summary>Reads the body of the response in its own way.</summary>
    public Func<Stream, Stream, Task>? Reader { get; init; }

    public string Path => "/" + Bucket + (Key is null ? "" : "/" + Escape(Key));

    private static ImmutableSortedDictionary<string, string> Empty
        => ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);

    public static string Escape(string key) => string.Join('/', key.Split('/').Select(Uri.EscapeDataString));

    /// <summary>Adds a query parameter, unless its value is null.</summary>
    public Request Ask(string name, object? value)
        => value is null ? this : this with { Query = Query.SetItem(name, $"{value}") };

    public Request Ask(string name) => Ask(name, "");

    /// <summary>Adds a header, unless its value is null.</summary>
    public Request With(string name, object? value)
        => value is null ? this : this with { Headers = Headers.SetItem(name, $"{value}") };

    public Request Sending(string document) => Sending(Encoding.UTF8.GetBytes(document));

    public Request Sending(byte[] body) => With("content-md5", Convert.ToBase64String(MD5.HashData(body))) with { Body = body };

    public override string ToString()
    {
        IEnumerable<string> words = Query.Concat(Headers).Where(pair => !pair.Key.Contains("md5") && !pair.Key.EndsWith("-key"))
            .Select(pair => $" {pair.Key.Replace("x-amz-", "")}={Brief(pair.Value)}");
        return $"{Method} {Brief(Path)}{string.Concat(words)}{(Body.IsEmpty ? "" : $" [{Body.Length} bytes]")}"
            + (Caller == Caller.Root ? "" : $" as {Caller}") + (IsChunked ? " chunked" : "") + (IsPresigned ? " presigned" : "");
    }

    public static string Brief(string text, int most = 48) => text.Length <= most ? text : text[..most] + "...";
}

/// <summary>A response. The status is 0 if the connection broke or the client gave up.</summary>
internal sealed record Response(int Status, byte[] Body, IReadOnlyDictionary<string, string> Headers)
{
    public bool IsSuccess => Status is >= 200 and < 300;

    /// <summary>True if a change may have been made, or may still be made.</summary>
    public bool IsUnknown => Status is 0 or >= 500;

    public string Text => Encoding.UTF8.GetString(Body);

    public string? this[string header] => Headers.GetValueOrDefault(header);

    public IEnumerable<XElement> All(params string[] names)
        => XDocument.Parse(Text).Descendants().Where(element => names.Contains(element.Name.LocalName));

    public string? Field(string name) => All(name).FirstOrDefault()?.Value;

    public static string? Field(XElement parent, string name)
        => parent.Elements().FirstOrDefault(element => element.Name.LocalName == name)?.Value;

    public override string ToString() => IsSuccess ? $"{Status}" : $"{Status} {Request.Brief(Text.ReplaceLineEndings(" "), 400)}";
}
