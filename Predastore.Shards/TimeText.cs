using System.Globalization;
using System.Text.RegularExpressions;

namespace Predastore.Shards;

/// <summary>Points in time as operators write and read them. Whatever is printed can be given back to a flag.</summary>
public static partial class TimeText
{
    /// <summary>The syntax, for error messages.</summary>
    public const string Syntax = "a time like 2027-01-31T12:00Z";

    private const string ToSecond = "yyyy-MM-dd HH:mm:ss 'UTC'", ToMinute = "yyyy-MM-dd HH:mm 'UTC'";

    private static readonly string[] Formats =
    [
        "yyyy-MM-dd", "yyyy-MM-dd'T'HH:mmK", "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK",
        "yyyy-MM-dd HH:mmK", "yyyy-MM-dd HH:mm:ss.FFFFFFFK", ToSecond, ToMinute,
    ];

    /// <summary>The nearest time that can be printed. A stored time may come from a sender who has made it up.</summary>
    public static DateTimeOffset Clamp(long unixMs) => DateTimeOffset.FromUnixTimeMilliseconds(
        Math.Clamp(unixMs, DateTimeOffset.MinValue.ToUnixTimeMilliseconds(), DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()));

    /// <summary>Like <c>2027-01-31 12:00:05 UTC</c>. It rounds down, so that a recovery point is never overstated.</summary>
    public static string Format(DateTimeOffset time) => time.UtcDateTime.ToString(ToSecond, CultureInfo.InvariantCulture);

    /// <inheritdoc cref="Format(DateTimeOffset)"/>
    public static string Format(long unixMs) => Format(DateTimeOffset.FromUnixTimeMilliseconds(unixMs));

    /// <summary>Like <c>2027-01-31 12:00 UTC</c>.</summary>
    public static string FormatMinute(DateTimeOffset time) => time.UtcDateTime.ToString(ToMinute, CultureInfo.InvariantCulture);

    /// <inheritdoc cref="FormatMinute(DateTimeOffset)"/>
    public static string FormatMinute(long unixMs) => FormatMinute(DateTimeOffset.FromUnixTimeMilliseconds(unixMs));

    /// <summary>Parses an ISO 8601 date with an optional time, or a printed time. Without a zone it is UTC.</summary>
    public static bool TryParse(string? text, out DateTimeOffset time)
        => DateTimeOffset.TryParseExact(text, Formats, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out time);

    /// <summary>
    /// Parses the start of a period: an age like <c>2h</c>, or a time. It also takes the free forms of .NET, which
    /// <c>--since</c> has always taken. <see cref="TryParse"/> does not: a mistyped snapshot number could pass as a date.
    /// </summary>
    public static bool TryParseSince(string text, DateTimeOffset now, out DateTimeOffset time)
    {
        if (DurationText.TryParse(text, out TimeSpan age))
        {
            time = now - age;
            return true;
        }

        return TryParse(text, out time) || (!IsAmbiguous(text)
            && DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out time));
    }

    // 01.12.2026 is in January or in December, depending on the country.
    private static bool IsAmbiguous(string text)
        => ShortFirstNumber().IsMatch(TimeOfDay().Replace(text, "")) && !DateTimeFormatInfo.InvariantInfo.AbbreviatedMonthNames
            .Any(month => month.Length > 0 && text.Contains(month, StringComparison.OrdinalIgnoreCase));

    [GeneratedRegex("[0-9]{1,2}:[0-9:.]+")]
    private static partial Regex TimeOfDay();

    [GeneratedRegex("^[^0-9]*[0-9]{1,2}[^0-9]+[0-9]")]
    private static partial Regex ShortFirstNumber();
}
