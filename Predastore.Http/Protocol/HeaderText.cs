using System.Text;
using System.Text.Unicode;

namespace Predastore.Http.Protocol;

/// <summary>
/// Text of headers, one character per byte. The server refuses text that it could not send back in a header, because an object stored with it could
/// never be read.
/// </summary>
public static class HeaderText
{
    /// <summary>Refuses control characters: a line end would begin a header of the client's choice.</summary>
    /// <exception cref="S3Exception">InvalidArgument.</exception>
    public static void Check(string name, string value)
    {
        foreach (char c in value)
        {
            if (c is < ' ' and not '\t' or '\x7F')
                throw S3Error.InvalidArgument.With("ArgumentName", name, "A header value holds a control character.");
        }
    }

    /// <summary>Text as the bytes of its UTF-8 form, one character each.</summary>
    public static string ToWire(string text)
        => Ascii.IsValid(text) ? text : Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(text));

    /// <summary>The text whose UTF-8 form came in a header; as it is if it is no UTF-8.</summary>
    public static string FromWire(string value)
    {
        if (Ascii.IsValid(value) || value.AsSpan().IndexOfAnyExceptInRange('\0', '\xFF') >= 0)
            return value;
        byte[] bytes = Encoding.Latin1.GetBytes(value);
        return Utf8.IsValid(bytes) ? Encoding.UTF8.GetString(bytes) : value;
    }
}
