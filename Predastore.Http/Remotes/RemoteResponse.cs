using System.Net.Http.Headers;
using System.Xml;
using Predastore.Http.Protocol;
using XmlNode = Predastore.Http.Protocol.XmlNode;

namespace Predastore.Http.Remotes;

/// <summary>What another store has answered. Only an answer whose body is left to the caller must be disposed.</summary>
/// <param name="message">Its status and headers.</param>
/// <param name="body">Null if it is too large, or left to the caller.</param>
internal sealed class RemoteResponse(HttpResponseMessage message, byte[]? body) : IDisposable
{
    private const int QuoteCharsMax = 200;

    public int Status => (int)message.StatusCode;

    public bool IsOk => message.IsSuccessStatusCode;

    public byte[]? Body => body;

    public HttpContent Content => message.Content;

    /// <summary>Null unless the body is XML.</summary>
    public XmlNode? Document => field ??= body is { Length: > 0 } ? DocumentOf(body) : null;

    /// <summary>The error code of S3; empty if there is none, as in the answers of a proxy.</summary>
    public string Code => (Document is { Name: "Error" } error ? error.TextOf("Code") : this["x-minio-error-code"]) ?? "";

    /// <summary>True if the store does not have the operation.</summary>
    public bool IsUnsupported => Status is 501 or 405 || Code is "NotImplemented" or "XNotImplemented";

    /// <summary>A proxy may put its own name into <c>Server</c>. The other header is in the errors of HEAD.</summary>
    public bool IsOfMinio
        => this["Server"]?.StartsWith("MinIO", StringComparison.OrdinalIgnoreCase) == true
            || this["x-minio-error-code"] is not null;

    /// <summary>Status, code and message, for a line to an administrator.</summary>
    public string Words => $"{Status} {Quote(Code.Length > 0 ? Code : message.ReasonPhrase ?? "")}".TrimEnd()
        + (Document?.TextOf("Message") is { Length: > 0 } text ? $" ({Quote(text).TrimEnd('.')})" : "");

    /// <summary>With names in lower case, and values as they came.</summary>
    public IEnumerable<(string Name, string Value)> Headers => message.Headers.NonValidated
        .Concat(message.Content.Headers.NonValidated)
        .Select(header => (header.Key.ToLowerInvariant(), string.Join(',', header.Value)));

    public string? this[string name]
        => message.Headers.NonValidated.TryGetValues(name, out HeaderStringValues values)
            || message.Content.Headers.NonValidated.TryGetValues(name, out values)
            ? string.Join(',', values)
            : null;

    /// <summary>Makes a text of the other store short and harmless.</summary>
    public static string Quote(string text) => SafeText.Line(string.Concat(text.EnumerateRunes().Take(QuoteCharsMax)));

    /// <summary>Reads XML whatever its root is, because stores name some roots as they like. Null if it is no XML.</summary>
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
