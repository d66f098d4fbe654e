using System.IO.Enumeration;

namespace Predastore.Actors.Metadata;

/// <summary>Names of buckets in which <c>*</c> stands for any text.</summary>
public static class BucketPattern
{
    /// <summary>True if it has only stars and the characters of bucket names.</summary>
    public static bool IsValid(string pattern) => pattern.Length is > 0 and <= 63
        && pattern.All(letter => char.IsAsciiLetterLower(letter) || char.IsAsciiDigit(letter) || letter is '*' or '.' or '-');

    public static bool Fits(string pattern, string bucket)
        => FileSystemName.MatchesSimpleExpression(pattern, bucket, ignoreCase: false);
}
