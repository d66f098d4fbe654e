using System.Buffers;
using System.Globalization;
using System.Text;

namespace Predastore.Shards;

/// <summary>A file is not the text that was expected. The message is the cause and what to do; <see cref="Line"/> says where.</summary>
public sealed class TextFileException(int line, string problem) : Exception(problem)
{
    /// <summary>1-based line.</summary>
    public int Line => line;
}

/// <summary>
/// The one place that reads text files of operators. They come as editors, shells and browsers save them: UTF-8 or UTF-16 with or without a
/// byte-order mark, and with the line ends of any system. All of that reads the same; every other encoding is refused by name, for a guessed
/// code page would change names silently.
/// </summary>
public static class TextFile
{
    private const byte LineFeed = (byte)'\n';
    private const byte CarriageReturn = (byte)'\r';

    /// <summary>Reads a text; line ends are line feeds afterwards.</summary>
    /// <exception cref="TextFileException">It is not UTF-8 or UTF-16.</exception>
    /// <exception cref="IOException">It cannot be read.</exception>
    public static string Read(string path) => Decode(File.ReadAllBytes(path));

    /// <summary>As <see cref="Read"/>, from bytes.</summary>
    public static string Decode(ReadOnlySpan<byte> bytes) => WithLineFeeds(
        bytes switch
        {
            [0xFF, 0xFE, 0, 0, .. var rest] => DecodeWide(rest, new UTF32Encoding(bigEndian: false, byteOrderMark: false, throwOnInvalidCharacters: true), "UTF-32"),
            [0, 0, 0xFE, 0xFF, .. var rest] => DecodeWide(rest, new UTF32Encoding(bigEndian: true, byteOrderMark: false, throwOnInvalidCharacters: true), "UTF-32"),
            [0xFF, 0xFE, .. var rest] => DecodeWide(rest, Utf16(bigEndian: false), "UTF-16"),
            [0xFE, 0xFF, .. var rest] => DecodeWide(rest, Utf16(bigEndian: true), "UTF-16"),
            [0xEF, 0xBB, 0xBF, .. var rest] => DecodeUtf8(rest),
            // Files of ours begin with an ASCII character: its zero byte tells UTF-16 without a mark.
            [not 0, 0, ..] => DecodeWide(bytes, Utf16(bigEndian: false), "UTF-16"),
            [0, not 0, ..] => DecodeWide(bytes, Utf16(bigEndian: true), "UTF-16"),
            _ => DecodeUtf8(bytes),
        });

    private static UnicodeEncoding Utf16(bool bigEndian) => new(bigEndian, byteOrderMark: false, throwOnInvalidBytes: true);

    private static string DecodeWide(ReadOnlySpan<byte> bytes, Encoding encoding, string name)
    {
        try
        {
            return encoding.GetString(bytes);
        }
        catch (DecoderFallbackException)
        {
            throw new TextFileException(1, $"the file starts as {name} but is not valid {name} throughout; save it as UTF-8");
        }
    }

    private static string DecodeUtf8(ReadOnlySpan<byte> bytes)
    {
        int line = 1, lineStart = 0, at = 0;
        while (at < bytes.Length)
        {
            if (bytes[at] == 0)
                throw new TextFileException(line, "the line has a zero byte, so this is a binary or damaged file and not text; copy the file again");
            if (Rune.DecodeFromUtf8(bytes[at..], out _, out int length) != OperationStatus.Done)
            {
                throw new TextFileException(line, string.Create(
                    CultureInfo.InvariantCulture,
                    $"the line is not UTF-8: byte 0x{bytes[at]:X2} at column "
                        + $"{Encoding.UTF8.GetCharCount(bytes[lineStart..at]) + 1} is invalid; save the file as UTF-8"));
            }

            bool ends = bytes[at] == LineFeed || (bytes[at] == CarriageReturn && (at + 1 == bytes.Length || bytes[at + 1] != LineFeed));
            at += length;
            if (ends)
                (line, lineStart) = (line + 1, at);
        }

        return Encoding.UTF8.GetString(bytes);
    }

    private static string WithLineFeeds(string text) => text.Replace("\r\n", "\n", StringComparison.Ordinal).Replace('\r', '\n');
}
