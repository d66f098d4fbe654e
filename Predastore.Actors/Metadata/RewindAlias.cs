using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace Predastore.Actors.Metadata;

/// <summary>
/// The bucket name under which S3 clients read a bucket at a point in time: <c>NAME-20270131t120000z-s3alias</c>, or
/// <c>HEXID-20270131t120000z-id-s3alias</c>. S3 reserves the suffix, so no real bucket has such a name.
/// </summary>
public static class RewindAlias
{
    /// <summary>The end of every alias.</summary>
    public const string Suffix = "-s3alias";

    private const string IdSuffix = "-id" + Suffix, TimeFormat = "'-'yyyyMMdd't'HHmmss'z'";
    private const int TimeChars = 17, BucketNameCharsMax = 63;

    /// <summary>Uses the name if it identifies the bucket and fits, and otherwise the id.</summary>
    public static string Format(string name, ulong bucketId, bool isDeleted, long second)
    {
        string time = DateTimeOffset.FromUnixTimeSeconds(second).ToString(TimeFormat, CultureInfo.InvariantCulture);
        return isDeleted || name.Length + TimeChars + Suffix.Length > BucketNameCharsMax
            ? string.Create(CultureInfo.InvariantCulture, $"{bucketId:x}{time}{IdSuffix}")
            : name + time + Suffix;
    }

    /// <summary>False for any other name.</summary>
    public static bool TryParse(string name, [NotNullWhen(true)] out RewindPoint? point)
    {
        point = null;
        if (!name.EndsWith(Suffix, StringComparison.Ordinal))
            return false;
        bool hasId = name.EndsWith(IdSuffix, StringComparison.Ordinal);
        int timeAt = name.Length - (hasId ? IdSuffix : Suffix).Length - TimeChars;
        if (timeAt <= 0 || !DateTimeOffset.TryParseExact(
            name.AsSpan(timeAt, TimeChars), TimeFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal,
            out DateTimeOffset time))
            return false;
        string bucket = name[..timeAt];
        if (!hasId)
            point = new RewindPoint { Bucket = bucket, Second = time.ToUnixTimeSeconds() };
        else if (ulong.TryParse(bucket, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong id) && id != 0)
            point = new RewindPoint { BucketId = id, Second = time.ToUnixTimeSeconds() };
        return point is not null;
    }
}
