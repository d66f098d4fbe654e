using System.Text;

namespace Predastore.Http.Protocol;

/// <summary>Prepares the body of a request for the JSON parser.</summary>
public static class JsonBody
{
    private static readonly byte[] EmptyObject = "{}"u8.ToArray();

    /// <summary>Drops the byte order mark that Windows tools write. An empty body becomes an empty object.</summary>
    public static ReadOnlyMemory<byte> Normalize(ReadOnlyMemory<byte> body)
    {
        if (body.IsEmpty)
            return EmptyObject;
        return body.Span.StartsWith(Encoding.UTF8.Preamble) ? body[Encoding.UTF8.Preamble.Length..] : body;
    }
}
