using System.Text;
using Google.Protobuf;

namespace Predastore.Actors.Metadata;

/// <content>A bound of a range is UTF-8, and may end with 00 (after that key) or FF (after that prefix).</content>
public sealed partial class KeyRange
{
    private const string HighestCharacter = "\U0010FFFF";

    /// <summary>Between two bounds.</summary>
    public static KeyRange Of(byte[] from, byte[] to) => new() { From = ByteString.CopyFrom(from), To = ByteString.CopyFrom(to) };

    /// <summary>The bound before a key or prefix.</summary>
    public static byte[] Before(string key) => Encoding.UTF8.GetBytes(key);

    /// <summary>The bound after a key.</summary>
    public static byte[] Behind(string key) => [.. Before(key), 0];

    /// <summary>The bound after all keys with a prefix.</summary>
    public static byte[] BehindAll(string prefix) => [.. Before(prefix), 0xFF];

    /// <summary>Where a listing with this prefix and marker begins.</summary>
    public static byte[] StartOf(string prefix, string after)
        => after.Length > 0 && Compare(Behind(after), Before(prefix)) > 0 ? Behind(after) : Before(prefix);

    /// <summary>The marker with which a listing of a prefix misses no key from a bound on.</summary>
    public static string MarkerOf(string prefix, byte[] bound) => Compare(bound, Before(prefix)) <= 0
        ? ""
        : Encoding.UTF8.GetString(bound.AsSpan(..^1)) + (bound[^1] == 0xFF ? HighestCharacter : "");

    /// <summary>A marker with which a listing starts at a key, or very shortly before it.</summary>
    public static string MarkerBefore(string key)
    {
        Rune.DecodeLastFromUtf16(key, out Rune last, out int length);
        return last.Value > ' ' && Rune.TryCreate(last.Value - 1, out Rune lower)
            ? $"{key[..^length]}{lower}{HighestCharacter}"
            : key[..^length];
    }

    /// <summary>The order of two keys in a listing.</summary>
    public static int Compare(string left, string right)
    {
        int same = left.AsSpan().CommonPrefixLength(right);
        return same == left.Length || same == right.Length ? left.Length - right.Length : Rank(left[same]) - Rank(right[same]);

        // In UTF-8 the characters of surrogate pairs come last.
        static int Rank(char letter) => char.IsSurrogate(letter) ? letter + 0x10000 : letter;
    }

    /// <summary>The order of two bounds.</summary>
    public static int Compare(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right) => left.SequenceCompareTo(right);
}
