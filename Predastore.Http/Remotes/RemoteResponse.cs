using System.Net.Http.Headers;
using System.Xml;
using Predastore.Http.Protocol;
using Predastore.Shards;
using XmlNode = Predastore.Http.Protocol.XmlNode;

namespace Predastore.Http.Remotes;

/// <summary>A response from a remote. It needs disposing only if the caller streams its body.</summary>
/// <param name="message">Its status and headers.</param>
/// <param name="body">The buffered body; null if it is too large, or if the caller streams it.</param>
internal sealed class RemoteResponse(HttpResponseMessage message, byte[]? body) : IDisposable
{
    private const int QuoteCharsMax = 200, QuotedNamesMax = 20;

    public int Status => (int)message.StatusCode;

    public bool IsOk => message.IsSuccessStatusCode;

    public byte[]? Body => body;

    public HttpContent Content => message.Content;

    /// <summary>Null unless the body is XML.</summary>
    public XmlNode? Document => field ??= body is { Length: > 0 } ? DocumentOf(body) : null;

    /// <summary>The S3 error code; empty if there is none, as in the responses of a proxy.</summary>
    public string Code => (Document is { Name: "Error" } error ? error.TextOf("Code") : this["x-minio-error-code"]) ?? "";

    /// <summary>True if the store does not implement the operation.</summary>
    public bool IsUnsupported => Status is 501 or 405 || Code is "NotImplemented" or "XNotImplemented";

    /// <summary>
    /// A proxy may overwrite <c>Server</c>, so this also checks the header that MinIO adds to failed HEAD requests.
    /// </summary>
    public bool IsOfMinio
        => this["Server"]?.StartsWith("MinIO", StringComparison.OrdinalIgnoreCase) == true
            || this["x-minio-error-code"] is not null;

    /// <summary>Status, error code and message, for error messages.</summary>
    public string Summary => $"{Status} {Quote(Code.Length > 0 ? Code : message.ReasonPhrase ?? "")}".TrimEnd()
        + (Document?.TextOf("Message") is { Length: > 0 } text ? $" ({Quote(text).TrimEnd('.')})" : "");

    /// <summary>All headers, with names in lower case and values unchanged.</summary>
    public IEnumerable<(string Name, string Value)> Headers => message.Headers.NonValidated
        .Concat(message.Content.Headers.NonValidated)
        .Select(header => (header.Key.ToLowerInvariant(), string.Join(',', header.Value)));

    public string? this[string name]
        => message.Headers.NonValidated.TryGetValues(name, out HeaderStringValues values)
            || message.Content.Headers.NonValidated.TryGetValues(name, out values)
            ? string.Join(',', values)
            : null;

    /// <summary>Shortens untrusted text and removes its control characters.</summary>
    public static string Quote(string text) => SafeText.Line(ShortText.Cut(text, QuoteCharsMax));

    /// <summary>Quotes the first few names, and counts the rest.</summary>
    public static string QuoteAll(IReadOnlyCollection<string> names)
        => string.Join(", ", names.Take(QuotedNamesMax).Select(Quote))
            + (names.Count > QuotedNamesMax ? $" and {names.Count - QuotedNamesMax} more" : "");

    /// <summary>
    /// Parses XML with any root element, because some stores use their own names for it. Returns null if it is not XML.
    /// </summary>
    public static XmlNode? DocumentOf(byte[] bytes)
    {
        try
        {
            var settings = new XmlReaderSettings { DtdProcessing = DtdProcessing.Prohibit, CheckCharacters = false };
            using var reader = XmlReader.Create(
                new MemoryStream(bytes, 0, Math.Min(bytes.Length, XmlNode.TagBytesMax)), settings);
            reader.MoveToContent();
            XmlNode root = XmlNode.ParseLoose(bytes, RootNames.Proper(reader.LocalName));
            root.Name = RemoteRoots.NameOf(root);
            return root;
        }
        catch (Exception error) when (error is XmlException or S3Exception or ArgumentException)
        {
            return null;
        }
    }

    public void Dispose() => message.Dispose();
}
