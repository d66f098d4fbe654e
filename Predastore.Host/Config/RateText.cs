using Predastore.Http.Admin;

namespace Predastore.Host.Config;

/// <summary>A bandwidth limit as people write it.</summary>
internal static class RateText
{
    public const string Expected = "a size such as 100MB, or none";

    /// <summary>Bytes per second, and 0 for "none". Null if the text is invalid.</summary>
    public static long? Parse(string text)
        => text == "none" ? 0 : ByteSizes.Parse(SizeOf(text)) is <= long.MaxValue and ulong bytes ? (long)bytes : null;

    /// <summary>The size in a rate: <c>10MB</c> for <c>10MB/s</c>. <c>10Mb/s</c> means bits, and stays invalid.</summary>
    public static string SizeOf(string text) => text is [.., not 'b', '/', 's'] ? text[..^2] : text;
}
