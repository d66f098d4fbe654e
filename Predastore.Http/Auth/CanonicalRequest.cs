using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using Predastore.Http.Protocol;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Auth;

/// <summary>Builds the canonical request from the raw target and the headers as they came.</summary>
public static class CanonicalRequest
{
    /// <summary>
    /// Hex SHA-256 of the canonical request. Header values hold one byte per character; signers take non-ASCII ones either as the
    /// bytes they send or as UTF-8 of those characters: <paramref name="headersAsUtf8"/>.
    /// </summary>
    public static string Hash(string canonicalRequest, bool headersAsUtf8)
        => Convert.ToHexStringLower(ThreadHashes.Sha256(
            (headersAsUtf8 ? Encoding.UTF8 : Encoding.Latin1).GetBytes(canonicalRequest)));

    /// <summary>The canonical request, one character per byte.</summary>
    /// <param name="plus">What a raw '+' in the query stands for; signers differ.</param>
    /// <param name="host">The Host header as the client may have signed it.</param>
    /// <param name="sortsValues">False to leave the values of a repeated name in their order, as MinIO's clients do.</param>
    public static string Text(
        string method, RawTarget target, IHeaderDictionary headers, IReadOnlyList<string> signedHeaders, string payload,
        char plus, string host, bool sortsValues = true)
    {
        var text = new StringBuilder(512);
        text.Append(method).Append('\n')
            .Append(PercentCoding.Canonicalize(target.Path, keepSlash: true)).Append('\n');
        AppendQuery(text, target, plus, sortsValues);
        text.Append('\n');
        foreach (string name in signedHeaders)
            text.Append(name).Append(':').Append(name == "host" ? host : HeaderValue(method, headers, name)).Append('\n');
        return text.Append('\n').AppendJoin(';', signedHeaders).Append('\n').Append(payload).ToString();
    }

    /// <summary>A canonical request with the other spelling of Connection, whose value Kestrel turns into lower case.</summary>
    public static string CapitalizeConnection(string text)
        => text.Replace("\nconnection:keep-alive\n", "\nconnection:Keep-Alive\n", StringComparison.Ordinal)
            .Replace("\nconnection:close\n", "\nconnection:Close\n", StringComparison.Ordinal);

    /// <summary>True if a signed header has bytes over 0x7F, so that its two readings differ.</summary>
    public static bool HasNonAscii(IHeaderDictionary headers, IReadOnlyList<string> signedHeaders)
    {
        foreach (string name in signedHeaders)
        {
            if (!Ascii.IsValid(headers[name].ToString()))
                return true;
        }

        return false;
    }

    private static void AppendQuery(StringBuilder text, RawTarget target, char plus, bool sortsValues)
    {
        var pairs = new List<(string Name, string Value, int Place)>(target.Parameters.Length);
        foreach (QueryParameter parameter in target.Parameters)
        {
            if (parameter.Name != "X-Amz-Signature")
                pairs.Add((PercentCoding.Canonicalize(parameter.RawName, keepSlash: false, plus),
                    PercentCoding.Canonicalize(parameter.RawValue, keepSlash: false, plus), pairs.Count));
        }

        pairs.Sort((one, other) => string.CompareOrdinal(one.Name, other.Name) is not 0 and var byName ? byName
            : sortsValues ? string.CompareOrdinal(one.Value, other.Value) : one.Place - other.Place);
        for (int i = 0; i < pairs.Count; i++)
        {
            if (i > 0)
                text.Append('&');
            text.Append(pairs[i].Name).Append('=').Append(pairs[i].Value);
        }
    }

    // Proxies remove these headers, and each can have had only one value. A signed length limits an upload, and over HTTP/2
    // a body needs no header at all, so zero is assumed only for the methods whose body is never stored.
    private static string RemovedValue(string method, IHeaderDictionary headers, string name) => name switch
    {
        "expect" => "100-continue",
        "transfer-encoding" => "chunked",
        "content-length" when method is "GET" or "HEAD" or "DELETE" && headers.TransferEncoding.Count == 0 => "0",
        _ => "",
    };

    private static string HeaderValue(string method, IHeaderDictionary headers, string name)
    {
        StringValues values = headers[name];
        if (values.Count == 0)
            return RemovedValue(method, headers, name);
        var text = new StringBuilder();
        for (int i = 0; i < values.Count; i++)
        {
            if (i > 0)
                text.Append(',');
            AppendCollapsed(text, values[i].AsSpan().Trim(" \t"));
        }

        return text.ToString();
    }

    private static void AppendCollapsed(StringBuilder text, ReadOnlySpan<char> value)
    {
        bool space = false;
        foreach (char c in value)
        {
            if (c is not (' ' or '\t') || !space)
                text.Append(c is '\t' ? ' ' : c);
            space = c is ' ' or '\t';
        }
    }
}
