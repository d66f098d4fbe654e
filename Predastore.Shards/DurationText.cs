using System.Globalization;

namespace Predastore.Shards;

/// <summary>Durations as operators write and read them.</summary>
public static class DurationText
{
    /// <summary>The syntax, for error messages.</summary>
    public const string Syntax = "a number with ms, s, m, h or d, like 100ms, 1.5s, 4h or 1h30m";

    // Any date of today minus this is still a valid date.
    private const long TicksMax = 100_000 * TimeSpan.TicksPerDay;

    private const NumberStyles Number = NumberStyles.Integer | NumberStyles.AllowDecimalPoint;

    private const string UnitLetters = "mshd";

    /// <summary>Parses numbers with their units, the largest unit first. Each caller checks its own range.</summary>
    public static bool TryParse(string text, out TimeSpan duration)
    {
        duration = default;
        long ticks = 0, previousUnitTicks = long.MaxValue;
        ReadOnlySpan<char> rest = text;
        do
        {
            int unitAt = rest.IndexOfAny(UnitLetters);
            if (unitAt < 0 || !decimal.TryParse(rest[..unitAt], Number, CultureInfo.InvariantCulture, out decimal count))
                return false;
            ReadOnlySpan<char> next = rest[unitAt..].TrimStart(UnitLetters);
            long unitTicks = TicksOf(rest[unitAt..^next.Length]);
            if (unitTicks == 0 || unitTicks >= previousUnitTicks || decimal.IsNegative(count)
                || count > (TicksMax - ticks) / unitTicks)
                return false;
            ticks += (long)(count * unitTicks);
            previousUnitTicks = unitTicks;
            rest = next;
        }
        while (!rest.IsEmpty);
        duration = TimeSpan.FromTicks(ticks);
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

    private static long TicksOf(ReadOnlySpan<char> unit) => unit switch
    {
        "ms" => TimeSpan.TicksPerMillisecond,
        "s" => TimeSpan.TicksPerSecond,
        "m" => TimeSpan.TicksPerMinute,
        "h" => TimeSpan.TicksPerHour,
        "d" => TimeSpan.TicksPerDay,
        _ => 0,
    };
}
