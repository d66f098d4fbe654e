using System.Text;

namespace Predastore.Http.Server;

/// <summary>What the first bytes of a connection are.</summary>
internal enum HeadKind
{
    /// <summary>More bytes are needed to decide.</summary>
    Incomplete,

    /// <summary>An HTTP/1.0 PUT or POST without a length or keep-alive, and with no byte after its headers.</summary>
    WithoutBody,

    /// <summary>Anything else, including invalid requests.</summary>
    Other,
}

/// <summary>Recognizes the requests that <see cref="Http10Reader"/> completes. Kestrel still validates all of them.</summary>
internal static class Http10Head
{
    public static HeadKind Classify(ReadOnlySpan<byte> bytes)
    {
        if (!bytes.StartsWith("PUT "u8) && !bytes.StartsWith("POST "u8))
            return "PUT "u8.StartsWith(bytes) || "POST "u8.StartsWith(bytes) ? HeadKind.Incomplete : HeadKind.Other;
        for (bool isFirst = true; bytes.IndexOf((byte)'\n') is >= 0 and int end; isFirst = false)
        {
            ReadOnlySpan<byte> line = bytes[..end];
            bytes = bytes[(end + 1)..];
            if (!line.EndsWith(isFirst ? " HTTP/1.0\r"u8 : "\r"u8) || AnnouncesMore(line))
                return HeadKind.Other;
            if (line.Length == 1)
                return bytes.IsEmpty ? HeadKind.WithoutBody : HeadKind.Other;
        }

        return HeadKind.Incomplete;
    }

    private static bool AnnouncesMore(ReadOnlySpan<byte> line)
        => Begins(line, "content-length"u8) || Begins(line, "transfer-encoding"u8) || (Begins(line, "connection"u8)
            && Encoding.Latin1.GetString(line).Contains("keep-alive", StringComparison.OrdinalIgnoreCase));

    private static bool Begins(ReadOnlySpan<byte> line, ReadOnlySpan<byte> name)
        => line.Length >= name.Length && Ascii.EqualsIgnoreCase(line[..name.Length], name);
}
