using System.Buffers;
using System.Text;

namespace Predastore.Http.Policies;

/// <summary>The bytes of a policy document, and where in them an error is.</summary>
internal sealed class PolicyText
{
    /// <summary>Bytes of a document without its white space: what S3 allows a bucket policy. IAM allows less; other stores allow this much.</summary>
    public const int SizeMax = 20 * 1024;

    /// <summary>Bytes with white space, which is stored as it came.</summary>
    public const int RawSizeMax = 64 * 1024;

    private static readonly SearchValues<byte> White = SearchValues.Create(" \t\r\n"u8);

    private readonly byte[] _bytes;

    /// <exception cref="PolicyException">It is too long or not UTF-8.</exception>
    public PolicyText(ReadOnlySpan<byte> bytes, PolicyKind kind)
    {
        // Editors on Windows begin a file with a byte order mark, and the AWS CLI sends it along.
        ReadOnlySpan<byte> mark = Encoding.UTF8.Preamble;
        if (bytes.StartsWith(mark))
            bytes = bytes[mark.Length..];
        Kind = kind;
        if (bytes.Length > RawSizeMax)
            throw TooLarge($"The policy has {bytes.Length:N0} bytes; the limit is {RawSizeMax:N0} including whitespace");
        if (SizeOf(bytes) is > SizeMax and int size)
            throw TooLarge($"The policy has {size:N0} bytes without whitespace; the limit is {SizeMax:N0}. "
                + "Use wildcards, or fewer statements");
        _bytes = bytes.ToArray();
        if (FirstInvalid(bytes) is { } at)
            throw Error(at, "The policy must be JSON in UTF-8; save the file in that encoding");
    }

    public PolicyKind Kind { get; }

    public ReadOnlySpan<byte> Bytes => _bytes;

    public PolicyException Error(int offset, string reason) => new(Kind, PolicyFault.Malformed, PlaceOf(offset), reason);

    /// <summary>Line and column of a byte.</summary>
    public TextPlace PlaceOf(int offset)
    {
        ReadOnlySpan<byte> before = _bytes.AsSpan(0, Math.Clamp(offset, 0, _bytes.Length));
        int lineStart = before.LastIndexOf((byte)'\n') + 1;
        return new TextPlace(before.Count((byte)'\n') + 1, Encoding.UTF8.GetCharCount(before[lineStart..]) + 1);
    }

    /// <summary>Offset of a byte that is so far into a line; lines count from 0 here, as JSON errors do.</summary>
    public int OffsetOf(long line, long byteInLine)
    {
        int start = 0;
        for (; line > 0 && start < _bytes.Length; line--)
            start += _bytes.AsSpan(start).IndexOf((byte)'\n') is >= 0 and int end ? end + 1 : _bytes.Length - start;
        return (int)Math.Min(start + byteInLine, _bytes.Length);
    }

    private PolicyException TooLarge(string reason) => new(Kind, PolicyFault.TooLarge, new TextPlace(1, 1), reason);

    private static int SizeOf(ReadOnlySpan<byte> bytes)
    {
        int size = bytes.Length;
        while (bytes.IndexOfAny(White) is >= 0 and int at)
        {
            size--;
            bytes = bytes[(at + 1)..];
        }

        return size;
    }

    private static int? FirstInvalid(ReadOnlySpan<byte> bytes)
    {
        if (System.Text.Unicode.Utf8.IsValid(bytes))
            return null;
        int at = 0;
        while (Rune.DecodeFromUtf8(bytes[at..], out _, out int length) == OperationStatus.Done)
            at += length;
        return at;
    }
}
