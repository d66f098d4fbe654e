using System.Globalization;

namespace Predastore.Shards;

/// <summary>Durations as operators write and read them.</summary>
public static class DurationText
{
    /// <summary>The syntax, for error messages.</summary>
    public const string Syntax = "one number with ms, s, m, h or d, like 100ms, 1.5s, 90m or 4h";

    // Any date of today minus this is still a valid date.
    private const long TicksMax = 100_000 * TimeSpan.TicksPerDay;

    private const NumberStyles Number = NumberStyles.Integer | NumberStyles.AllowDecimalPoint;

    /// <summary>Parses a number that is not negative, followed by its unit. Each caller checks its own range.</summary>
    public static bool TryParse(string text, out TimeSpan duration)
    {
        duration = default;
        string digits = text.TrimEnd('m', 's', 'h', 'd');
        long unitTicks = text[digits.Length..] switch
        {
            "ms" => TimeSpan.TicksPerMillisecond,
            "s" => TimeSpan.TicksPerSecond,
            "m" => TimeSpan.TicksPerMinute,
            "h" => TimeSpan.TicksPerHour,
            "d" => TimeSpan.TicksPerDay,
            _ => 0,
        };
        if (unitTicks == 0 || !decimal.TryParse(digits, Number, CultureInfo.InvariantCulture, out decimal count)
            || count < 0 || count > TicksMax / unitTicks)
            return false;
        duration = TimeSpan.FromTicks((long)(count * unitTicks));
        return true;
    }

    /// <summary>Rounds down to the largest unit that leaves a number of at least 2: <c>90 seconds</c>, <c>3 hours</c>.</summary>
    public static string Format(long seconds) => seconds switch
    {
        < 2 * TimeSpan.SecondsPerMinute => Plural.Count(seconds, "second"),
        < 2 * TimeSpan.SecondsPerHour => Plural.Count(seconds / TimeSpan.SecondsPerMinute, "minute"),
        < 2 * TimeSpan.SecondsPerDay => Plural.Count(seconds / TimeSpan.SecondsPerHour, "hour"),
        _ => Plural.Count(seconds / TimeSpan.SecondsPerDay, "day"),
    };
}
